/* What `dsn doctor` finds out about the rollup of one namespace, from a rollup node and from the member's own node. */
#ifndef CLI_COMMITTEE_ROLLUP_CHECK_H
#define CLI_COMMITTEE_ROLLUP_CHECK_H

#include <jansson.h>

#include "common/config/config.h"

struct rollup_case {
    const struct committee *first; /* of the network */
    namespace_t namespace;
    struct url node;      /* port 0: the settings name none */
    struct bytes prefix;  /* of the kernel's paths */
    bool or_no_prefix;    /* as in rollup_source */
    bool lacks_bridge;    /* the member reads no deposits of this namespace */
    bool is_for_sale;     /* the committee, as for_sale.h judges it */
    const json_t *status; /* of the member's node; NULL: not known */
    uint64_t timeout_us;
};

struct rollup_finding {
    struct error_line line;
    const char *remedy; /* NULL: nothing is wrong */
    bool is_unchecked;  /* without a remedy: the check lacks its input, so the line is no `ok` */
};

#define ROLLUP_URL_BYTES (2 * ADDRESS_TEXT_BYTES_MAX)
void rollup_case_url(char ret_url[ROLLUP_URL_BYTES], const struct rollup_case *rollup);

/* The first thing that is wrong, in the order of the steps in docs/operate/namespaces.md. */
struct rollup_finding rollup_check(const struct rollup_case *rollup);

#endif
