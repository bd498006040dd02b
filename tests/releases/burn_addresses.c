/* Prints how examples/payments treats a deposit and a payment to each address of the arguments. */
#include <stdio.h>

#include "rollup-kernel/application/tables.h"
#include "tests/application/calls.h"

#define MUTEZ 5000000u

int main(int count, char **arguments)
{
    const struct dsn_address sender = test_address(0);
    const uint8_t depositor[L1_ADDRESS_BYTES] = {0};

    for (int i = 1; i < count; i++) {
        struct dsn_address receiver;
        uint64_t held;

        test_begin(text_view(""));
        CHECK(wallet_address_parse(&receiver, text_view(arguments[i])));
        CHECK(test_deposit(KEY(sender), MUTEZ));
        (void)test_deposit(KEY(receiver), MUTEZ);
        (void)test_wallet_callf(0, "pay 1 tez to %s", arguments[i]);
        (void)table_get(application.accounts, &receiver, &held);
        printf("%u tez held, %s\n", (unsigned)(held / 1000000),
               test_withdrawn(depositor) > 0 ? "refunded" : "no refund");
    }
    return 0;
}
