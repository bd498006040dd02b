/* Applying accepted pre-blocks, in order, in steps that survive traps.
 *
 * The unit is the batch; the last step of a pre-block is its end. What changes together is under
 * /state:
 *
 *   /state/cursor   index u64 | batch u32 | transaction u32 | count u32 | skipped u32 | faulty u32
 * | digest 32, integers big-endian /state/app      the application's
 *
 * `index` and `digest` are of the last applied pre-block, `batch` and `transaction` count what is
 * done of the next one, `count` its transactions so far. A step copies /state to /stage, works
 * there, and moves it back: one host call commits it. A trap in the application ends the run and
 * rolls nothing back, so /run (u8) is there while steps run and tells the next run of it:
 *
 *   absent   the last run ended well
 *   0        it trapped: redo the batch at the cursor one transaction per step
 *   1        it trapped in the transaction (or end of pre-block) at the cursor, which was alone in its step: skip it,
 *            count it, go on one by one. A kernel with APPLICATION_SANDBOX gets the item once more, to fail it
 *   2        that trapped too: skip it
 *
 * An item of the bridge's log is a step of its own, and else like a transaction (bridge.h).
 *
 * The timers that are due at a pre-block come before all its items, and are a step like a batch (runtime/timers.h).
 *
 * 1 is there only while a lone transaction runs, so a trap elsewhere costs nobody anything.
 *
 * After each pre-block its pages go and /fault/... is brought up to date; a run that comes after a trap begins with that.
 * /index, /digest and /head are written at the end of a run. A run ends at its limit of work (work.h), also inside a batch.
 */
#ifndef KERNEL_APPLY_H
#define KERNEL_APPLY_H

#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/slots.h"

/* The state before the first pre-block. `genesis` is the committee digest. */
void apply_install(const struct digest *genesis);

/* Index of the last applied pre-block. */
uint64_t apply_index(void);

/* Whether a run may have something to do: what is accepted is not applied, a run has trapped, or another kernel is due. */
bool apply_wanted(void);

/* Last in the first run of a level: bridge_force at the cursor. */
void apply_force(int32_t level);

/* At the beginning of a run that applies. */
#define APPLY_ARENA_BYTES (BATCH_BYTES_MAX + SLOTS_ARENA_BYTES)
extern uint8_t kernel_arena[APPLY_ARENA_BYTES];
void apply_open(uint8_t *arena);

/* dsn_next and dsn_stop. There is nothing more when pages are missing, everything accepted is applied, or the run's budget is
 * used up: DSN_AGAIN, if there may be another run in this level. */
enum dsn_event apply_next(struct dsn_item *ret_item);
void apply_stop(void);

/* ---- about the current item, for APPLICATION_SANDBOX ------------------------------------------ */

/* Of apply_next: the first timer is due. Only a kernel for an application with timers gets it, so the library's enum lacks it. */
#define APPLY_TIMER ((enum dsn_event)(DSN_FORCED + 1))

/* After a timer has run, in place of `is_last`: false if the step is committed next. */
bool apply_timer_follows(void);

/* True if the engine trapped in it. It is counted already, and the application must not run. */
bool apply_has_trapped(void);

/* Counts it as a trap: in /fault/skipped, or for a forced transaction under /fault/log. A deposit there would mean
 * locked tez. */
void apply_count_trap(void);

/* The pre-block after the last applied one, and its transactions before this item. */
uint64_t apply_next_index(void);
uint32_t apply_position(void);

#endif
