/* What `dsn status` and `dsn doctor` say of a member's links: distant ones without BBR, and those that lose packets. */
#ifndef CLI_COMMITTEE_LINK_CHECK_H
#define CLI_COMMITTEE_LINK_CHECK_H

#include <jansson.h>

#include "common/config/config.h"
#include "common/membership/membership.h"

enum link_fault { LINK_WITHOUT_BBR, LINK_LOSES_PACKETS, LINK_FAULTS };

struct link_finding {
    struct error_line line;
    const char *remedy; /* NULL: no link has the fault */
};

/* `status` is the member's /status, or NULL. */
struct link_finding link_check(const json_t *status,
                               const struct committee_file *file,
                               enum link_fault fault);

#endif
