/* Signs the steps of one tally, exchanges ballots with the other members, and turns those of a quorum into a motion. */
#ifndef CONSENSUS_NODE_ELECTION_BALLOTS_H
#define CONSENSUS_NODE_ELECTION_BALLOTS_H

#include "common/election/election.h"
#include "consensus/node/epochs/motions.h"

/* The caller sets the first three fields, and zeroes the rest. */
struct ballots {
    struct election_tally *tally; /* owned; NULL: this member does not vote now */
    struct epoch *epoch;
    uint32_t steps; /* as tally_advance last returned */

    uint32_t signed_steps; /* it signs them in order */
    uint64_t sign_ms;      /* when it may sign the next one */
    uint64_t repeat_ms;
    struct signer_line *signer;
    bool is_signing;
};

/* Submits the first step that has a quorum, and returns true if that motion is new. Without one it signs the next step,
 * and repeats its ballots once in `interval_ms`. */
bool ballots_turn(struct ballots *ballots,
                  struct motions *motions,
                  uint64_t now_ms,
                  uint64_t interval_ms);

void ballots_receive(struct ballots *ballots, authority_t peer, struct bytes body);

/* Leaves it zero-filled. */
void ballots_close(struct ballots *ballots);

#endif
