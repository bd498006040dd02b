/* A file that is written under a temporary name, and replaces its target when it is whole.
 *
 * The temporary name is TARGET + SUFFIX, or that + "~1", "~2", ... while other writers have the earlier ones. A writer creates its
 * file exclusively, and locks it until it has renamed or deleted it. So no two writers share a file, also across containers,
 * where process ids repeat. A file without a lock was left by a killed writer, and the next writer deletes it. */
#ifndef COMMON_FILE_DRAFT_H
#define COMMON_FILE_DRAFT_H

#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

/* For files that nobody needs to see while they grow. Users name their own files *.new. */
#define FILE_DRAFT_SUFFIX ".new-dsn"

struct file_draft {
    int fd; /* -1: closed */
    char path[PATH_MAX];
};

/* `stem` + `suffix` is the first temporary name. False with errno. */
bool file_draft_open(struct file_draft *ret, const char *stem, const char *suffix, mode_t mode);

/* Renames the file and closes the draft, also after a failure. It syncs nothing. False with errno. */
bool file_draft_publish(struct file_draft *draft, const char *target);

/* Deletes the file, unless the draft is closed. Keeps errno. */
void file_draft_discard(struct file_draft *draft);

/* Deletes this temporary file if its writer is dead, for an owner whose targets do not repeat. False if there was no such file. */
bool file_draft_delete_abandoned(const char *path);

/* Locks the open file or directory without waiting. False if another process has the lock, or if that process has renamed or
 * deleted `path` since it was opened here. True on a file system without locks. */
bool file_lock_at(int fd, const char *path);

#endif
