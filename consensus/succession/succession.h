/* What a member decides between epochs: which ones it runs, how it begins a store, which of its own batches it carries
 * over, and when it stops an epoch that has ended. No I/O and no clock: the caller acts on the decisions.
 *
 * The arguments for safety are in docs/spec/epochs.md#carry-over. */
#ifndef CONSENSUS_SUCCESSION_SUCCESSION_H
#define CONSENSUS_SUCCESSION_SUCCESSION_H

#include "consensus/order/orderer.h"

/* ---- marks.c: the durable state of a data directory ------------------------------------------ */

/* Ended epochs before the newest one that keep running for members that are late. */
#define EPOCHS_RUNNING 2u

/* If a member begins more epochs than this before it has carried over from the oldest, it gives that one up. */
#define MARKS_OPEN_MAX 16u

/* The caller makes a change durable before it acts on it. */
struct marks {
    uint64_t from; /* earlier epochs never run again */
    uint64_t next; /* none of this epoch or a later one has run here */
    bool forgot;   /* but may have in a directory that was lost: they begin as with --rejoin */

    /* The last epochs that began here, ascending and without omission. Own batches of earlier ones are carried over or
     * given up. */
    uint64_t open[MARKS_OPEN_MAX];
    uint32_t open_count;
};

/* True when the member runs this epoch, provided that it has a store and keys for it. */
bool marks_runs(const struct marks *marks, uint64_t number, uint64_t newest);

bool marks_is_open(const struct marks *marks, uint64_t number);

/* The member has made the store of this epoch, which is `next` or later. */
void marks_begin(struct marks *marks, uint64_t number);

/* An epoch has ended in `end_round`. `floor` is the signing watermark that its store got by rejoining, or 0. */
void marks_note_end(struct marks *marks, round_t floor, round_t end_round);

/* The epoch into which this one carries its own batches; 0: none. */
uint64_t marks_successor(const struct marks *marks, uint64_t number);

/* Closes the oldest open epoch, once its batches are durable in its successor or given up. False when it is the only one. */
bool marks_close_oldest(struct marks *marks);

/* ---- carry.c: own batches that their epoch did not execute ----------------------------------- */

/* Begins zero-filled at every start. */
struct carry {
    size_t place;    /* of the next own batch to look at */
    uint64_t number; /* unexecuted ones before it */
    bool is_reading;
    bool is_done;
};

/* An epoch that has ended. */
struct carry_source {
    size_t count;                                         /* own batches in its log */
    uint64_t (*number_at)(const void *log, size_t place); /* in ascending order */
    const void *log;
    bool is_appending;               /* more are on their way into it */
    const struct executed *executed; /* the member's numbers at the end; NULL: not known yet */
    bool has_successor;              /* that runs */
    bool is_successor_rejoined;
    uint64_t successor_number; /* the highest own number that the successor's log or order knows */
};

enum carry_step {
    CARRY_WAIT,    /* for the disk */
    CARRY_ASK,     /* for `executed`: the own core will know it, or peers (struct epoch_outcome) */
    CARRY_READ,    /* the batch at `place`, then call carry_advance */
    CARRY_GIVE_UP, /* there is no successor */
    CARRY_DONE,
};

/* Call it for an epoch only when all earlier ones are done. */
enum carry_step carry_next(struct carry *carry, const struct carry_source *source);

/* The read has ended. Returns the number that the batch gets in the successor. */
uint64_t carry_advance(struct carry *carry);

/* ---- outcome.c: what an epoch executed of this member, according to its peers ---------------- */

/* Begins zero-filled. */
struct epoch_outcome {
    uint64_t asked_epoch; /* of the committee whose answers these are */
    struct digest answers[AUTHORITIES_MAX];
    bool is_known;
    struct executed executed;
};

/* Counts the answer of `peer`, a member of `asked`. ERR_MALFORMED when it is no encoding of a struct executed. */
enum status outcome_add(struct epoch_outcome *outcome,
                        const struct committee *asked,
                        authority_t peer,
                        struct bytes answer);

/* ---- retirement.c: when an epoch that has ended stops running -------------------------------- */

/* An ended epoch that makes no progress for so long, while the present one is ready, is given up. */
#define RETIREMENT_STUCK_US 20000000u

struct retirement {
    uint64_t progress;
    uint64_t progress_us; /* when that changed */
};

struct ended_epoch {
    uint64_t number;
    uint64_t newest;   /* that the member knows of */
    uint64_t progress; /* a sum that rises while the epoch catches up or waits for a carry-over */
    bool is_whole;     /* all its pre-blocks are made and certified here */
    bool can_carry;    /* it has a successor, and its carry-over is not done */
    bool has_alarm;
    bool is_present_ready;
};

bool retirement_is_due(struct retirement *retirement,
                       const struct ended_epoch *epoch,
                       uint64_t now_us);

#endif
