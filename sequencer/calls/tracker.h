/* Follows the runs of the local kernel, and tells whether a call can still run (docs/build/calls.md#signing-again).
 *
 * While it is complete, the spent log has every call that the kernel ever spent on the way to the machine's state, from some minute
 * of expiry on. Each run adds its calls. Where runs are missing, the kernel's own ids stand in for them: a state has every id from
 * the minute of its clock on. Nothing is taken back at a rewind, because an extra entry only withholds the answer "never". */
#ifndef SEQUENCER_CALLS_TRACKER_H
#define SEQUENCER_CALLS_TRACKER_H

#include "sequencer/calls/key.h"
#include "sequencer/outcomes/outcomes.h"
#include "sequencer/plan/plan.h"

struct call_tracker;

/* Does not touch the disk. `directory` NULL: in memory. It keeps about as many calls as a store of `outcome_bytes_max` has outcomes. Never NULL. */
struct call_tracker *call_tracker_new(const char *directory, uint64_t outcome_bytes_max);
void call_tracker_close(struct call_tracker *tracker);

/* As outcomes_set_gate, outcomes_release and outcomes_discard. */
void call_tracker_set_gate(struct call_tracker *tracker, const struct db_gate *gate);
void call_tracker_release(struct call_tracker *tracker);
void call_tracker_discard(struct call_tracker *tracker);

/* A machine begins with `state`, which is a saved one or a copy. NULL: its kernel takes no calls. */
void call_tracker_start(struct call_tracker *tracker,
                        const struct digest *identity,
                        const struct durable *state,
                        bool is_resumed);

/* The records of one run, and then its end. `preblock` and `state` are as for inputs_find. True, with the call's key, for a record
 * of a call. */
bool call_tracker_add(struct call_key *ret_key,
                      struct call_tracker *tracker,
                      const struct outcome *outcome,
                      const struct da_preblock *preblock,
                      const struct durable *state);
void call_tracker_end_run(struct call_tracker *tracker, const struct durable *state);

/* A record of the machine that fills a gap. It lets other signatures find the outcome, and makes the log no more complete. */
void call_tracker_add_replayed(struct call_tracker *tracker,
                               const struct outcome *outcome,
                               const struct da_preblock *preblock,
                               const struct durable *state);

/* Records were lost, or a machine ran without any. */
void call_tracker_miss(struct call_tracker *tracker);

/* The copy that ran, whatever its signature was; without one, a duplicate of it. The row is as for outcomes_find. */
bool call_tracker_find(struct outcome_row *ret_row,
                       struct call_tracker *tracker,
                       const struct outcomes_view *view,
                       struct bytes transaction);

/* As outcomes_find, but a tz3 call's hash also finds the copy that ran with the other value of s. */
bool call_tracker_find_id(struct outcome_row *ret_row,
                          struct call_tracker *tracker,
                          const struct outcomes_view *view,
                          const struct outcome_id *id);

enum call_fate {
    CALL_PENDING, /* the final clock is before its expiry */
    CALL_NEVER,   /* it did not run, and no copy of it can */
    CALL_SPENT,   /* it ran, at least before a rewind */
    CALL_UNKNOWN, /* the log does not reach back to its expiry */
    CALL_INVALID, /* the kernel does not take it for a call of this rollup */
};

/* What the kernel says of a call in itself, whatever has run. */
struct call_probe {
    enum outcome_cause invalid; /* the cause for CALL_INVALID; else OUTCOME_CAUSE_NONE */
    bool has_id;
    struct call_key id;
};

/* Of a call that decodes. Any thread may call this. */
struct call_probe call_tracker_probe(struct bytes transaction,
                                     const struct durable *state,
                                     struct call_runner runner);

struct call_question {
    struct bytes transaction;
    struct call_probe probe;
    uint64_t finalized;    /* the served state has this pre-block, and every forcing up to it */
    uint64_t wall_seconds; /* a new kernel can set a clock back that is in the future */
};

enum call_fate call_tracker_judge(struct call_tracker *tracker,
                                  const struct call_question *question);

/* The kernel's clock in a state, in seconds. */
uint64_t call_kernel_clock(const struct durable *state);

#endif
