/* dsn dev --seats: a local election, whose contracts the local rollup node simulates. */
#ifndef CLI_DEV_ELECTION_H
#define CLI_DEV_ELECTION_H

#include "cli/dev/plan.h"

/* Compares the flags with the terms in the workspace, and completes `plan` from them. ERR_CONFIG with a line. */
enum status dev_election_settle(struct plan *plan,
                                const struct workspace *workspace,
                                struct error_line *error);

/* Asks the members. */
bool dev_election_is_open(const struct workspace *workspace);

/* Initializes `ret` with the command that writes the motion with the terms. */
void dev_election_motion(struct child *ret,
                         const struct plan *plan,
                         const struct workspace *workspace);

/* Logs the commands that take a candidate to a seat. */
void dev_election_log_steps(const struct plan *plan, const struct workspace *workspace);

#endif
