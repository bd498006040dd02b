/* Judges any reconfiguration proposal in a network that may have an election. Without terms, only the rules of
 * common/membership/motion.h apply. */
#ifndef COMMON_ELECTION_PROPOSAL_H
#define COMMON_ELECTION_PROPOSAL_H

#include "common/election/ballot.h"

/* Like MOTION_OF_QUORUM, for a step of an election. */
#define MOTION_OF_BALLOTS (MOTION_OF_QUORUM + 1)

/* Whether members may sign this change by hand: its committee must meet its own terms, or else the network's newest. So
 * a new namespace or a removed member cannot put a kernel up for sale. With a line: errors of terms_decode and terms_check. */
enum status election_check_change(const struct change *change,
                                  const struct network *network,
                                  struct error_line *error);

/* Whether these present members may sign any change by hand: they are a quorum of all stake, or of the appointed stake under
 * guarded terms of version 3. It checks no signature. */
bool election_is_quorum(const struct quorum *signers, const struct network *network);

/* ballot_judge for a step. Otherwise motion_judge with election_is_quorum, and election_check_change. */
enum status election_judge_motion(uint32_t *ret_mover,
                                  const struct motion *motion,
                                  const struct network *network,
                                  uint64_t now_ms,
                                  struct error_line *error);

#endif
