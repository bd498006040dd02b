#include "devnet/l1/rollup_store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/directory.h"
#include "common/file.h"
#include "devnet/l1/rollup_record.h"

/* Changes below this are not compacted. The second limit applies once most blocks of the file are no longer kept. */
#define COMPACT_BYTES_MIN     (8u * 1024u * 1024u)
#define COMPACT_OLD_BYTES_MIN (32u * 1024u)
#define MANY_BLOCKS           ((size_t)2 * ROLLUP_BLOCKS_KEPT)

struct rollup_store {
    char *directory;
    int lock; /* DATA/lock, held while open */
    int fd;
    uint64_t begin_bytes; /* of the file when it was written; about that, after an open */
    uint64_t bytes;
    size_t blocks; /* in the file, at least */
};

static void log_path(char *ret, size_t len, const struct rollup_store *store)
{
    snprintf(ret, len, "%s/rollup.log", store->directory);
}

enum status rollup_store_begin(struct rollup_store *store,
                               const struct rollup_identity *identity,
                               struct rollup_block *const *blocks,
                               size_t count,
                               struct error_line *error)
{
    struct record_buffer buffer = {0};
    char path[4096];

    record_add_base(&buffer, identity, blocks[0]);
    for (size_t i = 1; i < count; i++) {
        record_add_block(&buffer, blocks[i], blocks[i - 1]->state);
    }

    log_path(path, sizeof path, store);
    const bool written =
        file_write_atomic(path, &(struct bytes){buffer.data, buffer.len}, 1, FILE_DURABLE) == OK;
    const int fd = written ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    const int reason = errno;
    free(buffer.data);
    if (fd < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(reason));
    if (store->fd >= 0) close(store->fd);
    store->fd = fd;
    store->begin_bytes = buffer.len;
    store->bytes = buffer.len;
    store->blocks = count;
    return OK;
}

enum status rollup_store_append(struct rollup_store *store,
                                const struct rollup_block *block,
                                const struct durable *before,
                                struct error_line *error)
{
    struct record_buffer buffer = {0};

    record_add_block(&buffer, block, before);
    bool written = file_write_fd(store->fd, (struct bytes){buffer.data, buffer.len}) &&
                   fdatasync(store->fd) == 0;
    int reason = errno;
    free(buffer.data);
    if (!written) {
        return error_line_set(error, ERR_IO, "%s/rollup.log: %s", store->directory,
                              strerror(reason));
    }
    store->bytes += buffer.len;
    store->blocks++;
    return OK;
}

bool rollup_store_is_long(const struct rollup_store *store)
{
    /* The last hundred blocks may be most of a new file: it must double before it is written again, so that
     * writing anew costs no more than appending did. */
    return store->bytes >
           2 * store->begin_bytes +
               (store->blocks >= MANY_BLOCKS ? COMPACT_OLD_BYTES_MIN : COMPACT_BYTES_MIN);
}

static bool read_file(struct bytes *ret_file, int fd)
{
    struct stat stat;
    size_t len = 0;

    if (fstat(fd, &stat) != 0) return false;
    uint8_t *data = malloc((size_t)stat.st_size + 1);
    CHECK(data != NULL);
    const bool is_read = file_read_fd(data, &len, (size_t)stat.st_size, fd);
    *ret_file = (struct bytes){data, len};
    if (is_read && len == (size_t)stat.st_size) return true;
    free(data);
    return false;
}

static enum status take_lock(struct rollup_store *store, struct error_line *error)
{
    char path[4096];

    if (!directory_make(store->directory, 0755)) {
        return error_line_set(error, ERR_IO, "%s: %s", store->directory, strerror(errno));
    }
    snprintf(path, sizeof path, "%s/lock", store->directory);
    store->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (store->lock < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    if (flock(store->lock, LOCK_EX | LOCK_NB) != 0) {
        return error_line_set(error, ERR_IO, "%s: in use by another process", store->directory);
    }
    return OK;
}

static enum status open_log(struct rollup_store *store,
                            bool *ret_found,
                            struct rollup_identity *ret_identity,
                            void (*take)(void *context, struct rollup_block *block),
                            void *context,
                            struct error_line *error)
{
    char path[4096];
    struct bytes file;
    size_t good = 0;

    log_path(path, sizeof path, store);
    store->fd = open(path, O_RDWR | O_CLOEXEC);
    *ret_found = store->fd >= 0;
    if (store->fd < 0) {
        return errno == ENOENT ? OK
                               : error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    }
    if (!read_file(&file, store->fd)) {
        return error_line_set(error, ERR_IO, "%s: cannot be read", path);
    }
    enum status status = record_read_all(ret_identity, &good, file, take, context);
    const struct bytes records = {file.data, status == OK ? good : 0};
    store->begin_bytes = record_count_bytes(records, ROLLUP_BLOCKS_KEPT);
    store->blocks = record_count_bytes(records, MANY_BLOCKS) < good ? MANY_BLOCKS : 0;
    store->bytes = good;
    free((uint8_t *)(uintptr_t)file.data);
    if (status != OK) return error_line_set(error, status, "%s: %s", path, status_text(status));
    if (ftruncate(store->fd, (off_t)good) != 0 || lseek(store->fd, 0, SEEK_END) < 0) {
        return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    }
    return OK;
}

enum status rollup_store_open(struct rollup_store **ret_store,
                              bool *ret_found,
                              struct rollup_identity *ret_identity,
                              const char *directory,
                              void (*take)(void *context, struct rollup_block *block),
                              void *context,
                              struct error_line *error)
{
    struct rollup_store *store = calloc(1, sizeof *store);

    CHECK(store != NULL);
    store->lock = -1;
    store->fd = -1;
    store->directory = strdup(directory);
    CHECK(store->directory != NULL);
    enum status status = take_lock(store, error);
    if (status == OK) status = open_log(store, ret_found, ret_identity, take, context, error);
    if (status != OK) {
        rollup_store_close(store);
        return status;
    }
    *ret_store = store;
    return OK;
}

void rollup_store_close(struct rollup_store *store)
{
    if (store == NULL) return;
    if (store->fd >= 0) close(store->fd);
    if (store->lock >= 0) close(store->lock);
    free(store->directory);
    free(store);
}
