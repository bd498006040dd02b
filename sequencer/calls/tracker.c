#include "sequencer/calls/tracker.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/db/db.h"
#include "common/format/governance.h"
#include "common/log.h"
#include "common/tables/tables.h"
#include "sequencer/calls/inputs.h"
#include "sequencer/calls/spent_log.h"

/* rollup-kernel/kernel/runtime/spent.h. */
#define IDS_PATH       "/state/spent"
#define FORGOTTEN_PATH "/state/forgotten"

/* Below what the outcome of a payment takes, so that a stored outcome can be found by its call. */
#define OUTCOME_BYTES_EACH 400u

#define REOPEN_US          5000000u
#define COPIES_MAX         8u

/* Past values of the kernel's clock, at most one for each second, from which finality picks one. */
#define READINGS_MAX 4096u

/* The kernel's clock in a state that has no pre-block after this one. */
struct reading {
    uint64_t preblock;
    uint64_t clock;
};

struct call_tracker {
    char *directory;
    uint64_t calls_max;
    const struct db_gate *gate; /* or NULL */
    struct spent_log *log;      /* NULL: not opened yet, or it failed */
    uint64_t reopen_us;
    struct log_change failure_logged;
    struct digest identity;
    bool is_complete;
    uint32_t readings_count;
    struct reading readings[READINGS_MAX]; /* both fields rise */
    struct inputs inputs;
};

struct call_tracker *call_tracker_new(const char *directory, uint64_t outcome_bytes_max)
{
    struct call_tracker *tracker = calloc(1, sizeof *tracker);

    CHECK(tracker != NULL);
    if (directory == NULL)
        outcome_bytes_max = u64_min(outcome_bytes_max, OUTCOMES_MEMORY_BYTES_MAX);
    tracker->calls_max = outcome_bytes_max / OUTCOME_BYTES_EACH;
    tracker->directory = directory == NULL ? NULL : strdup(directory);
    CHECK((directory == NULL) == (tracker->directory == NULL));
    return tracker;
}

void call_tracker_close(struct call_tracker *tracker)
{
    spent_log_close(tracker->log);
    free(tracker->directory);
    free(tracker);
}

void call_tracker_set_gate(struct call_tracker *tracker, const struct db_gate *gate)
{
    CHECK(tracker->log == NULL);
    tracker->gate = gate;
}

void call_tracker_release(struct call_tracker *tracker)
{
    if (tracker->log != NULL) spent_log_release(tracker->log);
}

void call_tracker_discard(struct call_tracker *tracker)
{
    if (tracker->log != NULL) spent_log_discard(tracker->log);
}

/* ---- the kernel's state ---------------------------------------------------------------------- */

static struct calls_summary read_summary(const struct durable *state)
{
    struct bytes value;

    (void)durable_value(&value, state, durable_path(CALLS_SUMMARY_PATH));
    return calls_summary_decode(value);
}

uint64_t call_kernel_clock(const struct durable *state)
{
    return read_summary(state).paged.clock;
}

static struct spent_progress progress_of(const struct durable *state)
{
    struct reader cursor = durable_reader(state, "/state/cursor");
    struct reader bridge = durable_reader(state, "/state/bridge");
    const uint64_t index = reader_u64_be(&cursor);

    (void)reader_view(&cursor, 2 * sizeof(uint32_t)); /* the batch, and the transaction in it */
    const uint32_t transactions = reader_u32_be(&cursor);
    return (struct spent_progress){
        {durable_number(state, durable_path("/forced")), index, transactions, reader_u64(&bridge)}};
}

static bool is_after(const struct spent_progress *a, const struct spent_progress *b)
{
    for (uint32_t i = 0; i < SPENT_PROGRESS_FIELDS; i++)
        if (a->fields[i] != b->fields[i]) return a->fields[i] > b->fields[i];
    return false;
}

/* The n-th id that the kernel keeps under the key's minute. */
static bool read_id(struct call_key *key, const struct durable *state, size_t n)
{
    struct bytes name;
    char path[32];

    (void)snprintf(path, sizeof path, IDS_PATH "/%" PRIu32, key->minute);
    return durable_nth_key(&name, state, durable_path(path), n) &&
           hex_decode(key->name, sizeof key->name, (const char *)name.data, name.len);
}

/* ---- keeping the log complete ---------------------------------------------------------------- */

/* The files stay, and the log is opened again later. */
static void give_up(struct call_tracker *tracker, const char *reason)
{
    if (log_changed(&tracker->failure_logged, true))
        log_error("calls: cannot keep the spent calls: %s; until that works again, no call gets "
                  "the status never",
                  reason);
    spent_log_close(tracker->log);
    tracker->log = NULL;
    tracker->is_complete = false;
    tracker->reopen_us = clock_now_us() + REOPEN_US;
}

/* The log of a replaced committee's chain has calls that were dropped. It is kept, because a wrong setting looks the same. */
static enum status open_own(struct call_tracker *tracker, struct error_line *error)
{
    const enum status status =
        spent_log_open(&tracker->log, tracker->directory, tracker->gate, error);

    if (status != OK) return status;
    const struct digest *stored = &spent_log_header(tracker->log)->identity;
    if (digest_is_zero(stored) || digest_equal(stored, &tracker->identity)) return OK;
    spent_log_close(tracker->log);
    tracker->log = NULL;
    char *aside = outcome_store_set_aside(tracker->directory);
    if (aside == NULL)
        return error_line_set(error, ERR_IO, "%s belongs to another rollup, and cannot be renamed",
                              tracker->directory);
    log_warn("calls: the saved spent calls belong to another rollup or network, and are kept in %s",
             aside);
    free(aside);
    return spent_log_open(&tracker->log, tracker->directory, tracker->gate, error);
}

static bool is_open(struct call_tracker *tracker)
{
    struct error_line error;

    if (tracker->log != NULL && spent_log_failure(tracker->log) != NULL)
        give_up(tracker, spent_log_failure(tracker->log));
    if (tracker->log != NULL || clock_now_us() < tracker->reopen_us) return tracker->log != NULL;
    enum status status = open_own(tracker, &error);
    if (status == ERR_CORRUPT) {
        log_warn("calls: the saved spent calls are not used: %s", error.text);
        (void)db_destroy(tracker->directory, &error); /* the open reports it */
        status = spent_log_open(&tracker->log, tracker->directory, tracker->gate, &error);
    }
    if (status != OK) give_up(tracker, error.text);
    return status == OK;
}

/* The ids in the pages of the application's accounts, from minute `first` on. False if the table cannot be read. */
static bool take_paged_ids(struct call_tracker *tracker,
                           const struct durable *state,
                           const char *name,
                           uint64_t first)
{
    struct durable_table table = {state, name};
    const struct table_source source = durable_table_source(&table);
    struct table_reader reader;
    struct table_cursor cursor = {0};
    struct call_key key;

    if (table_reader_open(&reader, source) != OK || reader.head.version == 0) return false;
    for (uint32_t i = 0; i < reader.head.pages[TABLE_LEAF] && !cursor.failed; i++) {
        table_cursor_open(&cursor, source.read(source.context, (struct table_place){TABLE_LEAF, i}),
                          TABLE_LEAF);
        while (table_cursor_next(&cursor)) {
            if (!table_cursor_id(&key.minute, &cursor, &reader.head) || key.minute < first)
                continue;
            memcpy(key.name, cursor.key + L1_ADDRESS_BYTES, sizeof key.name);
            spent_log_add(tracker->log, &key, &(struct digest){0}, NULL);
        }
    }
    return !cursor.failed;
}

static void take_kernel_ids(struct call_tracker *tracker, const struct durable *state)
{
    struct spent_header *header = spent_log_header(tracker->log);
    const struct calls_paged paged = read_summary(state).paged;
    const uint64_t forgotten =
        u64_max(durable_number(state, durable_path(FORGOTTEN_PATH)), paged.forgotten);
    /* The two differ only after a new kernel has set the clock back. */
    uint64_t now =
        u64_min(u64_max(paged.clock / 60, forgotten + (forgotten > 0)), CALL_MINUTE_NEVER);
    struct bytes name;
    uint64_t minute;

    if (paged.version != 0 && now <= paged.horizon / 60 &&
        !take_paged_ids(tracker, state, paged.table, now))
        now = paged.horizon / 60 + 1;
    for (size_t i = 0; durable_nth_key(&name, state, durable_path(IDS_PATH), i); i++) {
        if (!text_read_decimal(&minute, name, 0) || minute == 0 || minute < now) continue;
        struct call_key key = {.minute = (uint32_t)minute};
        for (size_t n = 0; read_id(&key, state, n); n++)
            spent_log_add(tracker->log, &key, &(struct digest){0}, NULL);
    }
    if (now > header->from_minute)
        log_info("calls: runs are missing, so no call that expires before %" PRIu64
                 " s since 1970 gets the status never",
                 now * 60);
    /* Last, because the log can write a part of the ids with the header as it was. */
    header->identity = tracker->identity;
    header->progress = progress_of(state);
    header->from_minute = (uint32_t)u64_max(header->from_minute, now);
    tracker->is_complete = true;
}

static void note_clock(struct call_tracker *tracker, struct reading reading)
{
    uint32_t count = tracker->readings_count;

    while (count > 0 && (tracker->readings[count - 1].preblock >= reading.preblock ||
                         tracker->readings[count - 1].clock > reading.clock))
        count--;
    if (count == 0 || tracker->readings[count - 1].clock < reading.clock) {
        if (count == READINGS_MAX) { /* dropping every other one only delays some answers */
            for (count = 0; count < READINGS_MAX / 2; count++)
                tracker->readings[count] = tracker->readings[2 * count];
        }
        tracker->readings[count++] = reading;
    }
    tracker->readings_count = count;
}

static uint64_t final_clock(const struct call_tracker *tracker, uint64_t finalized)
{
    for (uint32_t i = tracker->readings_count; i-- > 0;)
        if (tracker->readings[i].preblock <= finalized) return tracker->readings[i].clock;
    return 0;
}

void call_tracker_end_run(struct call_tracker *tracker, const struct durable *state)
{
    const struct spent_progress progress = progress_of(state);
    const uint64_t index = progress.fields[1];
    const uint64_t accepted = durable_number(state, durable_path("/accepted"));

    note_clock(tracker, (struct reading){u64_max(index, accepted), call_kernel_clock(state)});
    if (!is_open(tracker)) return;
    struct spent_header *header = spent_log_header(tracker->log);
    /* Runs on the pre-blocks of a copy would each be missed again. */
    if (!tracker->is_complete && accepted <= index) take_kernel_ids(tracker, state);
    if (!tracker->is_complete)
        header->identity = (struct digest){0}; /* so that a restart does not rely on it */
    else if (is_after(&progress, &header->progress))
        header->progress = progress;
    spent_log_commit(tracker->log, tracker->calls_max);
    if (is_open(tracker) && tracker->is_complete)
        (void)log_changed(&tracker->failure_logged, false);
}

void call_tracker_start(struct call_tracker *tracker,
                        const struct digest *identity,
                        const struct durable *state,
                        bool is_resumed)
{
    tracker->identity = *identity;
    tracker->readings_count = 0;
    if (state == NULL) {
        call_tracker_miss(tracker);
        return;
    }
    const struct spent_progress progress = progress_of(state);
    tracker->is_complete = is_open(tracker) && is_resumed &&
                           digest_equal(&spent_log_header(tracker->log)->identity, identity) &&
                           !is_after(&progress, &spent_log_header(tracker->log)->progress);
    call_tracker_end_run(tracker, state);
}

void call_tracker_miss(struct call_tracker *tracker)
{
    tracker->is_complete = false;
}

/* The kernel names the sender of a call whose signature it has checked. */
static bool has_sender(const struct outcome *outcome)
{
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;

    return outcome_next_entry(&entry, &entries) && entry.tag == OUTCOME_SENDER;
}

/* A kernel that took no calls gave the same bytes to `apply`, which spends nothing. */
static bool has_run(const struct outcome *outcome)
{
    return (outcome->status == OUTCOME_APPLIED || outcome->status == OUTCOME_FAILED) &&
           has_sender(outcome);
}

/* Logs the call of an outcome if it ran. False if there is no call, or its bytes are missing. */
static bool log_call(struct call_key *ret_key,
                     struct call_tracker *tracker,
                     const struct outcome *outcome,
                     const struct da_preblock *preblock,
                     const struct durable *state)
{
    struct wallet_call call;
    struct bytes transaction;
    struct digest negated;

    if ((outcome->kind != OUTCOME_TRANSACTION && outcome->kind != OUTCOME_FORCED) ||
        !inputs_find(&transaction, &tracker->inputs, outcome, preblock, state) ||
        !wallet_call_decode(&call, transaction))
        return false;
    *ret_key = call_key_of(&call);
    if (has_run(outcome) && tracker->log != NULL)
        spent_log_add(tracker->log, ret_key, &outcome->hash,
                      call_negated_hash(&negated, &call) ? &negated : NULL);
    return true;
}

bool call_tracker_add(struct call_key *ret_key,
                      struct call_tracker *tracker,
                      const struct outcome *outcome,
                      const struct da_preblock *preblock,
                      const struct durable *state)
{
    const bool is_call = log_call(ret_key, tracker, outcome, preblock, state);

    if (has_run(outcome) && (!is_call || tracker->log == NULL)) call_tracker_miss(tracker);
    return is_call;
}

void call_tracker_add_replayed(struct call_tracker *tracker,
                               const struct outcome *outcome,
                               const struct da_preblock *preblock,
                               const struct durable *state)
{
    struct call_key key;

    if (tracker->log != NULL && log_call(&key, tracker, outcome, preblock, state))
        spent_log_commit(tracker->log, tracker->calls_max);
}

/* ---- answers --------------------------------------------------------------------------------- */

bool call_tracker_find(struct outcome_row *ret_row,
                       struct call_tracker *tracker,
                       const struct outcomes_view *view,
                       struct bytes transaction)
{
    struct outcome_id id = {.type = OUTCOME_ID_HASH}, duplicate = id;
    struct digest hashes[2 + COPIES_MAX];
    struct wallet_call call;
    uint32_t count = 1;

    crypto_hash(&hashes[0], &transaction, 1);
    if (wallet_call_decode(&call, transaction)) {
        const struct call_key key = call_key_of(&call);

        /* For outcomes from before the log. */
        count += call_negated_hash(&hashes[count], &call);
        if (tracker->log != NULL)
            count += spent_log_find(hashes + count, COPIES_MAX, tracker->log, &key);
    }
    for (uint32_t i = 0; i < count; i++) {
        id.hash = hashes[i];
        if (!outcomes_find(ret_row, view, &id, (struct place){0})) continue;
        if (has_run(&ret_row->outcome)) return true;
        if (ret_row->outcome.status == OUTCOME_DUPLICATE) duplicate = id;
    }
    return !digest_is_zero(&duplicate.hash) &&
           outcomes_find(ret_row, view, &duplicate, (struct place){0});
}

bool call_tracker_find_id(struct outcome_row *ret_row,
                          struct call_tracker *tracker,
                          const struct outcomes_view *view,
                          const struct outcome_id *id)
{
    struct outcome_id other = {.type = OUTCOME_ID_HASH};

    if (id->type == OUTCOME_ID_HASH && tracker->log != NULL &&
        spent_log_find_negated(&other.hash, tracker->log, &id->hash) &&
        outcomes_find(ret_row, view, &other, (struct place){0}) && has_run(&ret_row->outcome))
        return true;
    return outcomes_find(ret_row, view, id, (struct place){0});
}

/* Has the kernel check the call just before its expiry, in a state without ids or a clock. The one id that it then stores is this
 * call's, and a kernel with pages stores it under IDS_PATH too. */
struct call_probe call_tracker_probe(struct bytes transaction,
                                     const struct durable *state,
                                     struct call_runner runner)
{
    struct call_probe probe = {.invalid = OUTCOME_CAUSE_NONE};
    struct wallet_call call;

    CHECK(wallet_call_decode(&call, transaction));
    if (call.expires == WALLET_NEVER_EXPIRES) return probe;
    struct durable *copy = durable_snapshot(state);
    durable_delete(copy, durable_path(IDS_PATH));
    durable_delete(copy, durable_path(FORGOTTEN_PATH));
    durable_delete(copy, durable_path(CALLS_SUMMARY_PATH));
    durable_delete(
        copy, durable_path(SUCCESSOR_BASE_PATH)); /* or the kernel would take no earlier time */
    const struct outcome *outcome = runner.run(runner.context, copy, OUTCOME_MODE_ADMIT,
                                               (uint64_t)(call.expires - 1) * 1000, transaction);
    if (outcome != NULL &&
        (outcome->cause == OUTCOME_CAUSE_SIGNATURE || outcome->cause == OUTCOME_CAUSE_MALFORMED))
        probe.invalid = outcome->cause;
    probe.id.minute = call.expires / 60;
    probe.has_id = outcome != NULL && has_sender(outcome) && read_id(&probe.id, copy, 0);
    durable_close(copy);
    return probe;
}

enum call_fate call_tracker_judge(struct call_tracker *tracker,
                                  const struct call_question *question)
{
    const struct call_probe *probe = &question->probe;
    struct wallet_call call;
    struct digest hash;

    CHECK(wallet_call_decode(&call, question->transaction));
    if (call.expires == WALLET_NEVER_EXPIRES) return CALL_PENDING;
    if (probe->invalid != OUTCOME_CAUSE_NONE) return CALL_INVALID;
    if (u64_min(final_clock(tracker, question->finalized), question->wall_seconds) < call.expires)
        return CALL_PENDING;
    if (!probe->has_id || tracker->log == NULL) return CALL_UNKNOWN;

    const struct call_key key = call_key_of(&call);
    if (spent_log_find(&hash, 1, tracker->log, &key) > 0 ||
        spent_log_find(&hash, 1, tracker->log, &probe->id) > 0)
        return CALL_SPENT;
    const bool is_sure = tracker->is_complete && spent_log_failure(tracker->log) == NULL &&
                         key.minute >= spent_log_header(tracker->log)->from_minute;
    return is_sure ? CALL_NEVER : CALL_UNKNOWN;
}
