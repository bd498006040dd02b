/* Preloaded into a node: SIGKILL before and after each step of a migration, the first time that any start reaches it.
 * The directory $KILLED_AT remembers those points. Steps are renames outside RocksDB, and syncs of the batch log. */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "tests/cluster/programs/preload.h"

/* A file's size and second byte tell its versions apart. */
static void kill_once(const char *when, const char *path)
{
    const char *directory = getenv("KILLED_AT");
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat found = {0};
    char mark[PATH_MAX];
    uint8_t second = 0;

    if (fd < 0) return;
    if (pread(fd, &second, 1, 1) == 1) (void)fstat(fd, &found);
    (void)close(fd);
    snprintf(mark, sizeof mark, "%s/%s %s %ld %u", directory, when, strrchr(path, '/') + 1,
             (long)found.st_size, second);
    if (mkdir(mark, 0700) == 0) (void)raise(SIGKILL);
}

int rename(const char *old, const char *new)
{
    const bool is_step = strstr(new, "/meta/") == NULL && strstr(new, "/meta.new/") == NULL;

    NEXT(rename);
    if (is_step) kill_once("before", old);
    const int result = next(old, new);
    if (is_step && result == 0) kill_once("after", new);
    return result;
}

int fdatasync(int fildes)
{
    char link[32], path[PATH_MAX] = "";

    NEXT(fdatasync);
    snprintf(link, sizeof link, "/proc/self/fd/%d", fildes);
    /* A running node appends on another thread. */
    if (syscall(SYS_gettid) == getpid() && readlink(link, path, sizeof path - 1) > 0 &&
        strstr(path, "/batches/") != NULL)
        kill_once("syncing", path);
    return next(fildes);
}
