/* The archive as exporter.Exporter: whoever follows a member can follow an observer. */
#ifndef OBSERVER_RELAY_H
#define OBSERVER_RELAY_H

#include "common/config/config.h"
#include "consensus/api/api.h"
#include "observer/archive/archive.h"

struct event_base;
struct relay;

/* `address`: "host:port"; the archive outlives it. ERR_CONFIG or ERR_IO with a line. */
enum status relay_open(struct relay **ret,
                       struct event_base *base,
                       struct archive *archive,
                       const struct lineage *lineage,
                       const char *address,
                       struct config_switch proxy,
                       uint32_t readers_max,
                       const struct api_access *access,
                       struct error_line *error);
void relay_close(struct relay *relay); /* NULL is fine */

uint16_t relay_port(const struct relay *relay);

/* api_post_handover. */
void relay_handover(struct relay *relay, const struct handover *handover);

/* The archive has more, up to `certified` under a certificate, or less. */
void relay_tip(struct relay *relay, uint64_t certified);

/* An empty archive names its tip too, so that replicas can start before the first pre-block. */
void relay_serve_empty(struct relay *relay);

/* Whether the archive has caught up with the network. Only then do readers get its end as the tip. */
void relay_set_current(struct relay *relay, bool is_current);

/* Whether a stream ends at the tip, because the committee is replaced. */
void relay_set_ended(struct relay *relay, bool has_ended);

struct api_counters relay_counters(const struct relay *relay);

/* Other tokens and another certificate from now on, copied. */
void relay_set_access(struct relay *relay, const struct api_access *access);

#endif
