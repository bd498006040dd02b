#include <stdio.h>

#include "rollup-kernel/application/tables.h"
#include "tests/application/calls.h"

#define TOKEN "KT1XnTn74bUtxHfDtBmm2bGZAQfhPbvKWR8o:0"

enum { ALICE, BOB, OWNER };

static uint64_t balance(uint8_t user)
{
    const struct dsn_address address = test_address(user);
    uint64_t mutez;

    table_get(application.accounts, &address, &mutez);
    return mutez;
}

int main(void)
{
    const struct dsn_address alice = test_address(ALICE), owner = test_address(OWNER);

    test_begin(KEY(owner));
    CHECK(test_deposit(KEY(alice), 5000000));

    CHECK(test_wallet_callf(ALICE, "pay 1.5 tez to %s", test_address_text(BOB)));
    CHECK(test_emitted("payment"));
    CHECK(balance(BOB) == 1500000);
    CHECK(balance(ALICE) == 3500000 - test_outcome()->fee);

    /* A call that fails still pays its fee. */
    CHECK(!test_wallet_callf(BOB, "pay 2 tez to %s", test_address_text(ALICE)));
    CHECK(strcmp(test_reason(), "the balance is too low") == 0);
    CHECK(balance(BOB) == 1500000 - test_outcome()->fee);

    CHECK(test_wallet_callf(ALICE, "withdraw 2 tez to %s", test_address_text(ALICE)));
    CHECK(test_withdrawn(alice.bytes) == 2000000);

    /* Half of the withdrawal's fee is burned, and the fee of the last call is not in a balance yet. */
    CHECK(test_wallet_call(ALICE, "collect fees"));
    CHECK(balance(ALICE) + balance(BOB) + balance(OWNER) + test_outcome()->fee == 2950000);

    struct dsn_deposit deposit = {.amount = 70, .receiver = KEY(alice)};
    dsn_amount withdrawn;

    CHECK(token_parse(&deposit.token, text_view(TOKEN)) && test_deposit_token(&deposit));
    CHECK(test_wallet_callf(ALICE, "pay 50 of " TOKEN " to %s", test_address_text(BOB)));
    CHECK(!test_wallet_callf(BOB, "withdraw 51 of " TOKEN " to %s", test_address_text(ALICE)));
    CHECK(test_wallet_callf(BOB, "withdraw 50 of " TOKEN " to %s", test_address_text(ALICE)));
    test_withdrawn_token(&withdrawn, alice.bytes, &deposit.token);
    CHECK(withdrawn == 50);

    /* One forced call takes all that is left, without a fee. */
    const uint64_t left = balance(ALICE);
    char action[128];

    snprintf(action, sizeof action, "withdraw all tez and " TOKEN " to %s",
             test_address_text(ALICE));
    CHECK(dsn_test_forced_call(ALICE, action));
    test_withdrawn_token(&withdrawn, alice.bytes, &deposit.token);
    CHECK(withdrawn == 70 && test_withdrawn(alice.bytes) == 2000000 + left);
    return 0;
}
