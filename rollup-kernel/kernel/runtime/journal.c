#include "rollup-kernel/kernel/runtime/journal.h"

#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"
#include "rollup-kernel/kernel/tables/tables.h"

/* That one item uses. As many again can be left from earlier items. */
#define ITEM_ENTRIES_MAX 16u
#define VALUE_BYTES_MAX  128u

/* Steps bound the ticks of a callback. The run pays WORK_HOST_CALL for each host call that really happens. */
#define STEPS_OF_HOST_CALL 10000u
#define STEPS_OF_SEARCH    4000u

/* For the digest of a write. STEPS_OF_HOST_CALL covers its path, and a value that the cache would take. */
#define STEPS_OF_HASHED_BYTE 32u

struct value {
    uint32_t len;
    uint8_t bytes[VALUE_BYTES_MAX + 1]; /* one more, to recognize a longer value */
};

struct entry {
    struct path path;
    struct value before; /* the current item */
    struct value after;
    bool is_dirty;   /* `before` is not in storage yet */
    bool is_used;    /* by the current item, which has paid for reading it */
    bool is_written; /* by the current item: `after` holds */
};

static struct entry entries[2 * ITEM_ENTRIES_MAX];
static uint32_t count;
static struct entry *used[ITEM_ENTRIES_MAX]; /* by the current item, in its own order */
static uint32_t used_count;
static bool is_spilled;

static bool has_writes(void)
{
    for (uint32_t i = 0; i < count; i++)
        if (entries[i].is_written) return true;
    return false;
}

static void save_values(void)
{
    for (struct entry *entry = entries; entry < entries + count; entry++) {
        if (entry->is_dirty)
            storage_write_at(&entry->path, 0, entry->before.bytes, entry->before.len);
        entry->is_dirty = false;
    }
}

void journal_save(void)
{
    save_values();
    tables_save();
}

void journal_open(void)
{
    count = used_count = 0;
    tables_open();
}

void journal_begin(void)
{
    if (count > ITEM_ENTRIES_MAX) {
        save_values();
        count = 0;
    }
    for (uint32_t i = 0; i < count; i++)
        entries[i].is_used = false;
    used_count = 0;
    is_spilled = false;
    tables_begin();
}

void journal_undo(void)
{
    struct path stage;

    for (uint32_t i = 0; i < count; i++)
        entries[i].is_written = false;
    if (is_spilled) {
        path_set(&stage, "/stage");
        storage_move("/undo", &stage);
    }
    is_spilled = false;
    tables_undo();
}

static void set_value(struct value *value, const void *data, uint32_t len)
{
    if (len > 0) memcpy(value->bytes, data, len);
    value->len = len;
}

static void add_write(enum journal_write kind,
                      uint32_t number,
                      struct bytes path,
                      struct bytes data)
{
    const uint32_t head[] = {kind, number};

    dsn_add_result(head, sizeof head);
    dsn_add_result(path.data, (uint32_t)path.len);
    dsn_add_result(data.data, (uint32_t)data.len);
}

void dsn_journal_wrote(enum journal_write kind,
                       const uint8_t *path,
                       uint32_t path_len,
                       uint32_t number,
                       const uint8_t *data,
                       uint32_t len)
{
    sandbox_spend((uint32_t)u64_minus(len, VALUE_BYTES_MAX) * STEPS_OF_HASHED_BYTE);
    add_write(kind, number, (struct bytes){path, path_len}, (struct bytes){data, len});
}

/* The order of `entries` depends on earlier items of the run, so the digest must not follow it. */
static void commit_values(void)
{
    for (uint32_t i = 0; i < used_count; i++) {
        struct entry *entry = used[i];

        if (!entry->is_written) continue;
        add_write(JOURNAL_WRITE, 0,
                  (struct bytes){(const uint8_t *)entry->path.text, entry->path.len},
                  (struct bytes){entry->after.bytes, entry->after.len});
        set_value(&entry->before, entry->after.bytes, entry->after.len);
        entry->is_dirty = true;
        entry->is_written = false;
    }
}

void journal_commit(void)
{
    commit_values();
    tables_commit();
}

void journal_end(void)
{
    tables_commit();
}

void journal_close(void)
{
    storage_delete_at("/undo");
    tables_close();
}

void dsn_journal_host_call(enum journal_access access)
{
    sandbox_spend(STEPS_OF_HOST_CALL);
    if (is_spilled || access == JOURNAL_NO_STORAGE) return;
    save_values();
    if (access == JOURNAL_READS && !has_writes()) return;
    storage_copy("/stage", "/undo");
    commit_values();
    save_values();
    count = used_count = 0;
    is_spilled = true;
}

/* From the end, because paths share their beginning. Ours have more than 8 bytes. */
static bool is_same_path(const struct path *a, const struct path *b)
{
    uint64_t left, right;

    if (a->len != b->len) return false;
    for (size_t end = a->len; end >= sizeof left; end -= sizeof left) {
        __builtin_memcpy(&left, a->text + end - sizeof left, sizeof left);
        __builtin_memcpy(&right, b->text + end - sizeof right, sizeof right);
        if (left != right) return false;
    }
    return true; /* the rest is part of /stage/app */
}

static struct entry *find(const struct path *path)
{
    sandbox_spend(STEPS_OF_SEARCH);
    for (struct entry *entry = entries; entry < entries + count; entry++)
        if (is_same_path(&entry->path, path)) return entry;
    return NULL;
}

static struct entry *load(const struct path *path)
{
    struct entry *entry = &entries[count];

    entry->before.len = storage_read_at(path, 0, entry->before.bytes, sizeof entry->before.bytes);
    if (entry->before.len > VALUE_BYTES_MAX) return NULL;
    entry->path = *path;
    entry->is_dirty = entry->is_written = false;
    count++;
    return entry;
}

/* NULL if the item cannot have the value in the cache. Neither that nor the steps depend on what earlier items have left. */
static struct entry *use(const struct path *path, bool may_load)
{
    struct entry *entry = find(path);

    if (entry != NULL && entry->is_used) return entry;
    if (!may_load || is_spilled || used_count == ITEM_ENTRIES_MAX) return NULL;
    sandbox_spend(STEPS_OF_HOST_CALL);
    if (entry == NULL) entry = load(path);
    if (entry == NULL) return NULL;
    entry->is_used = true;
    used[used_count++] = entry;
    return entry;
}

static const struct value *current(const struct entry *entry)
{
    return entry->is_written ? &entry->after : &entry->before;
}

uint32_t dsn_journal_read(const struct path *path,
                          uint32_t offset,
                          void *ret_data,
                          uint32_t capacity)
{
    const struct entry *entry = use(path, (uint64_t)offset + capacity <= VALUE_BYTES_MAX);

    if (entry == NULL) return JOURNAL_MISS;
    const struct value *value = current(entry);
    const uint32_t len = (uint32_t)u64_min(capacity, u64_minus(value->len, offset));
    if (len > 0) memcpy(ret_data, value->bytes + offset, len);
    return len;
}

bool dsn_journal_write(const struct path *path, const void *data, uint32_t len)
{
    struct entry *entry = len <= VALUE_BYTES_MAX ? use(path, true) : NULL;

    if (entry == NULL || len < current(entry)->len) return false; /* a write never shortens */
    if (!entry->is_written) sandbox_spend(STEPS_OF_HOST_CALL);
    set_value(&entry->after, data, len);
    entry->is_written = true;
    return true;
}
