#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/db/internal.h"
#include "common/directory.h"
#include "common/log.h"

#define INFO_LOG_LEVEL_HEADER 5

/* For the files that an open writes. */
#define ROOM_BYTES (1 << 20)

/* A start reads every change in the manifest. A new one begins with the list of files, which each change goes through anyway. */
#define MANIFEST_BYTES (32u << 10)

/* A start replays so much of the log in less time than it needs for the rest. */
#define REPLAYED_BYTES_MAX (64u << 10)

/* The time that RocksDB appends to a value that expires. Only an open for writing knows about it. */
#define TTL_SUFFIX_BYTES 4u

enum access { IN_MEMORY, READ_ONLY, WRITABLE };

struct db *db_new(const struct db_options *options)
{
    struct db *db = calloc(1, sizeof *db);

    CHECK(db != NULL);
    db->options = *options;
    db->options.families[DB_DEFAULT] = "default";
    db->options.holds_commits |= options->gate != NULL;
    db->waiting_end = &db->waiting;
    while (db->families_count < DB_FAMILIES_MAX && db->options.families[db->families_count] != NULL)
        db->families_count++;
    CHECK(db->families_count == 1 || (options->ttl_seconds == 0 && !db->options.holds_commits));
    db->directory = options->directory == NULL ? NULL : strdup(options->directory);
    CHECK((options->directory == NULL) == (db->directory == NULL));
    db->reads = rocksdb_readoptions_create();
    db->writes = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(db->writes, options->log == DB_LOG_SYNCED);
    rocksdb_writeoptions_disable_WAL(db->writes, db->directory == NULL);
    db->batch = rocksdb_writebatch_create();
    return db;
}

void db_close(struct db *db)
{
    db_release_value(db);
    for (uint32_t i = 0; i < db->families_count; i++) {
        if (db->families[i] != NULL) rocksdb_column_family_handle_destroy(db->families[i]);
        db->families[i] = NULL;
    }
    if (db->handle != NULL) rocksdb_close(db->handle);
    if (db->memory != NULL) rocksdb_env_destroy(db->memory);
    db->handle = NULL;
    db->memory = NULL;
}

enum status db_destroy(const char *directory, struct error_line *error)
{
    if (db_check_format(directory, error) != OK) return ERR_VERSION;
    rocksdb_options_t *options = db_options_new();
    char *reason = NULL;

    rocksdb_destroy_db(options, directory, &reason);
    const enum status status = db_status_of(directory, reason, error);
    rocksdb_free(reason);
    rocksdb_options_destroy(options);
    return status;
}

enum status db_find_family(const char *directory, const char *name)
{
    rocksdb_options_t *options = db_options_new();
    char *reason = NULL;
    size_t count = 0;
    char **names = rocksdb_list_column_families(options, directory, &count, &reason);
    enum status status = reason == NULL ? ERR_NOT_FOUND : ERR_IO;

    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0) status = OK;
    rocksdb_list_column_families_destroy(names, count);
    rocksdb_free(reason);
    rocksdb_options_destroy(options);
    return status;
}

bool db_exists(const char *directory)
{
    char *path;

    CHECK(asprintf(&path, "%s/CURRENT", directory) > 0);
    const bool exists = access(path, F_OK) == 0 || (errno != ENOENT && errno != ENOTDIR);
    free(path);
    return exists;
}

bool db_was_written(const char *directory)
{
    DIR *listing = opendir(directory);
    bool has_rows = false;

    if (listing == NULL) return false;
    for (const struct dirent *entry; !has_rows && (entry = readdir(listing)) != NULL;) {
        const char *suffix = entry->d_name + strspn(entry->d_name, "0123456789");
        struct stat found;

        has_rows = (strcmp(suffix, ".sst") == 0 || strcmp(suffix, ".log") == 0) &&
                   fstatat(dirfd(listing), entry->d_name, &found, 0) == 0 && found.st_size > 0;
    }
    (void)closedir(listing);
    return has_rows;
}

/* ---- room ------------------------------------------------------------------------------------ */

static uint64_t property(const struct db *db, uint32_t family, const char *name)
{
    uint64_t value = 0;

    if (db->families[family] == NULL)
        (void)rocksdb_property_int(db->handle, name, &value);
    else
        (void)rocksdb_property_int_cf(db->handle, db->families[family], name, &value);
    return value;
}

static uint64_t sum_of(const struct db *db, const char *name)
{
    uint64_t sum = 0;

    for (uint32_t family = 0; family < db->families_count; family++)
        sum += property(db, family, name);
    return sum;
}

void db_check_blobs(struct db *db)
{
    DIR *directory = opendir(db->directory);
    uint64_t bytes = 0;
    struct stat found;

    if (directory == NULL) return;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        const char *ending = strrchr(entry->d_name, '.');

        if (ending != NULL && strcmp(ending, ".blob") == 0 &&
            fstatat(dirfd(directory), entry->d_name, &found, 0) == 0)
            bytes += (uint64_t)found.st_size;
    }
    (void)closedir(directory);
    /* Only now, because a compaction may have deleted files meanwhile. */
    const uint64_t expected = sum_of(db, "rocksdb.live-blob-file-size");
    if (bytes >= expected) return;
    db->is_damaged = true;
    log_error("%s: %s: the files *.blob have %" PRIu64 " bytes, expected %" PRIu64
              ": some are gone or truncated",
              db->options.name, db->directory, bytes, expected);
}

bool db_is_flushing(const struct db *db)
{
    return sum_of(db, "rocksdb.num-immutable-mem-table") > 0;
}

void db_poll(struct db *db)
{
    if (db_failure(db) != NULL || property(db, DB_DEFAULT, "rocksdb.background-errors") == 0)
        return;
    CHECK(db_batch_count(db) == 0);
    if (db_commit(db)) /* which gives the reason, if that stops writes */
        db_fail(db, "a flush or a compaction has failed");
}

/* 0, or the errno of a disk that has no room for ROOM_BYTES and `more`. Other failures are left to RocksDB. */
static int check_room(const char *directory, uint64_t more)
{
    struct statvfs disk;
    char *path;

    (void)directory_make(directory, 0755);
    CHECK(asprintf(&path, "%s/room", directory) > 0);
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    int code = fd < 0 ? errno : posix_fallocate(fd, 0, ROOM_BYTES);
    if (code == 0 && fstatvfs(fd, &disk) == 0 && disk.f_blocks > 0 &&
        (uint64_t)disk.f_bavail * disk.f_frsize < more)
        code = ENOSPC;
    if (fd >= 0) (void)close(fd);
    (void)unlink(path);
    free(path);
    return code == ENOSPC || code == EDQUOT || code == EFBIG ? code : 0;
}

uint64_t db_unflushed_bytes(const struct db *db)
{
    return db->handle == NULL ? 0 : sum_of(db, "rocksdb.cur-size-all-mem-tables");
}

bool db_need_room(struct db *db)
{
    const uint64_t more = db_unflushed_bytes(db);
    const int code = check_room(db->directory, more);
    struct db_reason reason;

    if (code == 0) return true;
    (void)snprintf(reason.text, sizeof reason.text, "no room for %llu MiB: %s",
                   (unsigned long long)(ROOM_BYTES + more) >> 20, strerror(code));
    db_fail(db, reason.text);
    return false;
}

void db_free(struct db *db)
{
    if (db == NULL) return;
    if (db->handle != NULL && db->memory == NULL && db_failure(db) == NULL &&
        db_unflushed_bytes(db) > REPLAYED_BYTES_MAX &&
        check_room(db->directory, db_unflushed_bytes(db)) == 0)
        (void)db_flush_all(db);
    db_close(db);
    db_free_waiting(db);
    if (db->held != NULL) rocksdb_writebatch_wi_destroy(db->held);
    rocksdb_writebatch_destroy(db->batch);
    rocksdb_writeoptions_destroy(db->writes);
    rocksdb_readoptions_destroy(db->reads);
    free(db->directory);
    free(db);
}

/* ---- opening --------------------------------------------------------------------------------- */

static rocksdb_options_t *make_options(const struct db *db, uint32_t family)
{
    rocksdb_options_t *options = db_options_new();
    rocksdb_block_based_table_options_t *tables = rocksdb_block_based_options_create();

    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_create_missing_column_families(options, db->families_count > 1);
    rocksdb_options_set_info_log_level(options, INFO_LOG_LEVEL_HEADER);
    rocksdb_options_set_keep_log_file_num(options, 2);
    rocksdb_options_set_max_manifest_file_size(options, MANIFEST_BYTES);
    rocksdb_options_set_manifest_preallocation_size(options, MANIFEST_BYTES);
    if (db->memory != NULL) rocksdb_options_set_env(options, db->memory);
    if (db->options.tune != NULL) db->options.tune(db->options.context, options, tables, family);
    db_options_take_tables(options, tables);
    return options;
}

static rocksdb_t *open_with(struct db *db,
                            const rocksdb_options_t *const *options,
                            enum access access,
                            char **ret_reason)
{
    const char *path = access == IN_MEMORY ? "/db" : db->directory;
    const int count = (int)db->families_count;

    if (count > 1 && access == READ_ONLY)
        return rocksdb_open_for_read_only_column_families(options[0], path, count,
                                                          db->options.families, options,
                                                          db->families, false, ret_reason);
    if (count > 1)
        return rocksdb_open_column_families(options[0], path, count, db->options.families, options,
                                            db->families, ret_reason);
    if (access == READ_ONLY) return rocksdb_open_for_read_only(options[0], path, false, ret_reason);
    if (db->options.ttl_seconds > 0)
        return rocksdb_open_with_ttl(options[0], path, db->options.ttl_seconds, ret_reason);
    return rocksdb_open(options[0], path, ret_reason);
}

static bool open_as(struct db *db, enum access access)
{
    rocksdb_options_t *options[DB_FAMILIES_MAX] = {0};
    char *reason = NULL;

    CHECK(db->handle == NULL);
    if (access == IN_MEMORY) db->memory = rocksdb_create_mem_env();
    db->suffix_bytes = access == READ_ONLY && db->options.ttl_seconds > 0 ? TTL_SUFFIX_BYTES : 0;
    for (uint32_t i = 0; i < db->families_count; i++)
        options[i] = make_options(db, i);
    db->handle = open_with(db, (const rocksdb_options_t *const *)options, access, &reason);
    db_note(db, reason);
    for (uint32_t i = 0; i < db->families_count; i++)
        rocksdb_options_destroy(options[i]);
    return db->handle != NULL;
}

enum status db_open(struct db *db, struct error_line *error)
{
    db_close(db);
    db->failure = db->read_failure = (struct db_reason){0};
    db->too_new.text[0] = '\0';
    db->lacks_files = false;
    if (db->directory == NULL)
        (void)open_as(db, IN_MEMORY);
    else if (db_check_format(db->directory, &db->too_new) != OK)
        db_fail(db, db->too_new.text);
    else if (db_need_room(db))
        (void)open_as(db, WRITABLE);
    return db_status(db, error);
}

enum status db_open_even_if_full(struct db *db, struct error_line *error)
{
    const enum status status = db_open(db, error);

    if (status != ERR_IO) return status;
    /* The write-ahead log may need more room than the check asks for. */
    const bool is_full =
        strstr(db->failure.text, strerror(ENOSPC)) != NULL || check_room(db->directory, 0) != 0;
    if (!is_full || !db_exists(db->directory) || !open_as(db, READ_ONLY)) return status;
    db_fail(db, db->failure.text); /* for the log */
    return OK;
}

void db_fall_back(struct db *db)
{
    CHECK(db_failure(db) != NULL);
    if (db_exists(db->directory) && open_as(db, READ_ONLY)) return;
    db->lacks_files = db_exists(db->directory);
    CHECK(open_as(db, IN_MEMORY));
}

static void write_held(struct db *db)
{
    char *reason = NULL;

    if (db->held == NULL) return;
    rocksdb_write_writebatch_wi(db->handle, db->writes, db->held, &reason);
    db_note(db, reason);
    if (db_failure(db) != NULL) return;
    rocksdb_writebatch_wi_destroy(db->held);
    db->held = NULL;
}

bool db_retry(struct db *db)
{
    /* An open flushes what the log has. */
    if (db_failure(db) == NULL || db->directory == NULL ||
        check_room(db->directory, db_unflushed_bytes(db)) != 0)
        return false;
    if (db_open(db, &(struct error_line){0}) != OK) {
        db_fall_back(db);
        return true;
    }
    if (db->options.gate != NULL)
        db_release(db);
    else
        write_held(db);
    if (db_failure(db) != NULL) return true;
    if (db->is_failure_logged) log_info("%s: the disk takes writes again", db->options.name);
    db->is_failure_logged = false;
    return true;
}
