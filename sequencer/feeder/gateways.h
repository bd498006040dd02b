/* Fetches pages from IPFS gateways as raw blocks. No gateway is trusted: bytes with another hash are dropped.
 *
 * A fetch begins at the gateway that supplied the last page, and asks the others in turn. After a round without the page it
 * pauses and begins again, until it is cancelled. All fetches skip a gateway that is busy. The caller bounds their number. */
#ifndef SEQUENCER_FEEDER_GATEWAYS_H
#define SEQUENCER_FEEDER_GATEWAYS_H

#include "common/http/http.h"

#define GATEWAYS_MAX 16u

struct gateways {
    struct event_base *base;
    const struct tls_roots *roots;
    struct {
        struct url url;
        struct http_backoff backoff;
        uint64_t quiet_until_us; /* no failure is logged before */
        /* The URL ends with /ipfs, which is usually the gateway's own prefix and may be a proxy's. Until a page comes, a
         * refusal switches between the two readings. */
        bool is_ambiguous;
        bool has_prefix;
    } items[GATEWAYS_MAX];
    uint32_t count;
    uint32_t preferred;
    uint64_t pages;    /* verified */
    uint64_t refused;  /* answers with wrong bytes */
    uint64_t failures; /* other requests that gave no page */
};

/* `roots` outlives the gateways, and they outlive their fetches. ERR_CONFIG with a line. */
enum status gateways_init(struct gateways *gateways,
                          struct event_base *base,
                          const struct config_list *urls,
                          const struct tls_roots *roots,
                          struct error_line *error);

struct gateways_fetch;

/* `on_page` comes at most once, from the loop. The fetch is gone then. */
struct gateways_fetch *gateways_fetch(struct gateways *gateways,
                                      const struct digest *digest,
                                      void (*on_page)(void *context, struct bytes page),
                                      void *context);
void gateways_cancel(struct gateways_fetch *fetch); /* NULL is fine */

#endif
