#include "common/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

bool directory_sync_parent(const char *path)
{
    char copy[PATH_MAX];

    (void)snprintf(copy, sizeof copy, "%s", path);
    const int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) return errno == EACCES;
    const bool is_synced = fsync(fd) == 0 || errno == EINVAL;
    (void)close(fd);
    return is_synced;
}

bool directory_ensure(const char *path, mode_t mode)
{
    return (mkdir(path, mode) == 0 || errno == EEXIST) && directory_sync_parent(path);
}

static bool make_one(const char *path, mode_t mode)
{
    struct stat found;

    if (mkdir(path, mode) == 0) return directory_sync_parent(path);
    const int reason = errno == EEXIST ? ENOTDIR : errno;
    if (stat(path, &found) == 0 && S_ISDIR(found.st_mode)) return true;
    errno = reason;
    return false;
}

bool directory_make(const char *path, mode_t mode)
{
    char parent[PATH_MAX];
    const size_t len = strlen(path);

    if (len >= sizeof parent) {
        errno = ENAMETOOLONG;
        return false;
    }
    for (size_t i = 1; i + 1 < len; i++) {
        if (path[i] != '/' || path[i + 1] == '/') continue;
        (void)snprintf(parent, sizeof parent, "%.*s", (int)i, path);
        if (!make_one(parent, 0755)) return false;
    }
    return make_one(path, mode);
}
