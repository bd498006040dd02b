/* An application with a large state. A transaction is first u32 | count u32, big-endian, and increments that range of accounts.
 * Like a token's, an account has a key of 32 scattered bytes and a value of 8. `trace` depends on the order of transactions. */
#include "rollup-kernel/application/application.h"

static void apply(struct bytes transaction, const struct application_context *context)
{
    struct reader reader = reader_make(transaction.data, transaction.len);
    const uint64_t first = reader_u32_be(&reader);
    const uint64_t count = reader_u32_be(&reader);

    (void)context;
    for (uint64_t account = first; account < first + count; account++) {
        const uint64_t word = big_endian(account * 0x9e3779b97f4a7c15u);
        const uint64_t key[4] = {word, word, word, word};
        state_put_u64("accounts", KEY(key), state_get_u64("accounts", KEY(key)) + 1);
    }
    state_put_u64("trace", NO_KEY, 31 * state_get_u64("trace", NO_KEY) + first + count);
}

const struct application application = {.apply = apply};
