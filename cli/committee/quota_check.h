/* What `dsn status` and `dsn doctor` say when a quota makes a member refuse submissions. */
#ifndef CLI_COMMITTEE_QUOTA_CHECK_H
#define CLI_COMMITTEE_QUOTA_CHECK_H

#include <jansson.h>

#include "common/config/config.h"

struct quota_finding {
    struct error_line line;
    const char *remedy; /* NULL: no quota refuses anything */
    bool refuses_all;   /* rather than what exceeds the daily quota */
};

/* `status` is the member's /status, or NULL. */
struct quota_finding quota_check(const json_t *status, size_t ns);

#endif
