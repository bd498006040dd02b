/* Calls that take a path. There are no symbolic links, and every process runs as root. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "tests/system/disk/calls.h"
#include "tests/system/machine/process.h"

#define TEMPLATE_END "XXXXXX"

int disk_find(struct place *ret_place, int at, const char *path)
{
    const struct sim_host *host = process_self()->host;
    const struct disk *disk =
        strncmp(path, "/proc/", strlen("/proc/")) == 0 ? host->proc : host->disk;
    struct inode *from = at == AT_FDCWD ? disk->root : disk_inode_of(at);

    if (from == NULL) return -1;
    const int error = tree_find(ret_place, from, path);
    return error != 0 ? fail_with(error) : 0;
}

static int find_existing(struct place *ret_place, int at, const char *path)
{
    if (disk_find(ret_place, at, path) != 0) return -1;
    return ret_place->inode != NULL ? 0 : fail_with(ENOENT);
}

/* ---- looking --------------------------------------------------------------------------------- */

static int stat_at(int at, const char *path, struct stat64 *ret_status, int flags)
{
    struct place place;

    (void)flags;
    if (find_existing(&place, at, path) != 0) return -1;
    disk_describe(ret_status, place.inode);
    return 0;
}

int disk_stat(const char *path, struct stat64 *ret_status)
{
    return stat_at(AT_FDCWD, path, ret_status, 0);
}

/* Inode numbers are never used again here, so a time of birth would add nothing. */
static int statx_at(int at, const char *path, int flags, unsigned mask, struct statx *ret_status)
{
    struct stat64 status;

    (void)mask;
    if (stat_at(at, path, &status, flags) != 0) return -1;
    *ret_status = (struct statx){.stx_mask = STATX_INO, .stx_ino = status.st_ino};
    return 0;
}

static int access_at(int at, const char *path, int mode, int flags)
{
    (void)mode;
    return stat_at(at, path, &(struct stat64){0}, flags);
}

static int access_path(const char *path, int mode)
{
    return access_at(AT_FDCWD, path, mode, 0);
}

static ssize_t read_link(const char *path, char *ret_target, size_t size)
{
    (void)ret_target, (void)size;
    return access_path(path, F_OK) != 0 ? -1 : fail_with(EINVAL);
}

static char *resolve(const char *path, char *ret_path)
{
    struct place place;

    if (find_existing(&place, AT_FDCWD, path) != 0) return NULL;
    char *resolved = tree_path_of(&place);
    if (ret_path == NULL) return resolved;
    (void)snprintf(ret_path, PATH_MAX, "%s", resolved);
    free(resolved);
    return ret_path;
}

static int describe_disk(struct statvfs64 *ret_status, const struct disk *disk)
{
    *ret_status = (struct statvfs64){.f_bsize = CONTENT_BLOCK_BYTES,
                                     .f_frsize = CONTENT_BLOCK_BYTES,
                                     .f_blocks = disk->size / CONTENT_BLOCK_BYTES,
                                     .f_bfree = tree_blocks_free(disk),
                                     .f_bavail = tree_blocks_free(disk),
                                     .f_namemax = NAME_MAX};
    return 0;
}

static int describe_disk_of_path(const char *path, struct statvfs64 *ret_status)
{
    struct place place;

    if (find_existing(&place, AT_FDCWD, path) != 0) return -1;
    return describe_disk(ret_status, place.inode->disk);
}

static int describe_disk_of_file(int fd, struct statvfs64 *ret_status)
{
    const struct inode *inode = disk_inode_of(fd);

    return inode != NULL ? describe_disk(ret_status, inode->disk) : -1;
}

/* ---- creating -------------------------------------------------------------------------------- */

static struct inode *create(const char *path, mode_t mode, int error_if_taken)
{
    struct place place;

    if (disk_find(&place, AT_FDCWD, path) != 0) return NULL;
    if (place.inode == NULL) return tree_create(&place, mode & ~process_self()->umask);
    errno = error_if_taken;
    return NULL;
}

int disk_make_directory(const char *path, mode_t mode)
{
    return create(path, S_IFDIR | mode, EEXIST) != NULL ? 0 : -1;
}

int disk_make_socket(uint64_t *ret_inode, const char *path)
{
    const struct inode *inode = create(path, S_IFSOCK | 0777, EADDRINUSE);

    if (inode == NULL) return -1;
    *ret_inode = inode->number;
    return 0;
}

static void choose_unused_name(char *template)
{
    char *end = template + strlen(template) - strlen(TEMPLATE_END);

    CHECK(strcmp(end, TEMPLATE_END) == 0);
    do {
        for (char *at = end; *at != '\0'; at++)
            *at = (char)('a' + random_below(&process_self()->entropy, 26));
    } while (access_path(template, F_OK) == 0);
}

static int make_temporary_file(char *template, int flags)
{
    choose_unused_name(template);
    return disk_open(template, flags | O_RDWR | O_CREAT | O_EXCL, 0600);
}

static char *make_temporary_directory(char *template)
{
    choose_unused_name(template);
    return disk_make_directory(template, 0700) == 0 ? template : NULL;
}

/* ---- changing -------------------------------------------------------------------------------- */

static int set_mode(const char *path, mode_t mode)
{
    struct place place;

    if (find_existing(&place, AT_FDCWD, path) != 0) return -1;
    place.inode->mode = (place.inode->mode & S_IFMT) | mode;
    return 0;
}

static int set_owner(const char *path, uid_t user, gid_t group)
{
    (void)user, (void)group;
    return access_path(path, F_OK);
}

/* 0, or why this cannot be removed as a directory, or as anything else. */
static int refusal_to_remove(const struct inode *inode, bool as_directory)
{
    if (S_ISDIR(inode->mode) != as_directory) return as_directory ? ENOTDIR : EISDIR;
    return inode->entries_count > 0 ? ENOTEMPTY : 0;
}

static int unlink_at(int at, const char *path, int flags)
{
    struct place place;

    if (find_existing(&place, at, path) != 0) return -1;
    const int refusal = refusal_to_remove(place.inode, (flags & AT_REMOVEDIR) != 0);
    if (refusal != 0) return fail_with(refusal);
    tree_remove(&place);
    task_maybe_yield();
    return 0;
}

static int remove_file(const char *path)
{
    return unlink_at(AT_FDCWD, path, 0);
}

static int remove_directory(const char *path)
{
    return unlink_at(AT_FDCWD, path, AT_REMOVEDIR);
}

int disk_remove(const char *path)
{
    return remove_file(path) == 0 ? 0 : errno == EISDIR ? remove_directory(path) : -1;
}

static bool is_within(const struct inode *inode, const struct inode *directory)
{
    while (inode != directory && inode != inode->parent)
        inode = inode->parent;
    return inode == directory;
}

static int rename_at(int from_at, const char *from_path, int to_at, const char *to_path)
{
    struct place from, to;

    if (find_existing(&from, from_at, from_path) != 0 || disk_find(&to, to_at, to_path) != 0)
        return -1;
    if (from.inode == to.inode) return 0;
    if (is_within(to.directory, from.inode)) return fail_with(EINVAL);
    const int refusal =
        to.inode != NULL ? refusal_to_remove(to.inode, S_ISDIR(from.inode->mode)) : 0;
    if (refusal != 0) return fail_with(refusal);
    tree_rename(&from, &to);
    task_maybe_yield();
    return 0;
}

int disk_rename(const char *from, const char *to)
{
    return rename_at(AT_FDCWD, from, AT_FDCWD, to);
}

/* Before glibc 2.33, the headers turn the stat functions into calls of these. */
#if !__GLIBC_PREREQ(2, 33)
static int old_stat_at(int version, int at, const char *path, struct stat64 *ret_status, int flags)
{
    (void)version;
    return stat_at(at, path, ret_status, flags);
}

static int old_stat(int version, const char *path, struct stat64 *ret_status)
{
    return old_stat_at(version, AT_FDCWD, path, ret_status, 0);
}

SIM_SEAM(__fxstatat64, old_stat_at);
SIM_SEAM(__lxstat64, old_stat);
SIM_SEAM(__xstat64, old_stat);
#endif

SIM_SEAM(access, access_path);
SIM_SEAM(chmod, set_mode);
SIM_SEAM(chown, set_owner);
SIM_SEAM(faccessat, access_at);
SIM_SEAM(fstatat64, stat_at);
SIM_SEAM(fstatvfs64, describe_disk_of_file);
SIM_SEAM(lstat64, disk_stat);
SIM_SEAM(mkdir, disk_make_directory);
SIM_SEAM(mkdtemp, make_temporary_directory);
SIM_SEAM(mkostemp64, make_temporary_file);
SIM_SEAM(readlink, read_link);
SIM_SEAM(realpath, resolve);
SIM_SEAM(remove, disk_remove);
SIM_SEAM(rename, disk_rename);
SIM_SEAM(renameat, rename_at);
SIM_SEAM(rmdir, remove_directory);
SIM_SEAM(stat64, disk_stat);
SIM_SEAM(statvfs64, describe_disk_of_path);
SIM_SEAM(statx, statx_at);
SIM_SEAM(unlink, remove_file);
SIM_SEAM(unlinkat, unlink_at);
