/* What `dsn doctor` finds out about the protocol that Tezos runs, and those that are coming (common/tezos/outlook.h). */
#ifndef CLI_COMMITTEE_PROTOCOL_CHECK_H
#define CLI_COMMITTEE_PROTOCOL_CHECK_H

#include "cli/committee/rollup_check.h"

struct protocol_case {
    const char *l1_url; /* may be "" */
    const char *tls_ca;
    uint64_t timeout_us;
    char nodes[2 + CONFIG_LIST_MAX + NAMESPACES_MAX]
              [ROLLUP_URL_BYTES];                                /* every rollup node's URL */
    struct bytes prefixes[2 + CONFIG_LIST_MAX + NAMESPACES_MAX]; /* of each one's kernel */
    size_t nodes_count;

    /* Gets each finding. A note is neither right nor wrong, and has no remedy. */
    void (*report)(void *context, const struct rollup_finding *finding, bool is_note);
    void *context;
};

void protocol_check(const struct protocol_case *check);

#endif
