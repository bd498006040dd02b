#include "rollup-kernel/kernel/wrapper/run_limits.h"

#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper/guest.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

/* A host call takes few ticks, which the limit of a run is about. The L1 level is charged a rollup node's time for it. */
#define CALL_STEPS 10000u
#define BYTE_STEPS 64u /* covers hashing */

/* How often the step limit doubles. With the default limit, a transfer gets nearly all that Tezos allows. */
#define RETRY_DOUBLINGS    2u
#define TRANSFER_DOUBLINGS 8u

/* From so many on, a transfer or a guest that has exceeded its stack gets 5,600 KiB instead of 704. A frame counts at least 96
 * bytes, so that stays below the 60,000 frames of Octez' interpreter. */
#define STACK_DOUBLINGS   4u
#define EXTRA_STACK_BYTES ((5600u - 704u) << 10)

static uint64_t limit;
static bool has_extra_stack;

/* In this run. */
static uint64_t granted;
static uint64_t calls;
static uint32_t transactions;

/* After N overruns, the factor is the largest power of two that divides N + 1. Every limit is thus reached in the end, while N
 * messages that loop cost only about N log N limits. */
static uint32_t count_doublings(bool is_transfer)
{
    const uint32_t for_overruns = (uint32_t)__builtin_ctzll((uint64_t)progress.overruns + 1);

    return (uint32_t)u64_max(for_overruns, is_transfer ? TRANSFER_DOUBLINGS : 0);
}

void limits_open(bool is_transfer)
{
    const uint32_t doublings = RETRY_DOUBLINGS * progress.retries +
                               (progress_is_empty_level() ? 0 : count_doublings(is_transfer));

    limit = progress.options.steps;
    for (uint32_t i = 0; i < doublings; i++)
        limit = u64_min(2 * limit, WRAPPED_RUN_STEPS_MAX);
    has_extra_stack =
        (is_transfer || progress_has(WRAPPED_NEEDS_STACK)) && doublings >= STACK_DOUBLINGS;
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

/* If a run does not come back or overflows the native stack, Octez interprets the rest of the L1 level, thousands of times more
 * slowly. So the run first takes the whole L1 level, and gives back the rest if neither can have happened. */
enum wrapped_stop limits_run_guest(void)
{
    const uint64_t l1_work = progress.l1_work, total = progress.work;

    progress.l1_work = WORK_LEVEL_MAX;
    progress.work += WORK_LEVEL_MAX;
    progress_save();
    granted = limit;
    const enum wrapped_stop stop =
        (enum wrapped_stop)guest_run(limit, has_extra_stack ? EXTRA_STACK_BYTES : 0);
    const uint64_t work = u64_max(count_steps() + calls * (WORK_HOST_CALL - CALL_STEPS),
                                  limits_has_used_extra_stack() ? WORK_LEVEL_MAX : 0);

    progress.l1_work = l1_work + work;
    progress.work = total + work;
    if (stop == WRAPPED_STEP_LIMIT) progress_set(WRAPPED_LEVEL_HIT_STEPS, true);
    if (stop == WRAPPED_DEPTH_LIMIT) progress_set(WRAPPED_LEVEL_HIT_DEPTH, true);
    return stop;
}

/* After a message, a limit can be that message's fault. Without one, the guest has work in its storage. */
void limits_end_level(void)
{
    const bool hit_steps = progress_has(WRAPPED_LEVEL_HIT_STEPS);
    const bool hit_depth = progress_has(WRAPPED_LEVEL_HIT_DEPTH);

    if (hit_depth) progress_set(WRAPPED_NEEDS_STACK, true);
    if (!progress_has(WRAPPED_LEVEL_READ)) {
        const bool can_rise =
            (hit_steps && limit < WRAPPED_RUN_STEPS_MAX) || (hit_depth && !has_extra_stack);

        progress.retries = can_rise ? progress.retries + 1 : 0;
    } else if (hit_steps || hit_depth) {
        progress.overruns++;
        progress.retries = 1;
    } else {
        progress.overruns = progress.retries = 0;
        progress_set(WRAPPED_NEEDS_STACK, false);
    }
}

bool limits_charge_call(uint32_t bytes)
{
    calls++;
    guest_spend(CALL_STEPS + (int64_t)BYTE_STEPS * bytes);
    return guest_steps_left() >= 0;
}

void limits_renew(bool is_transaction)
{
    const uint64_t limits = is_transaction ? 1 : u64_max(transactions, 1);
    const uint64_t renewed = u64_min(count_steps() + limits * limit, WRAPPED_RUN_STEPS_MAX);

    transactions += is_transaction;
    guest_spend((int64_t)granted - (int64_t)renewed);
    granted = renewed;
}

bool limits_is_run_long(void)
{
    return count_steps() > u64_min(limit, WRAPPED_RUN_STEPS_MAX / 2);
}
