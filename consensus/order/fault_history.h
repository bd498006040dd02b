/* Lets the leader schedule count faults over S windows of W records, although a node starts from the last W alone.
 *
 * Record r repeats the faults of records r - W, r - 2W, ... r - (S - 1)W. It copies them from record r - W, which has
 * its own and all the others. So the last W records hold each fault of the last S x W exactly once:
 *
 *     record   r - 2W       r - W             r            S = 3
 *     own        a            b               c
 *     earlier   (y, z)       (a, y)          (b, a)
 *
 * S is the number of lanes in an epoch with scaled windows, and else 1: then no record repeats anything.
 * docs/spec/lanes.md#scaled-windows. */
#ifndef CONSENSUS_ORDER_FAULT_HISTORY_H
#define CONSENSUS_ORDER_FAULT_HISTORY_H

#include "common/format/format.h"
#include "common/format/lanes.h"

/* What one record says against the authors. */
struct slot_faults {
    struct authority_set skipped;
    struct authority_set weak;
};

/* of[i] is of the record (i + 1) x W before. Those from `count` on are empty, and the one before them is not. */
struct earlier_faults {
    uint32_t count;
    struct slot_faults of[LANES_MAX - 1];
};

#define EARLIER_FAULTS_BYTES_MAX (1u + (LANES_MAX - 1u) * 32u)

struct fault_history {
    uint32_t window;                             /* W */
    uint32_t scale;                              /* S, 1 .. LANES_MAX */
    struct earlier_faults next[SCHEDULE_WINDOW]; /* by round modulo W */
};

void fault_history_init(struct fault_history *history, uint32_t window, uint32_t scale);

/* What the record of `round` repeats. Valid if the record W before was taken, or if the epoch has none. */
const struct earlier_faults *fault_history_earlier(const struct fault_history *history,
                                                   round_t round);

void fault_history_take(struct fault_history *history,
                        round_t round,
                        const struct slot_faults *own,
                        const struct earlier_faults *earlier);

uint32_t slot_faults_count(const struct slot_faults *faults, authority_t author);
bool slot_faults_are_empty(const struct slot_faults *faults);
bool earlier_faults_equal(const struct earlier_faults *a, const struct earlier_faults *b);

#endif
