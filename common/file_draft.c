#include "common/file_draft.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Writers of one target at a time. */
#define NAMES_MAX 1024u

/* The search for files of killed writers ends after so many unused names in a row. */
#define UNUSED_NAMES_MAX 4u

static bool is_at(int fd, const char *path)
{
    struct stat opened, named;

    return fstat(fd, &opened) == 0 && stat(path, &named) == 0 && opened.st_dev == named.st_dev &&
           opened.st_ino == named.st_ino;
}

bool file_lock_at(int fd, const char *path)
{
    return (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) && is_at(fd, path);
}

static bool name_of(char ret[PATH_MAX], const char *stem, const char *suffix, unsigned number)
{
    const int len = number == 0 ? snprintf(ret, PATH_MAX, "%s%s", stem, suffix)
                                : snprintf(ret, PATH_MAX, "%s%s~%u", stem, suffix, number);

    if (len >= PATH_MAX) errno = ENAMETOOLONG;
    return len < PATH_MAX;
}

/* Without locks nothing shows that the writer is dead, so the file stays. */
bool file_draft_delete_abandoned(const char *path)
{
    struct stat found;

    if (lstat(path, &found) != 0) return false;
    const int fd = S_ISREG(found.st_mode) ? open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC) : -1;
    if (fd < 0) return true;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0 && is_at(fd, path)) (void)unlink(path);
    (void)close(fd);
    return true;
}

bool file_draft_open(struct file_draft *ret, const char *stem, const char *suffix, mode_t mode)
{
    ret->fd = -1;
    for (unsigned number = 0, unused = 0; number < NAMES_MAX && unused < UNUSED_NAMES_MAX; number++)
        unused = name_of(ret->path, stem, suffix, number) && file_draft_delete_abandoned(ret->path)
                     ? 0
                     : unused + 1;
    for (unsigned number = 0; number < NAMES_MAX; number++) {
        if (!name_of(ret->path, stem, suffix, number)) return false;
        const int fd = open(ret->path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);

        if (fd < 0 && errno != EEXIST) return false;
        if (fd < 0) continue;
        /* Another writer may take the file for an abandoned one before we have locked it. */
        if (file_lock_at(fd, ret->path)) {
            ret->fd = fd;
            return true;
        }
        (void)close(fd);
    }
    errno = EBUSY;
    return false;
}

bool file_draft_publish(struct file_draft *draft, const char *target)
{
    if (rename(draft->path, target) != 0) {
        file_draft_discard(draft);
        return false;
    }
    const int fd = draft->fd;
    draft->fd = -1;
    return close(fd) == 0;
}

void file_draft_discard(struct file_draft *draft)
{
    const int reason = errno;

    if (draft->fd < 0) return;
    (void)unlink(draft->path);
    (void)close(draft->fd);
    draft->fd = -1;
    errno = reason;
}
