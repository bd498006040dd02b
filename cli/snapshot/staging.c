#include "cli/snapshot/staging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/directory.h"
#include "common/file_draft.h"

static void delete_files(DIR *directory)
{
    rewinddir(directory);
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;)
        (void)unlinkat(dirfd(directory), entry->d_name, 0);
}

enum status staging_open(struct staging *ret, const char *target, struct error_line *error)
{
    ret->directory = NULL;
    /* The rename would fail for the same reasons as rmdir, but only after all the work. */
    if (!directory_make(target, 0755) || realpath(target, ret->target) == NULL ||
        rmdir(ret->target) != 0)
        return error_line_set(
            error, ERR_CONFIG,
            "%s: %s; expected a missing or empty directory that is no mount point", target,
            strerror(errno));
    (void)snprintf(ret->path, sizeof ret->path, "%s" STAGING_SUFFIX, ret->target);
    const int fd = directory_make(ret->path, 0755)
                       ? open(ret->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                       : -1;
    if (fd < 0) return error_line_set(error, ERR_IO, "%s: %s", ret->path, strerror(errno));
    if (!file_lock_at(fd, ret->path)) {
        (void)close(fd);
        return error_line_set(error, ERR_IO, "%s: another process is writing it", ret->path);
    }
    ret->directory = fdopendir(fd);
    CHECK(ret->directory != NULL);
    delete_files(ret->directory);
    return OK;
}

enum status staging_publish(struct staging *staging, struct error_line *error)
{
    CHECK(staging->directory != NULL);
    if (fsync(dirfd(staging->directory)) != 0 || rename(staging->path, staging->target) != 0)
        return error_line_set(error, ERR_IO, "%s: %s", staging->target, strerror(errno));
    (void)closedir(staging->directory);
    staging->directory = NULL;
    return OK;
}

void staging_close(struct staging *staging)
{
    if (staging->directory == NULL) return;
    delete_files(staging->directory);
    (void)rmdir(staging->path);
    (void)closedir(staging->directory);
    staging->directory = NULL;
}
