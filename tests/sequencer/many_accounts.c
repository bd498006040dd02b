/* examples/payments, with transactions that fund accounts in bulk, for scripts/bench/state.py:
 *
 *   first u32 | count u32 | stride u32      big-endian; the tz1 accounts whose hash is four times NUMBER x stride as u32, and zeros
 *   addresses of 22 bytes */
#include "rollup-kernel/application/tables.h"

static void fund(struct bytes transaction, const struct application_context *context);

/* Adds a field to the example's `application`. */
#define accounts apply = fund, .accounts
#include "examples/payments/application.c" /* NOLINT(bugprone-suspicious-include) */
#undef accounts

#define FUNDS 1000000000

static void fund(struct bytes transaction, const struct application_context *context)
{
    struct reader reader = reader_make(transaction.data, transaction.len);
    struct dsn_address account = {{0}};

    (void)context;
    while (reader.left >= sizeof account) {
        reader_copy(&reader, &account, sizeof account);
        credit(&account, FUNDS);
    }
    const uint32_t first = reader_u32_be(&reader), count = reader_u32_be(&reader);
    const uint32_t stride = reader_u32_be(&reader);
    for (uint32_t number = first; number < first + count; number++) {
        struct writer hash = writer_make(account.bytes + 2, sizeof account - 2);

        for (int i = 0; i < 4; i++)
            writer_u32_be(&hash, number * stride);
        table_put(&balances, &account, &(uint64_t){FUNDS});
    }
}
