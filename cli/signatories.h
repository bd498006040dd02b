/* For an error about a file that members sign: who has signed, and whose signatures do not count. */
#ifndef CLI_SIGNATORIES_H
#define CLI_SIGNATORIES_H

#include "common/config/config.h"

/* Begins zero-filled. Each part ends with "..." if it has no room for all. */
struct signatories {
    char counted[120];
    char uncounted[240];
};

void signatories_count(struct signatories *signatories, const char *name);
void signatories_leave_out(struct signatories *signatories, const char *name, const char *why);

/* Appends "; signed by: A, B; C does not count: WHY" to the error, and returns `status`. */
enum status signatories_explain(struct error_line *error,
                                enum status status,
                                const struct signatories *signatories);

#endif
