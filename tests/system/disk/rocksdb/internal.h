/* RocksDB's C API, as far as DSN uses it, on the simulated disk.
 *
 * All rows are in memory. The files follow RocksDB's design, so that durability and size come from
 * the disk itself:
 *
 *     CURRENT      the families, and the numbers of the files below; replaced by a rename
 *     NNNNNN.sst   batches: the first file has every row, and each later one the writes of a flush
 *     NNNNNN.log   the write-ahead log: the batches since the last flush
 *     LOCK
 *
 * Unlike RocksDB, it flushes and compacts in the thread that writes, flushes all families together,
 * finds damage only when it opens, and neither expires rows nor runs compaction filters. */
#ifndef TESTS_SYSTEM_DISK_ROCKSDB_INTERNAL_H
#define TESTS_SYSTEM_DISK_ROCKSDB_INTERNAL_H

#include <rocksdb/c.h>

#include "tests/system/disk/rocksdb/log.h"
#include "tests/system/disk/rocksdb/rows.h"
#include "tests/system/machine/machine.h"

#define FAMILIES_MAX          32u
#define FAMILY_NAME_BYTES_MAX 64u
#define TABLE_FILES_MAX       16u

/* With a time to live, each value ends with the second at which it was written. */
#define TIME_SUFFIX_BYTES 4u

struct rocksdb_options_t {
    bool creates;
    bool refuses_existing;
    bool creates_families;
    bool is_in_memory;
    int recovery_mode;
    size_t memtable_bytes;
};

struct rocksdb_writeoptions_t {
    bool syncs;
    bool skips_log;
};

/* The caller keeps the bounds alive. One that is not set has no data. */
struct rocksdb_readoptions_t {
    struct bytes from;
    struct bytes before;
    bool reads_only_memtable;
};

struct rocksdb_column_family_handle_t {
    uint32_t id;
};

/* sequence u64 | count u32 | operations, as in RocksDB. */
struct rocksdb_writebatch_t {
    struct pile bytes;
};

struct rocksdb_writebatch_wi_t {
    rocksdb_writebatch_t *batch;
};

/* The one record of CURRENT. */
struct manifest {
    uint64_t sequence; /* of the last write in the table files */
    uint64_t log;      /* the number of the write-ahead log, and the highest in use */
    uint64_t tables_count;
    struct {
        uint64_t number;
        uint64_t size;
    } tables[TABLE_FILES_MAX];
    uint64_t families_count;
    char families[FAMILIES_MAX][FAMILY_NAME_BYTES_MAX];
};

struct rocksdb_t {
    char *path;
    struct rocksdb_options_t options;
    bool is_read_only;
    bool has_time_suffix;
    struct manifest manifest;
    struct rows *rows[FAMILIES_MAX];
    struct rows *in_tables[FAMILIES_MAX]; /* what the table files have, deleted or not */
    uint64_t sequence;
    struct pile memtable; /* the operations since the last flush */
    bool has_unlogged_writes;

    int lock_fd;
    int log_fd;
    uint64_t log_size;
    char *failure; /* of a write or a flush; every later write fails with it */
    bool has_background_failure;
    bool is_writing;
    struct sim_waiters writers;
};

static inline struct bytes bytes_of_chars(const char *data, size_t len)
{
    return (struct bytes){(const uint8_t *)data, len};
}

/* ---- batch.c --------------------------------------------------------------------------------- */

#define BATCH_HEADER_BYTES 12u

enum operation_kind { OPERATION_DELETE, OPERATION_PUT, OPERATION_DELETE_RANGE };

struct operation {
    enum operation_kind kind;
    uint32_t family;
    struct bytes key;
    struct bytes value; /* or the end of the range */
};

void batch_encode(struct pile *out, const struct operation *operation);

/* Takes the first operation off `rest`. False at the end. */
bool batch_decode(struct operation *ret_operation, struct bytes *rest);
struct bytes batch_operations(const rocksdb_writebatch_t *batch);
void batch_apply(struct rows **rows, const struct operation *operation);

/* Applies those of the operations that are for one family. */
void batch_apply_to_family(struct rows **rows, uint32_t family, struct bytes operations);

/* ---- write.c --------------------------------------------------------------------------------- */

/* Enters a batch, with its header, into the rows and the memtable of the database `argument`. */
void write_apply(void *argument, struct bytes batch);

/* Writes the memtable to a table file. It does not wait for other writers. */
char *write_flush(rocksdb_t *db, bool compacts);

/* ---- storage.c. Each returns NULL, or an error in RocksDB's words for the caller to free. ----- */

char *storage_error(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *storage_lock(int *ret_fd, const char *directory);
char *storage_read_manifest(struct manifest *ret_manifest, const char *directory);

/* Reads the table files and the log that the manifest names. */
char *storage_load(rocksdb_t *db);
char *storage_append_to_log(rocksdb_t *db, struct bytes batch);
char *storage_sync_log(rocksdb_t *db);

/* Saves the memtable or all rows, and begins a new log. */
char *storage_flush(rocksdb_t *db, bool compacts);
char *storage_destroy(const char *directory);

#endif
