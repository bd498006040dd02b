/* The part of `dsn election open` that chooses the quota of a seat, from what the rollup can post. */
#ifndef CLI_ELECTION_SEAT_QUOTA_H
#define CLI_ELECTION_SEAT_QUOTA_H

#include "cli/election/session.h"

/* Sets `quota_kb` in terms that have seats and are otherwise complete. `before` are the present terms. ERR_CONFIG with a line
 * if the seats alone could fill the rollup's backlog. */
enum status election_choose_quota(struct election_session *session,
                                  const struct election_terms *before,
                                  struct error_line *error);

/* The most that the seats of the proposal can cost a rollup's operator. */
void election_print_cost(const struct election_session *session);

#endif
