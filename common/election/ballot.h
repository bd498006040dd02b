/* A ballot is a member's signature on the root of a step's change, made with its signing key:
 *
 *   ballot   root 32 | signature 64
 *
 * The root covers the network, the epoch and the period. The ballots of a quorum make a motion in the format of
 * common/membership/motion.h. Their own scope keeps them from counting as signatures by hand, which never expire. */
#ifndef COMMON_ELECTION_BALLOT_H
#define COMMON_ELECTION_BALLOT_H

#include "common/election/step.h"

#define SCOPE_BALLOT ((enum crypto_scope)19)
#define BALLOT_BYTES 96u

struct ballot {
    struct digest root;
    struct signature signature;
};

void ballot_encode(struct writer *writer, const struct ballot *ballot);
void ballot_decode(struct ballot *ret, struct reader *reader);

struct ballot ballot_sign(const struct digest *root, const struct secret_key *key);

/* True if the change claims to be a step. ballot_judge then judges its motion, in place of motion_judge. */
bool ballot_is_needed(const struct change *change);

/* Whether a motion of ballots may end the network's newest epoch. It depends only on the handovers, so every member
 * accepts a step that was decided. With a line: errors of motion_check_change, terms_decode and committee_verify_quorum,
 * ERR_STALE if its period has had a step, and ERR_CONFIG if the change is anything but one step. */
enum status ballot_judge(const struct motion *motion,
                         const struct network *network,
                         struct error_line *error);

/* True if the change is a step of the period at this time. A node takes and votes for no other step, unless it was decided. */
bool ballot_is_current(const struct change *change, uint64_t wall_ms);

#endif
