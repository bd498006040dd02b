/* Keeps the store equal to what the local kernel reports, through restarts and rewinds.
 *
 * Outcomes are a function of the pre-blocks and of the bridge's forcings. A run that repeats an outcome therefore changes nothing,
 * unless it knows more forcings than the run that stored it. The row is then replaced, and marked with that number of forcings.
 *
 * The store is never behind the saved state, so a restart only repeats runs. A failure of the disk is logged, and the history goes
 * on in memory. */
#ifndef SEQUENCER_OUTCOMES_HISTORY_H
#define SEQUENCER_OUTCOMES_HISTORY_H

#include "sequencer/outcomes/store.h"

/* The limit of a store in memory, if the one given is higher. */
#define OUTCOMES_MEMORY_BYTES_MAX ((uint64_t)64 << 20)

struct outcomes;

/* Does not touch the disk. `directory` NULL: in memory. The oldest outcomes are pruned beyond `bytes_max`. Never NULL. */
struct outcomes *outcomes_new(const char *directory, uint64_t bytes_max);
void outcomes_close(struct outcomes *outcomes);

struct outcomes_start {
    struct digest identity;
    uint64_t index;  /* runs will report everything after this pre-block */
    bool is_resumed; /* from the saved state, and not from a copy */
};

/* Before the first run of each machine that reports outcomes. Opens the store, and removes what the machine cannot confirm. */
void outcomes_start(struct outcomes *outcomes, const struct outcomes_start *start);

/* One run of the kernel: its records in order, and then the last pre-block that is applied whole. */
void outcomes_begin_run(struct outcomes *outcomes, uint64_t forcings, uint64_t index);
void outcomes_add(struct outcomes *outcomes, const struct outcome *outcome, bool is_forced);
void outcomes_end_run(struct outcomes *outcomes, uint64_t index);

/* A state after pre-block `index` is served, and has every known forcing. No further forcing lies within `finalized`. */
void outcomes_settle(struct outcomes *outcomes, uint64_t index, uint64_t finalized);

/* A state is saved only after both: the first on the loop, and then the second on any thread. */
void outcomes_flush(struct outcomes *outcomes);
void outcomes_sync(struct outcomes *outcomes);

/* What readers need. Valid until the history changes. */
struct outcomes_view {
    struct outcome_store *store; /* NULL: no kernel has reported outcomes */
    const struct outcome_header *header;
    bool is_settled;   /* no row is from before the last forcing */
    uint64_t forcings; /* the header's, when that last held */
    uint64_t changed;  /* rows that were replaced since the start */
};
struct outcomes_view outcomes_view(const struct outcomes *outcomes);

#endif
