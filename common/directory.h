/* Creating the directory that a flag names. */
#ifndef COMMON_DIRECTORY_H
#define COMMON_DIRECTORY_H

#include <stdbool.h>
#include <sys/types.h>

/* Like mkdir -p: `mode` applies to the last component, and a directory that exists is left as it is.
 * False with errno. Nothing is synced to disk. */
bool directory_make(const char *path, mode_t mode);

#endif
