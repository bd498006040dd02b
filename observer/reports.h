/* What the polls of members and of sequencers have in common. */
#ifndef OBSERVER_REPORTS_H
#define OBSERVER_REPORTS_H

#include "common/http/http.h"
#include "common/log.h"

#define REPORT_MS_MAX    3000u
#define REPORT_BYTES_MAX (256u * 1024u)

struct lineage;

json_t *report_read(const struct http_response *response);    /* NULL without status 200 */
uint64_t report_number(const json_t *json, const char *name); /* 0: none */

/* Whether an answer names another network, by its id or by its committee. Logged when that begins. */
bool report_is_foreign(struct log_change *logged,
                       const json_t *json,
                       const struct lineage *lineage,
                       const char *who);

#endif
