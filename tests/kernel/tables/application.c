/* The application of this folder's tests, natively and as a kernel. The actions, also as plain transactions:
 *
 *   run SEED OPERATIONS GROWTH [keys] [fail | check | wild]   script.h; its checksum is a debug line
 *   move                                                 writes each row of the script's tables again
 *   open FIRST COUNT                                     gives accounts a balance; account 0 is the sender
 *   pay ACCOUNT                                          1 mutez, and the fee from the sender's row
 *   close                                                deletes the sender's row
 *   rename                                               changes the variable that application.accounts points to
 *   fail                                                 with the longest reason
 *
 * The parameters choose the table of accounts: none for `balance`, "other" for `other`, and anything else for no table. */
#include "tests/kernel/tables/script.h"

#define OPENING_BALANCE 1000000000u

struct wide_key {
    uint16_t group;
    uint8_t filler[61];
    uint8_t member;
};

struct wide_value {
    uint32_t stamp;
    uint8_t filler[156];
};

static const struct dsn_table wide = {.name = "wide",
                                      .key = "group: u16, filler: bytes61, member: u8",
                                      .value = "stamp: u32, filler: bytes156",
                                      .moved_from = "old.wide"};
static const struct dsn_table set = {.name = "set", .key = "number: u32", .moved_from = "old.set"};
static const struct dsn_table balances = {.name = "balance",
                                          .key = "account: address",
                                          .value = "balance: tez",
                                          .moved_from = "old.balance"};
static const struct dsn_table charged = {.name = "charged", .key = "key: u8", .value = "sum: u64"};
static struct dsn_table accounts = {.name = "balance"};

static void init(struct bytes parameters)
{
    accounts = balances;
    if (parameters.len == 0) return;
    accounts.name = dsn_take(&parameters, "other") ? "other" : ".none";
    accounts.moved_from = NULL;
}

/* ---- the script's store ---- */

/* A key and a value of any of the three tables. */
struct row {
    const struct dsn_table *table;
    uint32_t key_size;
    uint32_t value_size;
    union {
        struct wide_key wide;
        uint32_t number;
        struct dsn_address account;
    } key;
    union {
        struct wide_value wide;
        uint64_t balance;
    } value;
};

static struct row make_row(enum script_table table, struct script_row given)
{
    struct row row = {&set, sizeof row.key.number, 0, {.number = given.number}, {{0}}};

    if (table == SCRIPT_WIDE) {
        row = (struct row){.table = &wide, sizeof row.key.wide, sizeof row.value.wide};
        row.key.wide.group = (uint16_t)(given.number / 4);
        script_fill(row.key.wide.filler, sizeof row.key.wide.filler, given.number / 4);
        row.key.wide.member = given.number % 4;
        row.value.wide.stamp = given.stamp;
        row.value.wide.filler[sizeof row.value.wide.filler - 1] = (uint8_t)given.stamp;
    } else if (table == SCRIPT_ACCOUNTS) {
        row = (struct row){.table = &balances, sizeof row.key.account, sizeof row.value.balance};
        script_fill(row.key.account.bytes + 2, L1_HASH_BYTES, given.number);
        row.key.account.bytes[2] = (uint8_t)(given.number / 8);
        row.key.account.bytes[3] = (uint8_t)(given.number % 8 * 32);
        row.value.balance = given.stamp;
    }
    return row;
}

/* Also checks all the other bytes. */
static struct script_row read_row(enum script_table table, const struct row *row)
{
    const uint8_t *account = row->key.account.bytes;
    struct script_row found = {row->key.number, 1};

    if (table == SCRIPT_WIDE)
        found = (struct script_row){row->key.wide.group * 4u + row->key.wide.member,
                                    row->value.wide.stamp};
    if (table == SCRIPT_ACCOUNTS)
        found =
            (struct script_row){account[2] * 8u + account[3] / 32u, (uint32_t)row->value.balance};
    const struct row expected = make_row(table, found);
    CHECK(memcmp(&row->key, &expected.key, row->key_size) == 0);
    CHECK(memcmp(&row->value, &expected.value, row->value_size) == 0);
    return found;
}

static uint32_t get(enum script_table table, uint32_t number)
{
    struct row row = make_row(table, (struct script_row){number, 0});

    return dsn_table_get(row.table, &row.key, row.key_size, &row.value, row.value_size)
               ? read_row(table, &row).stamp
               : 0;
}

static void put(enum script_table table, struct script_row given)
{
    const struct row row = make_row(table, given);

    dsn_table_put(row.table, &row.key, row.key_size, &row.value, row.value_size);
}

static bool remove_row(enum script_table table, uint32_t number)
{
    const struct row row = make_row(table, (struct script_row){number, 0});

    return dsn_table_delete(row.table, &row.key, row.key_size);
}

static struct script_row seek(enum script_table table, enum table_seek where, uint32_t number)
{
    struct row row = make_row(table, (struct script_row){number, 0});

    return dsn_table_seek(row.table, where, &row.key, row.key_size, &row.value, row.value_size)
               ? read_row(table, &row)
               : (struct script_row){0};
}

static uint64_t count(enum script_table table)
{
    return table_count(make_row(table, (struct script_row){0}).table);
}

static void write_state(void)
{
    state_append("log", NO_KEY, "x", 1);
}

static void run(struct bytes action)
{
    static const struct script_store store = {get, put, remove_row, seek, count, write_state};
    struct script script;

    script.seed = dsn_take_number(&action, 0);
    script.operations = (uint32_t)dsn_take_number(&action, 0);
    script.growth = (uint32_t)dsn_take_number(&action, 0);
    script.is_by_key = dsn_take(&action, "keys");
    dsn_debug_number("checksum", script_run(&store, script));
    dsn_require(!dsn_take(&action, "fail"), "on purpose");
    CHECK(!dsn_take(&action, "check"));
    if (dsn_take(&action, "wild")) *(volatile uint8_t *)(uintptr_t)dsn_take_number(&action, 0) = 1;
}

static void move_all(void)
{
    for (enum script_table table = 0; table < SCRIPT_TABLES; table++) {
        for (uint32_t number = 0; number < SCRIPT_ROWS; number++) {
            const struct script_row row = {number, get(table, number)};

            if (row.stamp != 0) put(table, row);
        }
    }
}

/* ---- payments ---- */

static struct dsn_address account_of(uint64_t number, const struct dsn_address *sender)
{
    return number == 0 ? *sender : script_account(number);
}

static void add(const struct dsn_address *account, uint64_t mutez, bool is_debit)
{
    uint64_t balance;

    table_get(&balances, account, &balance);
    dsn_require(!is_debit || mutez <= balance, "the balance is too low");
    balance = is_debit ? balance - mutez : balance + mutez;
    table_put(&balances, account, &balance);
}

static void act(struct bytes action, const struct dsn_address *sender)
{
    if (dsn_take(&action, "run")) {
        run(action);
    } else if (dsn_take(&action, "move")) {
        move_all();
    } else if (dsn_take(&action, "open")) {
        const uint64_t first = dsn_take_number(&action, 0);

        for (uint64_t i = dsn_take_number(&action, 0); i-- > 0;) {
            const struct dsn_address account = account_of(first + i, sender);

            add(&account, OPENING_BALANCE, false);
        }
    } else if (dsn_take(&action, "pay")) {
        const struct dsn_address receiver = account_of(dsn_take_number(&action, 0), sender);

        add(sender, 1, true);
        add(&receiver, 1, false);
    } else if (dsn_take(&action, "close")) {
        table_delete(&balances, sender);
    } else if (dsn_take(&action, "rename")) {
        accounts.name = "other";
    } else if (dsn_take(&action, "fail")) {
        char reason[OUTCOME_REASON_BYTES_MAX + 1] = {0};

        memset(reason, 'r', OUTCOME_REASON_BYTES_MAX);
        dsn_fail(reason);
    }
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    (void)context;
    act(transaction, &(struct dsn_address){0});
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    (void)context;
    act(call->action, &call->sender);
}

/* Other calls are on credit, so that their senders need no row. */
static void charge(const struct dsn_call *call, uint64_t fee)
{
    const uint8_t key = 0;
    struct bytes action = call->action;
    uint64_t sum;

    if (dsn_take(&action, "pay")) {
        add(&call->sender, fee, true);
        return;
    }
    table_get(&charged, &key, &sum);
    sum += fee;
    table_put(&charged, &key, &sum);
}

static void deposit(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context)
{
    (void)receiver;
    (void)mutez;
    (void)context;
}

const struct application application = {
    .init = init,
    .apply = apply,
    .deposit = deposit,
    .call = call,
    .charge = charge,
    .fees = &(const struct dsn_fees){.call = 20, .million_steps = 10},
    .tables = TABLES(&wide, &set, &balances, &charged),
    .accounts = &accounts,
};
