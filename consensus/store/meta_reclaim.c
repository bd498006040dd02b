/* Makes RocksDB free the space of pruned history. It picks the compactions that rewrite the least, so it leaves the deletion
 * of a large range for last, and an idle store never compacts at all. */
#include "common/metrics.h"
#include "consensus/store/meta_internal.h"

/* A compaction also rewrites live rows, so it must free at least so many bytes, and this part of the table. */
#define RECLAIM_BYTES_MIN (1024u * 1024u)
#define RECLAIM_FRACTION  8u

/* Padded with zeros, which moves a bound by at most one row. */
struct key_range {
    uint8_t begin[CORE_KEY_BYTES_MAX];
    uint8_t end[CORE_KEY_BYTES_MAX];
};

/* In the table's files, deleted rows included. */
static uint64_t bytes_of(struct store *store, enum core_table table, const struct key_range *range)
{
    const char *begin = (const char *)range->begin, *end = (const char *)range->end;
    const size_t len = CORE_KEY_BYTES_MAX;
    uint64_t bytes = 0;
    char *error = NULL;

    rocksdb_approximate_sizes_cf(store->db, store->families[table], 1, &begin, &len, &end, &len,
                                 &bytes, &error);
    return store_status_of(error) == OK ? bytes : 0;
}

/* The keys of the namespace below its first row. A search passes each deleted range, so it serves only until the floor is
 * known. A failed one gives no keys, because a compaction that meets the damage would stop the store. */
static struct key_range pruned_range(struct store *store, enum core_table table, namespace_t ns)
{
    const struct store_floor *floor = &store->floors[table][ns];
    const struct key_range all = {.begin = {ns}, .end = {ns + 1}},
                           none = {.begin = {ns}, .end = {ns}};
    struct key_range range = none;
    struct bytes key, value;

    if (floor->len > 1) {
        memcpy(range.end, floor->bytes, floor->len);
        return range;
    }
    if (bytes_of(store, table, &all) == 0) return none;
    struct store_cursor *cursor = store_cursor_open(store, table, (struct bytes){all.begin, 1});
    if (store_cursor_next(cursor, &key, &value) && key.data[0] == ns)
        memcpy(range.end, key.data, u64_min(key.len, sizeof range.end));
    else
        range = all;
    return store_cursor_close(cursor) == OK ? range : none;
}

/* A compaction writes the live rows before it frees anything, and must leave room for the store's other writes. */
static bool has_room(const struct store *store, uint64_t live_bytes)
{
    return live_bytes <= metrics_disk_free(store->path) / 2;
}

/* RocksDB compacts in its own threads, and each suggestion moves the deletions down by one level. */
static void compact(struct store *store,
                    enum core_table table,
                    const struct key_range *ranges,
                    size_t count)
{
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    char *error = NULL;

    rocksdb_flushoptions_set_wait(options, 0);
    rocksdb_flush_cf(store->db, options, store->families[table], &error);
    rocksdb_flushoptions_destroy(options);
    for (size_t i = 0; i < count && error == NULL; i++)
        rocksdb_suggest_compact_range_cf(store->db, store->families[table],
                                         (const char *)ranges[i].begin, CORE_KEY_BYTES_MAX,
                                         (const char *)ranges[i].end, CORE_KEY_BYTES_MAX, &error);
    (void)store_status_of(error); /* after a fault of the disk, the next commit fails too */
}

static void reclaim_table(struct store *store, enum core_table table)
{
    const struct key_range whole = {.end = {table_is_by_index(table) ? NAMESPACES_MAX : 1}};
    struct key_range ranges[NAMESPACES_MAX];
    uint64_t pruned = 0;
    size_t count = 0;

    for (namespace_t ns = 0; ns < whole.end[0]; ns++) {
        ranges[count] = pruned_range(store, table, ns);
        const uint64_t bytes = bytes_of(store, table, &ranges[count]);

        pruned += bytes;
        if (bytes > 0) count++;
    }
    if (pruned < RECLAIM_BYTES_MIN) return;
    const uint64_t total = bytes_of(store, table, &whole);
    if (pruned >= total / RECLAIM_FRACTION && has_room(store, u64_minus(total, pruned)))
        compact(store, table, ranges, count);
}

static bool is_zero(struct store *store, const char *property)
{
    uint64_t value;

    return rocksdb_property_int(store->db, property, &value) == 0 && value == 0;
}

void store_reclaim(struct store *store)
{
    /* A flush can wait for these, and commits would wait with it. */
    if (store->failed || !is_zero(store, "rocksdb.num-running-flushes") ||
        !is_zero(store, "rocksdb.num-running-compactions"))
        return;
    for (enum core_table table = 0; table < CORE_TABLES; table++) {
        if (table_is_history(table)) reclaim_table(store, table);
    }
}
