#include "tests/kernel/examples/accounts.h"

#include <sodium/crypto_generichash.h>
#include <stdio.h>

#include "common/format/upgrade_records.h"
#include "rollup-kernel/host/durable_table.h"
#include "rollup-kernel/kernel/bridge_format.h"
#include "sequencer/ahead/reports.h"
#include "tests/kernel/calls_rig.h"

struct accounts accounts;

static struct dsn_address addresses[USERS];
static const char *const *table_names;
static struct chain_batch batch;
static uint64_t max_fee;
static bool is_ignoring;

static uint32_t user_at(const uint8_t *address)
{
    uint32_t user = 0;

    while (memcmp(&addresses[user], address, L1_ADDRESS_BYTES) != 0)
        assert_true(++user < USERS);
    return user;
}

static struct dsn_token token_for(uint32_t asset)
{
    return (struct dsn_token){.contract = {(uint8_t)asset}};
}

const char *address_of(uint32_t user)
{
    static char text[WALLET_ADDRESS_TEXT_MAX];

    assert_true(wallet_address_text(text, &addresses[user]));
    return text;
}

const char *token_of(uint32_t asset)
{
    static char texts[ASSETS][TOKEN_TEXT_MAX];
    const struct dsn_token token = token_for(asset);

    assert_true(token_text(texts[asset], &token));
    return texts[asset];
}

/* ---- outcomes -------------------------------------------------------------------------------- */

enum field { FROM, TO, ORDER_OWNER, AMOUNT, FEE, COST, MUTEZ, LEFT, ASSET, IS_BUY, FIELDS };

struct event {
    struct bytes name;
    uint64_t fields[FIELDS];
};

static bool is_text(struct bytes bytes, const char *text)
{
    return bytes.len == strlen(text) && memcmp(bytes.data, text, bytes.len) == 0;
}

static void read_field(struct event *event, const struct outcome_entry *entry)
{
    static const char *const names[FIELDS] = {"from", "to",    "owner", "amount", "fee",
                                              "cost", "mutez", "left",  "token",  "side"};
    struct reader reader = reader_make(entry->bytes.data, entry->bytes.len);
    const struct bytes name = reader_view(&reader, reader_u8(&reader));
    const uint64_t value = entry->tag == OUTCOME_ADDRESS ? user_at(reader.next)
                           : entry->tag == OUTCOME_TOKEN ? reader.next[1]
                           : entry->tag == OUTCOME_TEXT  ? reader.next[0] == 'b'
                                                         : reader_u64(&reader);

    for (enum field field = 0; field < FIELDS; field++)
        if (is_text(name, names[field])) event->fields[field] = value;
}

/* As the examples' comments describe their events. */
static void book_event(const struct event *event, uint32_t sender)
{
    const uint64_t *x = event->fields, asset = x[ASSET];
    uint64_t *from = accounts.balances[x[FROM]], *to = accounts.balances[x[TO]];
    uint64_t *owner = accounts.balances[x[ORDER_OWNER]];

    if (is_text(event->name, "deposit") || is_text(event->name, "payment") ||
        is_text(event->name, "income"))
        to[asset] += x[AMOUNT];
    if (is_text(event->name, "payment") || is_text(event->name, "withdrawal"))
        from[asset] -= x[AMOUNT];
    from[0] -= x[FEE];
    accounts.unowned += is_text(event->name, "income") ? -x[AMOUNT] : x[FEE];
    accounts.partial_exits += is_text(event->name, "partial_exit");

    if (is_text(event->name, "trade")) {
        accounts.balances[sender][0] += x[IS_BUY] ? -x[COST] : x[COST];
        accounts.balances[sender][asset] += x[IS_BUY] ? x[AMOUNT] : -x[AMOUNT];
        owner[x[IS_BUY] ? 0 : asset] += x[IS_BUY] ? x[COST] : x[AMOUNT];
    } else if (x[MUTEZ] > 0) {
        const uint64_t sign = is_text(event->name, "opened") ? UINT64_MAX : 1;

        owner[0] += sign * x[MUTEZ];
        owner[asset] += x[IS_BUY] ? 0 : sign * x[LEFT];
    }
}

static void book_withdrawal(struct bytes entry)
{
    struct withdrawal_record record;

    assert_true(withdrawal_record_decode(&record, (struct bytes){entry.data + 8, entry.len - 8}));
    accounts.withdrawn[user_at(record.to.bytes)][record.funds.token.contract[0]] +=
        (uint64_t)record.funds.amount;
}

static void book(void *context, const struct outcome_report *report)
{
    const struct outcome *outcome = &report->outcome;
    struct bytes entries = outcome->entries;
    struct event event = {.name = text_view("")};
    struct outcome_entry entry;
    uint32_t sender = USERS;

    (void)context;
    if (outcome->cause == OUTCOME_CAUSE_MALFORMED) return; /* it only fills a pre-block */
    accounts.last = *outcome;
    memset(accounts.reason, 0, sizeof accounts.reason);
    while (outcome_next_entry(&entry, &entries)) {
        assert_int_not_equal(entry.tag, OUTCOME_TRUNCATED);
        if (entry.tag == OUTCOME_SENDER) sender = user_at(entry.bytes.data);
        if (entry.tag == OUTCOME_REASON) memcpy(accounts.reason, entry.bytes.data, entry.bytes.len);
        if (entry.tag == OUTCOME_WITHDRAWAL) book_withdrawal(entry.bytes);
        if (entry.tag == OUTCOME_EVENT) {
            book_event(&event, sender);
            event = (struct event){.name = entry.bytes};
        }
        if ((entry.tag >= OUTCOME_NUMBER && entry.tag <= OUTCOME_ADDRESS) ||
            entry.tag == OUTCOME_AMOUNT || entry.tag == OUTCOME_TOKEN)
            read_field(&event, &entry);
    }
    book_event(&event, sender);
    if (sender < USERS) accounts.balances[sender][0] -= outcome->fee;
    accounts.unowned += outcome->fee;
    accounts.timers += outcome->kind == OUTCOME_TIMER;
    accounts.refunds += outcome->kind == OUTCOME_DEPOSIT && outcome->status == OUTCOME_FAILED;
    assert_true(outcome->cause != OUTCOME_CAUSE_TRAP && outcome->cause != OUTCOME_CAUSE_STEP_LIMIT);
}

/* ---- the tables ------------------------------------------------------------------------------ */

uint64_t rows_of(const char *name)
{
    struct durable_table table = {pvm_durable(rig.pvm), name};
    struct table_reader rows;

    assert_int_equal(table_reader_open(&rows, durable_table_source(&table)), OK);
    return rows.head.rows;
}

static void read_balances(uint64_t ret_balances[USERS][ASSETS])
{
    memset(ret_balances, 0, sizeof accounts.balances);
    for (int is_token = 0; is_token <= 1; is_token++) {
        struct durable_table table = {pvm_durable(rig.pvm), table_names[is_token]};
        struct table_search search = {0};
        struct table_reader rows;
        struct table_row row;

        assert_int_equal(table_reader_open(&rows, durable_table_source(&table)), OK);
        for (; table_reader_seek(&row, &rows, search) == OK; search.key = row.key) {
            struct reader reader = reader_make(row.value.data + row.value.len - 8, 8);

            ret_balances[user_at(row.key)][is_token ? row.key[L1_ADDRESS_BYTES + 1] : 0] =
                reader_u64_be(&reader);
        }
    }
}

/* ---- levels ---------------------------------------------------------------------------------- */

static void run_level(void)
{
    static uint64_t stored[USERS][ASSETS];
    enum pvm_result result;

    rig_begin(&rig);
    do {
        assert_true(reports_ask(pvm_durable(rig.pvm)));
        result = pvm_step(rig.pvm);
        assert_int_equal(reports_drain(pvm_durable(rig.pvm), book, NULL), 0);
    } while (result == PVM_AGAIN);
    assert_int_equal(result, PVM_LEVEL_DONE);
    while (rig.count > 0)
        blob_free(&rig.blobs[--rig.count]);
    read_balances(is_ignoring ? accounts.balances : stored);
    if (!is_ignoring) assert_memory_equal(stored, accounts.balances, sizeof stored);
}

void accounts_begin(const struct blob *wasm, struct engine *engine, const char *const tables[2])
{
    uint8_t application[1 + L1_ADDRESS_BYTES] = {MODEL_OWN};
    struct pvm_options options = {0};

    memset(&accounts, 0, sizeof accounts);
    table_names = tables;
    max_fee = 1000;
    for (uint32_t user = 0; user < USERS; user++) {
        struct blob bytes =
            calls_sign((struct call_fields){.action = "x", .account = (uint8_t)user});
        struct wallet_call call;

        assert_true(wallet_call_decode(&call, (struct bytes){bytes.data, bytes.len}));
        crypto_generichash(addresses[user].bytes + 2, L1_HASH_BYTES, call.signer.data,
                           call.signer.len, NULL, 0);
        blob_free(&bytes);
    }
    memcpy(application + 1, &addresses[OWNER], L1_ADDRESS_BYTES);
    chain_open(&chain, 1, 4);
    chain.timeout = BRIDGE_TIMEOUT;
    chain.interval_ms = 0;
    rig_open_own(&rig, &chain, NULL, application, sizeof application,
                 &(struct rig_kernel){.wasm = *wasm});
    rig.block_seconds = 6;
    memcpy(options.address, chain.address, sizeof options.address);
    struct durable *originated = durable_snapshot(pvm_durable(rig.pvm));
    pvm_close(rig.pvm);
    rig.pvm = pvm_new(&options, engine, originated);
    run_level();
}

static uint64_t now_seconds(void)
{
    return RIG_START + chain.interval_ms * chain.count / 1000;
}

void run_preblock(uint32_t seconds)
{
    if (batch.transactions == 0) batch_add(&batch, "x", 1);
    chain.interval_ms = (now_seconds() + seconds - RIG_START) * 1000 / (chain.count + 1) + 1;
    run_level(); /* so that the log has the items */
    chain.delayed = number_at("/log");
    post(chain_append(&chain, &batch, 1, 0)->index);
    memset(&batch, 0, sizeof batch);
    for (int i = 0; i == 0 || number_at("/index") < chain.count; i++) {
        assert_true(i < 100);
        run_level();
    }
}

void run_timeout(void)
{
    run_level();
    rig.level += (int32_t)BRIDGE_TIMEOUT;
    for (int i = 0; i < 3; i++)
        run_level();
}

void ignore_outcomes(void)
{
    is_ignoring = true;
}

void upgrade(const struct blob *wasm)
{
    use_file(wasm->data, wasm->len);
    post_pages(0);
    announce(1, NONE);
    run_level();
    rig.level += 14 * (int32_t)BRIDGE_TIMEOUT;
    run_level();
    run_level();
    hand_over(chain.address);
    run_level();
    run_level();
    assert_true(is_upgraded() && !has(UPGRADE_FAILURE_PATH) && !has("/fault/migration"));
    change_committee();
    is_ignoring = false;
}

/* ---- traffic --------------------------------------------------------------------------------- */

static void add_item(struct writer *writer)
{
    struct blob micheline = {0};

    assert_false(writer->failed);
    blob_add(&micheline, writer->data, writer->len);
    from_bridge(&micheline);
}

void deposit(uint32_t user, uint32_t asset, uint64_t amount)
{
    const struct funds funds = {asset > 0, token_for(asset), amount};
    uint8_t memory[512], contract[L1_HASH_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);

    memset(contract, CHAIN_BRIDGE, sizeof contract);
    writer_u16(&writer, MICHELINE_RIGHT);
    writer_u16(&writer, MICHELINE_LEFT);
    writer_u16(&writer, MICHELINE_PAIR);
    micheline_write_list(&writer, MICHELINE_BYTES, &addresses[USERS - 1], L1_ADDRESS_BYTES);
    writer_u16(&writer, MICHELINE_PAIR);
    micheline_write_list(&writer, MICHELINE_BYTES, &addresses[user % USERS],
                         user < USERS ? L1_ADDRESS_BYTES : 5);
    bridge_write_funds(&writer, contract, &funds, true);
    add_item(&writer);
}

void set_max_fee(uint64_t mutez)
{
    max_fee = mutez;
}

__attribute__((format(printf, 3, 0))) static struct blob sign(uint32_t user,
                                                              bool is_forced,
                                                              const char *format,
                                                              va_list arguments)
{
    char action[WALLET_ACTION_BYTES_MAX + 1], rollup[BASE58_TEXT_MAX];

    (void)vsnprintf(action, sizeof action, format, arguments);
    base58_encode(rollup, BASE58_ROLLUP, chain.address);
    return calls_sign(
        (struct call_fields){.action = action,
                             .expires = is_forced ? 0 : (uint32_t)now_seconds() + 3600,
                             .never_expires = is_forced,
                             .max_fee = max_fee,
                             .rollup = rollup,
                             .account = (uint8_t)user});
}

void order(uint32_t user, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    struct blob call = sign(user, false, format, arguments);
    va_end(arguments);
    batch_add(&batch, call.data, call.len);
    blob_free(&call);
}

void force(uint32_t user, const char *format, ...)
{
    uint8_t memory[WALLET_CALL_BYTES_MAX + 16];
    struct writer writer = writer_make(memory, sizeof memory);
    va_list arguments;

    va_start(arguments, format);
    struct blob call = sign(user, true, format, arguments);
    va_end(arguments);
    writer_u16(&writer, MICHELINE_LEFT);
    micheline_write_list(&writer, MICHELINE_BYTES, call.data, call.len);
    blob_free(&call);
    add_item(&writer);
}
