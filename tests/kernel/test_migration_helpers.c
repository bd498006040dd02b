/* Goal: test_migrate does what a kernel does, and no call runs again after its table has gone. Method: migration_application.c runs
 * natively, under the test helpers of authors. */
#include "rollup-kernel/host/durable.h"
#include "tests/application/calls.h"
#include "tests/kernel/migration_application.h"
#include "tests/unit/unit.h"

static void the_helpers_migrate_and_halt_like_the_kernel(void **unused)
{
    (void)unused;
    test_begin(NO_PARAMETERS);
    assert_true(test_apply("t", 1));
    state_put_u64("fault", NO_KEY, FAULT_FAIL);
    assert_int_equal(test_migrate(0), 0);
    assert_string_equal(test_reason(), HALTED "1 failed: on purpose");
    assert_int_equal(table_count(&rows) + state_get_u64("calls", NO_KEY), 0);
    assert_false(test_apply("x", 1) || test_wallet_call(1, "x") || test_deposit(NO_KEY, 7));
    assert_int_equal(test_withdrawn((uint8_t[L1_ADDRESS_BYTES]){0}), 7);
    assert_int_equal(test_pass_time(10), 0);

    state_put_u64("fault", NO_KEY, FAULT_NONE);
    assert_int_equal(test_migrate(0), 2 * CALLS_OF_A_LAYOUT);
    assert_int_equal(table_count(&rows), MIGRATED_ROWS);
    assert_int_equal(test_pass_time(1), 3); /* one has waited, and the migration has set two */
    assert_int_equal(state_get_u64("timer", NO_KEY), 3 * SEEN);
    assert_false(test_apply("d", 1));
    assert_string_equal(test_reason(), "only the callback migrate may move or drop a table");
}

static enum outcome_status apply_call(uint64_t nonce, uint32_t expires)
{
    static const uint8_t signer[32] = {1}, signature[64];
    const struct wallet_call call = {.signer = KEY(signer),
                                     .signature = KEY(signature),
                                     .nonce = nonce,
                                     .expires = expires,
                                     .action = text_view("x")};
    uint8_t bytes[WALLET_CALL_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);

    wallet_call_encode(&writer, &call);
    (void)test_apply(bytes, writer.len);
    return test_outcome()->status;
}

static void a_call_stays_spent_when_its_table_goes(void **unused)
{
    const struct bytes kept = durable_path("/state/tables/.ids");

    (void)unused;
    for (uint32_t way = 0; way < 3; way++) {
        test_begin(NO_PARAMETERS);
        const uint32_t expires = (uint32_t)(test_preblock.timestamp / 1000) + 600;

        assert_int_equal(apply_call(1, expires), OUTCOME_APPLIED);
        if (way == 0) dsn_table_drop(&accounts);
        if (way == 1) dsn_table_move(&accounts, &other_accounts);
        if (way == 2) dsn_table_move(&other_accounts, &accounts);
        assert_int_equal(test_migrate(0), 2 * CALLS_OF_A_LAYOUT);
        assert_int_equal(apply_call(1, expires), OUTCOME_DUPLICATE);
        assert_int_equal(apply_call(2, expires), OUTCOME_APPLIED);
        assert_true(durable_has(test_storage(), kept));

        (void)test_pass_time(1000000);
        assert_int_equal(apply_call(1, expires), OUTCOME_REFUSED);
        assert_int_equal(apply_call(3, expires + 1000), OUTCOME_APPLIED);
        assert_int_equal(apply_call(3, expires + 1000), OUTCOME_DUPLICATE);
        assert_false(durable_has(test_storage(), kept));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_helpers_migrate_and_halt_like_the_kernel),
        cmocka_unit_test(a_call_stays_spent_when_its_table_goes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
