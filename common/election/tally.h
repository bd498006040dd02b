/* The steps that one node signs in one period of one epoch, and the ballots that it holds for them. Its caller:
 *
 *   1. opens a tally once it has read the period's snapshot, and closes it when the period or the epoch ends
 *   2. asks the candidates of the open slots whether they run, and calls tally_advance
 *   3. signs each new root, sends that ballot to all members, and adds it here like any other
 *   4. submits what tally_motion writes, as it does any other motion
 *
 * Nothing here needs to be durable, because a member may sign any number of steps. */
#ifndef COMMON_ELECTION_TALLY_H
#define COMMON_ELECTION_TALLY_H

#include "common/election/ballot.h"
#include "common/election/hearing.h"
#include "common/election/line.h"

struct election_tally;

struct signed_step {
    struct election_step step;
    struct digest root;
    struct authority_set signers;
    struct signature signatures[AUTHORITIES_MAX]; /* by member */
};

/* Copies `line`, which is of this period's snapshot. The network must outlive the tally. Errors of terms_newest,
 * ERR_STALE if the period has had its step, and ERR_FULL if the network has few handovers left. */
enum status tally_open(struct election_tally **ret,
                       const struct network *network,
                       uint64_t period,
                       const struct election_line *line,
                       struct error_line *error);
void tally_close(struct election_tally *tally); /* NULL is fine */

/* Adds each step of an open slot that passes the guard, and whose newcomer answers. Bit i of `answering` stands for
 * candidate i of the line. Returns the number of all steps so far. */
uint32_t tally_advance(struct election_tally *tally,
                       const struct election_hearing *hearing,
                       uint64_t answering,
                       uint64_t wall_ms);

/* Steps are numbered from 0, in the order in which they were added. */
const struct signed_step *tally_step(const struct election_tally *tally, uint32_t step);

/* ERR_NOT_FOUND: the node has not chosen that step, or not yet. ERR_DUPLICATE. ERR_SIGNATURE. */
enum status tally_add(struct election_tally *tally,
                      authority_t member,
                      const struct ballot *ballot);

/* If the step has the ballots of a quorum, writes its motion, of at most MOTION_BYTES_MAX, and returns true. */
bool tally_motion(struct writer *writer,
                  const struct election_tally *tally,
                  const struct digest *root);

#endif
