/* Makes RocksDB free the space of pruned history. It picks the compactions that rewrite the least, so it leaves the deletion
 * of a large range for last, and an idle store never compacts at all. */
#include "consensus/store/meta_internal.h"

/* A compaction also rewrites live rows, so it must free at least so many bytes, and this part of the table. */
#define RECLAIM_BYTES_MIN (1024u * 1024u)
#define RECLAIM_FRACTION  8u

/* Padded with zeros, which moves a bound by at most one row. */
struct key_range {
    uint8_t begin[CORE_KEY_BYTES_MAX];
    uint8_t end[CORE_KEY_BYTES_MAX];
};

/* The keys of the namespace below its first row. */
static struct key_range pruned_range(struct store *store, enum core_table table, namespace_t ns)
{
    struct key_range range = {.begin = {ns}, .end = {ns + 1}};
    struct store_cursor *cursor = store_cursor_open(store, table, (struct bytes){range.begin, 1});
    struct bytes key, value;

    if (store_cursor_next(cursor, &key, &value) && key.data[0] == ns)
        memcpy(range.end, key.data, u64_min(key.len, sizeof range.end));
    (void)store_cursor_close(cursor); /* a needless compaction does no harm */
    return range;
}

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
    if (pruned >= RECLAIM_BYTES_MIN && pruned >= bytes_of(store, table, &whole) / RECLAIM_FRACTION)
        compact(store, table, ranges, count);
}

void store_reclaim(struct store *store)
{
    for (enum core_table table = 0; table < CORE_TABLES && !store->failed; table++) {
        if (table_is_history(table)) reclaim_table(store, table);
    }
}
