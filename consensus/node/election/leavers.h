/* Why the last elected members have left, as far as this node has seen it since its start (common/election/departure.h). */
#ifndef CONSENSUS_NODE_ELECTION_LEAVERS_H
#define CONSENSUS_NODE_ELECTION_LEAVERS_H

#include "common/election/election.h"
#include "consensus/node/epochs/motions.h"

/* What a step's cause follows from. */
struct period_record {
    bool is_set;
    uint64_t epoch, period;
    uint64_t bonds[AUTHORITIES_MAX];
    struct election_line line;
};

/* Begins zero-filled. */
struct leavers {
    struct period_record
        periods[2]; /* by parity, because a handover can fall into the next period */
    char bond_contract[BASE58_TEXT_MAX]; /* "": not read yet */
    uint32_t count;
    struct departure known[DEPARTURES_MAX]; /* the newest first */
};

/* After a snapshot of the newest epoch, which `reading` has and `line` was made from. */
void leavers_note_line(struct leavers *leavers,
                       const struct l1_reading *reading,
                       const struct election_line *line);

/* After a handover. Logs the cause, if it was a step of a noted period. */
void leavers_note_handover(struct leavers *leavers, const struct lineage *lineage);

/* If this node was an elected member of that ended epoch, logs why it has left and how it gets its tez back. */
void leavers_log_own(const struct leavers *leavers, const struct epoch *epoch);

#endif
