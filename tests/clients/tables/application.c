/* Tables with every type of field, which a test fills with any bytes. A transaction or an action is a list of
 *
 *   put TABLE HEX       the stored key, and then the stored value
 *   delete TABLE HEX    the stored key */
#include "rollup-kernel/application/tables.h"

static const struct dsn_table balances = {.name = "balance",
                                          .key = "account: address",
                                          .value = "balance: tez",
                                          .is_packed = true,
                                          .moved_from = "balance"};
static const struct dsn_table wide = {
    .name = "wide",
    .key = "group: i64.2, name: text8, filler: bytes46, is_buy: bool, member: u8",
    .value =
        "a: u16, b: u32, c: u64, d: u128, e: i64, f: u128.38, g: tez, h: time, owner: address, "
        "token: token, note: text12",
    .is_packed = true};
static const struct dsn_table set = {.name = "set", .key = "number: u32", .is_packed = true};
static const struct dsn_table unused = {.name = "unused", .key = "token: token", .is_packed = true};

static const struct {
    const struct dsn_table *table;
    uint32_t key_size;
    uint32_t value_size;
} sizes[] = {{&balances, 22, 8}, {&wide, 64, 145}, {&set, 4, 0}};

static void change(struct bytes *action)
{
    const bool is_put = dsn_take(action, "put");
    uint8_t row[64 + 160];
    size_t i = 0;

    dsn_require(is_put || dsn_take(action, "delete"), "expected put or delete");
    while (!dsn_take(action, sizes[i].table->name))
        dsn_require(++i < sizeof sizes / sizeof sizes[0], "expected a table");
    const uint32_t key_size = sizes[i].key_size, value_size = is_put ? sizes[i].value_size : 0;
    const struct bytes hex = dsn_take_word(action);
    dsn_require(hex_decode(row, key_size + value_size, (const char *)hex.data, hex.len),
                "expected a row in hex");
    if (is_put)
        dsn_table_put(sizes[i].table, row, key_size, row + key_size, value_size);
    else
        dsn_table_delete(sizes[i].table, row, key_size);
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    (void)context;
    while (transaction.len > 0)
        change(&transaction);
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    apply(call->action, context);
}

const struct application application = {
    .apply = apply,
    .call = call,
    .tables = TABLES(&balances, &wide, &set, &unused),
    .accounts = &balances,
};
