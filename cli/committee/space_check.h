/* dsn doctor: the disk's free space against the node's retention limits. */
#ifndef CLI_COMMITTEE_SPACE_CHECK_H
#define CLI_COMMITTEE_SPACE_CHECK_H

#include "consensus/node/check.h"

struct space_finding {
    struct error_line line;
    const char *remedy; /* NULL: nothing is wrong */
    bool is_note;       /* there is room now, but not for the limit */
};

struct space_finding space_check(const struct check_report *node, const char *directory);

#endif
