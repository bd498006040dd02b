#include "consensus/history/run_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/proto.h"

#define ENTRY_BYTES (4u + 4u + 32u)
#define NAME_FORM   "%" PRIu64 "-%" PRIu64 ".run"

static const char *path_of(char ret[PATH_MAX], const char *directory, struct range range)
{
    snprintf(ret, PATH_MAX, "%s/" NAME_FORM, directory, range.begin, range.end - 1);
    return ret;
}

bool run_file_range(struct range *ret, const char *name)
{
    char *rest, expected[NAME_MAX];

    ret->begin = strtoull(name, &rest, 10);
    if (*rest != '-') return false;
    ret->end = strtoull(rest + 1, NULL, 10) + 1;
    snprintf(expected, sizeof expected, NAME_FORM, ret->begin, ret->end - 1);
    return strcmp(name, expected) == 0 && tagged_number(ret->begin) > 0 &&
           tagged_namespace(ret->begin) < NAMESPACES_MAX && range_size(*ret) > 0 &&
           range_size(*ret) <= RUN_ITEMS_MAX;
}

static struct digest checksum_of(const struct digest *network, uint64_t index, struct bytes item)
{
    uint8_t memory[sizeof *network + sizeof index];
    struct writer head = writer_make(memory, sizeof memory);
    struct digest checksum;

    writer_copy(&head, network, sizeof *network);
    writer_u64(&head, index);
    crypto_hash(&checksum, (struct bytes[]){writer_view(&head), item}, 2);
    return checksum;
}

enum status run_file_write(const char *directory,
                           const struct digest *network,
                           const struct run *run,
                           struct error_line *error)
{
    const uint64_t count = range_size(run->range);
    size_t offset = count * ENTRY_BYTES, len = offset;
    char path[PATH_MAX];

    for (uint64_t i = 0; i < count; i++)
        len += run->items[i].len;
    struct writer writer = writer_make(malloc(len), len);
    CHECK(writer.data != NULL);
    for (uint64_t i = 0; i < count; offset += run->items[i++].len) {
        const struct digest checksum = checksum_of(network, run->range.end - 1 - i, run->items[i]);

        writer_u32(&writer, (uint32_t)offset);
        writer_u32(&writer, (uint32_t)run->items[i].len);
        writer_copy(&writer, &checksum, sizeof checksum);
    }
    for (uint64_t i = 0; i < count; i++)
        writer_copy(&writer, run->items[i].data, run->items[i].len);
    const enum status status =
        file_replace(path_of(path, directory, run->range), writer_view(&writer), error);
    free(writer.data);
    return status;
}

static enum status read_at(int fd, void *ret, size_t len, uint64_t offset)
{
    const ssize_t got = pread(fd, ret, len, (off_t)offset);

    return got < 0 ? ERR_IO : (size_t)got < len ? ERR_CORRUPT : OK;
}

/* `*ret` may be set on failure, too. */
static enum status read_item(struct buffer **ret,
                             struct digest *ret_checksum,
                             int fd,
                             uint64_t place)
{
    uint8_t entry[ENTRY_BYTES];
    const enum status status = read_at(fd, entry, sizeof entry, place * ENTRY_BYTES);

    if (status != OK) return status;
    struct reader reader = reader_make(entry, sizeof entry);
    const uint32_t offset = reader_u32(&reader);
    const uint32_t len = reader_u32(&reader);
    reader_copy(&reader, ret_checksum, sizeof *ret_checksum);
    if (len == 0 || len > RUN_BYTES_MAX) return ERR_CORRUPT;
    *ret = buffer_new(len);
    (*ret)->len = len;
    return read_at(fd, (*ret)->data, len, offset);
}

static struct rope *without_certificate(struct bytes item)
{
    struct buffer *plain = buffer_new(item.len);
    struct writer writer = writer_make(plain->data, item.len);

    subdag_write_uncertified(&writer, item);
    plain->len = writer.len;
    struct rope *rope = rope_of(plain);
    buffer_unref(plain);
    return rope;
}

enum status run_file_read(struct rope **ret,
                          const char *directory,
                          const struct digest *network,
                          struct range range,
                          uint64_t index,
                          bool certified,
                          struct error_line *error)
{
    char path[PATH_MAX];
    const int fd = open(path_of(path, directory, range), O_RDONLY | O_CLOEXEC);
    struct buffer *buffer = NULL;
    struct digest stored;

    CHECK(range_has(range, index));
    if (fd < 0)
        return error_line_set(error, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%s: %s", path,
                              strerror(errno));
    enum status status = read_item(&buffer, &stored, fd, range.end - 1 - index);
    if (status == OK) {
        const struct bytes item = {buffer->data, buffer->len};
        const struct digest checksum = checksum_of(network, index, item);

        if (digest_equal(&checksum, &stored))
            *ret = certified ? rope_of(buffer) : without_certificate(item);
        else
            status = ERR_CORRUPT;
    }
    if (status != OK)
        (void)error_line_set(error, status, "%s: %s", path,
                             status == ERR_IO ? strerror(errno) : "corrupt or truncated");
    buffer_unref(buffer);
    (void)close(fd);
    return status;
}

bool run_file_is_truncated(const char *directory, struct range range)
{
    char path[PATH_MAX];
    const int fd = open(path_of(path, directory, range), O_RDONLY | O_CLOEXEC);
    uint8_t entry[ENTRY_BYTES] = {0};
    struct reader reader = reader_make(entry, sizeof entry);
    struct stat found;

    if (fd < 0) return false;
    const enum status status =
        read_at(fd, entry, sizeof entry, (range_size(range) - 1) * ENTRY_BYTES);
    const uint64_t offset = reader_u32(&reader), end = offset + reader_u32(&reader);
    const bool is_truncated = status == ERR_CORRUPT || (status == OK && fstat(fd, &found) == 0 &&
                                                        (uint64_t)found.st_size < end);
    (void)close(fd);
    return is_truncated;
}

uint64_t run_file_bytes(const char *directory, struct range range)
{
    char path[PATH_MAX];
    struct stat found;

    return stat(path_of(path, directory, range), &found) == 0
               ? (uint64_t)found.st_blocks * S_BLKSIZE
               : 0;
}

void run_file_remove(const char *directory, struct range range)
{
    char path[PATH_MAX];

    (void)unlink(path_of(path, directory, range));
}

void run_file_set_aside(const char *directory, struct range range)
{
    char from[PATH_MAX], to[PATH_MAX + sizeof ".forked"];

    snprintf(to, sizeof to, "%s.forked", path_of(from, directory, range));
    (void)rename(from, to);
}
