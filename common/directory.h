/* Creating directories, and making names durable. */
#ifndef COMMON_DIRECTORY_H
#define COMMON_DIRECTORY_H

#include <stdbool.h>
#include <sys/types.h>

/* Like mkdir -p: `mode` applies to the last component, and a directory that exists is left as it is.
 * False with errno. The name of each new directory is synced to disk. */
bool directory_make(const char *path, mode_t mode);

/* Makes the name of a file or directory durable. POSIX promises that only after an fsync of the directory that has the
 * name. It does nothing if that directory may not be read, or cannot be synced at all. False with errno. */
bool directory_sync_parent(const char *path);

/* As mkdir, but the path may exist, and its name is durable afterwards. False with errno. */
bool directory_ensure(const char *path, mode_t mode);

#endif
