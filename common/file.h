/* Reading a whole file, and replacing one atomically. Failures set errno, and the caller words the message. */
#ifndef COMMON_FILE_H
#define COMMON_FILE_H

#include "common/format/format.h"

/* Reads to the end, or until `capacity` bytes are read. Pipes work too. */
bool file_read(void *ret, size_t *ret_len, size_t capacity, const char *path);
bool file_read_fd(void *ret, size_t *ret_len, size_t capacity, int fd);

/* Writes all of it, also after a short write. */
bool file_write_fd(int fd, struct bytes content);

/* For a file or directory that a setting names, right after the call that failed with `status`. ERR_IO if errno says that the
 * disk has failed or is full. Else ERR_CONFIG, which makes a program exit with 2, so that systemd does not restart it. */
enum status file_blame(enum status status);

enum file_kind {
    /* Has mode 0644. The file and its directory are synced. */
    FILE_DURABLE,
    /* Has mode 0666. No fsync: a power loss may tear it. The temporary names are the directory's, because the targets do not repeat. */
    FILE_CACHE,
};

/* Replaces the file by the concatenated parts. Readers see the old content or the new, also if several processes write it
 * at once (file_draft.h). ERR_TOO_LARGE: the path is too
 * long. ERR_NOT_FOUND: the temporary file cannot be created. ERR_IO: a later step failed. */
enum status file_write_atomic(const char *path,
                              const struct bytes *parts,
                              size_t count,
                              enum file_kind kind);

#endif
