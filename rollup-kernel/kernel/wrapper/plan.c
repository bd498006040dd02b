#include "rollup-kernel/kernel/wrapper/plan.h"

#include "rollup-kernel/kernel/wrapper/factor.h"
#include "rollup-kernel/kernel/wrapper/offer.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/run_limits.h"

/* Two divisions lead from a full level to single transactions. */
#define PARTS 16u
_Static_assert(PARTS *PARTS >= WRAPPED_LEVEL_MESSAGES_MAX, "two divisions are enough");

/* ---- the ends of levels, counted in transactions from the next one ---------------------------- */

static bool ends_after(uint32_t count)
{
    return count - 1 < WRAPPED_LEVEL_MESSAGES_MAX &&
           (progress.ends[(count - 1) / 8] >> (count - 1) % 8 & 1) != 0;
}

static void set_end(uint32_t count, bool is_end)
{
    CHECK(count - 1 < WRAPPED_LEVEL_MESSAGES_MAX);
    uint8_t *byte = &progress.ends[(count - 1) / 8];
    const uint32_t bit = 1u << (count - 1) % 8;

    *byte = (uint8_t)(is_end ? *byte | bit : *byte & ~bit);
}

static bool has_ends(void)
{
    static const uint8_t none[sizeof progress.ends];

    return memcmp(progress.ends, none, sizeof none) != 0;
}

static void pass(uint32_t transactions)
{
    if (!has_ends()) return;
    for (uint32_t count = 1; count <= WRAPPED_LEVEL_MESSAGES_MAX; count++)
        set_end(count, ends_after(count + transactions));
}

/* ---- levels ---------------------------------------------------------------------------------- */

static enum wrapped_kind find_kind(void)
{
    if (progress.next_kind != 0) return (enum wrapped_kind)progress.next_kind;
    if (offer_is_transfer()) return WRAPPED_KIND_TRANSFER;
    if ((progress.options.flags & WRAPPED_ISOLATE) != 0 || ends_after(1) ||
        !offer_has_several_transactions())
        return WRAPPED_KIND_SINGLE;
    return has_ends() ? WRAPPED_KIND_PART : WRAPPED_KIND_SHARED;
}

void plan_begin_level(void)
{
    progress.kind = find_kind();
    progress.transactions = 0;
    progress.used = (struct wrapped_use){0};
    progress.next_kind = 0;
    progress.list_read = 0;
    factor_begin_level();
}

/* The message that the guest has read last may be the one that this run executes. */
void plan_begin_run(void)
{
    const bool is_worth_it = progress.kind == WRAPPED_KIND_SINGLE &&
                             !progress_has(WRAPPED_LEVEL_ENDED) &&
                             progress.used.steps > progress.options.steps;

    progress.list_worth = is_worth_it ? (uint32_t)u64_minus(progress.list_read, 1) : 0;
}

/* A long list gets no further message after the steps that a guest could spend on 256, with a run for each. */
bool plan_ends_list(uint64_t steps)
{
    if (progress.list_max > 0 && progress.list_read >= progress.list_max) return true;
    return offer_is_long_list() && steps / WRAPPED_LEVEL_MESSAGES_MAX >= progress.options.steps;
}

bool plan_takes_transaction(void)
{
    if (progress_is_shared()) return !ends_after(progress.transactions);
    return progress.transactions == 0 &&
           (progress.kind == WRAPPED_KIND_SINGLE || progress.kind == WRAPPED_KIND_TRANSFER);
}

void plan_forget(void)
{
    memset(progress.ends, 0, sizeof progress.ends);
    progress.stored = (struct wrapped_use){0};
    progress.next_kind = 0; /* the empty level may have ended the chain */
    progress.list_max = progress.has_exceeded = 0;
}

static void finish_transactions(uint32_t count)
{
    pass(count);
    limits_end_transactions();
    factor_end_transactions();
    progress.list_max = 0;
    progress.misses = 0;
}

/* An empty level began in the same state as the one that was undone, so it shows what that needed without the transaction. A level
 * that was undone before its first transaction always turns out to have had stored work. */
bool plan_after_level(void)
{
    limits_end_level();
    if (progress.kind == WRAPPED_KIND_EMPTY) {
        if (!limits_allow_for_stored_work()) progress.next_kind = WRAPPED_KIND_SHORT_PROBE;
        return false;
    }
    if (progress.transactions > 0 || progress_has(WRAPPED_LEVEL_READ))
        finish_transactions(progress.transactions);
    else
        progress.misses++;
    return offer_end_level();
}

/* Before End of level, the guest has most likely stopped in its last transaction. An access out of bounds takes an L1 level, so it
 * must not recur in a part. */
static void divide(struct plan_undone undone)
{
    const uint32_t count = progress.transactions;
    uint32_t size = undone.has_crashed ? 1 : (count + PARTS - 1) / PARTS;

    if (!undone.has_read_end && count > 1) size = count - 1;
    for (uint32_t end = size; end < count; end += size)
        set_end(end, true);
    set_end(count, true);
}

/* A guest may do its stored work only when it reads a user's message. But it may also loop because of a probe's own bytes, so a
 * probe gets Tezos' limits only after one with other bytes has failed. */
static bool end_probe(bool has_failed)
{
    const bool is_short = progress.kind == WRAPPED_KIND_SHORT_PROBE;

    if (is_short && has_failed) {
        progress.next_kind = WRAPPED_KIND_FULL_PROBE;
        return false;
    }
    if (!is_short && !has_failed && limits_allow_for_stored_work()) return false;
    if (offer_has_message()) offer_drop();
    progress.has_exceeded = true;
    finish_transactions(1);
    return offer_end_level();
}

bool plan_after_undo(struct plan_undone undone)
{
    if (progress_is_probe()) return end_probe(undone.has_failed);
    if (progress.kind == WRAPPED_KIND_EMPTY)
        progress.misses = OFFER_MISSES_MAX; /* another try would end the same way */
    if (progress.kind == WRAPPED_KIND_EMPTY || progress.kind == WRAPPED_KIND_TAKEN_OVER)
        return offer_end_level();
    if (progress_is_shared() && progress.transactions > 0) {
        divide(undone);
    } else if (progress.list_worth > 0 && progress.list_max == 0) {
        progress.list_max = progress.list_worth; /* so that the guest keeps the fees of that part */
        progress.has_exceeded = true;
    } else {
        progress.next_kind = WRAPPED_KIND_EMPTY;
    }
    return false;
}
