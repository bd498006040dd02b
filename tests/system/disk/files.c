/* Calls on open files. The disk's faults strike here. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/uio.h>
#include <unistd.h>

#include "tests/system/disk/calls.h"
#include "tests/system/machine/clock.h"
#include "tests/system/machine/process.h"

#define LOCK_RETRY (10 * SIM_MS)

struct open_file {
    struct sim_file file;
    struct inode *inode;
    uint64_t position;
};

static const struct file_kind open_file_kind;

static struct open_file *find(int fd)
{
    return descriptor_find(fd, &open_file_kind);
}

struct inode *disk_inode_of(int fd)
{
    const struct open_file *file = find(fd);

    return file != NULL ? file->inode : NULL;
}

static bool strikes(struct disk *disk, uint32_t ppm)
{
    return ppm > 0 && random_chance(&disk->random, ppm);
}

static uint64_t draw_time(struct disk *disk, uint64_t mean)
{
    return mean == 0 ? 0 : mean / 2 + random_exponential(&disk->random, (mean + 1) / 2);
}

/* ---- reading and writing --------------------------------------------------------------------- */

bool disk_read_fails(struct disk *disk)
{
    task_spend(draw_time(disk, disk->faults.read_us));
    return strikes(disk, disk->faults.read_error_ppm);
}

/* As on a real disk, a direct transfer must be of whole sectors. */
static bool is_misaligned(const struct open_file *file, const void *data, size_t len, uint64_t at)
{
    return (file->file.flags & O_DIRECT) != 0 &&
           ((uintptr_t)data | len | at) % CONTENT_SECTOR_BYTES != 0;
}

static ssize_t read_at(struct open_file *file, void *ret_data, size_t len, uint64_t offset)
{
    if ((file->file.flags & O_ACCMODE) == O_WRONLY) return fail_with(EBADF);
    if (S_ISDIR(file->inode->mode)) return fail_with(EISDIR);
    if (is_misaligned(file, ret_data, len, offset)) return fail_with(EINVAL);
    if (disk_read_fails(file->inode->disk)) return fail_with(EIO);
    return (ssize_t)content_read(&file->inode->content, ret_data, len, offset);
}

static ssize_t write_at(struct open_file *file, const void *data, size_t len, uint64_t offset)
{
    struct disk *disk = file->inode->disk;

    if ((file->file.flags & O_ACCMODE) == O_RDONLY) return fail_with(EBADF);
    if (is_misaligned(file, data, len, offset)) return fail_with(EINVAL);
    if (strikes(disk, disk->faults.write_error_ppm)) return fail_with(EIO);
    const size_t written = tree_write(file->inode, data, len, offset, tree_blocks_free(disk));
    sim_hash_add(data, written);
    task_maybe_yield(); /* so that a process can die between any two writes */
    return written > 0 || len == 0 ? (ssize_t)written : fail_with(ENOSPC);
}

static ssize_t read_next(struct sim_file *any, void *ret_data, size_t len)
{
    struct open_file *file = (struct open_file *)any;
    const ssize_t got = read_at(file, ret_data, len, file->position);

    if (got > 0) file->position += (size_t)got;
    return got;
}

static ssize_t write_next(struct sim_file *any, const void *data, size_t len)
{
    struct open_file *file = (struct open_file *)any;

    if ((any->flags & O_APPEND) != 0) file->position = file->inode->content.size;
    const ssize_t written = write_at(file, data, len, file->position);
    if (written > 0) file->position += (size_t)written;
    return written;
}

ssize_t disk_read_at(int fd, void *ret_data, size_t len, off64_t offset)
{
    struct open_file *file = find(fd);

    return file != NULL ? read_at(file, ret_data, len, (uint64_t)offset) : -1;
}

static ssize_t write_part(int fd, const void *data, size_t len, off64_t offset)
{
    struct open_file *file = find(fd);

    return file != NULL ? write_at(file, data, len, (uint64_t)offset) : -1;
}

static ssize_t write_parts(int fd, const struct iovec *parts, int count, off64_t offset)
{
    ssize_t done = 0;

    for (int i = 0; i < count; i++) {
        const ssize_t written = write_part(fd, parts[i].iov_base, parts[i].iov_len, offset + done);

        if (written < 0) return done > 0 ? done : -1;
        done += written;
        if ((size_t)written < parts[i].iov_len) break;
    }
    return done;
}

off64_t disk_seek(int fd, off64_t offset, int whence)
{
    struct open_file *file = find(fd);

    if (file == NULL) return fail_with(errno == EBADF ? EBADF : ESPIPE);
    if (whence == SEEK_CUR) offset += (off64_t)file->position;
    if (whence == SEEK_END) offset += (off64_t)file->inode->content.size;
    if (offset < 0) return fail_with(EINVAL);
    file->position = (uint64_t)offset;
    return offset;
}

static int set_size(int fd, off64_t size)
{
    struct open_file *file = find(fd);

    if (file == NULL) return -1;
    if ((file->file.flags & O_ACCMODE) == O_RDONLY || size < 0) return fail_with(EINVAL);
    tree_truncate(file->inode, (uint64_t)size);
    return 0;
}

/* Returns the error number. As on ext4, what it got before the disk was full stays. */
static int allocate(int fd, off64_t offset, off64_t len)
{
    const struct open_file *opened = find(fd);

    if (opened == NULL || (opened->file.flags & O_ACCMODE) == O_RDONLY) return EBADF;
    struct inode *file = opened->inode;
    const size_t done =
        tree_write(file, NULL, (size_t)len, (uint64_t)offset, tree_blocks_free(file->disk));
    return done == (size_t)len ? 0 : ENOSPC;
}

/* ---- syncing and locking --------------------------------------------------------------------- */

/* A sync takes effect at some moment while it runs. So a power cut during it may keep or lose the
 * data, and it need not cover what another thread writes meanwhile. */
static int run_sync(int fd, bool is_of_all)
{
    struct inode *inode = disk_inode_of(fd);

    if (inode == NULL) return -1;
    struct disk *disk = inode->disk;
    const uint64_t time = draw_time(disk, disk->faults.sync_us);
    const uint64_t before = random_between(&disk->random, 0, time);
    task_spend(before);
    if (strikes(disk, disk->faults.sync_error_ppm)) return fail_with(EIO);
    if (disk_inode_of(fd) != inode)
        sim_fail("%s closes a file that another thread syncs", process_self()->name);
    if (is_of_all)
        tree_sync_all(disk);
    else
        tree_sync(inode);
    task_spend(time - before);
    return 0;
}

int disk_sync(int fd)
{
    return run_sync(fd, false);
}

static int sync_file_system(int fd)
{
    return run_sync(fd, true);
}

int disk_lock(int fd, int operation)
{
    struct open_file *file = find(fd);

    CHECK((operation & LOCK_EX) != 0);
    if (file == NULL) return -1;
    while (file->inode->locker != NULL && file->inode->locker != file) {
        if ((operation & LOCK_NB) != 0) return fail_with(EWOULDBLOCK);
        sim_sleep(LOCK_RETRY);
    }
    file->inode->locker = file;
    return 0;
}

/* ---- opening and closing --------------------------------------------------------------------- */

void disk_describe(struct stat64 *ret_status, const struct inode *inode)
{
    *ret_status = (struct stat64){
        .st_ino = inode->number,
        .st_mode = inode->mode,
        .st_nlink = inode->links,
        .st_size = (off64_t)inode->content.size,
        .st_blksize = CONTENT_BLOCK_BYTES,
        .st_blocks = (blkcnt64_t)(inode->content.blocks_used * CONTENT_BLOCK_BYTES / S_BLKSIZE),
        .st_mtim = clock_timespec_of(inode->modified),
    };
}

static void describe(const struct sim_file *file, struct stat64 *ret_status)
{
    disk_describe(ret_status, ((const struct open_file *)file)->inode);
}

static void close_file(struct sim_file *any)
{
    struct open_file *file = (struct open_file *)any;

    if (file->inode->locker == file) file->inode->locker = NULL;
    tree_close(file->inode);
    free(file);
}

static const struct file_kind open_file_kind = {.read = read_next,
                                                .write = write_next,
                                                .describe = describe,
                                                .close = close_file};

/* 0, or why these flags cannot open what is there. */
static int refusal_of(const struct inode *inode, int flags)
{
    if (inode == NULL) return (flags & O_CREAT) != 0 ? 0 : ENOENT;
    if ((flags & O_CREAT) != 0 && (flags & O_EXCL) != 0) return EEXIST;
    if (S_ISDIR(inode->mode)) return (flags & O_ACCMODE) != O_RDONLY ? EISDIR : 0;
    if ((flags & O_DIRECTORY) != 0) return ENOTDIR;
    return S_ISSOCK(inode->mode) ? ENXIO : 0;
}

static int open_at(int at, const char *path, int flags, mode_t mode)
{
    struct place place;

    CHECK((flags & O_DSYNC) == 0);
    if (disk_find(&place, at, path) != 0) return -1;
    if (refusal_of(place.inode, flags) != 0) return fail_with(refusal_of(place.inode, flags));
    struct open_file *file = sim_allocate(sizeof *file);
    file->inode = place.inode != NULL
                      ? place.inode
                      : tree_create(&place, S_IFREG | (mode & ~process_self()->umask));
    tree_open(file->inode);
    if ((flags & O_TRUNC) != 0) tree_truncate(file->inode, 0);
    return descriptor_add(process_self(), &file->file, &open_file_kind,
                          flags & (O_ACCMODE | O_APPEND | O_DIRECT | O_NONBLOCK));
}

int disk_open(const char *path, int flags, mode_t mode)
{
    return open_at(AT_FDCWD, path, flags, mode);
}

static int open_with_mode(const char *path, int flags, ...)
{
    va_list arguments;

    va_start(arguments, flags);
    const mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return disk_open(path, flags, mode);
}

static int open_at_with_mode(int at, const char *path, int flags, ...)
{
    va_list arguments;

    va_start(arguments, flags);
    const mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return open_at(at, path, flags, mode);
}

SIM_SEAM(fdatasync, disk_sync);
SIM_SEAM(flock, disk_lock);
SIM_SEAM(fsync, disk_sync);
SIM_SEAM(ftruncate64, set_size);
SIM_SEAM(lseek64, disk_seek);
SIM_SEAM(open64, open_with_mode);
SIM_SEAM(openat64, open_at_with_mode);
SIM_SEAM(posix_fallocate64, allocate);
SIM_SEAM(pread64, disk_read_at);
SIM_SEAM(pwrite64, write_part);
SIM_SEAM(pwritev64, write_parts);
SIM_SEAM(syncfs, sync_file_system);
