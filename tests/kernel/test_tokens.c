/* Goal: the kernel never sends out more of a token than came in, refunds each token deposit that is not taken, and writes outbox
 * messages that fit. Method: the contract's messages, written byte by byte, into calls_application.c and two other kernels. */
#include <stdio.h>

#include "rollup-kernel/kernel/withdrawal_message.h"
#include "tests/kernel/bridge_model.h"
#include "tests/kernel/calls_rig.h"
#include "tests/unit/unit.h"

#define LARGEST (TOKEN_AMOUNT_LIMIT - 1)

static const uint8_t refund[22] = {1, 7};

/* As calls_application.c numbers them. */
static struct dsn_token token(uint8_t number)
{
    return (struct dsn_token){.contract = {9}, .id = {[TOKEN_ID_BYTES - 1] = number}};
}

static void add_nat(struct blob *blob, dsn_amount value)
{
    blob_u8(blob, 0);
    blob_u8(blob, (unsigned)(value & 63) | (value > 63 ? 128 : 0));
    for (value >>= 6; value > 0; value >>= 7)
        blob_u8(blob, (unsigned)(value & 127) | (value > 127 ? 128 : 0));
}

/* Right (Left (Pair refund (Pair receiver (Pair bridge (Pair (Pair 1 (Some token)) amount))))) */
static struct blob deposit(const char *receiver, uint8_t number, dsn_amount amount)
{
    const struct dsn_token bytes = token(number);
    struct blob message = {0};

    blob_add(&message, "\x05\x08\x05\x05\x07\x07\x0a\0\0\0\x16", 11);
    blob_add(&message, refund, sizeof refund);
    blob_add(&message, "\x07\x07\x0a", 3);
    blob_big(&message, strlen(receiver), 4);
    blob_add(&message, receiver, strlen(receiver));
    blob_add(&message, "\x07\x07\x0a\0\0\0\x16\x01", 8);
    for (int i = 0; i < 20; i++)
        blob_u8(&message, CHAIN_BRIDGE);
    blob_add(&message, "\0\x07\x07\x07\x07\0\x01\x05\x09\x0a\0\0\0\x29", 14);
    blob_add(&message, &bytes, sizeof bytes);
    add_nat(&message, amount);
    return message;
}

static const struct outcome *apply_deposit(const char *receiver, uint8_t number, dsn_amount amount)
{
    calls_transfer(deposit(receiver, number, amount));
    assert_int_equal(calls_apply(CALLS_START), 1);
    return calls_outcome(0);
}

static struct bytes value_at(const struct rig *rig, const char *path)
{
    struct bytes value = {0};

    (void)durable_value(&value, pvm_durable(rig->pvm), durable_path(path));
    return value;
}

static dsn_amount locked(uint8_t number)
{
    const struct dsn_token bytes = token(number);
    char path[128] = "/state/tokens/";

    hex_encode(path + strlen(path), (const uint8_t *)&bytes, sizeof bytes);
    const struct bytes value = value_at(&calls_rig, path);
    struct reader reader = reader_make(value.data, value.len);
    return amount_read(&reader);
}

static struct bytes entry_of(const struct outcome *outcome, enum outcome_tag tag)
{
    struct bytes rest = outcome->entries;
    struct outcome_entry entry;

    while (outcome_next_entry(&entry, &rest))
        if (entry.tag == tag) return entry.bytes;
    return (struct bytes){0};
}

static void expect_refund(struct bytes value, uint8_t number, dsn_amount amount)
{
    const struct dsn_token bytes = token(number);

    assert_int_equal(value.len, 22 + 8 + 41 + 16);
    assert_memory_equal(value.data, refund, 22);
    assert_memory_equal(value.data + 22, (uint8_t[8]){0}, 8);
    assert_memory_equal(value.data + 30, &bytes, 41);
    assert_memory_equal(value.data + 71, &amount, 16);
}

static void only_what_was_deposited_of_a_token_can_leave(void **state)
{
    (void)state;
    calls_begin();
    assert_int_equal(apply_deposit("", 1, 70)->status, OUTCOME_APPLIED);
    assert_int_equal(apply_deposit("", 2, LARGEST)->status, OUTCOME_APPLIED);
    const struct bytes amount = entry_of(calls_outcome(0), OUTCOME_AMOUNT);
    assert_int_equal(amount.len, 7 + 16);
    assert_memory_equal(amount.data + 7, &(dsn_amount){LARGEST}, 16);

    assert_int_equal(calls_run("token 1071")->status, OUTCOME_FAILED);
    assert_int_equal(calls_run("token 3001")->status, OUTCOME_FAILED);
    assert_int_equal(calls_run("token 1000")->status, OUTCOME_FAILED);
    assert_int_equal(calls_run("token 1070 fail 0")->status, OUTCOME_FAILED);
    assert_true(locked(1) == 70);

    /* It takes the place of the longer record that the failed call left. */
    assert_int_equal(calls_run("tez 5")->status, OUTCOME_APPLIED);
    assert_int_equal(value_at(&calls_rig, "/withdrawals/1").len, 30);

    assert_int_equal(calls_run("token 1070 token 2001")->status, OUTCOME_APPLIED);
    assert_int_equal(calls_run("token 1001")->status, OUTCOME_FAILED);
    assert_true(locked(1) == 0 && locked(2) == LARGEST - 1);
    assert_int_equal(durable_list_size(pvm_durable(calls_rig.pvm), durable_path("/state/tokens")),
                     1);
    assert_int_equal(calls_run("bridge 0")->status, OUTCOME_APPLIED);
    assert_int_equal(calls_number("/state/locked"), CALLS_POOL - 5);
    calls_end();
}

static void a_deposit_that_fails_in_any_way_is_refunded(void **state)
{
    static const char *const receivers[] = {
        "fail 0", "check 0", "loop 0", "recurse 100000", "read 4294967290", "token 1005 fail 0"};

    (void)state;
    calls_begin();
    apply_deposit("", 1, 5);
    for (size_t i = 0; i < sizeof receivers / sizeof receivers[0]; i++) {
        const struct outcome *outcome = apply_deposit(receivers[i], 1, LARGEST - 9 + i);
        const struct bytes withdrawal = entry_of(outcome, OUTCOME_WITHDRAWAL);

        assert_int_equal(outcome->status, OUTCOME_FAILED);
        assert_int_equal(entry_of(outcome, OUTCOME_DEPOSITED_TOKEN).len, 57 + strlen(receivers[i]));
        assert_int_equal(entry_of(outcome, OUTCOME_EVENT).len, 0);
        assert_true(withdrawal.len > 8 && withdrawal.data[0] == i + 1);
        expect_refund((struct bytes){withdrawal.data + 8, withdrawal.len - 8}, 1, LARGEST - 9 + i);
        assert_true(locked(1) == 5);
    }
    calls_end();
}

static void run_levels(struct rig *rig, int count)
{
    while (count-- > 0) {
        rig_begin(rig);
        assert_int_equal(pvm_finish(rig->pvm), PVM_LEVEL_DONE);
        while (rig->count > 0)
            blob_free(&rig->blobs[--rig->count]);
    }
}

/* The deposit is forced. With `allows`, token_library.c takes it and sends back half. */
static void expect_refund_by(const struct rig_kernel *kernel, const char *path, bool allows)
{
    static const uint8_t own = MODEL_OWN;
    static struct rig rig;
    static struct chain chain;
    struct blob micheline = deposit("", 1, 70), message;

    chain_open(&chain, 1, 1);
    chain.timeout = 1;
    rig_open_own(&rig, &chain, NULL, &own, 1, kernel);
    if (allows) durable_set_number(pvm_durable(rig.pvm), durable_path("/allow"), 1);
    run_levels(&rig, 1);
    message = calls_route(&chain, &micheline);
    rig_internal(&rig, &message);
    run_levels(&rig, 4);
    expect_refund(value_at(&rig, path), 1, allows ? 35 : 70);
    assert_int_equal(durable_has(pvm_durable(rig.pvm), durable_path("/dsn" RESULTS_PATH)), allows);
    blob_free(&micheline);
    rig_close(&rig);
    chain_close(&chain);
}

static void a_kernel_refunds_tokens_unless_it_asks_for_them(void **state)
{
    static struct rig_kernel bank, other;

    (void)state;
    rig_kernel_load(&bank, KERNEL_BANK, KERNEL_BANK_LIBRARY);
    rig_kernel_load(&other, KERNEL_OTHER, KERNEL_OTHER_LIBRARY);
    expect_refund_by(&bank, "/withdrawals/1", false);
    expect_refund_by(&other, "/dsn/withdrawals/1", false);
    expect_refund_by(&other, "/dsn/withdrawals/1", true);
}

/* Each byte of the ticket except those of the token and the amount; an amount that the contract cannot send. */
static void a_damaged_ticket_gives_nothing(void **state)
{
    size_t count = 1;

    (void)state;
    calls_begin();
    calls_transfer(deposit("", 1, TOKEN_AMOUNT_LIMIT));
    for (size_t at = 40; at < 82; at++, count++) {
        struct blob message = deposit("", 1, 5);

        message.data[at] ^= 1;
        calls_transfer(message);
    }
    assert_int_equal(calls_apply(CALLS_START), 0);
    assert_int_equal(durable_list_size(pvm_durable(calls_rig.pvm), durable_path("/fault/log")),
                     count);
    assert_true(locked(1) == 0);
    calls_end();
}

/* The golden file is such a message: calls for token 1 (numbers 1 and 4), tez (2 and 5) and token 2 (3). */
static void a_message_has_one_call_for_each_asset(void **state)
{
    uint8_t golden[WITHDRAWAL_MESSAGE_BYTES_MAX];
    const struct bytes *outbox;
    FILE *file = fopen(GOLDEN_MESSAGE, "rb");

    (void)state;
    assert_non_null(file);
    const size_t len = fread(golden, 1, sizeof golden, file);
    assert_int_equal(fclose(file), 0);
    calls_begin();
    apply_deposit("", 1, 999);
    apply_deposit("", 2, 999);
    calls_run("token 1100 tez 20 token 2003 token 1004 tez 500");
    assert_int_equal(pvm_outbox(&outbox, calls_rig.pvm), 1);
    assert_int_equal(outbox[0].len, len);
    assert_memory_equal(outbox[0].data, golden, len);
    calls_end();
}

static void the_largest_message_fits_into_the_outbox(void **state)
{
    struct withdrawal_message message = {.first = UINT64_MAX - 16,
                                         .parts = {WITHDRAWALS_PER_MESSAGE}};
    uint8_t memory[4096];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    for (uint8_t i = 0; i < WITHDRAWALS_PER_MESSAGE; i++)
        message.records[i] = (struct withdrawal_record){.funds = {true, token(i), LARGEST}};
    withdrawal_message_write(&writer, refund, &message);
    assert_int_equal(writer.len, WITHDRAWAL_MESSAGE_BYTES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_was_deposited_of_a_token_can_leave),
        cmocka_unit_test(a_deposit_that_fails_in_any_way_is_refunded),
        cmocka_unit_test(a_kernel_refunds_tokens_unless_it_asks_for_them),
        cmocka_unit_test(a_damaged_ticket_gives_nothing),
        cmocka_unit_test(a_message_has_one_call_for_each_asset),
        cmocka_unit_test(the_largest_message_fits_into_the_outbox),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
