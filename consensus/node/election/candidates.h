/* Asks the candidates of a line whether they run, with the pre-TLS request KEYS at the primary port and then at the
 * worker port. It dials no other address. */
#ifndef CONSENSUS_NODE_ELECTION_CANDIDATES_H
#define CONSENSUS_NODE_ELECTION_CANDIDATES_H

#include "common/election/election.h"

/* Begins zero-filled, for one line. */
struct candidates {
    uint64_t answering;      /* bit i: candidate i of the line passed its last requests */
    uint64_t lacking_worker; /* bit i: it passed only the one at its primary port */
    uint64_t at_worker;      /* bit i: its open request is at the worker port */
    uint64_t asked;          /* bit i: it has answered or failed at least once */
    bool were_all_asked;     /* each has answered or failed at least once */
    uint32_t next;
    uint64_t again_ms;
    struct knock_call *calls[LINE_BIDS_MAX];
};

/* Collects answers, and asks each candidate again `interval_ms` after it has asked the last one. */
void candidates_turn(struct candidates *candidates,
                     const struct election_line *line,
                     const struct network *network,
                     uint64_t now_ms,
                     uint64_t interval_ms);

/* Leaves it zero-filled. */
void candidates_close(struct candidates *candidates);

#endif
