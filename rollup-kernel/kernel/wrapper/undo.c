#include "rollup-kernel/kernel/wrapper/undo.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/work.h"
#include "rollup-kernel/kernel/wrapper/clock.h"
#include "rollup-kernel/kernel/wrapper/pointers.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

#define JOURNAL       WRAPPED_PREFIX "/undo"
#define MACHINE_FLAGS (WRAPPED_STUCK | WRAPPED_UPGRADE_ERROR | WRAPPED_TOO_MANY_REBOOTS)

/* At most three in add_record, and two in undo_restore. */
#define SAVE_CALLS 5u

/* Bounds the work of undo_hide and undo_show, which can come in each L1 level. */
#define JOURNAL_BYTES_MAX (16u << 20)

/* Stored up to the end of its path. */
struct record {
    uint8_t existed;
    uint8_t len;
    char path[PATH_BYTES_MAX];
};

/* Paths that are known to be saved, each at the place of its hash. A later one replaces an earlier one. */
static struct record known[256];

static bool is_new; /* undo_begin was called in this run */
static uint32_t journal_len;

void undo_begin(void)
{
    progress.undo = (struct wrapped_undo){.writes = progress.writes,
                                          .steps = progress.options.steps,
                                          .levels = progress.levels,
                                          .outbox_end = progress.outbox_end,
                                          .flags = progress.flags & MACHINE_FLAGS,
                                          .level = progress.level,
                                          .next_id = clock_find_unused_id(),
                                          .next_at = progress.next_at};
    progress_set(WRAPPED_CAN_UNDO, true);
    is_new = true;
}

static uint32_t record_bytes(const struct record *record)
{
    return (uint32_t)offsetof(struct record, path) + record->len;
}

static void find_copy(struct path *ret_copy, const char *folder, const struct record *record)
{
    struct digest digest;

    path_set(ret_copy, folder);
    if (ret_copy->len + record->len <= PATH_BYTES_MAX) {
        memcpy(ret_copy->text + ret_copy->len, record->path, record->len);
        ret_copy->len += record->len;
        return;
    }
    crypto_hash_one(&digest, record->path, record->len);
    path_add(ret_copy, WRAPPED_PREFIX);
    path_add_digest(ret_copy, &digest);
}

static struct record *find_known(struct bytes path)
{
    uint32_t hash = 0;

    for (size_t i = 0; i < path.len; i++)
        hash = (hash + path.data[i]) * 0x9e3779b1u;
    return &known[hash >> 24];
}

/* An invalid path needs no copy, because the write fails too. */
static bool add_record(struct record *record, const struct path *copy)
{
    const int32_t result = store_copy(record->path, record->len, copy->text, copy->len);

    if (result != 0 && result != GUEST_NOT_A_NODE) return result == GUEST_INVALID_KEY;
    if (!is_new && journal_len == 0)
        journal_len = storage_size(&(struct path){sizeof JOURNAL - 1, JOURNAL});
    record->existed = result == 0;
    if (!record->existed) storage_write_at(copy, 0, "", 0); /* so that no path has two records */
    if (journal_len + record_bytes(record) > JOURNAL_BYTES_MAX) return false;
    CHECK(store_write(LITERAL(JOURNAL), journal_len, record, record_bytes(record)) == 0);
    journal_len += record_bytes(record);
    return true;
}

bool undo_save(uint32_t *calls, struct bytes path)
{
    struct record *record = find_known(path);
    const bool may_have_copy = !is_new || record->len > 0;
    struct path copy;

    CHECK(path.len > 0 && path.len <= sizeof record->path);
    if (record->len == path.len && memcmp(record->path, path.data, path.len) == 0) return true;
    record->len = (uint8_t)path.len;
    memcpy(record->path, path.data, path.len);
    find_copy(&copy, "/undo", record);
    *calls += may_have_copy;
    if (may_have_copy && store_has(copy.text, copy.len) > 0) return true;
    *calls += SAVE_CALLS;
    return add_record(record, &copy);
}

void undo_forget(void)
{
    if (!is_new || journal_len > 0) store_delete(LITERAL(JOURNAL));
    progress_set(WRAPPED_CAN_UNDO | WRAPPED_HAS_INSTALLED, false);
}

/* ---- going through the journal ---------------------------------------------------------------- */

/* False after the last one. */
static bool read_record(struct record *ret_record, uint32_t *at)
{
    if (store_read(LITERAL(JOURNAL), *at, ret_record, sizeof *ret_record) <= 0) return false;
    *at += record_bytes(ret_record);
    return true;
}

/* The guest may have deleted the source. */
static void move(const char *from, uint32_t from_len, const char *to, uint32_t to_len)
{
    const int32_t result = store_move(from, from_len, to, to_len);

    CHECK(result == 0 || result == GUEST_NOT_A_NODE);
}

static void put_into(const char *folder, const struct record *record)
{
    struct path copy;

    find_copy(&copy, folder, record);
    move(record->path, record->len, copy.text, copy.len);
}

static void take_from(const char *folder, const struct record *record)
{
    struct path copy;

    find_copy(&copy, folder, record);
    move(copy.text, copy.len, record->path, record->len);
}

/* A new kernel stays, because it must run the rest of the level. */
static void set_hidden(bool is_hidden)
{
    struct record record;

    for (uint32_t at = 0; read_record(&record, &at);) {
        if (record.len == sizeof HOST_KERNEL_PATH - 1 &&
            memcmp(record.path, LITERAL(HOST_KERNEL_PATH)) == 0)
            continue;
        if (is_hidden || record.existed) put_into(is_hidden ? "/redo" : "/undo", &record);
        if (!is_hidden || record.existed) take_from(is_hidden ? "/undo" : "/redo", &record);
        progress.l1_work += 3 * WORK_HOST_CALL;
    }
    progress_set(WRAPPED_IS_HIDDEN, is_hidden);
}

void undo_hide(void)
{
    if (progress_has(WRAPPED_CAN_UNDO) && !progress_has(WRAPPED_IS_HIDDEN)) set_hidden(true);
}

void undo_show(void)
{
    if (progress_has(WRAPPED_IS_HIDDEN)) set_hidden(false);
}

void undo_restore(void)
{
    const struct wrapped_undo *undo = &progress.undo;
    struct record record;

    for (uint32_t at = 0; read_record(&record, &at);) {
        if (record.existed)
            take_from("/undo", &record);
        else
            store_delete(record.path, record.len);
    }
    for (; progress.outbox_end > undo->outbox_end; progress.outbox_end--)
        storage_delete_item("/out", progress.outbox_end);
    progress.writes = undo->writes;
    progress.options.steps = undo->steps;
    progress.levels = undo->levels;
    progress.flags = (progress.flags & ~(uint32_t)MACHINE_FLAGS) | undo->flags;
    progress.next_at = undo->next_at;
    clock_go_back(undo->level, undo->next_id);
    progress.undone++;
    undo_forget();
}
