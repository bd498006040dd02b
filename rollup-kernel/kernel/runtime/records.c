#include "rollup-kernel/kernel/runtime/records.h"

#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/runtime/calls.h"
#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/report.h"
#include "rollup-kernel/kernel/runtime/timers.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/successor.h"
#include "rollup-kernel/kernel/wallets/wallets.h"

#define QUERY_HEAD_BYTES 9u

static uint8_t mode; /* enum outcome_mode; 0: no request */
static bool wants_timers;
static uint64_t count;

static void write_features(void)
{
    const bool has_calls = application.call != NULL;
    const bool has_timers = application.timer != NULL && layout_status() != LAYOUT_FAILED;
    const struct outcome_features features = {
        .flags = (uint8_t)((has_calls || application.admit != NULL ? OUTCOME_HAS_ADMISSION : 0) |
                           (has_timers ? OUTCOME_HAS_TIMERS : 0) |
                           (has_calls ? OUTCOME_HAS_STANDARD_VERDICTS | OUTCOME_HAS_CALLS_V2 : 0)),
        .schemes = has_calls ? wallets_schemes() : 0,
        .fees = calls_fees(),
    };
    uint8_t bytes[3 + sizeof features.fees];
    struct writer writer = writer_make(bytes, sizeof bytes);

    outcome_encode_features(&writer, &features);
    storage_write(OUTCOME_FEATURES_PATH, bytes, (uint32_t)writer.len);
    if (application.unit != NULL)
        storage_write(DSN_UNIT_PATH, application.unit, sizeof *application.unit);
    if (application.surcharges == NULL) return;
    const struct dsn_surcharges surcharges = calls_surcharges();
    storage_write(OUTCOME_SURCHARGES_PATH, &surcharges, sizeof surcharges);
}

bool records_open(void)
{
    uint8_t request[2] = {0};
    struct path path;

    storage_read(OUTCOME_REQUEST_PATH, request, sizeof request);
    mode = request[0];
    wants_timers = request[1] >= OUTCOME_VERSION_TIMERS;
    if (mode == 0) return false;
    write_features();
    for (count = 0;; count++) { /* behind those that the sequencer has not taken */
        path_set_item(&path, OUTCOME_RECORDS_PATH, count);
        if (!storage_has(&path)) break;
    }
    return mode == OUTCOME_MODE_ADMIT || mode == OUTCOME_MODE_DRY_RUN;
}

static void add_withdrawals(uint64_t before)
{
    const uint64_t last = storage_read_u64("/stage/withdrawals");
    uint8_t value[WITHDRAWAL_BYTES_MAX];
    struct path path;

    for (uint64_t number = before + 1; number <= last; number++) {
        path_set_item(&path, "/withdrawals", number);
        report_add(OUTCOME_WITHDRAWAL, KEY(number),
                   (struct bytes){value, storage_read_at(&path, 0, value, sizeof value)});
    }
}

/* The entries are written from where they are. */
static void write_record(struct outcome outcome)
{
    const struct bytes entries = outcome.entries;
    uint8_t head[OUTCOME_HEAD_BYTES];
    struct writer writer = writer_make(head, sizeof head);
    struct path path;

    outcome.entries = NO_KEY;
    outcome_encode(&writer, &outcome);
    path_set_item(&path, "/stage/outcomes", count++);
    storage_write_at(&path, 0, head, sizeof head);
    if (entries.len > 0) storage_write_at(&path, sizeof head, entries.data, (uint32_t)entries.len);
}

static bool has_record(const struct runtime_item *item, const struct outcome *outcome)
{
    if (item->kind == OUTCOME_TIMER) return wants_timers;
    if (item->kind == OUTCOME_END_BLOCK)
        return outcome->entries.len > 0 || outcome->status != OUTCOME_APPLIED;
    return item->kind != OUTCOME_TRANSACTION || mode != OUTCOME_MODE_RECORD ||
           !timers_is_wakeup(item->data);
}

const struct outcome *records_apply(const struct runtime_item *item, struct records_place place)
{
    if (mode == 0) return runtime_apply(item);
    const uint64_t withdrawals = storage_read_u64("/stage/withdrawals");

    runtime_apply(item);
    add_withdrawals(withdrawals);
    struct outcome *outcome = report_outcome();
    outcome->preblock = place.preblock;
    outcome->position = item->kind == OUTCOME_TIMER ? timers_count() - 1 : place.position;
    outcome->item = place.item;
    if (item->kind == OUTCOME_TRANSACTION || item->kind == OUTCOME_FORCED)
        crypto_hash_one(&outcome->hash, item->data.data, item->data.len);
    if (has_record(item, outcome)) write_record(*outcome);
    return outcome;
}

void records_answer_query(uint64_t index, uint8_t *memory)
{
    struct reader reader =
        reader_make(memory, storage_read(OUTCOME_REQUEST_PATH, memory,
                                         QUERY_HEAD_BYTES + TRANSACTION_BYTES_MAX));
    struct preblock preblock = {.index = index, .namespace = chain_namespace.number};
    struct path state;

    reader_u8(&reader);
    preblock.timestamp = reader_u64(&reader);
    const struct runtime_item item = {
        .kind = OUTCOME_TRANSACTION,
        .mode = mode == OUTCOME_MODE_ADMIT ? RUNTIME_ADMIT : RUNTIME_DRY_RUN,
        .data = {reader.next, reader.left},
        .context = {.preblock = successor_show(&preblock)},
    };
    if (reader.failed || item.data.len == 0) return;

    storage_copy("/state", "/stage");
    records_apply(&item, (struct records_place){.preblock = index});
    if (item.mode == RUNTIME_DRY_RUN) { /* a sequencer tries a sender's next call on this state */
        timers_save();
        journal_save();
    }
    path_set(&state, "/state");
    storage_move("/stage", &state);
}
