/* The rules by which members give seats to whoever locks tez on L1. Nothing here does I/O or reads a clock.
 * The rules and the argument for them are in docs/spec/elections.md.
 *
 *   terms.h        what a quorum has decided about the election, and the conditions on that
 *   seat_quota.h   what the elected members may order
 *   entry.h        what a candidate publishes on L1
 *   step.h         a change of one seat, and the guard
 *   l1_reading.h   the requests that read a snapshot of L1
 *   line.h         the order in which steps come up, from a snapshot of L1
 *   ballot.h       a member's signature on a step, and whether a motion of ballots is valid
 *   proposal.h     whether any motion is valid under the terms
 *   hearing.h      which members work, and which are silent
 *   lapses.h       the times for which a member gets no pay
 *   tally.h        the steps that a node signs in one period, and the ballots for them
 *   departure.h    why a member has lost its seat */
#ifndef COMMON_ELECTION_ELECTION_H
#define COMMON_ELECTION_ELECTION_H

#include "common/election/ballot.h"
#include "common/election/departure.h"
#include "common/election/entry.h"
#include "common/election/hearing.h"
#include "common/election/l1_reading.h"
#include "common/election/lapses.h"
#include "common/election/line.h"
#include "common/election/proposal.h"
#include "common/election/seat_quota.h"
#include "common/election/step.h"
#include "common/election/tally.h"
#include "common/election/terms.h"

/* A file in a node's data directory with a Unix time in decimal seconds, until which the node signs no ballot. */
#define ELECTION_PAUSE_FILE "election-pause"

#endif
