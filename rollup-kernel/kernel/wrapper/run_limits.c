#include "rollup-kernel/kernel/wrapper/run_limits.h"

#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper/factor.h"
#include "rollup-kernel/kernel/wrapper/guest.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

/* A host call takes few ticks, which the limit of a run is about. The L1 level is charged a rollup node's time for it. */
#define CALL_STEPS 10000u
#define BYTE_STEPS 64u /* covers hashing */

/* What a level of several transactions gets of the step limit, and what each of its parts and a short probe get. A transaction is in
 * at most three parts before it is alone, so one that loops wastes less than two limits. */
#define SHARED_DIVISOR 2u
#define PART_DIVISOR   8u

/* Stored work up to this share of the step limit is no reason to try a transaction again. */
#define STORED_DIVISOR 4u

/* Room for Tezos' 60,000 frames, at 4 KiB each. */
#define EXTRA_STACK_BYTES (60000u * 4096u)

/* So many of the undo's host calls in a run take no steps. Further ones do, or a loop that writes ever new top-level names would take
 * several times as long as its limit. */
#define FREE_UNDO_CALLS 100000u

/* A transaction whose step limit has this factor gets the extra stack too. */
#define STACK_FACTOR 16u

/* In this run. */
static uint64_t granted;
static uint64_t calls;
static uint64_t free_calls;
static bool has_extra_stack;
static bool is_refused;
static bool
    is_counting; /* the guest has come to its first transaction, or to End of level instead */
static uint64_t counted_from;

static bool has_share(void)
{
    return progress_is_shared() || progress.kind == WRAPPED_KIND_SHORT_PROBE;
}

static uint64_t find_share(void)
{
    return progress.options.steps /
           (progress.kind == WRAPPED_KIND_SHARED ? SHARED_DIVISOR : PART_DIVISOR);
}

static uint64_t find_single_limit(void)
{
    const uint64_t steps = progress.options.steps;

    return steps > WRAPPED_RUN_STEPS_MAX / factor_of_level()
               ? WRAPPED_RUN_STEPS_MAX
               : u64_min(steps * factor_of_level() + progress.stored.steps, WRAPPED_RUN_STEPS_MAX);
}

/* From now to the end of the run. */
static uint64_t find_limit(void)
{
    if (is_counting && has_share())
        return u64_minus(find_share() + progress.base_steps, progress.used.steps);
    return is_counting && progress.kind == WRAPPED_KIND_SINGLE ? find_single_limit()
                                                               : WRAPPED_RUN_STEPS_MAX;
}

static bool gets_extra_stack(void)
{
    if (progress.stored.extra_stack) return true;
    return progress.kind == WRAPPED_KIND_SINGLE ? factor_of_level() >= STACK_FACTOR : !has_share();
}

static uint64_t count_steps(void)
{
    const int64_t left = guest_steps_left();

    return granted - (left > 0 ? (uint64_t)left : 0);
}

bool limits_has_used_extra_stack(void)
{
    return has_extra_stack && guest_stack_excess() >= 0;
}

/* An undo would bring stored work that nests without end back for ever. So where stored work may be the cause, the wrapper's last
 * frame counts as a trap, after which the guest goes on. That keeps half of a transaction, so the drops of others must not bring it. */
static enum wrapped_stop refine(enum wrapped_stop stop)
{
    const int32_t excess = guest_stack_excess();
    const bool may_be_stored = progress.kind == WRAPPED_KIND_EMPTY || progress.stored.extra_stack ||
                               progress.kind == WRAPPED_KIND_FULL_PROBE ||
                               factor_of_own_count() >= STACK_FACTOR;

    if (stop != WRAPPED_TRAPPED) return stop;
    if (is_refused) return WRAPPED_CALL_LIMIT;
    if (excess <= 0 || ((excess & WRAPPED_EXCESS_FRAMES) != 0 && may_be_stored))
        return WRAPPED_TRAPPED;
    return WRAPPED_DEPTH_LIMIT;
}

static void add_use(uint64_t steps, bool has_used_extra_stack)
{
    progress.used.steps += steps;
    progress.used.extra_stack |= has_used_extra_stack;
}

/* Otherwise one high factor would serve any number of transactions. */
static bool has_needed_factor(uint64_t steps)
{
    return progress.factor_log > 0 && (steps > progress.options.steps + progress.stored.steps ||
                                       limits_has_used_extra_stack());
}

/* A run that accesses memory out of bounds does not come back, so its price is saved first and corrected afterwards. It takes the
 * whole L1 level, because its steps are unknown. So does a run that may have overflowed the native stack, because Octez then
 * interprets the rest of the level, thousands of times more slowly. An empty level or a probe that does not come back counts as stored work, since its use is unknown. */
enum wrapped_stop limits_run_guest(void)
{
    const uint64_t l1_work = progress.l1_work, total = progress.work;
    const struct wrapped_use used = progress.used;
    const bool had_exceeded = progress.has_exceeded;

    is_counting = progress.transactions > 0 || progress_has(WRAPPED_LEVEL_ENDED);
    has_extra_stack = gets_extra_stack();
    granted = find_limit();
    progress.l1_work = WORK_LEVEL_MAX;
    progress.work += WORK_LEVEL_MAX;
    if (progress.kind == WRAPPED_KIND_EMPTY) add_use(progress.options.steps, true);
    if (progress.kind == WRAPPED_KIND_FULL_PROBE) add_use(0, true);
    if (progress.factor_log > 0) progress.has_exceeded = true;
    progress_save();
    const enum wrapped_stop stop =
        (enum wrapped_stop)guest_run(granted, has_extra_stack ? EXTRA_STACK_BYTES : 0);
    const uint64_t work =
        u64_max(count_steps() + calls * (WORK_HOST_CALL - CALL_STEPS) + free_calls * WORK_HOST_CALL,
                limits_has_used_extra_stack() ? WORK_LEVEL_MAX : 0);

    progress.l1_work = l1_work + work;
    progress.work = total + work;
    progress.used = used;
    const uint64_t counted = is_counting ? count_steps() - counted_from : 0;
    add_use(counted, limits_has_used_extra_stack());
    progress.has_exceeded = had_exceeded || has_needed_factor(counted);
    return refine(stop);
}

/* The next level's stored work may be larger still. With twice the steps, a transaction is tried only a few times. */
bool limits_allow_for_stored_work(void)
{
    struct wrapped_use *stored = &progress.stored;
    const bool needs_steps =
        progress.used.steps > stored->steps + progress.options.steps / STORED_DIVISOR;
    const bool needs_stack = progress.used.extra_stack && !stored->extra_stack;

    if (needs_steps) stored->steps = 2 * progress.used.steps;
    if (needs_stack) stored->extra_stack = true;
    return needs_steps || needs_stack;
}

/* A level of at most one transaction is the best measure of the fixed cost, and any cheaper level corrects it. It may have
 * been a heavy transaction, so the cap keeps the cost of a loop behind that one below two limits. */
void limits_end_level(void)
{
    const uint64_t steps = u64_min(progress.used.steps, progress.options.steps / 8 * 3);

    if (!progress_is_shared() || progress.base_steps == 0 || steps < progress.base_steps)
        progress.base_steps = steps;
}

/* Work that needs the extra stack in every level keeps it. */
void limits_end_transactions(void)
{
    progress.stored.steps = 0;
    if (!progress.used.extra_stack || progress_has(WRAPPED_STUCK))
        progress.stored.extra_stack = false;
}

static bool charge(uint32_t count, uint32_t bytes)
{
    calls += count;
    guest_spend((int64_t)CALL_STEPS * count + (int64_t)BYTE_STEPS * bytes);
    return guest_steps_left() >= 0;
}

bool limits_charge_call(uint32_t bytes)
{
    return charge(1, bytes);
}

bool limits_charge_calls(uint32_t count)
{
    return charge(count, 0);
}

bool limits_charge_undo(uint32_t count)
{
    const uint32_t free = (uint32_t)u64_min(count, FREE_UNDO_CALLS - free_calls);

    free_calls += free;
    return charge(count - free, 0);
}

void limits_refuse_call(void)
{
    is_refused = true;
    guest_trap();
}

/* A guest may put off all execution until End of level, so a single transaction gets its whole limit again there. */
void limits_note_read(void)
{
    if (is_counting && has_share()) return;
    if (!is_counting) counted_from = count_steps();
    is_counting = true;
    const uint64_t renewed = u64_min(count_steps() + find_limit(), WRAPPED_RUN_STEPS_MAX);

    guest_spend((int64_t)granted - (int64_t)renewed);
    granted = renewed;
}

uint64_t limits_used_steps(void)
{
    return progress.used.steps + count_steps() - counted_from;
}

bool limits_is_half_used(void)
{
    return limits_used_steps() > find_share() / 2;
}
