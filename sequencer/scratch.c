#include "sequencer/scratch.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define PREFIX "dsn-sequencer-"

/* Created once the lock is held. Earlier releases take no lock, so a directory without this file may be in use. */
#define LOCKED_FILE "was-locked"

#define OPEN_FLAGS  (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)

static int delete_one(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(path);
}

void scratch_delete_tree(const char *path)
{
    (void)nftw(path, delete_one, 16, FTW_DEPTH | FTW_PHYS);
}

static void delete_if_abandoned(const char *path)
{
    struct stat found;
    const int fd = open(path, OPEN_FLAGS);

    if (fd < 0) return;
    if (fstat(fd, &found) == 0 && found.st_uid == geteuid() &&
        faccessat(fd, LOCKED_FILE, F_OK, 0) == 0 && flock(fd, LOCK_EX | LOCK_NB) == 0)
        scratch_delete_tree(path);
    (void)close(fd);
}

static void delete_abandoned(const char *parent)
{
    DIR *listing = opendir(parent);
    char path[PATH_MAX];

    if (listing == NULL) return;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) != 0 ||
            strlen(entry->d_name) != strlen(PREFIX "XXXXXX"))
            continue;
        (void)snprintf(path, sizeof path, "%s/%s", parent, entry->d_name);
        delete_if_abandoned(path);
    }
    (void)closedir(listing);
}

int scratch_open(char *ret_path, size_t capacity)
{
    const char *parent = getenv("TMPDIR");

    if (parent == NULL) parent = "/tmp";
    delete_abandoned(parent);
    (void)snprintf(ret_path, capacity, "%.1000s/" PREFIX "XXXXXX", parent);
    const int lock = mkdtemp(ret_path) == NULL ? -1 : open(ret_path, OPEN_FLAGS);
    if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) != 0) return lock;
    const int mark = openat(lock, LOCKED_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (mark >= 0) (void)close(mark);
    return lock;
}

void scratch_close(int lock, const char *path)
{
    scratch_delete_tree(path);
    (void)close(lock);
}
