/* The metadata store: everything a node must remember but the batches, in RocksDB, one column
 * family per enum core_table, plus an identity row that says whose store this is.
 *
 * Durability. A commit is one atomic write of one or more store batches. With SYNC_ALWAYS it is on
 * disk when store_commit returns; with SYNC_PROCESS it survives the process but not the machine, so
 * a store written that way is refused after a reboot (another boot id) and its node must
 * `--rejoin`. Recovery forgives a torn last record of the write-ahead log and nothing else. After a
 * failed write the store refuses everything: the process must stop.
 *
 * A store is created on purpose only: STORE_INIT once per key and network, STORE_REJOIN when it was
 * lost. STORE_REJOIN moves what is there into `lost` beside it, and refuses when
 * `lost` exists already, so that it neither destroys anything nor fills the disk when it is left in
 * a service file.
 *
 * Threads: reads (get, cursor) from any thread; commits from one thread at a time.
 * consensus/store/README.md. */
#ifndef CONSENSUS_STORE_META_H
#define CONSENSUS_STORE_META_H

#include "common/format/format.h"
#include "consensus/core/core.h"
#include "consensus/store/error.h"

/* Version of the rows' meaning. A store of a newer one is refused; older ones would be migrated
 * here. */
#define STORE_SCHEMA 6u

/* While its pre-blocks have a hole (holes.h). A program that knows only STORE_SCHEMA would claim the hole, and never prune
 * beyond it. */
#define STORE_SCHEMA_HOLES 7u

/* /proc/sys/kernel/random/boot_id with its terminating zero. */
#define STORE_BOOT_ID_BYTES 37u

enum sync_mode {
    SYNC_ALWAYS,  /* fdatasync before a write counts as done */
    SYNC_PROCESS, /* survives a crash of the process, not of the machine */
};

enum store_mode {
    STORE_EXISTING, /* must exist */
    STORE_INIT,     /* must not exist; created */
    STORE_REJOIN,   /* what exists is moved to `lost`; created */
};

struct store_options {
    const char *directory; /* the node's data directory; created when the mode creates a store */
    enum store_mode mode;
    enum sync_mode sync;
    const struct committee *committee;
    authority_t self;
    bool
        of_anybody; /* it is only read: whose it is, and whether it has all its votes, does not matter */
    const char *boot_id; /* NULL: this machine's; tests pretend a reboot */
};

struct store;

/* Opens `directory`/meta. On failure `ret_error` (STORE_ERROR_BYTES) holds one line that names the
 * directory and says what to do. ERR_NOT_FOUND: missing; ERR_DUPLICATE: --init and one exists, or
 * --rejoin and `lost` exists; ERR_CONFLICT: another committee's or another member's; ERR_VERSION:
 * newer schema or format; ERR_STALE: sync=process in another boot; ERR_CORRUPT; ERR_IO (also: in use by
 * another process). */
enum status store_open(struct store **ret_store,
                       char *ret_error,
                       const struct store_options *options);

/* Makes the checks of store_open, with its errors, and changes no file. It does not check that a missing directory can be created.
 * `*ret_store` is the store, for reading only. It is NULL if the mode would create one, or if the store is in use and did not
 * open. Damage of a store in use is not reported. */
enum status store_check(struct store **ret_store,
                        char *ret_error,
                        const struct store_options *options,
                        bool is_in_use);
bool store_is_in_use(const char *directory);

/* Opens a store of an earlier `schema` that has today's identity row, and today's tables up to TABLE_VOTES. Takes no lock
 * and changes no file. The errors of store_open. */
enum status store_open_read_only(struct store **ret_store,
                                 char *ret_error,
                                 const struct store_options *options,
                                 uint32_t schema);

/* ERR_VERSION with a line if `directory`/meta was written in a format that is too new for this build's RocksDB. No mode opens or
 * moves such a store. Changes no file. */
enum status store_check_format(char *ret_error, const char *directory);

/* True when `directory`/meta has a column family of this name. Changes no file. */
bool store_has_table(const char *directory, const char *name);

/* Flushes what SYNC_PROCESS left unsynced (so that a clean stop needs no rejoin after a reboot) and
 * closes. NULL is fine. */
void store_close(struct store *store);

/* True when this store was created by STORE_REJOIN, now or in an earlier run: the core is to be
 * told (core_options.rejoin), and finds out itself whether it already has its floor. */
bool store_is_rejoined(const struct store *store);

/* Right after opening: gives the store the schema that fits, unless it is only read. ERR_IO. */
enum status store_note_holes(struct store *store, char *ret_error, bool has_holes);

/* Whose store it is. */
authority_t store_member(const struct store *store);

/* Bytes allocated on disk: by the store, and by the files of any directory. */
uint64_t store_bytes(const struct store *store);
uint64_t store_directory_bytes(const char *path);

/* ---- writing --------------------------------------------------------------------------------- */

/* A list of changes that become durable together, in order. Owned by one thread at a time; needs no
 * store, so the loop thread builds it and the storage thread commits it. */
struct store_batch;

struct store_batch *store_batch_new(void); /* never NULL */
void store_batch_free(struct store_batch *batch);
void store_batch_clear(struct store_batch *batch);
size_t store_batch_count(const struct store_batch *batch);
size_t store_batch_bytes(const struct store_batch *batch);

/* Keys are 1 .. CORE_KEY_BYTES_MAX bytes; key and value are copied. */
void store_batch_put(struct store_batch *batch,
                     enum core_table table,
                     struct bytes key,
                     struct bytes value);
void store_batch_delete(struct store_batch *batch, enum core_table table, struct bytes key);

/* Deletes every key of the table below `key`, within its namespace (table_is_by_index). */
void store_batch_delete_below(struct store_batch *batch, enum core_table table, struct bytes key);

/* A core action: PERSIST, ERASE or ERASE_BELOW (checked). */
void store_batch_add(struct store_batch *batch, const struct core_action *action);

/* One change read back; `value` is empty for deletions. */
enum store_change_kind { STORE_PUT, STORE_DELETE, STORE_DELETE_BELOW };
struct store_change {
    enum store_change_kind kind;
    enum core_table table;
    struct bytes key;
    struct bytes value;
};

/* Walks the changes: `offset` starts at 0; false at the end. Views live as long as the batch is
 * unchanged. */
bool store_batch_next(const struct store_batch *batch,
                      struct store_change *ret_change,
                      size_t *offset);

/* Commits `count` batches in order as one atomic write, durable on return as the sync mode says.
 * The batches stay the caller's. ERR_IO: nothing more may be written; stop the process. */
enum status store_commit(struct store *store, struct store_batch *const *batches, size_t count);

/* Starts a compaction if pruned history takes much of the disk. Call it now and then, on the thread that commits: RocksDB
 * needs several. */
void store_reclaim(struct store *store);

/* ---- reading --------------------------------------------------------------------------------- */

/* The value of a key in malloc'ed memory, to be free()d. ERR_NOT_FOUND, ERR_CORRUPT or ERR_IO. */
enum status store_get(struct store *store,
                      uint8_t **ret_value,
                      size_t *ret_len,
                      enum core_table table,
                      struct bytes key);

/* The number in a row of TABLE_META; 0: there is none. */
uint64_t store_number(struct store *store, struct bytes name);

/* Rows of one table in key order, from the first key >= `from` (empty: all), as they were at
 * opening. */
struct store_cursor;
struct store_cursor *store_cursor_open(struct store *store,
                                       enum core_table table,
                                       struct bytes from);

/* The next row; views are valid until the next call. False at the end or on an error. */
bool store_cursor_next(struct store_cursor *cursor, struct bytes *ret_key, struct bytes *ret_value);

/* Closes; says whether the end was the end: OK, ERR_CORRUPT or ERR_IO. */
enum status store_cursor_close(struct store_cursor *cursor);

#endif
