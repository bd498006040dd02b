/* Goal: in examples/payments a signature, a withdrawal and a refund cost their sender what they cost the operator, and the owner
 * pays for withdrawals too. Method: the application and the kernel's runtime, natively, where calls have no steps. */
#include <stdlib.h>

#include "rollup-kernel/application/tables.h"
#include "tests/application/calls.h"
#include "tests/unit/unit.h"

#define TEZ   1000000u
#define TOKEN "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:0"

enum { OWNER, USER };

static uint64_t balance(uint8_t user)
{
    const struct dsn_address address = test_address(user);
    uint64_t mutez;

    table_get(application.accounts, &address, &mutez);
    return mutez;
}

static void begin(const char *scheme)
{
    static struct dsn_address owner;

    assert_int_equal(setenv("WALLETS", scheme, 1), 0);
    owner = test_address(OWNER);
    test_begin(KEY(owner));
    for (uint8_t user = OWNER; user <= USER; user++) {
        const struct dsn_address address = test_address(user);

        assert_true(test_deposit(KEY(address), 10 * TEZ));
    }
}

static void a_call_pays_for_its_scheme(void **state)
{
    static const struct {
        const char *scheme;
        uint64_t bytes, surcharge;
    } cases[] = {{"tz1", 133, 0}, {"tz2", 134, 3}, {"tz3", 134, 82}, {"ethereum", 122, 5}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin(cases[i].scheme);
        assert_true(test_wallet_call(USER, "collect fees"));
        assert_int_equal(test_outcome()->fee, 20 + cases[i].bytes + cases[i].surcharge);
        assert_int_equal(balance(USER), 10 * TEZ - test_outcome()->fee);
    }
}

static void a_withdrawal_pays_the_owner_for_its_execution(void **state)
{
    (void)state;
    begin("tz1");
    assert_true(test_wallet_callf(USER, "withdraw 1 tez to %s", test_address_text(USER)));
    assert_int_equal(balance(USER), 9 * TEZ - 100000 - test_outcome()->fee);
    assert_int_equal(balance(OWNER), 10 * TEZ + 50000);
}

static void the_owner_cannot_fill_the_outbox_for_free(void **state)
{
    (void)state;
    begin("tz1");
    const struct dsn_address owner = test_address(OWNER);
    struct dsn_deposit deposit = {.amount = 100, .receiver = KEY(owner)};

    assert_true(token_parse(&deposit.token, text_view(TOKEN)) && test_deposit_token(&deposit));
    for (int i = 0; i < 20; i++)
        assert_true(
            test_wallet_callf(OWNER, "withdraw 1 of " TOKEN " to %s", test_address_text(OWNER)));
    assert_true(test_wallet_call(OWNER, "collect fees"));
    assert_int_equal(balance(OWNER), 9 * TEZ - test_outcome()->fee);
}

static void a_refund_pays_for_its_execution(void **state)
{
    static const uint8_t depositor[L1_ADDRESS_BYTES];

    (void)state;
    begin("tz1");
    assert_false(test_deposit(text_view("nobody"), TEZ));
    assert_int_equal(test_withdrawn(depositor), TEZ - 50000);
    assert_int_equal(test_outcome()->fee, 50000);
    assert_true(test_wallet_call(USER, "collect fees"));
    assert_int_equal(balance(OWNER), 10 * TEZ + 50000);

    assert_false(test_deposit(text_view("nobody"), 50000));
    assert_int_equal(test_withdrawn(depositor), TEZ);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_pays_for_its_scheme),
        cmocka_unit_test(a_withdrawal_pays_the_owner_for_its_execution),
        cmocka_unit_test(the_owner_cannot_fill_the_outbox_for_free),
        cmocka_unit_test(a_refund_pays_for_its_execution),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
