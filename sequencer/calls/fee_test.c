#include "sequencer/calls/fee_test.h"

#include <stdlib.h>

struct setting {
    const struct durable *served;
    uint64_t timestamp_ms;
    struct call_runner runner;
};

/* NULL if the kernel gives no answer. */
static const struct outcome *run_on(struct durable *state,
                                    const struct setting *setting,
                                    struct bytes call)
{
    return setting->runner.run(setting->runner.context, state, OUTCOME_MODE_DRY_RUN,
                               setting->timestamp_ms, call);
}

static bool has_status(const struct outcome *outcome, enum outcome_status status)
{
    return outcome != NULL && outcome->status == status;
}

static bool fails_alone(const struct setting *setting, struct bytes call)
{
    struct durable *copy = durable_snapshot(setting->served);
    const bool fails = has_status(run_on(copy, setting, call), OUTCOME_FAILED);

    durable_close(copy);
    return fails;
}

/* Runs a call after the sender's others. False if its result depends on the order, because it could then spend any amount. */
static bool try_call(struct fee_test *test, const struct setting *setting, struct bytes call)
{
    if (has_status(run_on(test->state, setting, call), OUTCOME_APPLIED)) return true;
    test->is_risky = true;
    return fails_alone(setting, call);
}

/* The kernel tests a maximum fee before it runs a call, so a call with a meaningless action asks just that. */
static bool can_pay(const struct durable *state,
                    struct wallet_call probe,
                    const struct setting *setting)
{
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    struct durable *copy = durable_snapshot(state);

    probe.action = text_view("?");
    const struct outcome *outcome = run_on(copy, setting, call_without_signature(memory, probe));
    durable_close(copy);
    return outcome != NULL && outcome->status != OUTCOME_REFUSED &&
           (outcome->cause != OUTCOME_CAUSE_FEE || outcome->fee > 0);
}

/* The committee can order this call first or last, so the fees of all must be there after all have run. */
void fee_test_run(struct fee_test *test,
                  const struct durable *served,
                  uint64_t timestamp_ms,
                  struct call_runner runner)
{
    const struct setting setting = {served, timestamp_ms, runner};
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    struct wallet_call probe = test->call;

    if (__builtin_add_overflow(test->call.max_fee, test->reserved, &probe.max_fee)) return;
    if (test->state == NULL) {
        test->state = durable_snapshot(served);
        if (!try_call(test, &setting, (struct bytes){test->first, test->first_len})) return;
    }
    test->has_passed = try_call(test, &setting, call_without_signature(memory, test->call)) &&
                       can_pay(test->state, probe, &setting);
}

void fee_test_free(struct fee_test *test)
{
    if (test != NULL) durable_close(test->state);
    free(test);
}
