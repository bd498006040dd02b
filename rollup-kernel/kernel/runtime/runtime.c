#include "rollup-kernel/kernel/runtime/runtime.h"

#include "rollup-kernel/kernel/apps/outbox.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/receivers.h"
#include "rollup-kernel/kernel/runtime/calls.h"
#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/report.h"
#include "rollup-kernel/kernel/runtime/spent.h"
#include "rollup-kernel/kernel/runtime/timers.h"
#include "rollup-kernel/kernel/tables/bulk.h"
#include "rollup-kernel/kernel/withdrawals.h"

/* DSN's contracts refuse such a deposit. */
#define NO_REFUND "no refund: the refund address is the bridge, or no account or contract"

/* If `init` fails, every callback traps with its text. The sandbox knows only that of a trap. */
static void keep_failure_of_init(struct bytes reason)
{
    char text[sizeof "init: " + OUTCOME_REASON_BYTES_MAX] = "init: ";

    memcpy(text + sizeof "init: " - 1, reason.data, reason.len);
    fault_set(text);
}

void runtime_open(struct bytes parameters)
{
    if (application.call != NULL) calls_open();
    report_begin(OUTCOME_END_BLOCK); /* takes what `init` reports, for nobody */
    if (layout_status() != LAYOUT_FAILED) sandbox_open(parameters); /* `init` may be what traps */
    if (report_reason().len > 0) keep_failure_of_init(report_reason());
    journal_open(); /* after `init`, which runs outside a step */
    if (application.timer != NULL) timers_open();
}

void runtime_save(void)
{
    timers_save();
    journal_save();
    spent_save();
}

void runtime_close(void)
{
    journal_close();
}

bool runtime_is_fault(const struct outcome *outcome)
{
    return outcome->status == OUTCOME_FAILED &&
           (outcome->cause == OUTCOME_CAUSE_TRAP || outcome->cause == OUTCOME_CAUSE_STEP_LIMIT ||
            outcome->cause == OUTCOME_CAUSE_STACK_LIMIT);
}

/* An item that is one callback. False if it failed. */
static bool run(const struct runtime_item *item, struct callback callback)
{
    callback.data = item->data;
    callback.context = &item->context;
    if (layout_status() != LAYOUT_CURRENT && item->migration == NULL) {
        report_end(OUTCOME_FAILED, OUTCOME_CAUSE_APPLICATION, layout_obstacle());
        return false;
    }
    if (item->mode == RUNTIME_TRAPPED) {
        report_end(OUTCOME_FAILED, OUTCOME_CAUSE_TRAP, NO_KEY);
        return false;
    }
    journal_begin();
    const struct sandbox_result result = report_run(&callback, SANDBOX_STEPS_MAX);
    report_outcome()->steps = result.steps;
    if (result.cause == OUTCOME_CAUSE_NONE) {
        journal_commit();
        return true;
    }
    journal_undo();
    report_drop_events();
    report_end(OUTCOME_FAILED, result.cause, report_reason());
    return false;
}

static bool deposit_tez(const struct runtime_item *item)
{
    const uint64_t mutez = (uint64_t)item->funds->amount;

    report_add(OUTCOME_DEPOSITED, KEY(mutez), item->data);
    return run(item, (struct callback){.kind = CALLBACK_DEPOSIT, .amount = mutez});
}

static bool deposit_token(const struct runtime_item *item)
{
    struct dsn_deposit deposit;
    uint8_t head[sizeof deposit.token + sizeof deposit.amount];
    struct writer writer = writer_make(head, sizeof head);

    memset(&deposit, 0, sizeof deposit); /* the application can read the padding */
    deposit.amount = item->funds->amount;
    deposit.receiver = item->data;
    deposit.token = item->funds->token;
    writer_copy(&writer, &deposit.token, sizeof deposit.token);
    amount_write(&writer, deposit.amount);
    report_add(OUTCOME_DEPOSITED_TOKEN, KEY(head), item->data);
    return run(item, (struct callback){.kind = CALLBACK_DEPOSIT_TOKEN, .deposit = &deposit});
}

/* The contract has burned a fee for a token's deposit already. A deposit that does not exceed the surcharge goes back whole. */
static void refund_deposit(struct funds funds)
{
    const uint64_t surcharge = calls_surcharges().refund;
    const uint64_t fee = !funds.is_token && funds.amount > surcharge ? surcharge : 0;

    funds.amount -= fee;
    if (!withdrawals_add(dsn_refund_address(), &funds)) {
        bridge_keep_fault();
        report_add(OUTCOME_DEBUG, text_view(NO_REFUND), NO_KEY);
        return;
    }
    spent_add_fee(fee);
    report_outcome()->fee = fee;
}

static void apply_deposit(const struct runtime_item *item)
{
    const bool is_taken = item->funds->is_token ? deposit_token(item) : deposit_tez(item);

    if (!is_taken) refund_deposit(*item->funds);
}

static void apply_timer(const struct runtime_item *item)
{
    const struct dsn_timer *timer = timers_take(item->context.preblock);
    const uint64_t head[] = {timer->id, timer->time};

    report_add(OUTCOME_TIMER_SET, KEY(head), timer->data);
    run(item, (struct callback){.kind = CALLBACK_TIMER, .timer = timer});
    timers_end();
}

static void apply_transaction(const struct runtime_item *item)
{
    if (timers_is_wakeup(item->data))
        report_end(OUTCOME_REFUSED, OUTCOME_CAUSE_MALFORMED,
                   text_view("these bytes are a sequencer's wake-up for timers"));
    else if (layout_status() != LAYOUT_CURRENT)
        report_end(OUTCOME_REFUSED, OUTCOME_CAUSE_APPLICATION, layout_obstacle());
    else if (application.call != NULL && wallet_is_call(item->data))
        calls_apply(item);
    else if (application.apply == NULL)
        report_end(OUTCOME_REFUSED, OUTCOME_CAUSE_MALFORMED, text_view("expected a wallet call"));
    else if (item->mode != RUNTIME_ADMIT)
        run(item, (struct callback){.kind = CALLBACK_APPLY});
    else if (application.admit != NULL)
        run(item, (struct callback){.kind = CALLBACK_ADMIT});
}

/* Its place is not needed: the digest has the outcomes in order. */
static void add_result(const struct outcome *outcome)
{
    const uint64_t head[] = {outcome->kind | outcome->status << 8 | outcome->cause << 16,
                             outcome->fee, outcome->steps};

    dsn_add_result(head, sizeof head);
    dsn_add_result(outcome->entries.data, (uint32_t)outcome->entries.len);
}

struct outcome *runtime_apply(const struct runtime_item *item)
{
    report_begin(item->kind);
    outbox_item_source = item->context.source;
    timers_begin_item(item->context.preblock);
    if (item->kind != OUTCOME_DEPOSIT && item->kind != OUTCOME_FORCED) receivers_end_item();
    bulk_allow(item->migration != NULL);
    if (item->migration != NULL)
        run(item, (struct callback){.kind = CALLBACK_MIGRATE, .migration = item->migration});
    else if (item->kind == OUTCOME_DEPOSIT)
        apply_deposit(item);
    else if (item->kind == OUTCOME_TIMER)
        apply_timer(item);
    else if (item->kind != OUTCOME_END_BLOCK)
        apply_transaction(item);
    else if (application.end_block != NULL && layout_status() == LAYOUT_CURRENT)
        run(item, (struct callback){.kind = CALLBACK_END_BLOCK});

    /* A transaction that is not admitted is not ordered, so it is not spent either. */
    struct outcome *outcome = report_outcome();
    if (item->mode == RUNTIME_ADMIT && outcome->status == OUTCOME_FAILED)
        outcome->status = OUTCOME_REFUSED;
    journal_end();
    add_result(outcome);
    return outcome;
}
