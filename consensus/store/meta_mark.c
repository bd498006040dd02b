/* The commit mark, meta/COMMITTED: how far the database had come, kept outside of it. RocksDB takes a write-ahead log that was
 * emptied or cut between two records for a whole one.
 *
 *     version u32 | RocksDB's sequence number u64 | its complement u64
 *
 * The mark is written before each commit, with the number that the commit before it reached, and is never synced. So after any
 * crash it is at most what the database has, and the loss of the last commit alone is tolerated, as in meta_tail.h. A mark that
 * is missing, torn or of another version proves nothing and is ignored. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"
#include "consensus/store/meta_internal.h"

#define MARK_VERSION 1u
#define MARK_BYTES   (4u + 8u + 8u)

static int open_mark(const struct store *store, int flags)
{
    char *path = NULL;

    CHECK(asprintf(&path, "%s/COMMITTED", store->path) > 0);
    const int fd = open(path, flags | O_CLOEXEC, 0600);
    free(path);
    return fd;
}

static enum status refuse_mark(const struct store *store, char *ret_error, int error)
{
    return store_refuse(ret_error, ERR_IO, "%s/COMMITTED: %s", store->path, strerror(error));
}

enum status store_mark_check(const struct store *store, char *ret_error)
{
    uint8_t memory[MARK_BYTES];
    const int fd = open_mark(store, O_RDONLY);

    if (fd < 0) return errno == ENOENT ? OK : refuse_mark(store, ret_error, errno);
    const ssize_t len = read(fd, memory, sizeof memory);
    const int error = errno;
    (void)close(fd);
    if (len < 0) return refuse_mark(store, ret_error, error);
    struct reader reader = reader_make(memory, (size_t)len);
    const uint32_t version = reader_u32(&reader);
    const uint64_t marked = reader_u64(&reader);
    const uint64_t complement = reader_u64(&reader);
    const uint64_t reached = rocksdb_get_latest_sequence_number(store->db);
    if (!reader_done(&reader) || version != MARK_VERSION || complement != ~marked) return OK;
    if (reached >= marked) return OK;
    return store_refuse(ret_error, ERR_CORRUPT,
                        "%s: corrupt store, start with --rejoin: its write-ahead log (*.log) is "
                        "truncated: it ends at write %llu, expected at least %llu",
                        store->path, (unsigned long long)reached, (unsigned long long)marked);
}

enum status store_mark_open(struct store *store, char *ret_error)
{
    store->mark_fd = open_mark(store, O_WRONLY | O_CREAT);
    return store->mark_fd >= 0 ? OK : refuse_mark(store, ret_error, errno);
}

bool store_mark_write(const struct store *store)
{
    uint8_t memory[MARK_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    const uint64_t reached = rocksdb_get_latest_sequence_number(store->db);

    if (store->mark_fd < 0) return true;
    writer_u32(&writer, MARK_VERSION);
    writer_u64(&writer, reached);
    writer_u64(&writer, ~reached);
    const ssize_t len = pwrite(store->mark_fd, memory, sizeof memory, 0);
    if (len == (ssize_t)sizeof memory) return true;
    log_error("store: %s/COMMITTED: %s", store->path, len < 0 ? strerror(errno) : "short write");
    return false;
}
