/* Batches on long links: one a round, just in time for the header.
 *
 *     own header ......................................... seal | stored | own header
 *                  the open batch stays open                     the header waits for it
 *
 * Where a round takes longer than a beat, what clients sent since the last beat would just miss the next header and wait
 * for a whole round; and batches of the beats between cost every member a write, and are ordered no sooner. So the batch is
 * sealed when the header is expected (core_header_expected_us), less the time that a batch takes to the disk. If that was
 * too late the header waits, a little. Decisions only, no clock; times are monotonic, microseconds. */
#ifndef CONSENSUS_NODE_PACING_SEALING_H
#define CONSENSUS_NODE_PACING_SEALING_H

#include "common/format/format.h"

/* For the way to the gRPC thread and back, and for a round that is a little shorter than most. */
#define SEALING_LEAD_US 2000u

/* So long before and after the sealing a header waits for its batch, if the last round had one.
 * After twice that, no header is expected any more. */
#define SEALING_PATIENCE_US 8000u

/* Own batches so far. */
struct sealing_batches {
    uint64_t sealed;
    uint64_t stored;
};

/* Begins zero-filled. */
struct sealing {
    uint64_t header_us; /* when the header is expected */
    uint64_t seal_us;   /* 0: never */
    bool is_asked;
    bool is_over;    /* the round has ended, and the header is still to be made */
    bool is_loaded;  /* a batch was sealed between the last two plans */
    uint64_t sealed; /* own batches at the last plan, */
    uint64_t asked;  /* and when the batch was asked for */
};

/* What the core expects now; UINT64_MAX: nothing. True when the round of the plan has ended before its batch was asked for:
 * `seal_us` is now then. Else a header that is early would leave the batch held, for as long as that goes on. */
bool sealing_is_overtaken(struct sealing *sealing, uint64_t header_us, uint64_t now_us);

/* After that, with how long own batches took to the disk lately. True when there is a new plan. */
bool sealing_plan(struct sealing *sealing,
                  struct sealing_batches batches,
                  uint64_t header_us,
                  uint64_t store_us);

/* The time has come, and the open batch is asked for. */
void sealing_note_asked(struct sealing *sealing, struct sealing_batches batches);

/* Until when a header waits for its batch at the most; not after `now_us`: it does not. */
uint64_t sealing_batch_due_us(const struct sealing *sealing,
                              struct sealing_batches batches,
                              uint64_t now_us);

/* Until when the header is expected at the latest. */
uint64_t sealing_end_us(const struct sealing *sealing);

#endif
