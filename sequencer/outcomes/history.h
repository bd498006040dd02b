/* Keeps the store equal to what the local kernel reports, through restarts and rewinds.
 *
 * Outcomes are a function of the pre-blocks and of the bridge's forcings. A run that repeats an outcome therefore changes nothing,
 * unless it knows more forcings than the run that stored it. The row is then replaced, and marked with that number of forcings.
 *
 * The store is never behind the saved state, so a restart only repeats runs. While the disk fails, outcomes are held in memory, and
 * no state may be saved.
 *
 * A machine that starts from a copy skips pre-blocks. They are a gap in the header until a replay has reported their outcomes. The
 * header's `finalized` waits before the gap, so that streams and outcomes_is_complete never pass over a missing outcome. */
#ifndef SEQUENCER_OUTCOMES_HISTORY_H
#define SEQUENCER_OUTCOMES_HISTORY_H

#include "sequencer/outcomes/store.h"

/* The limit of a store in memory, if the one given is higher; and of what is held while the disk fails. */
#define OUTCOMES_MEMORY_BYTES_MAX ((uint64_t)64 << 20)

struct outcomes;

/* Does not touch the disk. `directory` NULL: in memory. The oldest outcomes are pruned beyond `bytes_max`. Never NULL. */
struct outcomes *outcomes_new(const char *directory, uint64_t bytes_max);
void outcomes_close(struct outcomes *outcomes);

/* Before the first start. The gate outlives the history, and its owner calls outcomes_release when it has opened further. */
void outcomes_set_gate(struct outcomes *outcomes, const struct db_gate *gate);
void outcomes_release(struct outcomes *outcomes);

/* Forgets what waits at the gate, as a restart would. The next run needs a start. */
void outcomes_discard(struct outcomes *outcomes);

struct outcomes_start {
    uint64_t forcings; /* that its state knows */
    struct digest identity;
    uint64_t index;    /* runs will report everything after this pre-block, */
    bool is_resumed;   /* from the saved state, and not from a copy */
    uint64_t items;    /* and after this item of the bridge's log */
    bool begins_chain; /* those items are all of the chain that this one has replaced */
    bool has_replay;   /* an older state can run what a copy skips; it is at pre-block */
    uint64_t replay_index;
};

/* Before the first run of each machine that reports outcomes. Opens the store. If no replay can confirm the optimistic outcomes up
 * to `index`, it removes them. True if a replay must follow, and then outcomes_end_replay. */
bool outcomes_start(struct outcomes *outcomes, const struct outcomes_start *start);

/* True after a start that could not open the store. No run may be reported, and no state saved. A probe ends this if the store
 * would open now; another start must follow it. */
bool outcomes_is_closed(const struct outcomes *outcomes);
void outcomes_probe(struct outcomes *outcomes);

/* `is_verified`: the replay has passed the gap, with L1's results. Otherwise only a rebuild can fill the gap. */
void outcomes_end_replay(struct outcomes *outcomes, bool is_verified);

/* The stored outcomes belong to an earlier rollup of the same name. The next start sets them aside. */
void outcomes_disown(struct outcomes *outcomes);

enum outcome_origin {
    OUTCOME_ORDERED,
    OUTCOME_FORCED_BY_L1, /* L1 chose the item's place, and not the committee */

    /* The kernel has no record for these. Theirs is a blank end of their pre-block. */
    OUTCOME_SILENT_END,
    OUTCOME_MIGRATION,
};

struct outcome_report {
    struct outcome outcome;
    enum outcome_origin origin;
    struct bytes changes; /* changes.h */
};

/* One run of the kernel: its records in order, and then the last pre-block that is applied whole. A run of the replay has every
 * forcing within the gap. */
void outcomes_begin_run(struct outcomes *outcomes, uint64_t forcings, uint64_t index);
void outcomes_begin_replay_run(struct outcomes *outcomes, uint64_t index);
void outcomes_add(struct outcomes *outcomes, const struct outcome_report *report);
void outcomes_end_run(struct outcomes *outcomes, uint64_t index);

/* Right after the beginning of a run: the kernel's summary before it, which counts the timers that earlier runs have reported. */
void outcomes_note_timers(struct outcomes *outcomes, const struct timers_summary *before);

/* A point at which a finalized block has the machine's results. */
struct outcomes_final {
    uint64_t index;
    uint64_t items;       /* of the bridge's log */
    struct digest digest; /* of the pre-block */
};

/* A state after pre-block `index` is served, and has every known forcing. `final` NULL: nothing is verified yet. */
void outcomes_settle(struct outcomes *outcomes, uint64_t index, const struct outcomes_final *final);

/* The pre-block before which a rebuild adds outcomes and their changes. 0: no outcome is missing for another cause than pruning.
 * Missing changes alone are no cause, because the room for them would cost a full store its oldest outcomes. */
uint64_t outcomes_lacking(const struct outcomes *outcomes);

/* While this is set, readers wait for what is lacking instead of passing over it. */
void outcomes_expect_rebuild(struct outcomes *outcomes, bool is_expected);

/* Takes some of the lacking outcomes from a history that has all of them, verified. The newest come first, so the store is right
 * after each call. `*until` begins as the last place that may be lacking, and must be final. A discard or a start ends the merge.
 * OK: it is done. ERR_FULL: call again. ERR_IO: a store has failed, and the call may be repeated. */
enum status outcomes_merge(struct outcomes *outcomes,
                           struct outcomes *rebuilt,
                           struct place *until);

/* A state is saved only after both: the first on the loop, if it returns true, and then the second on any thread. */
bool outcomes_flush(struct outcomes *outcomes);
void outcomes_sync(struct outcomes *outcomes);

/* Why outcomes do not reach the disk; NULL: they do. A retry writes the held ones if it can. */
const char *outcomes_failure(const struct outcomes *outcomes);
void outcomes_retry(struct outcomes *outcomes);

/* True if so many are held that the machine must wait. */
bool outcomes_is_full(const struct outcomes *outcomes);

/* What readers need. Valid until the history changes. */
struct outcomes_view {
    struct outcome_store *store; /* NULL: no kernel has reported outcomes, or it is closed */
    const struct outcome_header *header;
    bool is_settled;   /* no row is from before the last forcing */
    uint64_t forcings; /* the header's, when that last held */
    bool is_rebuild_expected;
    uint64_t start_forcings; /* the machine has run the items of all later ones itself */
    uint64_t changed;        /* rows that were replaced since the start */
};
struct outcomes_view outcomes_view(const struct outcomes *outcomes);

/* True if L1 has computed the outcome at this place too, in a finalized block. */
bool outcomes_is_final(const struct outcomes_view *view, struct place place);

/* True if the store has every outcome from the start of pre-block `from` to the end of pre-block `until`, and all are final. A
 * read that fails finds nothing, so ask this after the lookup that it is meant to confirm. */
bool outcomes_is_complete(const struct outcomes_view *view, uint64_t from, uint64_t until);

#endif
