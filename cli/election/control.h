/* What `dsn election open` says about the signatures that later changes need. */
#ifndef CLI_ELECTION_CONTROL_H
#define CLI_ELECTION_CONTROL_H

#include "cli/election/session.h"

/* For the session's proposal, once all seats are taken. It asks the rollup nodes of the flags for their kernels. */
void election_print_control(const struct election_session *session);

#endif
