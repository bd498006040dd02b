/* A running digest of what the items did. A sequencer compares it with L1's before it calls an outcome final.
 *
 *   /state/results   struct results, committed with each step (apply.h)
 *
 * `running` advances once for each item, by what dsn_add_result was given during it. So it depends on the items alone, and not on
 * how they fall into steps, runs and levels, and a step that is undone leaves nothing in it.
 *
 * L1 can stop inside a pre-block, where a sequencer never looks. The two compare the last *mark* instead: `running` together with
 * the cursor, at the end of a pre-block or after an item that L1 forced between two pre-blocks.
 *
 * A sequencer takes finality from the mark's own `index` and `items`, and not from /index. An application that runs behind the
 * cursor can therefore mark a pre-block when it has finished it. docs/spec/kernel.md#the-digest-of-results has the argument. */
#ifndef KERNEL_RESULTS_H
#define KERNEL_RESULTS_H

#include "common/format/format.h"

#define RESULTS_PATH "/state/results"

/* As stored, little-endian. */
struct results {
    uint64_t
        applied; /* the cursor's index; another number shows that a later kernel keeps no digest */
    uint64_t index; /* the mark includes this pre-block, */
    uint64_t items; /* and so many items of the bridge's log */
    struct digest mark;
    struct digest running;
};

/* The plain kernel has no room for this. A sequencer compares its few values instead. */
#ifdef APPLICATION_OWN
#define HAS_RESULTS true
#else
#define HAS_RESULTS false
#endif

/* First in each run; and first in a run that applies. Without dsn_keep_results between them, the rest does nothing. */
void results_reset(void);
void results_open(void);
void results_open_at(const char *path); /* for a copy of the state */

void results_end_item(void);

/* Adds bytes to a running digest, which changes with the next results_fold. Until then no other digest may get any. The wrapper
 * keeps its guest's digest with these, in runs that apply nothing. */
void results_add(const struct digest *running, const void *data, uint32_t len);
void results_fold(struct digest *running);

/* `position` is the cursor, which counts traps and faults. */
void results_mark(uint64_t index, uint64_t items, struct bytes position);

/* Between steps: marks index 0 of another chain. */
void results_start_chain(uint64_t items);

/* Before each step is committed. */
void results_save(uint64_t applied);

#endif
