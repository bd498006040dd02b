#include "consensus/node/rejoin_mark.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/log.h"

#define TEXT_BYTES 96u

static const char *path_of(char ret[PATH_MAX], const char *directory)
{
    snprintf(ret, PATH_MAX, "%s/" REJOIN_MARK_FILE, directory);
    return ret;
}

/* What the file must contain, and its length. A number that the system does not give is 0. */
static ssize_t describe(char ret[TEXT_BYTES], const char *path)
{
    struct statx found = {0};

    (void)statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &found);
    if ((found.stx_mask & STATX_BTIME) == 0) found.stx_btime = (struct statx_timestamp){0};
    return snprintf(ret, TEXT_BYTES, "inode %llu\nborn %lld.%09u\n",
                    (unsigned long long)found.stx_ino, (long long)found.stx_btime.tv_sec,
                    found.stx_btime.tv_nsec);
}

void rejoin_mark_write(const char *directory)
{
    char path[PATH_MAX], text[TEXT_BYTES];

    if (rejoin_mark_is_there(directory)) return;
    const int fd = open(path_of(path, directory), O_CREAT | O_TRUNC | O_WRONLY | O_CLOEXEC, 0600);
    const ssize_t len = fd >= 0 ? describe(text, path) : 0;

    if (fd < 0 || write(fd, text, (size_t)len) != len || fsync(fd) != 0)
        log_warn("node: %s: %s; a start with --rejoin would replace this store", path,
                 strerror(errno));
    if (fd >= 0) (void)close(fd);
}

bool rejoin_mark_is_there(const char *directory)
{
    char path[PATH_MAX], text[TEXT_BYTES], expected[TEXT_BYTES];
    const int fd = open(path_of(path, directory), O_RDONLY | O_CLOEXEC);

    if (fd < 0) return false;
    const ssize_t len = read(fd, text, sizeof text);
    (void)close(fd);
    return len == describe(expected, path) && memcmp(text, expected, (size_t)len) == 0;
}

void rejoin_mark_remove(const char *directory)
{
    char path[PATH_MAX];

    (void)unlink(path_of(path, directory));
}
