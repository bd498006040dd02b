#include "proto/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* A minimal system may have only /tmp. */
const char *spool_directory(void)
{
    const char *directory = getenv("TMPDIR");

    if (directory != NULL && directory[0] != '\0') return directory;
    return access("/var/tmp", F_OK) != 0 && access("/tmp", F_OK) == 0 ? "/tmp" : "/var/tmp";
}

static bool open_file(struct spool *spool)
{
    char path[PATH_MAX];
    struct statvfs disk;

    (void)snprintf(path, sizeof path, "%s/dsn-spool-XXXXXX", spool_directory());
    spool->fd = mkostemp(path, O_CLOEXEC);
    spool->has_file = spool->fd >= 0;
    if (!spool->has_file || unlink(path) != 0 || fstatvfs(spool->fd, &disk) != 0) return false;
    spool->file_max = u64_min(spool->disk_max, (uint64_t)disk.f_bavail * disk.f_frsize / 2);
    return true;
}

static bool write_file(struct spool *spool, const uint8_t *data, size_t len)
{
    if (!spool->has_file && !open_file(spool)) return false;
    if (spool->written - spool->memory_max + len > spool->file_max) {
        errno = EFBIG;
        return false;
    }
    for (size_t at = 0; at < len;) {
        const ssize_t done = write(spool->fd, data + at, len - at);

        if (done < 0 && errno != EINTR) return false;
        if (done > 0) at += (size_t)done;
    }
    spool->written += len;
    return true;
}

bool spool_write(struct spool *spool, const void *data, size_t len)
{
    const size_t part = u64_min(len, u64_minus(spool->memory_max, spool->written));

    if (part > 0 && spool->written + part > spool->capacity) {
        spool->capacity = u64_min(spool->memory_max, 2 * (spool->written + part));
        spool->memory = realloc(spool->memory, spool->capacity);
        CHECK(spool->memory != NULL);
    }
    if (part > 0) memcpy(spool->memory + spool->written, data, part);
    spool->written += part;
    return part == len || write_file(spool, (const uint8_t *)data + part, len - part);
}

bool spool_read(struct spool *spool, void *ret_data, size_t len)
{
    size_t at = u64_min(len, u64_minus(spool->memory_max, spool->read));

    CHECK(len <= spool->written - spool->read);
    if (at > 0) memcpy(ret_data, spool->memory + spool->read, at);
    while (at < len) {
        const ssize_t done = pread(spool->fd, (uint8_t *)ret_data + at, len - at,
                                   (off_t)(spool->read + at - spool->memory_max));

        if (done == 0) errno = EIO;
        if (done <= 0 && errno != EINTR) return false;
        if (done > 0) at += (size_t)done;
    }
    spool->read += len;
    return true;
}

void spool_clear(struct spool *spool)
{
    free(spool->memory);
    if (spool->has_file) (void)close(spool->fd);
    *spool = (struct spool){.memory_max = spool->memory_max, .disk_max = spool->disk_max};
}
