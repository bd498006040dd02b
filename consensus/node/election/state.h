/* What elector.c keeps, and report.c shows. */
#ifndef CONSENSUS_NODE_ELECTION_STATE_H
#define CONSENSUS_NODE_ELECTION_STATE_H

#include "consensus/node/election/ballots.h"
#include "consensus/node/election/candidates.h"
#include "consensus/node/election/elector.h"
#include "consensus/node/election/lapse_file.h"
#include "consensus/node/election/leavers.h"
#include "consensus/node/election/warnings.h"

/* An entry of the snapshot that is no candidate, and no elected member's. */
struct ignored_entry {
    struct public_key key;
    uint64_t mutez;
    struct error_line reason;
};

/* Begins zero-filled in each epoch. Its times are of the monotonic clock. */
struct elector_epoch {
    struct election_terms terms; /* no seats: there is no election */
    struct authority_set elected;
    round_t heard_rounds[AUTHORITIES_MAX];
    struct warnings warnings;
    uint64_t due_ms; /* since when a step has had its cause; 0: none has */
    bool is_paused;

    /* The present period. */
    uint64_t period;
    struct l1_reading reading;
    struct tezos_call call;
    uint64_t read_ms;          /* when the next reading may begin */
    enum status failure;       /* of the last reading */
    struct error_line problem; /* its line */
    struct ballots ballots;

    /* The last snapshot, which may be of an earlier period. */
    bool has_line;
    int64_t level;
    uint64_t bonds[AUTHORITIES_MAX];
    struct election_line line;
    struct candidates candidates;
    uint32_t ignored_count;
    struct ignored_entry ignored[LINE_BIDS_MAX];
};

struct elector {
    const struct runtime *runtime;
    const struct epoch_list *epochs;
    struct motions *motions;
    struct election_hearing hearing;
    struct lapse_file lapse_file;
    struct leavers leavers;
    struct elector_epoch now;
};

#endif
