#include "common/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/file_draft.h"

bool file_read_fd(void *ret, size_t *ret_len, size_t capacity, int fd)
{
    *ret_len = 0;
    while (*ret_len < capacity) {
        const ssize_t part = read(fd, (uint8_t *)ret + *ret_len, capacity - *ret_len);
        if (part < 0 && errno == EINTR) continue;
        if (part <= 0) return part == 0;
        *ret_len += (size_t)part;
    }
    return true;
}

bool file_read(void *ret, size_t *ret_len, size_t capacity, const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const bool is_read = fd >= 0 && file_read_fd(ret, ret_len, capacity, fd);

    if (fd >= 0) (void)close(fd);
    return is_read;
}

bool file_write_fd(int fd, struct bytes content)
{
    for (size_t at = 0; at < content.len;) {
        const ssize_t part = write(fd, content.data + at, content.len - at);
        if (part < 0 && errno == EINTR) continue;
        if (part == 0) errno = ENOSPC;
        if (part <= 0) return false;
        at += (size_t)part;
    }
    return true;
}

enum status file_blame(enum status status)
{
    const bool is_disk = errno == EIO || errno == ENOSPC || errno == EDQUOT;

    return status == ERR_IO && is_disk ? ERR_IO : ERR_CONFIG;
}

/* Of the directory that `path` is in; cuts `path` short. */
static bool sync_parent(char *path)
{
    const int fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool synced = fd >= 0 && fsync(fd) == 0;

    if (fd >= 0) (void)close(fd);
    return synced;
}

enum status file_write_atomic(const char *path,
                              const struct bytes *parts,
                              size_t count,
                              enum file_kind kind)
{
    const bool is_durable = kind == FILE_DURABLE;
    const char *slash = strrchr(path, '/');
    char stem[PATH_MAX];
    struct file_draft draft;
    bool written = true;

    if (strlen(path) + sizeof FILE_DRAFT_SUFFIX > sizeof stem) {
        errno = ENAMETOOLONG;
        return ERR_TOO_LARGE;
    }
    const size_t stem_len = is_durable      ? strlen(path)
                            : slash == NULL ? 0
                                            : (size_t)(slash + 1 - path);
    (void)snprintf(stem, sizeof stem, "%.*s", (int)stem_len, path);
    if (!file_draft_open(&draft, stem, FILE_DRAFT_SUFFIX, is_durable ? 0644 : 0666))
        return ERR_NOT_FOUND;
    for (size_t i = 0; i < count && written; i++)
        written = file_write_fd(draft.fd, parts[i]);
    if (written && is_durable) written = fsync(draft.fd) == 0;
    if (written && file_draft_publish(&draft, path))
        return !is_durable || sync_parent(stem) ? OK : ERR_IO;
    file_draft_discard(&draft);
    return ERR_IO;
}
