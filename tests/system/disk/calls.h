/* The C library's calls on files and directories, for the parts of the simulator that make them in
 * a process's name. Each acts as the call that it replaces. */
#ifndef TESTS_SYSTEM_DISK_CALLS_H
#define TESTS_SYSTEM_DISK_CALLS_H

#include <dirent.h>

#include "tests/system/disk/tree.h"
#include "tests/system/machine/descriptor.h"

/* files.c */
int disk_open(const char *path, int flags, mode_t mode);
ssize_t disk_read_at(int fd, void *ret_data, size_t len, off64_t offset);
off64_t disk_seek(int fd, off64_t offset, int whence);
int disk_sync(int fd);
int disk_lock(int fd, int operation);

/* NULL and errno, unless the descriptor is of a file or a directory. */
struct inode *disk_inode_of(int fd);
void disk_describe(struct stat64 *ret_status, const struct inode *inode);

/* Takes the time of a read, and draws whether it fails. */
bool disk_read_fails(struct disk *disk);

/* names.c. A relative path begins at the directory `at`, which may be AT_FDCWD. */
int disk_find(struct place *ret_place, int at, const char *path);
int disk_stat(const char *path, struct stat64 *ret_status);
int disk_make_directory(const char *path, mode_t mode);
int disk_make_socket(uint64_t *ret_inode, const char *path);
int disk_rename(const char *from, const char *to);
int disk_remove(const char *path);

/* listing.c */
DIR *disk_open_directory(const char *path);
struct dirent64 *disk_read_directory(DIR *directory);
int disk_close_directory(DIR *directory);

#endif
