#include "consensus/store/meta.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/db/db.h"
#include "common/directory.h"
#include "consensus/store/aside.h"
#include "consensus/store/meta_internal.h"
#include "consensus/store/meta_tail.h"

/* The store holds metadata only: some MB per minute of full load. Small memtables and a small cache
 * keep the node's memory for batches. */
#define MEMTABLE_BYTES    (2u * 1024u * 1024u)  /* of one family */
#define MEMTABLES_BYTES   (12u * 1024u * 1024u) /* of all families: then the largest is flushed */
#define ARENA_BYTES       (64u * 1024u)         /* first allocation of a memtable */
#define BLOCK_CACHE_BYTES (8u * 1024u * 1024u)
#define WAL_BYTES_MAX \
    (32u * 1024u * 1024u)                   /* then families that hold old log files are flushed \
                                             */
#define SYNC_STEP_BYTES     (1024u * 1024u) /* write-back in small steps instead of bursts */
#define MANIFEST_STEP_BYTES (64u * 1024u)   /* preallocated, and kept by each past epoch */
#define OPEN_FILES_MAX      128
#define BACKGROUND_JOBS     2
#define INFO_LOG_LEVEL_WARN 2

#define IDENTITY_KEY        "identity"

static const char *const family_names[CORE_TABLES] = {
    [TABLE_META] = "meta",
    [TABLE_CHECKPOINTS] = "checkpoints",
    [TABLE_ORDERING] = "ordering",
    [TABLE_PREBLOCKS] = "preblocks",
    [TABLE_PREBLOCK_CERTIFICATES] = "preblock_certificates",
    [TABLE_ATTESTATIONS] = "attestations",
    [TABLE_CERTIFICATES] = "certificates",
    [TABLE_OWN_HEADERS] = "own_headers",
    [TABLE_HEADERS] = "headers",
    [TABLE_VOTES] = "votes",
    [TABLE_EVIDENCE] = "evidence",
    [TABLE_PROOFS] = "proofs",
};

static char *path_join(const char *directory, const char *name)
{
    char *path = NULL;
    CHECK(asprintf(&path, "%s/%s", directory, name) > 0);
    return path;
}

/* ---- options --------------------------------------------------------------------------------- */

/* Direct writes are refused by some file systems: ask before telling RocksDB to use them. */
static bool directory_takes_direct(const char *directory)
{
    char *path = path_join(directory, "direct.probe");
    const int fd = open(path, O_CREAT | O_WRONLY | O_DIRECT | O_CLOEXEC, 0600);

    if (fd >= 0) (void)close(fd);
    (void)unlink(path);
    free(path);
    return fd >= 0;
}

static void store_make_options(struct store *store, bool direct)
{
    rocksdb_options_t *options = db_options_new();
    rocksdb_block_based_table_options_t *tables = rocksdb_block_based_options_create();

    store->options = options;
    rocksdb_options_set_paranoid_checks(options, 1);
    rocksdb_options_set_wal_recovery_mode(options,
                                          rocksdb_tolerate_corrupted_tail_records_recovery);
    rocksdb_options_set_use_direct_io_for_flush_and_compaction(options, direct);
    rocksdb_options_set_bytes_per_sync(options, SYNC_STEP_BYTES);
    rocksdb_options_set_wal_bytes_per_sync(options, SYNC_STEP_BYTES);
    rocksdb_options_set_write_buffer_size(options, MEMTABLE_BYTES);
    rocksdb_options_set_db_write_buffer_size(options, MEMTABLES_BYTES);
    rocksdb_options_set_arena_block_size(options, ARENA_BYTES);
    rocksdb_options_set_max_write_buffer_number(options, 2);
    rocksdb_options_set_max_total_wal_size(options, WAL_BYTES_MAX);
    rocksdb_options_set_max_open_files(options, OPEN_FILES_MAX);
    rocksdb_options_set_max_background_jobs(options, BACKGROUND_JOBS);
    rocksdb_options_set_max_file_opening_threads(options, 1);
    rocksdb_options_set_allow_concurrent_memtable_write(options, 0);
    rocksdb_options_set_skip_stats_update_on_db_open(options, 1);
    rocksdb_options_set_stats_dump_period_sec(options, 0);
    rocksdb_options_set_stats_persist_period_sec(options, 0);
    rocksdb_options_set_info_log_level(options, INFO_LOG_LEVEL_WARN);
    rocksdb_options_set_keep_log_file_num(options, 2);
    rocksdb_options_set_manifest_preallocation_size(options, MANIFEST_STEP_BYTES);
    rocksdb_options_set_max_manifest_file_size(options, 4u * 1024u * 1024u);

    store->cache = rocksdb_cache_create_lru(BLOCK_CACHE_BYTES);
    rocksdb_block_based_options_set_block_cache(tables, store->cache);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(tables, 1);
    db_options_take_tables(options, tables);

    store->read_options = rocksdb_readoptions_create();
    store->write_options = rocksdb_writeoptions_create();
    store->write_batch = rocksdb_writebatch_create();
}

/* ---- opening --------------------------------------------------------------------------------- */

/* Those that are there, and TABLE_PROOFS in any case: programs that do without it share stores with this one. */
static size_t name_families(const char **ret_names, char *const *listed, size_t listed_count)
{
    size_t count = 0;

    for (size_t i = 0; i < listed_count && count + 1 < STORE_FAMILIES_MAX; i++) {
        if (strcmp(listed[i], family_names[TABLE_PROOFS]) != 0) ret_names[count++] = listed[i];
    }
    ret_names[count++] = family_names[TABLE_PROOFS];
    return count;
}

enum database_access { DATABASE_CREATE, DATABASE_WRITE, DATABASE_READ };

static rocksdb_t *open_families(struct store *store,
                                const char **names,
                                size_t count,
                                enum database_access how,
                                char **ret_error)
{
    const rocksdb_options_t *options[STORE_FAMILIES_MAX];

    for (size_t i = 0; i < count; i++)
        options[i] = store->options;
    if (how == DATABASE_READ)
        return rocksdb_open_for_read_only_column_families(
            store->options, store->path, (int)count, names, options, store->handles, 0, ret_error);
    rocksdb_options_set_create_if_missing(store->options, how == DATABASE_CREATE);
    rocksdb_options_set_error_if_exists(store->options, how == DATABASE_CREATE);
    rocksdb_options_set_create_missing_column_families(store->options, true);
    return rocksdb_open_column_families(store->options, store->path, (int)count, names, options,
                                        store->handles, ret_error);
}

static enum status store_open_database(struct store *store,
                                       char *ret_error,
                                       enum database_access how)
{
    const char *names[STORE_FAMILIES_MAX] = {"default"};
    size_t count = 1;
    size_t listed_count = 0;
    char **listed = NULL;
    char *error = NULL;

    if (how == DATABASE_CREATE) {
        for (size_t i = 0; i < CORE_TABLES; i++)
            names[count++] = family_names[i];
    } else {
        listed = rocksdb_list_column_families(store->options, store->path, &listed_count, &error);
        if (error != NULL) {
            if (listed != NULL) rocksdb_list_column_families_destroy(listed, listed_count);
            if (strstr(error, "IO error") != NULL && !store_is_damage(error))
                return store_refuse_rocksdb(ret_error, store->path, error);
            /* The directory is there but the database does not begin: whatever RocksDB calls it. */
            rocksdb_free(error);
            return store_refuse(ret_error, ERR_CORRUPT,
                                "%s: corrupt store, start with --rejoin: no readable manifest",
                                store->path);
        }
        count = name_families(names, listed, listed_count);
        /* A reader cannot add the last one. */
        if (how == DATABASE_READ && count > listed_count) count--;
    }
    store->db = open_families(store, names, count, how, &error);
    if (store->db != NULL) {
        store->handles_count = count;
        for (size_t i = 0; i < count; i++) {
            if (strcmp(names[i], "default") == 0) store->default_family = store->handles[i];
            for (size_t table = 0; table < CORE_TABLES; table++) {
                if (strcmp(names[i], family_names[table]) == 0) {
                    store->families[table] = store->handles[i];
                }
            }
        }
    }
    if (listed != NULL) rocksdb_list_column_families_destroy(listed, listed_count);
    return error == NULL ? OK : store_refuse_rocksdb(ret_error, store->path, error);
}

static void store_close_database(struct store *store)
{
    for (size_t i = 0; i < store->handles_count; i++) {
        rocksdb_column_family_handle_destroy(store->handles[i]);
    }
    store->handles_count = 0;
    store->default_family = NULL;
    memset(store->families, 0, sizeof store->families);
    if (store->db != NULL) rocksdb_close(store->db);
    store->db = NULL;
}

/* Opening a database to write rewrites some of its files: whose it is, and of which schema, is asked
 * before that. One that cannot even be read is left to the opening, which says why. */
static enum status store_peek_identity(struct store *store,
                                       char *ret_error,
                                       const struct store_options *options,
                                       const char *boot_id)
{
    const char *const name = "default";
    const rocksdb_options_t *const family_options = store->options;
    char *error = NULL;
    enum status status;

    store->db = rocksdb_open_for_read_only_column_families(
        store->options, store->path, 1, &name, &family_options, store->handles, 0, &error);
    if (error != NULL) {
        store->db = NULL;
        status = store_refuse_rocksdb(ret_error, store->path, error);
        return status == ERR_VERSION ? status : OK;
    }
    store->handles_count = 1;
    store->default_family = store->handles[0];
    status = store_identity_read(store, ret_error);
    if (status == OK) status = store_identity_check(store, ret_error, options, boot_id);
    store_close_database(store);
    return status;
}

/* Makes renames in a directory durable. */
static enum status sync_directory(char *ret_error, const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool done = fd >= 0 && fsync(fd) == 0;

    if (fd >= 0) (void)close(fd);
    return done ? OK : store_refuse(ret_error, ERR_IO, "%s: sync: %s", path, strerror(errno));
}

/* What we may not look at is there, as far as anybody knows. */
static bool directory_has(const char *directory, const char *name)
{
    char *path = path_join(directory, name);
    const bool missing = access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);

    free(path);
    return !missing;
}

/* A new database is made beside its place and moved there when it is whole, so that an interrupted
 * creation leaves a missing store, never half of one. A `meta` that --rejoin has left is a mount point. */
static enum status store_create(struct store *store,
                                char *ret_error,
                                const struct store_options *options,
                                const char *boot_id)
{
    char *final_path = store->path;
    const bool is_mounted = directory_has(options->directory, "meta");
    char *error = NULL;

    store->path =
        path_join(options->directory, is_mounted ? "meta/" ASIDE_NEW_DATABASE : "meta.new");
    rocksdb_destroy_db(store->options, store->path, &error);
    if (error != NULL) rocksdb_free(error);
    enum status status = store_open_database(store, ret_error, DATABASE_CREATE);
    if (status == OK) {
        store->identity = (struct store_identity){
            .schema = STORE_SCHEMA,
            .committee = options->committee->digest,
            .self = options->self,
            .key = options->committee->members[options->self].key,
            .rejoined = options->mode == STORE_REJOIN,
        };
        memcpy(store->identity.boot_id, boot_id, STORE_BOOT_ID_BYTES);
        if (store_identity_write(store, true) != OK) {
            status = store_refuse(ret_error, ERR_IO, "%s: can not be written", store->path);
        }
    }
    store_close_database(store);
    if (status == OK &&
        !(is_mounted ? aside_install(final_path) : rename(store->path, final_path) == 0)) {
        status = store_refuse(ret_error, ERR_IO, "%s: %s", final_path, strerror(errno));
    }
    free(store->path);
    store->path = final_path;
    return status == OK ? sync_directory(ret_error, options->directory) : status;
}

enum status store_check_format(char *ret_error, const char *directory)
{
    char *path = path_join(directory, "meta");
    struct error_line line;
    const enum status status = db_check_format(path, &line);

    free(path);
    return status == OK ? OK : store_refuse(ret_error, status, "%s", line.text);
}

static bool holds_store(const char *directory)
{
    return directory_has(directory, "meta") || directory_has(directory, "batches") ||
           aside_is_interrupted(directory);
}

/* What can be told before the directory is locked. */
static enum status check_directory(char *ret_error, const struct store_options *options)
{
    const char *directory = options->directory;
    struct stat found;

    if (stat(directory, &found) != 0 && lstat(directory, &found) == 0)
        return store_refuse(ret_error, ERR_IO,
                            "%s: a link that leads nowhere; is the volume mounted?", directory);
    if (lstat(directory, &found) == 0 && !S_ISDIR(found.st_mode) && !S_ISLNK(found.st_mode))
        return store_refuse(ret_error, ERR_IO, "%s: not a directory", directory);
    if (options->mode != STORE_EXISTING || holds_store(directory)) return OK;
    return store_refuse(ret_error, ERR_NOT_FOUND,
                        "%s: no store here; --init creates one, and --rejoin replaces a lost one",
                        directory);
}

/* Whether a store may be, must be, or must not be there. */
static enum status check_mode(char *ret_error, const struct store_options *options)
{
    const char *directory = options->directory;

    if (store_check_format(ret_error, directory) != OK) return ERR_VERSION;
    if (options->mode != STORE_REJOIN && aside_is_interrupted(directory)) {
        return store_refuse(ret_error, ERR_CORRUPT,
                            "%s: a --rejoin was interrupted while it moved the store; start with "
                            "--rejoin again",
                            directory);
    }
    if (options->mode == STORE_EXISTING && !directory_has(directory, "meta")) {
        return store_refuse(ret_error, ERR_CORRUPT,
                            "%s/meta: missing beside its batches, start with --rejoin", directory);
    }
    if (options->mode == STORE_INIT && directory_has(directory, "lost")) {
        return store_refuse(
            ret_error, ERR_DUPLICATE,
            "%s: holds a lost store (lost/), so this key has run: start with --rejoin", directory);
    }
    if (options->mode == STORE_INIT && holds_store(directory)) {
        return store_refuse(ret_error, ERR_DUPLICATE,
                            "%s: there is a store already; --init never overwrites one", directory);
    }
    return options->mode == STORE_REJOIN ? aside_check(ret_error, directory) : OK;
}

/* Takes the directory's lock, and makes room for a new store if the mode asks for one. */
static enum status store_prepare(struct store *store,
                                 char *ret_error,
                                 const struct store_options *options)
{
    const char *directory = options->directory;

    if (options->mode != STORE_EXISTING && !directory_ensure(directory, 0700)) {
        return store_refuse(ret_error, ERR_IO, "%s: %s", directory, strerror(errno));
    }
    enum status status = check_directory(ret_error, options);
    if (status != OK) return status;
    char *lock = path_join(directory, "lock");
    store->lock_fd = open(lock, O_CREAT | O_RDWR | O_CLOEXEC, 0600);
    if (store->lock_fd < 0) (void)store_refuse(ret_error, ERR_IO, "%s: %s", lock, strerror(errno));
    free(lock);
    if (store->lock_fd < 0) return ERR_IO;
    if (flock(store->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        return store_refuse(ret_error, ERR_IO, "%s: in use by another process", directory);
    }
    status = check_mode(ret_error, options);
    return status == OK && options->mode == STORE_REJOIN ? aside_move(ret_error, directory)
                                                         : status;
}

static enum status store_check_logs(const struct store *store, char *ret_error)
{
    char name[STORE_TAIL_NAME_BYTES];

    if (store_tail_is_missing(store->path))
        return store_refuse(ret_error, ERR_CORRUPT,
                            "%s: corrupt store, start with --rejoin: its write-ahead log (*.log) "
                            "is missing",
                            store->path);
    if (store_tail_check(store->path, name)) return OK;
    return store_refuse(ret_error, ERR_CORRUPT,
                        "%s: corrupt store, start with --rejoin: %s is damaged before its end",
                        store->path, name);
}

static struct store *store_new(const struct store_options *options, uint32_t schema)
{
    struct store *store = calloc(1, sizeof *store);

    CHECK(store != NULL);
    CHECK(options->self < options->committee->count);
    store->lock_fd = -1;
    store->mark_fd = -1;
    store->sync = options->sync;
    store->schema = schema;
    store->path = path_join(options->directory, "meta");
    return store;
}

bool store_has_table(const char *directory, const char *name)
{
    char *path = path_join(directory, "meta");
    const bool found = db_find_family(path, name) == OK;

    free(path);
    return found;
}

static enum status store_open_tables_read_only(struct store *store, char *ret_error)
{
    enum { TABLES = TABLE_VOTES + 1 };
    const char *names[1 + TABLES] = {"default"};
    const rocksdb_options_t *options[1 + TABLES];
    char *error = NULL;

    store_make_options(store, false);
    /* A torn last record cannot be cut off here. store_check_logs has excluded any earlier damage. */
    rocksdb_options_set_wal_recovery_mode(store->options, rocksdb_point_in_time_recovery);
    memcpy(names + 1, family_names, TABLES * sizeof names[0]);
    for (size_t i = 0; i <= TABLES; i++)
        options[i] = store->options;
    store->db = rocksdb_open_for_read_only_column_families(
        store->options, store->path, 1 + TABLES, names, options, store->handles, 0, &error);
    if (error != NULL) return store_refuse_rocksdb(ret_error, store->path, error);
    store->handles_count = 1 + TABLES;
    store->default_family = store->handles[0];
    for (size_t i = 0; i < TABLES; i++)
        store->families[i] = store->handles[1 + i];
    return OK;
}

enum status store_open_read_only(struct store **ret_store,
                                 char *ret_error,
                                 const struct store_options *options,
                                 uint32_t schema)
{
    char boot_id[STORE_BOOT_ID_BYTES];
    struct store *store = store_new(options, schema);
    enum status status = store_read_boot_id(boot_id, ret_error, options);

    store->keeps_identity = true;
    if (status == OK) status = store_check_format(ret_error, options->directory);
    if (status == OK) status = store_check_logs(store, ret_error);
    if (status == OK) status = store_open_tables_read_only(store, ret_error);
    if (status == OK) status = store_identity_read(store, ret_error);
    if (status == OK) status = store_identity_check(store, ret_error, options, boot_id);
    if (status == OK)
        *ret_store = store;
    else
        store_close(store);
    return status;
}

/* Of the open database. */
static enum status check_contents(struct store *store,
                                  char *ret_error,
                                  const struct store_options *options,
                                  const char *boot_id)
{
    enum status status = store_identity_read(store, ret_error);

    if (status == OK) status = store_identity_check(store, ret_error, options, boot_id);
    for (size_t i = 0; status == OK && i < CORE_TABLES; i++) {
        if (store->families[i] == NULL && i != TABLE_PROOFS) {
            status = store_refuse(ret_error, ERR_CORRUPT,
                                  "%s: corrupt store, start with --rejoin: no table %s",
                                  store->path, family_names[i]);
        }
    }
    return status == OK ? store_mark_check(store, ret_error) : status;
}

bool store_is_in_use(const char *directory)
{
    char *path = path_join(directory, "lock");
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    const bool is_locked = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;

    if (fd >= 0) (void)close(fd);
    free(path);
    return is_locked;
}

/* What store_open writes to, if it exists. */
static enum status check_writable(char *ret_error, const char *directory)
{
    static const char *const names[] = {".",         "lock",           "meta",
                                        "meta/LOCK", "meta/COMMITTED", "batches"};
    enum status status = OK;

    for (size_t i = 0; status == OK && i < sizeof names / sizeof names[0]; i++) {
        char *path = path_join(directory, names[i]);

        if (access(path, R_OK | W_OK) != 0 && errno != ENOENT)
            status = store_refuse(ret_error, ERR_IO, "%s: %s", path, strerror(errno));
        free(path);
    }
    return status;
}

static enum status open_for_check(struct store *store, char *ret_error, bool is_in_use)
{
    const enum status status = is_in_use ? OK : store_check_logs(store, ret_error);

    store_make_options(store, false);
    /* store_open would cut the torn end off. */
    if (is_in_use || store_tail_is_torn(store->path))
        rocksdb_options_set_wal_recovery_mode(store->options, rocksdb_point_in_time_recovery);
    return status == OK ? store_open_database(store, ret_error, DATABASE_READ) : status;
}

enum status store_check(struct store **ret_store,
                        char *ret_error,
                        const struct store_options *options,
                        bool is_in_use)
{
    char boot_id[STORE_BOOT_ID_BYTES];
    enum status status = store_read_boot_id(boot_id, ret_error, options);

    *ret_store = NULL;
    if (status == OK) status = check_directory(ret_error, options);
    if (status == OK) status = check_writable(ret_error, options->directory);
    if (status == OK) status = check_mode(ret_error, options);
    if (status != OK || options->mode != STORE_EXISTING) return status;
    struct store *store = store_new(options, STORE_SCHEMA);
    store->keeps_identity = true;
    status = open_for_check(store, ret_error, is_in_use);
    if (status == OK) status = check_contents(store, ret_error, options, boot_id);
    /* A node that runs deletes files and commits while we read. */
    const bool may_be_race = is_in_use && (status == ERR_CORRUPT || status == ERR_IO);
    if (status == OK || (may_be_race && store->db != NULL))
        *ret_store = store;
    else
        store_close(store);
    return may_be_race ? OK : status;
}

enum status store_open(struct store **ret_store,
                       char *ret_error,
                       const struct store_options *options)
{
    char boot_id[STORE_BOOT_ID_BYTES];
    const bool create = options->mode != STORE_EXISTING;
    struct store *store = store_new(options, STORE_SCHEMA);
    enum status status = store_read_boot_id(boot_id, ret_error, options);
    if (status == OK) status = store_prepare(store, ret_error, options);
    if (status == OK) {
        store_make_options(store, directory_takes_direct(options->directory));
        rocksdb_writeoptions_set_sync(store->write_options, options->sync == SYNC_ALWAYS);
    }
    if (status == OK && create) status = store_create(store, ret_error, options, boot_id);
    if (status == OK && !create) status = store_peek_identity(store, ret_error, options, boot_id);
    if (status == OK && !create) status = store_check_logs(store, ret_error);
    if (status == OK) status = store_open_database(store, ret_error, DATABASE_WRITE);
    if (status == ERR_CORRUPT && !create && store_tail_mend(store->path)) {
        status = store_peek_identity(store, ret_error, options, boot_id);
        if (status == OK) status = store_open_database(store, ret_error, DATABASE_WRITE);
    }
    if (status == OK) status = check_contents(store, ret_error, options, boot_id);
    store->keeps_identity = options->of_anybody;
    if (status == OK && !store->keeps_identity) status = store_mark_open(store, ret_error);
    if (status == OK && !store->keeps_identity)
        status = store_identity_renew(store, ret_error, boot_id);
    if (status != OK) {
        store->failed = true; /* closing must not write */
        store_close(store);
        return status;
    }
    *ret_store = store;
    return OK;
}

void store_close(struct store *store)
{
    if (store == NULL) return;
    if (store->db != NULL && !store->failed && !store->keeps_identity && store->identity.unsynced) {
        char *error = NULL;
        rocksdb_flush_wal(store->db, 1, &error);
        if (store_status_of(error) == OK) {
            store->identity.unsynced = false;
            (void)store_identity_write(store, true);
        }
    }
    store_close_database(store);
    if (store->write_batch != NULL) rocksdb_writebatch_destroy(store->write_batch);
    if (store->write_options != NULL) rocksdb_writeoptions_destroy(store->write_options);
    if (store->read_options != NULL) rocksdb_readoptions_destroy(store->read_options);
    if (store->options != NULL) rocksdb_options_destroy(store->options);
    if (store->cache != NULL) rocksdb_cache_destroy(store->cache);
    if (store->mark_fd >= 0) (void)close(store->mark_fd);
    if (store->lock_fd >= 0) (void)close(store->lock_fd);
    free(store->path);
    free(store);
}
