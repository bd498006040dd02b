/* The files of a database. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>

#include "tests/system/disk/calls.h"
#include "tests/system/disk/rocksdb/internal.h"

struct path {
    char text[PATH_MAX];
};

static struct path named(const char *directory, const char *name)
{
    struct path path;

    (void)snprintf(path.text, sizeof path.text, "%s/%s", directory, name);
    return path;
}

static struct path numbered(const char *directory, uint64_t number, const char *extension)
{
    struct path path;

    (void)snprintf(path.text, sizeof path.text, "%s/%06" PRIu64 ".%s", directory, number,
                   extension);
    return path;
}

char *storage_error(const char *format, ...)
{
    va_list arguments;
    char *text;

    va_start(arguments, format);
    CHECK(vasprintf(&text, format, arguments) > 0);
    va_end(arguments);
    return text;
}

/* Of errno. */
static char *io_error(const char *action, const struct path *path)
{
    const char *reason = strerror(errno);

    if (errno == ENOSPC || errno == ENOENT)
        return storage_error("IO error: %s: While %s: %s: %s", reason, action, path->text, reason);
    return storage_error("IO error: While %s: %s: %s", action, path->text, reason);
}

/* ---- whole files ----------------------------------------------------------------------------- */

static bool write_all(int fd, struct bytes bytes)
{
    for (size_t done = 0; done < bytes.len;) {
        const ssize_t written = descriptor_write(fd, bytes.data + done, bytes.len - done);

        if (written < 0) return false;
        done += (size_t)written;
    }
    return true;
}

/* A durable file of one record. */
static char *write_file(uint64_t *ret_size, const struct path *path, struct bytes record)
{
    const int fd = disk_open(path->text, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    struct pile bytes = {0};

    if (fd < 0) return io_error("open a file for appending", path);
    log_encode(&bytes, 0, record);
    char *error = write_all(fd, pile_bytes(&bytes)) && disk_sync(fd) == 0
                      ? NULL
                      : io_error("appending to file", path);
    (void)descriptor_close(fd);
    if (error != NULL) (void)disk_remove(path->text);
    *ret_size = bytes.len;
    free(bytes.data);
    return error;
}

static char *read_file(enum log_end *ret_end,
                       const struct path *path,
                       void (*visit)(void *, struct bytes),
                       void *argument)
{
    const int fd = disk_open(path->text, O_RDONLY, 0);

    if (fd < 0) return io_error("opening a file for sequentially reading", path);
    const size_t size = disk_inode_of(fd)->content.size;
    uint8_t *data = sim_allocate(size);
    const ssize_t got = disk_read_at(fd, data, size, 0);
    char *error = got < 0 ? io_error("reading file sequentially", path) : NULL;
    (void)descriptor_close(fd);
    if (got >= 0) *ret_end = log_decode((struct bytes){data, (size_t)got}, visit, argument);
    free(data);
    return error;
}

static char *sync_directory(const char *directory)
{
    const struct path path = named(directory, ".");
    const int fd = disk_open(directory, O_RDONLY | O_DIRECTORY, 0);
    char *error = fd >= 0 && disk_sync(fd) == 0 ? NULL : io_error("fsync", &path);

    (void)descriptor_close(fd);
    return error;
}

/* ---- opening --------------------------------------------------------------------------------- */

char *storage_lock(int *ret_fd, const char *directory)
{
    const struct path path = named(directory, "LOCK");
    const int fd = disk_open(path.text, O_RDWR | O_CREAT, 0644);

    if (fd < 0) return io_error("open a file for lock", &path);
    char *error = disk_lock(fd, LOCK_EX | LOCK_NB) == 0 ? NULL : io_error("lock file", &path);
    if (error == NULL)
        *ret_fd = fd;
    else
        (void)descriptor_close(fd);
    return error;
}

static void take_manifest(void *manifest, struct bytes record)
{
    if (record.len == sizeof(struct manifest)) memcpy(manifest, record.data, record.len);
}

char *storage_read_manifest(struct manifest *ret_manifest, const char *directory)
{
    const struct path path = named(directory, "CURRENT");
    enum log_end end;

    ret_manifest->families_count = 0;
    char *error = read_file(&end, &path, take_manifest, ret_manifest);
    if (error != NULL || ret_manifest->families_count > 0) return error;
    return storage_error("Corruption: checksum mismatch in file %s", path.text);
}

static char *load_table(rocksdb_t *db, uint64_t number, uint64_t size)
{
    const struct path path = numbered(db->path, number, "sst");
    struct stat64 status;
    enum log_end end;

    if (disk_stat(path.text, &status) != 0)
        return storage_error("Corruption: Can't access %s: IO error: %s", path.text,
                             strerror(errno));
    char *error = read_file(&end, &path, write_apply, db);
    if (error != NULL || (end == LOG_WHOLE && (uint64_t)status.st_size == size)) return error;
    return storage_error("Corruption: block checksum mismatch in %s", path.text);
}

/* The memtable's operations are in the table files now, or after a compaction only the live rows. */
static void note_tables(rocksdb_t *db, bool has_compacted)
{
    struct bytes operations = pile_bytes(&db->memtable);

    for (struct operation operation; !has_compacted && batch_decode(&operation, &operations);) {
        if (operation.kind == OPERATION_PUT)
            batch_apply(&db->in_tables[operation.family], &operation);
    }
    for (size_t family = 0; has_compacted && family < FAMILIES_MAX; family++) {
        rows_free(db->in_tables[family]);
        db->in_tables[family] = rows_copy(db->rows[family]);
    }
}

char *storage_load(rocksdb_t *db)
{
    const struct manifest *manifest = &db->manifest;
    const struct path log = numbered(db->path, manifest->log, "log");
    enum log_end end = LOG_WHOLE;
    char *error = NULL;

    for (size_t i = 0; error == NULL && i < manifest->tables_count; i++)
        error = load_table(db, manifest->tables[i].number, manifest->tables[i].size);
    note_tables(db, false);
    db->memtable.len = 0;
    db->sequence = manifest->sequence;
    /* RocksDB does not notice that a log is missing. */
    if (error == NULL && disk_stat(log.text, &(struct stat64){0}) == 0)
        error = read_file(&end, &log, write_apply, db);
    if (end == LOG_DAMAGED && db->options.recovery_mode != rocksdb_point_in_time_recovery)
        return storage_error("Corruption: checksum mismatch");
    return error;
}

/* ---- the write-ahead log --------------------------------------------------------------------- */

static char *log_failure(const rocksdb_t *db, const char *action)
{
    const int error = errno;
    const struct path path = numbered(db->path, db->manifest.log, "log");

    errno = error;
    return io_error(action, &path);
}

char *storage_append_to_log(rocksdb_t *db, struct bytes batch)
{
    struct pile bytes = {0};

    log_encode(&bytes, db->log_size, batch);
    db->log_size += bytes.len;
    char *error =
        write_all(db->log_fd, pile_bytes(&bytes)) ? NULL : log_failure(db, "appending to file");
    free(bytes.data);
    return error;
}

char *storage_sync_log(rocksdb_t *db)
{
    return disk_sync(db->log_fd) == 0 ? NULL : log_failure(db, "fdatasync");
}

/* ---- flushing -------------------------------------------------------------------------------- */

static bool is_in_use(const struct manifest *manifest, uint64_t number)
{
    for (size_t i = 0; i < manifest->tables_count; i++) {
        if (manifest->tables[i].number == number) return true;
    }
    return number == manifest->log;
}

/* Removes the tables and logs that the manifest does not name. */
static void remove_unused(const char *directory, const struct manifest *manifest)
{
    DIR *listing = disk_open_directory(directory);

    if (listing == NULL) return;
    for (const struct dirent64 *entry; (entry = disk_read_directory(listing)) != NULL;) {
        const struct path path = named(directory, entry->d_name);
        char *extension;
        const uint64_t number = strtoull(entry->d_name, &extension, 10);

        if (number > 0 && !is_in_use(manifest, number) &&
            (strcmp(extension, ".log") == 0 || strcmp(extension, ".sst") == 0))
            (void)disk_remove(path.text);
    }
    (void)disk_close_directory(listing);
}

static void encode_all_rows(struct pile *out, const rocksdb_t *db)
{
    for (uint32_t family = 0; family < db->manifest.families_count; family++) {
        const struct rows *rows = db->rows[family];

        for (const struct row *row = rows_search(rows, ROW_FROM, (struct bytes){0}); row != NULL;
             row = rows_search(rows, ROW_AFTER, row->key))
            batch_encode(out, &(struct operation){OPERATION_PUT, family, row->key, row->value});
    }
}

/* When the later files outweigh the first, which keeps the cost of all compactions linear. */
static bool is_compaction_due(const struct manifest *manifest)
{
    uint64_t later = 0;

    for (size_t i = 1; i < manifest->tables_count; i++)
        later += manifest->tables[i].size;
    return manifest->tables_count == TABLE_FILES_MAX || later > manifest->tables[0].size;
}

static char *write_table(struct manifest *next, const rocksdb_t *db, bool compacts)
{
    const struct path path = numbered(db->path, ++next->log, "sst");
    struct pile batch = {0};

    pile_add(&batch, (uint8_t[BATCH_HEADER_BYTES]){0}, BATCH_HEADER_BYTES);
    if (compacts) {
        encode_all_rows(&batch, db);
        next->tables_count = 0;
    } else {
        pile_add(&batch, db->memtable.data, db->memtable.len);
    }
    next->tables[next->tables_count].number = next->log;
    char *error = write_file(&next->tables[next->tables_count++].size, &path, pile_bytes(&batch));
    free(batch.data);
    return error;
}

static char *write_manifest(const char *directory, const struct manifest *manifest)
{
    const struct path temporary = named(directory, "CURRENT.dbtmp");
    const struct path current = named(directory, "CURRENT");
    char *error = write_file(&(uint64_t){0}, &temporary,
                             (struct bytes){(const uint8_t *)manifest, sizeof *manifest});

    if (error == NULL && disk_rename(temporary.text, current.text) != 0)
        error = io_error("renaming a file", &current);
    return error != NULL ? error : sync_directory(directory);
}

char *storage_flush(rocksdb_t *db, bool compacts)
{
    struct manifest next = db->manifest;
    char *error = NULL;

    compacts |= db->memtable.len > 0 && is_compaction_due(&next);
    if (compacts || db->memtable.len > 0) error = write_table(&next, db, compacts);
    if (error != NULL) return error;
    next.sequence = db->sequence;
    const struct path log = numbered(db->path, ++next.log, "log");
    const int log_fd = disk_open(log.text, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (log_fd < 0) return io_error("open a file for appending", &log);
    error = write_manifest(db->path, &next);
    (void)descriptor_close(error == NULL ? db->log_fd : log_fd);
    if (error != NULL) return error;
    note_tables(db, compacts);
    db->manifest = next;
    db->log_fd = log_fd;
    db->log_size = 0;
    remove_unused(db->path, &next);
    return NULL;
}

char *storage_destroy(const char *directory)
{
    const struct path current = named(directory, "CURRENT"), lock = named(directory, "LOCK");
    int lock_fd;

    if (disk_stat(directory, &(struct stat64){0}) != 0) return NULL;
    char *error = storage_lock(&lock_fd, directory);
    if (error != NULL) return error;
    (void)disk_remove(current.text);
    remove_unused(directory, &(struct manifest){0});
    (void)descriptor_close(lock_fd);
    (void)disk_remove(lock.text);
    (void)disk_remove(directory);
    return NULL;
}
