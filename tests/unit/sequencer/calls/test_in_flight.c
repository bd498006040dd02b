/* Goal: whatever order the committee gives the calls in flight, each of them pays; the limits hold; and a clock that is behind is
 * corrected. Method: a model of a kernel with one balance. */
#include "tests/unit/unit.h"

#include "sequencer/calls/calls.h"

#define BALANCE "/balance"
#define FUNDS   65

static struct in_flight *in_flight;
static struct durable *state;
static struct local_time now;
static uint32_t runs;

/* A call pays its maximum fee, and the action "drain" spends the rest. "greedy" does so too, but fails unless nothing was spent
 * before. "mistyped" always fails. */
static const struct outcome *run(void *context,
                                 struct durable *durable,
                                 enum outcome_mode mode,
                                 uint64_t timestamp_ms,
                                 struct bytes transaction)
{
    static struct outcome outcome;
    const uint64_t balance = durable_number(durable, durable_path(BALANCE));
    struct wallet_call call;

    (void)context;
    (void)timestamp_ms;
    assert_true(mode == OUTCOME_MODE_DRY_RUN && wallet_call_decode(&call, transaction));
    runs++;
    outcome = (struct outcome){.status = OUTCOME_FAILED, .cause = OUTCOME_CAUSE_FEE};
    if (call.max_fee > balance) return &outcome;
    outcome = (struct outcome){.fee = call.max_fee};
    const bool drains = call.action.len == strlen("drain") ||
                        (call.action.len == strlen("greedy") && balance == FUNDS);
    if (!drains && call.action.len != strlen("pay")) outcome.status = OUTCOME_FAILED;
    durable_set_number(durable, durable_path(BALANCE), drains ? 0 : balance - call.max_fee);
    return &outcome;
}

static struct wallet_call call_of(uint8_t sender, uint64_t nonce, const char *action)
{
    static uint8_t signers[256][32];
    static const uint8_t signature[64] = {1};

    signers[sender][0] = sender;
    return (struct wallet_call){.signer = {signers[sender], 32},
                                .nonce = nonce,
                                .expires = 600,
                                .max_fee = 10,
                                .signature = {signature, sizeof signature},
                                .action = text_view(action)};
}

static bool admit_call(struct wallet_call call, bool has_fees)
{
    if (in_flight_obstacle(in_flight, &call, now) != NULL) return false;
    struct fee_test *fee_test = has_fees ? in_flight_new_fee_test(in_flight, &call) : NULL;
    if (fee_test != NULL) fee_test_run(fee_test, state, 0, (struct call_runner){run, NULL});
    const bool is_added = in_flight_add(in_flight, &call, has_fees, fee_test, now);
    fee_test_free(fee_test);
    return is_added;
}

static bool admit(uint8_t sender, uint64_t nonce, const char *action)
{
    return admit_call(call_of(sender, nonce, action), true);
}

static struct call_key key_of(uint8_t sender, uint64_t nonce, const char *action)
{
    const struct wallet_call call = call_of(sender, nonce, action);

    return call_key_of(&call);
}

static int set_up(void **unused)
{
    (void)unused;
    in_flight = in_flight_new();
    state = durable_new();
    durable_set_number(state, durable_path(BALANCE), FUNDS);
    now = (struct local_time){1000000, 100000};
    runs = 0;
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    in_flight_free(in_flight);
    durable_close(state);
    return 0;
}

static void test_fees_are_reserved_for_each_sender(void **unused)
{
    (void)unused;
    assert_true(admit(1, 0, "pay") && admit(2, 0, "pay"));
    assert_int_equal(runs, 0);
    assert_true(admit(1, 1, "pay") && admit(1, 2, "pay"));
    assert_false(admit(1, 3, "pay"));
    for (uint64_t nonce = 0; nonce < 3; nonce++) {
        const struct call_key key = key_of(1, nonce, "pay");
        assert_int_equal(in_flight_note_ordered(in_flight, &key, 5 + nonce, true), now.wall);
    }
    in_flight_settle(in_flight, 6);
    assert_false(admit(1, 3, "pay"));
    in_flight_settle(in_flight, 7);
    assert_true(admit(1, 3, "pay"));
}

static void test_a_call_that_empties_the_account_is_alone(void **unused)
{
    (void)unused;
    assert_true(admit(1, 0, "drain") && !admit(1, 1, "pay"));
    assert_true(admit(2, 0, "pay") && !admit(2, 1, "drain"));
    /* In another order it could succeed. */
    assert_true(admit(3, 0, "greedy") && !admit(3, 1, "pay"));
    assert_true(admit(4, 0, "pay") && !admit(4, 1, "greedy"));
}

/* Sends failing calls until one must wait, and orders them. Returns how many were in flight together. */
static uint64_t order_failing_calls(bool have_paid)
{
    uint64_t count = 0;

    while (admit(1, count, "mistyped"))
        count++;
    assert_true(admit(2, 0, "pay") && admit(2, 1, "pay"));
    for (uint64_t nonce = 0; nonce < count; nonce++) {
        const struct call_key key = key_of(1, nonce, "mistyped");
        assert_int_equal(in_flight_note_ordered(in_flight, &key, 1, have_paid), now.wall);
    }
    now.monotonic += IN_FLIGHT_FORGET_MS + 1;
    return count;
}

static void test_failing_calls_go_together_until_too_many_paid_nothing(void **unused)
{
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    const uint64_t allowed =
        IN_FLIGHT_RISK_BYTES_MAX / call_without_signature(memory, call_of(1, 0, "mistyped")).len;

    (void)unused;
    durable_set_number(state, durable_path(BALANCE), 1000000);
    assert_int_equal(order_failing_calls(true), allowed);
    assert_int_equal(order_failing_calls(false), allowed);
    assert_int_equal(order_failing_calls(true), 1);
    now.monotonic += IN_FLIGHT_RISK_PERIOD_MS;
    assert_int_equal(order_failing_calls(true), allowed);
}

static void test_a_copy_waits_unless_the_call_may_be_lost(void **unused)
{
    static const uint8_t other_signature[64] = {2};
    const struct call_key key = key_of(1, 0, "drain");
    struct wallet_call copy = call_of(1, 0, "drain");

    (void)unused;
    copy.signature.data = other_signature;
    assert_true(admit(1, 0, "drain") && !admit_call(copy, true));
    in_flight_fail(in_flight, &key, false);
    assert_true(admit_call(copy, true) && !admit(1, 1, "pay"));
    in_flight_fail(in_flight, &key, true);
    assert_true(!admit(1, 1, "pay") && admit_call(copy, true) && !admit_call(copy, true));
    now.monotonic += IN_FLIGHT_RESEND_MS;
    assert_true(admit_call(copy, true) && !admit(1, 1, "pay"));
    now.monotonic += IN_FLIGHT_FORGET_MS + 1;
    assert_true(admit(1, 1, "pay"));
}

static void test_limits(void **unused)
{
    uint8_t sender = 0;

    (void)unused;
    for (; sender < IN_FLIGHT_CALLS_MAX / IN_FLIGHT_SENDER_CALLS_MAX; sender++)
        for (uint64_t nonce = 0; nonce <= IN_FLIGHT_SENDER_CALLS_MAX; nonce++)
            assert_int_equal(admit_call(call_of(sender, nonce, "pay"), false),
                             nonce < IN_FLIGHT_SENDER_CALLS_MAX);
    assert_false(admit(sender, 0, "pay"));
}

static void test_the_clock_follows_the_committee(void **unused)
{
    struct committee_clock clock = {0};
    const uint64_t later = now.wall + 900000;

    (void)unused;
    committee_clock_note_preblock(&clock, 1, now); /* an old one */
    committee_clock_note_preblock(&clock, now.wall + COMMITTEE_CLOCK_TOLERANCE_MS, now);
    assert_true(committee_clock_read(&clock, now) == now.wall && !clock.is_behind);
    committee_clock_note_preblock(&clock, later, now);
    now = (struct local_time){now.wall + 7, now.monotonic + 7};
    assert_true(committee_clock_read(&clock, now) == later + 7 && clock.is_behind);
    now.wall = later + 50; /* the operator has set it */
    assert_int_equal(committee_clock_read(&clock, now), now.wall);

    committee_clock_note_ordered(&clock, later, later - 60000); /* a slow committee */
    assert_false(clock.is_ahead);
    committee_clock_note_ordered(&clock, later, later + 60000);
    assert_true(clock.is_ahead);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_fees_are_reserved_for_each_sender, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_call_that_empties_the_account_is_alone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_failing_calls_go_together_until_too_many_paid_nothing,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_copy_waits_unless_the_call_may_be_lost, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_limits, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_clock_follows_the_committee, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
