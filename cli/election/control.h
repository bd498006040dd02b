/* What `dsn election open` says about the signatures that later changes need. */
#ifndef CLI_ELECTION_CONTROL_H
#define CLI_ELECTION_CONTROL_H

#include "cli/committee/rollup_check.h"
#include "cli/election/session.h"

#define ELECTION_ASK_US 10000000u

/* The rollup node that the flags name for this namespace, or NULL. The text may be in `buffer`. */
const char *election_rollup_url(char buffer[ROLLUP_URL_BYTES],
                                const struct election_flags *flags,
                                namespace_t ns);

/* For the session's proposal, once all seats are taken. It asks the rollup nodes of the flags for their kernels. */
void election_print_control(const struct election_session *session);

#endif
