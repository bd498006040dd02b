/* Shared by open.c, rows.c, gate.c and failure.c. */
#ifndef COMMON_DB_INTERNAL_H
#define COMMON_DB_INTERNAL_H

#include "common/db/db.h"

/* The empty text: none. */
struct db_reason {
    char text[256];
};

struct db {
    struct db_options options;
    char *directory; /* NULL: in memory */
    uint32_t families_count;

    rocksdb_t *handle;     /* NULL: not open */
    rocksdb_env_t *memory; /* of `handle`, also while the files cannot be opened; otherwise NULL */
    rocksdb_column_family_handle_t *families[DB_FAMILIES_MAX]; /* NULL if there is only one */
    size_t suffix_bytes; /* at the end of each value that is read, and not part of it */
    bool lacks_files;    /* they exist, and `handle` is a substitute */

    rocksdb_readoptions_t *reads;
    rocksdb_writeoptions_t *writes;
    rocksdb_writebatch_t *batch;
    rocksdb_writebatch_wi_t *held;  /* rows that the files lack; or NULL */
    rocksdb_pinnableslice_t *value; /* of the last get, */
    char *held_value;               /* or this */
    struct db_waiting *waiting;     /* with a gate: the commits of `held`, oldest first */
    struct db_waiting **waiting_end;

    struct db_reason failure;
    struct db_reason read_failure;
    uint64_t read_errors;
    struct error_line
        too_new; /* the line of a format that is too new, met since the last open; or empty */
    bool is_damaged;
    bool is_failure_logged;
};

/* These take RocksDB's `reason`, which is NULL after a success. */
void db_note(struct db *db, char *reason);
void db_note_read(struct db *db, char *reason);
enum status db_status_of(const char *directory, const char *reason, struct error_line *error);

void db_release_value(struct db *db);

/* False after a failure, also an earlier one. */
bool db_write(struct db *db, rocksdb_writebatch_t *batch);

/* Copies the batch into `held`. */
void db_hold(struct db *db, rocksdb_writebatch_t *batch);

/* Makes the batch the last commit that waits. */
void db_enqueue(struct db *db);
void db_free_waiting(struct db *db);

#endif
