#include "tests/application/testing.h"

#include <stdio.h>
#include <stdlib.h>

#include "rollup-kernel/host/durable.h"
#include "rollup-kernel/kernel/apps/outbox.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/receivers.h"
#include "rollup-kernel/kernel/runtime/fault.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/migration.h"
#include "rollup-kernel/kernel/runtime/report.h"
#include "rollup-kernel/kernel/runtime/runtime.h"
#include "rollup-kernel/kernel/runtime/timers.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/bulk.h"
#include "rollup-kernel/kernel/tables/tables.h"
#include "rollup-kernel/kernel/withdrawals.h"
#include "tests/application/calls.h"
#include "tests/application/checked/place.h"
#include "tests/application/sandbox.h"

#define PARAMETERS_MAX 63u

struct preblock test_preblock;

static struct durable *storage;
static struct bytes parameters;
static struct application_context context;
static uint32_t timers_run;

/* ---- the machine: storage of the host library, as the kernel sees it ------------------------- */

static struct bytes view(const char *path, uint32_t len)
{
    return (struct bytes){(const uint8_t *)path, len};
}

int32_t store_has(const char *path, uint32_t len)
{
    const int32_t code = durable_check_path(view(path, len));

    return code != 0 ? code : durable_has(storage, view(path, len));
}

int32_t store_delete(const char *path, uint32_t len)
{
    const int32_t code = durable_check_writable(view(path, len));

    if (code == 0) durable_delete(storage, view(path, len));
    return code;
}

int32_t store_copy(const char *from, uint32_t from_len, const char *to, uint32_t to_len)
{
    return durable_copy(storage, view(from, from_len), view(to, to_len));
}

int32_t store_move(const char *from, uint32_t from_len, const char *to, uint32_t to_len)
{
    return durable_move(storage, view(from, from_len), view(to, to_len));
}

int32_t store_value_size(const char *path, uint32_t len)
{
    struct bytes value;
    const int32_t code = durable_check_path(view(path, len));

    if (code != 0) return code;
    return durable_value(&value, storage, view(path, len)) ? (int32_t)value.len
                                                           : DURABLE_NOT_A_VALUE;
}

int32_t store_read(const char *path,
                   uint32_t len,
                   uint32_t offset,
                   void *ret_data,
                   uint32_t capacity)
{
    struct bytes value;
    const int32_t size = store_value_size(path, len);

    if (size < 0) return size;
    if (offset >= (uint32_t)size) return DURABLE_INVALID_ACCESS;
    const uint32_t got = (uint32_t)u64_min(capacity, (uint32_t)size - offset);
    (void)durable_value(&value, storage, view(path, len));
    memcpy(ret_data, value.data + offset, got);
    return (int32_t)got;
}

int32_t store_write(const char *path,
                    uint32_t len,
                    uint32_t offset,
                    const void *data,
                    uint32_t data_len)
{
    const int32_t code = durable_check_writable(view(path, len));

    return code != 0
               ? code
               : durable_write(storage, view(path, len), offset, (struct bytes){data, data_len});
}

int32_t store_create(const char *path, uint32_t len, uint32_t size)
{
    CHECK(size == 0);
    return store_value_size(path, len) >= 0 ? HOST_VALUE_EXISTS : store_write(path, len, 0, "", 0);
}

/* L1 keeps them beside what the kernel has. */
static struct path sent_path(uint64_t number)
{
    struct path path;

    path_set(&path, "/sent");
    path_add_number(&path, number);
    return path;
}

int32_t write_output(const void *message, uint32_t len)
{
    const struct path path = sent_path(storage_read_u64("/out/sent"));

    storage_write_at(&path, 0, message, len);
    return 0;
}

size_t test_message(uint64_t number, void *ret_message, size_t capacity)
{
    const struct path path = sent_path(number);

    return storage_read_at(&path, 0, ret_message, (uint32_t)capacity);
}

int32_t reveal_metadata(void *ret_metadata, uint32_t capacity)
{
    memset(ret_metadata, TEST_ROLLUP, capacity);
    return (int32_t)capacity;
}

void write_debug(const char *text, uint32_t len)
{
    fwrite(text, 1, len, stderr);
}

/* ---- runs ------------------------------------------------------------------------------------ */

/* A trap may be what the test wants to see: it is told when a check of the test fails behind it. */
void check_failed(const char *file, int line, const char *condition)
{
    static char trapped[300];
    char earlier[sizeof trapped];
    const struct dsn_test_place place = dsn_test_blame(file, line);

    memcpy(earlier, trapped, sizeof earlier);
    snprintf(trapped, sizeof trapped, "%s:%d: the last trap: %s\n", place.file, place.line,
             condition);
    fault_set_at(file, line, condition);
    sandbox_trap();
    fprintf(stderr, "%s%s:%d: check failed: %s\n", earlier, place.file, place.line, condition);
    exit(EXIT_FAILURE);
}

/* What is under /stage between the steps is what the last one committed: there tests read. */
static bool run_item(struct runtime_item item)
{
    static const uint8_t depositor[L1_ADDRESS_BYTES]; /* of all deposits */

    journal_save(); /* what the test itself has put into tables */
    runtime_open(parameters);
    const bool done = runtime_apply(&item)->status == OUTCOME_APPLIED;
    receivers_begin_item(depositor, depositor);
    runtime_save();
    runtime_close();
    storage_copy("/stage", "/state");
    bulk_allow(true);
    return done;
}

static void run_due_timers(void)
{
    if (application.timer == NULL) return;
    for (timers_open(); timers_are_due(&test_preblock); timers_run++)
        (void)run_item(
            (struct runtime_item){.kind = OUTCOME_TIMER, .context.preblock = &test_preblock});
}

static bool step(struct runtime_item item)
{
    run_due_timers();
    return run_item(item);
}

/* Lets the test read and change what is under /state. */
static void resume(void)
{
    storage_copy("/state", "/stage");
    layout_open();
    journal_open();
    bulk_allow(true);
}

void test_begin(struct bytes given)
{
    static uint8_t kept[PARAMETERS_MAX];

    CHECK(given.len <= sizeof kept);
    if (given.len > 0) memcpy(kept, given.data, given.len);
    parameters = (struct bytes){kept, given.len};
    test_preblock = (struct preblock){.index = 1, .timestamp = 1700000000000};
    context = (struct application_context){.preblock = &test_preblock};
    durable_close(storage);
    storage = durable_new();
    storage_write("/stage/cursor", NULL, 0);
    storage_copy("/stage", "/state");
    layout_install();
    resume();
    tables_publish();
}

void test_put_earlier(const char *name,
                      const void *key,
                      size_t key_len,
                      const void *value,
                      size_t len)
{
    char digits[1 + 2 * STATE_KEY_BYTES_MAX + 1] = "/";
    struct path path;

    CHECK(key_len > 0 && key_len <= STATE_KEY_BYTES_MAX);
    hex_encode(digits + 1, key, key_len);
    path_set(&path, "/stage/app/");
    path_add(&path, name);
    path_add(&path, digits);
    journal_save();
    storage_replace(&path, value, (uint32_t)len);
    storage_copy("/stage", "/state");
    journal_open();
}

uint32_t test_migrate(uint32_t from)
{
    struct layout_summary summary = {.layout = from};

    CHECK(application.layout != 0 && from != application.layout);
    journal_save();
    storage_copy("/stage", "/state");
    storage_write(LAYOUT_PATH, &summary, sizeof summary);
    layout_forget_failure();
    layout_open();
    migration_open();
    runtime_open(parameters);
    while (migration_advance(test_preblock.index, &test_preblock))
        continue;
    runtime_close();
    resume();
    if (layout_status() == LAYOUT_FAILED) {
        report_begin(OUTCOME_END_BLOCK);
        report_end(OUTCOME_FAILED, OUTCOME_CAUSE_APPLICATION, layout_obstacle());
        return 0;
    }
    storage_read(LAYOUT_PATH, &summary, sizeof summary);
    return summary.calls;
}

static const uint8_t l1_source[L1_ACCOUNT_BYTES];

static bool apply_as(enum outcome_kind kind, const void *transaction, size_t len)
{
    uint8_t *copy = malloc(len); /* of its own, so that reading behind it is seen */

    CHECK(len > 0 && len <= TRANSACTION_BYTES_MAX);
    if (copy == NULL) abort();
    memcpy(copy, transaction, len);
    struct runtime_item item = {.kind = kind, .data = {copy, len}, .context = context};
    if (kind == OUTCOME_FORCED) item.context.source = l1_source;
    const bool done = step(item);
    free(copy);
    return done;
}

bool test_apply(const void *transaction, size_t len)
{
    const bool done = apply_as(OUTCOME_TRANSACTION, transaction, len);

    context.transaction++;
    return done;
}

bool dsn_test_force(const void *transaction, size_t len)
{
    return apply_as(OUTCOME_FORCED, transaction, len);
}

static bool deposit_funds(struct bytes receiver, struct funds funds)
{
    struct runtime_item item = {OUTCOME_DEPOSIT, RUNTIME_APPLY, receiver, &funds, context, NULL};

    item.context.source = l1_source;
    run_due_timers(); /* which must not find these funds */
    withdrawals_fund(&funds);
    return step(item);
}

bool test_deposit(struct bytes receiver, uint64_t mutez)
{
    return deposit_funds(receiver, (struct funds){.amount = mutez});
}

bool test_deposit_token(const struct dsn_deposit *deposit)
{
    return deposit_funds(deposit->receiver, (struct funds){true, deposit->token, deposit->amount});
}

/* `token` NULL: tez. */
static dsn_amount withdrawn(const uint8_t address[L1_ADDRESS_BYTES], const struct dsn_token *token)
{
    dsn_amount sum = 0;

    for (uint64_t number = storage_read_u64("/state/withdrawals"); number > 0; number--) {
        const struct withdrawal_record record = withdrawals_read(number);

        if (memcmp(&record.to, address, L1_ADDRESS_BYTES) == 0 &&
            record.funds.is_token == (token != NULL) &&
            (token == NULL || memcmp(token, &record.funds.token, sizeof *token) == 0))
            sum += record.funds.amount;
    }
    return sum;
}

uint64_t test_withdrawn(const uint8_t address[L1_ADDRESS_BYTES])
{
    return (uint64_t)withdrawn(address, NULL);
}

void test_withdrawn_token(dsn_amount *ret_amount,
                          const uint8_t address[L1_ADDRESS_BYTES],
                          const struct dsn_token *token)
{
    *ret_amount = withdrawn(address, token);
}

bool test_end_block(void)
{
    const bool done = step((struct runtime_item){.kind = OUTCOME_END_BLOCK, .context = context});

    outbox_send();
    test_preblock.index++;
    test_preblock.timestamp += 1000;
    context.transaction = 0;
    return done;
}

uint32_t test_pass_time(uint64_t ms)
{
    const uint64_t timestamp = test_preblock.timestamp + ms;

    timers_run = 0;
    (void)test_end_block();
    test_preblock.timestamp = timestamp;
    run_due_timers();
    return timers_run;
}

const struct durable *test_storage(void)
{
    return storage;
}
