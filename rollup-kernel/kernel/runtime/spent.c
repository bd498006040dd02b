#include "rollup-kernel/kernel/runtime/spent.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/tables/bulk.h"
#include "rollup-kernel/kernel/work.h"

#define SPENT_ROOT "/stage/spent"

/* Each time that the clock advances. */
#define DELETED_MINUTES_MAX 256u

/* Calls of one run mostly expire within an hour of each other. */
#define KNOWN_MINUTES 64u

static struct calls_summary summary; /* `paged.clock` is the clock, with or without pages */
static bool is_changed;
static bool is_stored;
static uint64_t forgotten; /* the last minute that was deleted under SPENT_ROOT */

/* Minutes of which this run knows that SPENT_ROOT has none of their ids, or may have some. 0: unknown. */
static struct known_minute {
    uint32_t minute;
    bool may_have_ids;
} known_minutes[KNOWN_MINUTES];

void spent_open(void)
{
    uint8_t bytes[sizeof summary];
    const uint32_t len = storage_read(CALLS_SUMMARY_PATH, bytes, sizeof bytes);

    summary = calls_summary_decode((struct bytes){bytes, len});
    is_stored = len > 0;
    is_changed = false;
    forgotten = storage_read_u64("/state/forgotten");
    tree_forget(summary.paged.forgotten);
    memset(known_minutes, 0, sizeof known_minutes);
}

void spent_save(void)
{
    const bool has_pages = summary.paged.version != 0;

    summary.stored_clock = u64_max(summary.paged.clock, summary.paged.horizon);
    if (is_changed)
        storage_write("/stage/calls", &summary,
                      has_pages ? sizeof summary : offsetof(struct calls_summary, paged));
    is_changed = false;
}

uint64_t spent_advance_clock(uint64_t timestamp_ms)
{
    struct calls_paged *paged = &summary.paged;
    struct path path;

    if (timestamp_ms / 1000 <= paged->clock) return paged->clock;
    paged->clock = timestamp_ms / 1000;
    is_changed = true;

    /* No further than the horizon, or a clock that was far ahead would bar all calls after it is set back. */
    const uint64_t passed = u64_min(u64_minus(paged->clock / 60, 1), paged->horizon / 60);
    paged->forgotten = (uint32_t)u64_max(paged->forgotten, passed);
    tree_forget(paged->forgotten);

    /* Every second of these minutes is before the clock. */
    const uint64_t expired = u64_min(paged->clock / 60, summary.end);
    for (uint32_t i = 0; i < DELETED_MINUTES_MAX && summary.first < expired; i++) {
        const uint32_t minute = summary.first++;

        path_set_item(&path, SPENT_ROOT, minute);
        if (!storage_has(&path)) continue;
        storage_delete(&path);
        forgotten = u64_max(forgotten, minute);
        storage_write_u64("/stage/forgotten", forgotten);
    }
    return paged->clock;
}

bool spent_may_have_forgotten(uint32_t expires)
{
    const uint64_t last = u64_max(forgotten, summary.paged.forgotten);

    return last > 0 && expires / 60 <= last;
}

/* ---- ids as values of their own -------------------------------------------------------------- */

static void note_minute(uint32_t minute)
{
    const bool is_empty = summary.first == summary.end;

    if (is_empty || minute < summary.first) {
        summary.first = minute;
        is_changed = true;
    }
    if (is_empty || minute >= summary.end) {
        summary.end = minute + 1;
        is_changed = true;
    }
    known_minutes[minute % KNOWN_MINUTES] = (struct known_minute){minute, true};
}

static struct path path_of(const struct paged_id *id)
{
    char name[1 + 2 * TABLE_ID_BYTES + 1] = "/";
    struct path path;

    hex_encode(name + 1, id->key + L1_ADDRESS_BYTES, TABLE_ID_BYTES);
    path_set_item(&path, SPENT_ROOT, id->minute);
    path_add(&path, name);
    return path;
}

/* Without a host call, unless some call of this minute has such a value. */
static bool has_value(const struct paged_id *id)
{
    struct known_minute *known = &known_minutes[id->minute % KNOWN_MINUTES];
    struct path path;

    if (id->minute < summary.first || id->minute >= summary.end) return false;
    if (known->minute != id->minute) {
        path_set_item(&path, SPENT_ROOT, id->minute);
        *known = (struct known_minute){id->minute, storage_has(&path)};
    }
    if (!known->may_have_ids) return false;
    path = path_of(id);
    return storage_has(&path);
}

/* False if it was there. */
static bool add_value(const struct paged_id *id)
{
    const struct path path = path_of(id);

    dsn_charge(WORK_HOST_CALL);
    const int32_t code = store_create(path.text, path.len, 0);
    if (code == HOST_VALUE_EXISTS) return false;
    CHECK(code == 0);
    if (id->minute > 0) note_minute(id->minute);
    return true;
}

/* ---- ids in pages ---------------------------------------------------------------------------- */

/* The table that takes a new id, or NULL. After a change of the table, none does until the ids in the former one have expired. */
static const char *choose_table(const struct spent_call *call)
{
    const struct calls_paged *paged = &summary.paged;

    if (call->expires / 60 == 0 || call->expires - paged->clock > SPENT_LIFETIME_SECONDS_MAX ||
        (call->is_query && !is_stored))
        return NULL;
    const char *table = ids_table();
    if (table == NULL || paged->forgotten >= paged->horizon / 60) return table;
    return memcmp(table, paged->table, TABLE_NAME_BYTES_MAX) == 0 ? table : NULL;
}

static void add_to_page(const char *table, const struct paged_id *id, uint32_t expires)
{
    struct calls_paged *paged = &summary.paged;

    ids_put(table, id, NO_KEY);
    if (expires <= paged->horizon) return;
    if (paged->table[0] == BULK_IDS_TABLE[0]) storage_delete_at("/stage/tables/" BULK_IDS_TABLE);
    paged->version = CALLS_PAGED_VERSION;
    paged->horizon = expires;
    memcpy(paged->table, table, TABLE_NAME_BYTES_MAX);
    is_changed = true;
}

/* ---- either place ---------------------------------------------------------------------------- */

static bool is_in_page(struct spent_result *ret_result,
                       const char *table,
                       const struct paged_id *id)
{
    struct bytes failure;

    if (!ids_find(&failure, table, id)) return false;
    ret_result->len = (uint32_t)u64_min(failure.len, sizeof ret_result->bytes);
    memcpy(ret_result->bytes, failure.data, ret_result->len);
    return true;
}

bool spent_add(struct spent_id *ret_id,
               struct spent_result *ret_earlier,
               const struct spent_call *call)
{
    const struct bytes parts[] = {KEY(*call->sender), KEY(*call->signed_hash)};
    struct paged_id *id = &ret_id->id;
    struct digest hash;

    crypto_hash(&hash, parts, 2);
    memcpy(id->key, call->sender, L1_ADDRESS_BYTES);
    memcpy(id->key + L1_ADDRESS_BYTES, hash.bytes, TABLE_ID_BYTES);
    id->minute = call->expires / 60;
    ret_id->table = choose_table(call);

    const char *searched = ret_id->table;
    if (searched == NULL && id->minute > 0 && call->expires <= summary.paged.horizon)
        searched = summary.paged.table;
    if (searched != NULL && is_in_page(ret_earlier, searched, id)) return false;
    if (ret_id->table == NULL ? !add_value(id) : has_value(id)) {
        const struct path path = path_of(id);

        ret_earlier->len = storage_read_at(&path, 0, ret_earlier->bytes, sizeof ret_earlier->bytes);
        return false;
    }
    if (ret_id->table != NULL) add_to_page(ret_id->table, id, call->expires);
    return true;
}

void spent_write_failure(const struct spent_id *id, enum outcome_cause cause, struct bytes reason)
{
    struct spent_result result = {.len = 1 + (uint32_t)reason.len, .bytes = {(uint8_t)cause}};

    CHECK(result.len <= sizeof result.bytes);
    if (reason.len > 0) memcpy(result.bytes + 1, reason.data, reason.len);
    if (id->table != NULL) {
        ids_put(id->table, &id->id, (struct bytes){result.bytes, result.len});
        return;
    }
    const struct path path = path_of(&id->id);
    storage_write_at(&path, 0, result.bytes, result.len);
}

void spent_add_fee(uint64_t fee)
{
    summary.fees += fee;
    is_changed = is_changed || fee > 0;
}

uint64_t dsn_fees_total(void)
{
    return summary.fees;
}
