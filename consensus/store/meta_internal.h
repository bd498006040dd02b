/* The open database: its handles. */
#ifndef CONSENSUS_STORE_META_INTERNAL_H
#define CONSENSUS_STORE_META_INTERNAL_H

#include "consensus/store/error.h"
#include "consensus/store/identity_row.h"
#include "consensus/store/meta.h"

#include <pthread.h>
#include <rocksdb/c.h>

/* Column families a store can have: ours, the default one, and room for those of newer schemas,
 * which are opened only to find out that they are newer. */
#define STORE_FAMILIES_MAX (CORE_TABLES + 16)

struct store {
    bool keeps_identity; /* store_options.of_anybody: what was stale stays so */
    int lock_fd;         /* flock on directory/lock: one process per data directory */
    int mark_fd;         /* meta_mark.c; -1: no mark is written */
    uint32_t schema;     /* that is expected */
    enum sync_mode sync;
    struct store_identity identity;
    char *path; /* directory/meta */
    rocksdb_t *db;
    rocksdb_options_t *options;
    rocksdb_cache_t *cache;
    rocksdb_readoptions_t *read_options;
    rocksdb_writeoptions_t *write_options;
    rocksdb_column_family_handle_t *default_family;
    rocksdb_column_family_handle_t *families[CORE_TABLES];
    rocksdb_column_family_handle_t *handles[STORE_FAMILIES_MAX]; /* all of the above, owned */
    size_t handles_count;
    rocksdb_writebatch_t *write_batch; /* reused by every commit */
    bool has_committed;                /* since it was opened */
    bool failed;                       /* a write failed: nothing more is written */

    /* No row is below this key, per table and namespace. So repeated delete_below become disjoint ranges, also across a restart.
     * RocksDB reads nested ones slowly. Where deleted ranges overlap or contain newer rows, a compaction by RocksDB 8 or later
     * can also write a manifest that 7.8 refuses, and no option prevents that. */
    struct store_floor {
        bool is_known;
        size_t len;
        uint8_t bytes[CORE_KEY_BYTES_MAX];
    } floors[CORE_TABLES][NAMESPACES_MAX];
};

/* store_refuse for RocksDB's error text, which is freed. */
enum status store_refuse_rocksdb(char *ret_error, const char *path, char *error);

/* The options' boot id, or this machine's. */
enum status store_read_boot_id(char *ret_boot_id,
                               char *ret_error,
                               const struct store_options *options);

/* The identity row: written as it is in `store`; read into it; checked to be ours and true; and
 * renewed, which says in the store how it is going to be written from now on. */
enum status store_identity_write(struct store *store, bool sync);
enum status store_identity_read(struct store *store, char *ret_error);
enum status store_identity_check(const struct store *store,
                                 char *ret_error,
                                 const struct store_options *options,
                                 const char *boot_id);
enum status store_identity_renew(struct store *store, char *ret_error, const char *boot_id);

/* The commit mark (meta_mark.c). The check is ERR_CORRUPT when the open database has lost commits; a write that fails is logged. */
enum status store_mark_check(const struct store *store, char *ret_error);
enum status store_mark_open(struct store *store, char *ret_error);
bool store_mark_write(const struct store *store);

/* True when the text tells of bad content or of a file that is gone, not of one that the system does not give us. */
bool store_is_damage(const char *error);

/* Turns RocksDB's error text into a status, logs it (it has the system's reason) and frees it. */
enum status store_status_of(char *error);

#endif
