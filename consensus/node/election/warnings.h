/* Tells an elected member that it is failing (common/election/hearing.h). Its own node cannot know that, because it judges
 * only others, and forgets its outages when it restarts.
 *
 *   WARNING   lack u8 | the receiver's silence in seconds u32 */
#ifndef CONSENSUS_NODE_ELECTION_WARNINGS_H
#define CONSENSUS_NODE_ELECTION_WARNINGS_H

#include "common/election/election.h"
#include "consensus/node/epochs/list.h"

/* Begins zero-filled in each epoch. */
struct warnings {
    struct authority_set logged; /* the failing members that this node has logged */
    uint64_t log_ms;             /* when it may log its own danger again */
    struct warning {
        uint64_t until_ms;
        enum lack lack;
        uint32_t silent_s;
    } received[AUTHORITIES_MAX];
};

/* After hearing_advance. Warns each failing member of `elected`, and logs what stake F + 1 have sent to this one. */
void warnings_turn(struct warnings *warnings,
                   const struct epoch *epoch,
                   const struct election_hearing *hearing,
                   const struct authority_set *elected,
                   const struct election_terms *terms);

/* The body of a WARNING, which counts until `until_ms`. */
void warnings_receive(struct warnings *warnings,
                      authority_t peer,
                      struct bytes body,
                      uint64_t until_ms);

#endif
