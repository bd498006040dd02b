/* A RocksDB database that survives a full disk, for everything but a member's store. That store shares only the format.
 *
 * RocksDB refuses all writes after a failed one. So the first failure stays until db_retry has opened the files again, and reads go
 * on meanwhile. Debian's RocksDB also has assertions, and aborts when it logs after a failed write to its own log file. That log
 * therefore gets only its header, after a check that the disk has room for it.
 *
 * One thread at a time, unless a function says otherwise. */
#ifndef COMMON_DB_DB_H
#define COMMON_DB_DB_H

#include <rocksdb/c.h>

#include "common/config/config.h"
#include "common/format/format.h"

#define DB_FAMILIES_MAX 3u

/* The column family that every database has. */
#define DB_DEFAULT 0u

struct db;

enum db_log {
    DB_LOG_UNSYNCED, /* a commit survives the process, and after db_sync the machine */
    DB_LOG_SYNCED,
};

/* Keeps commits out of the files until their owner knows that they are right. Both numbers only rise. A commit waits in memory,
 * where reads find it, until `reached` is what `needed` was at the commit. So the files always have a prefix of the commits. */
struct db_gate {
    uint64_t needed;
    uint64_t reached;
};

struct db_options {
    const char *directory; /* made when missing; NULL: in memory */
    enum db_log log;
    const char *families[DB_FAMILIES_MAX]; /* the names of those after DB_DEFAULT */
    int ttl_seconds;                       /* 0: rows do not expire. Not with families */

    /* After a failure, commits are held in memory, where reads find them, until a retry writes them. Otherwise they are dropped. */
    bool holds_commits;

    /* Outlives the database; or NULL. Implies `holds_commits`. */
    const struct db_gate *gate;

    /* Failures are logged under this name, and a failed read stops no write. NULL: the caller reports them, and it does. */
    const char *name;

    /* Sets the owner's options. Those of DB_DEFAULT are also the database's. */
    void (*tune)(void *context,
                 rocksdb_options_t *options,
                 rocksdb_block_based_table_options_t *tables,
                 uint32_t family);
    void *context;
};

/* Does not touch the disk. Never NULL. */
struct db *db_new(const struct db_options *options);

/* Flushes a long log if it can, so that the next open need not replay it. NULL is fine. */
void db_free(struct db *db);

/* Opens the files for writing, also if they are open, and forgets earlier failures. Returns db_status; after a failure nothing is
 * open. */
enum status db_open(struct db *db, struct error_line *error);

/* The same, but on a full disk it opens existing files for reading. That is OK, with a failure. */
enum status db_open_even_if_full(struct db *db, struct error_line *error);

/* After a failed open: opens the files for reading, or else an empty database in memory. Reads of that fail if there are files. */
void db_fall_back(struct db *db);

/* After a failure: opens the files again if the disk has room, and writes what was held. Loses no row if it fails.
 * False if it did not try. No other thread may use the database meanwhile. */
bool db_retry(struct db *db);

void db_close(struct db *db);

/* Of a database that is not open. ERR_VERSION (db_check_format), ERR_CONFLICT or ERR_IO with a line. */
enum status db_destroy(const char *directory, struct error_line *error);

/* These three only read the directory. A database that was only created exists, but was not written. ERR_NOT_FOUND: it lacks the
 * family. ERR_IO: no database can be read. */
bool db_exists(const char *directory);
bool db_was_written(const char *directory);
enum status db_find_family(const char *directory, const char *name);

/* ---- the format ------------------------------------------------------------------------------ */

/* Every build must read what another one wrote, so each database takes its options from these two. They fix the format to
 * that of RocksDB 7.8, the oldest that DSN builds with. The second one frees `tables`. */
rocksdb_options_t *db_options_new(void);
void db_options_take_tables(rocksdb_options_t *options,
                            rocksdb_block_based_table_options_t *tables);

/* ERR_VERSION with a line if the directory has files in a format that is too new for this build's RocksDB. Such a database is
 * sound: never call it corrupt, move it or replace it. Otherwise OK, also if it is missing or damaged. Changes no file. */
enum status db_check_format(const char *directory, struct error_line *error);

/* The same verdict from RocksDB's text of a failure, which may be NULL. */
enum status db_check_reason(const char *directory, const char *reason, struct error_line *error);

/* ---- failures -------------------------------------------------------------------------------- */

/* The first failure since the files were opened; NULL: none. Its status is ERR_CORRUPT, ERR_VERSION (db_check_format),
 * ERR_CONFLICT (another process has the files open) or ERR_IO, with a line. */
const char *db_failure(const struct db *db);
enum status db_status(const struct db *db, struct error_line *error);
void db_fail(struct db *db, const char *reason);

/* A read that fails finds nothing. So clear the error before a group of reads, and trust them only if none failed. */
void db_clear_read_error(struct db *db);
bool db_read_failed(const struct db *db);
enum status db_read_status(const struct db *db, struct error_line *error);
void db_fail_read(struct db *db, const char *reason);

/* Right after an open, at which RocksDB checks its tables but not its blob files. If one is gone or truncated, this logs an error,
 * and the database counts as damaged. */
void db_check_blobs(struct db *db);

/* Some read or write since db_new has met a corrupt file. */
bool db_is_damaged(const struct db *db);

/* ---- reading --------------------------------------------------------------------------------- */

/* `data` NULL: there is no such row. The view is valid until the next get, open or retry. */
struct bytes db_get(struct db *db, uint32_t family, struct bytes key);

/* Set the first five fields, call db_next while it returns true, and then db_end. The bounds outlive the scan. */
struct db_scan {
    uint32_t family;
    struct bytes from;   /* the lowest key; empty: no bound */
    struct bytes before; /* all keys are lower; the same */
    bool is_descending;
    bool skips_cache;

    struct bytes key; /* valid until the next call */
    struct bytes value;

    rocksdb_readoptions_t *reads;
    rocksdb_iterator_t *rows;
};
bool db_next(struct db *db, struct db_scan *scan);
void db_end(struct db *db, struct db_scan *scan);

/* As db_next, but goes to the first row at or beyond `key`, which is within the bounds. Stays if the scan is there already. */
bool db_seek(struct db *db, struct db_scan *scan, struct bytes key);

/* ---- writing --------------------------------------------------------------------------------- */

/* These add to the batch. */
void db_put(struct db *db, uint32_t family, struct bytes key, struct bytes value);
void db_delete(struct db *db, uint32_t family, struct bytes key);
uint32_t db_batch_count(const struct db *db);
size_t db_batch_bytes(const struct db *db);

/* Writes the batch atomically, and empties it. False after a failure. */
bool db_commit(struct db *db);
size_t db_held_bytes(const struct db *db); /* 0 without a failure */

/* With a gate: writes the commits that it lets pass now; and forgets the others, and the batch. */
void db_release(struct db *db);
void db_discard(struct db *db);

/* Any thread may call these three, which wait for the disk. A failure shows at the next commit. */
void db_sync(struct db *db);
bool db_flush_all(struct db *db);
void db_compact(struct db *db, uint32_t family, struct bytes from, struct bytes until);

/* Writes a family's memory to files. db_poll notes a failure of what RocksDB does in the background. */
void db_flush(struct db *db, uint32_t family, bool waits);
bool db_is_flushing(const struct db *db);
uint64_t db_unflushed_bytes(const struct db *db);
void db_poll(struct db *db);

/* A failure, unless the disk has room for all that is not flushed. */
bool db_need_room(struct db *db);

#endif
