/* Goal: a refund reaches the address that L1 named, and a paid message is not resent.
 * Method: messages of both contract versions, written byte by byte, into the kernel of bank.c. */
#include <stdio.h>

#include "tests/kernel/bridge_model.h"
#include "tests/kernel/rig.h"
#include "tests/unit/unit.h"

#define TIMEOUT 3 /* as it is configured */
#define T       chain_stretch(TIMEOUT)

static struct rig rig;
static struct chain chain;
static struct rig_kernel compiled;
static const uint8_t tz1[22] = {0, 0, 1}, tz5[22] = {0, 4, 5}, multisig[22] = {1, 7};

/* Adds the route to a transfer, and puts it into the level. */
static void send_transfer(struct blob *message, uint8_t contract, const uint8_t *signer)
{
    for (int i = 0; i < 20; i++)
        blob_u8(message, contract);
    blob_add(message, signer + 1, 21);
    blob_add(message, chain.address, 20);
    rig_internal(&rig, message);
}

/* Of 5 mutez, which bank.c refunds. Without `refund`, as version 1 of the contract sends it. */
static struct blob refused_deposit(const uint8_t *refund)
{
    struct blob message = {0};

    blob_add(&message, "\0\0\x05\x08", 4);
    if (refund != NULL) {
        blob_add(&message, "\x05\x05\x07\x07\x0a\0\0\0\x16", 9);
        blob_add(&message, refund, 22);
    }
    blob_add(&message, "\x07\x07\x0a\0\0\0\1r", 8);
    bridge_model_ticket(&message, 5);
    return message;
}

static void runs(int count)
{
    while (count-- > 0) {
        rig_begin(&rig);
        assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
        while (rig.count > 0)
            blob_free(&rig.blobs[--rig.count]);
    }
}

static void begin(void)
{
    static const uint8_t own = MODEL_OWN;

    chain_open(&chain, 1, 1);
    chain.timeout = TIMEOUT;
    rig_open_own(&rig, &chain, NULL, &own, 1, &compiled);
    runs(1);
}

static void end(void)
{
    rig_close(&rig);
    chain_close(&chain);
}

static uint64_t number_at(const char *path)
{
    return durable_number(pvm_durable(rig.pvm), durable_path(path));
}

static void expect_refund(const uint8_t *signer, const uint8_t *refund, const uint8_t *expected)
{
    struct blob message = refused_deposit(refund);
    struct bytes found;
    char path[32];

    snprintf(path, sizeof path, "/withdrawals/%d", (int)number_at("/withdrawals") + 1);
    send_transfer(&message, CHAIN_BRIDGE, signer);
    runs(T + 3);
    assert_true(durable_value(&found, pvm_durable(rig.pvm), durable_path(path)));
    assert_memory_equal(found.data, expected, 22);
    assert_int_equal(found.data[22], 5);
}

static void a_refund_goes_to_the_refund_address_or_else_to_the_signer(void **state)
{
    (void)state;
    begin();
    expect_refund(tz1, multisig, multisig);
    expect_refund(tz1, NULL, tz1);
    expect_refund(tz5, NULL, tz5);
    assert_int_equal(number_at("/state/locked"), 0);
    end();
}

/* Every byte but those of the address, the receiver and the amount; every length. */
static void a_damaged_deposit_of_version_2_gives_nothing(void **state)
{
    struct blob message = refused_deposit(multisig);
    const size_t len = message.len;

    (void)state;
    blob_free(&message);
    begin();
    for (size_t at = 2; at < len; at++) {
        message = refused_deposit(multisig);
        message.len = at;
        send_transfer(&message, CHAIN_BRIDGE, tz1);
        if ((at >= 13 && at < 35) || at == 42 || at == len - 5) continue;
        message = refused_deposit(multisig);
        message.data[at] ^= 1;
        send_transfer(&message, CHAIN_BRIDGE, tz1);
    }
    runs(T + 3);
    assert_int_equal(durable_list_size(pvm_durable(rig.pvm), durable_path("/fault/log")),
                     2 * (len - 2) - 24);
    assert_int_equal(number_at("/state/app/count"), 0);
    end();
}

static void only_the_bridges_acknowledgement_stops_a_resend(void **state)
{
    const struct bytes *outbox;

    (void)state;
    begin();
    for (uint8_t first = 1; first <= 2; first++) {
        struct blob message = {0};

        expect_refund(tz1, tz1, tz1);
        blob_add(&message, "\0\0\x05\x08\x05\x08\0", 7);
        blob_u8(&message, first);
        send_transfer(&message, first == 1 ? CHAIN_BRIDGE : CHAIN_BRIDGE ^ 1, tz1);
        runs(20 * T);
        message_frame(&message, &chain, 6);
        blob_little(&message, first, 8);
        rig_junk(&rig, &message);
        runs(1);
        assert_int_equal(pvm_outbox(&outbox, rig.pvm), first - 1);
    }
    assert_int_equal(number_at("/log"), 2);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refund_goes_to_the_refund_address_or_else_to_the_signer),
        cmocka_unit_test(a_damaged_deposit_of_version_2_gives_nothing),
        cmocka_unit_test(only_the_bridges_acknowledgement_stops_a_resend),
    };

    rig_kernel_load(&compiled, KERNEL_BANK, KERNEL_BANK_LIBRARY);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
