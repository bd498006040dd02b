/* Calls that list directories. The order of the names is random, as no program may rely on one. */
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/disk/calls.h"

/* The C library's DIR. */
struct __dirstream { /* NOLINT: <dirent.h> names it */
    int fd;
    struct dirent64 *entries;
    size_t count;
    size_t position;
};

typedef int entry_order(const struct dirent64 **a, const struct dirent64 **b);

static void add_entry(DIR *directory, const char *name, struct inode *inode)
{
    const size_t at = random_below(&inode->disk->random, directory->count + 1);
    struct dirent64 *entry = &directory->entries[at];

    directory->entries[directory->count++] = *entry;
    entry->d_ino = inode->number;
    entry->d_type = (unsigned char)IFTODT(inode->mode);
    (void)snprintf(entry->d_name, sizeof entry->d_name, "%s", name);
}

static void rewind_directory(DIR *directory)
{
    struct inode *inode = disk_inode_of(directory->fd);

    free(directory->entries);
    directory->entries = sim_allocate((inode->entries_count + 2) * sizeof *directory->entries);
    directory->count = directory->position = 0;
    add_entry(directory, ".", inode);
    add_entry(directory, "..", inode->links > 0 ? inode->parent : inode);
    for (size_t i = 0; i < inode->entries_count; i++)
        add_entry(directory, inode->entries[i].name, inode->entries[i].inode);
}

static DIR *list_descriptor(int fd)
{
    if (disk_inode_of(fd) == NULL) return NULL;
    DIR *directory = sim_allocate(sizeof *directory);
    directory->fd = fd;
    rewind_directory(directory);
    return directory;
}

DIR *disk_open_directory(const char *path)
{
    const int fd = disk_open(path, O_RDONLY | O_DIRECTORY, 0);

    return fd >= 0 ? list_descriptor(fd) : NULL;
}

struct dirent64 *disk_read_directory(DIR *directory)
{
    return directory->position < directory->count ? &directory->entries[directory->position++]
                                                  : NULL;
}

static int descriptor_of(DIR *directory)
{
    return directory->fd;
}

int disk_close_directory(DIR *directory)
{
    const int fd = directory->fd;

    free(directory->entries);
    free(directory);
    return descriptor_close(fd);
}

static int compare_entries(const void *a, const void *b, void *order)
{
    const struct dirent64 *first = *(struct dirent64 *const *)a;
    const struct dirent64 *second = *(struct dirent64 *const *)b;

    return (*(entry_order **)order)(&first, &second);
}

static int scan(const char *path,
                struct dirent64 ***ret_entries,
                int (*accepts)(const struct dirent64 *entry),
                entry_order *order)
{
    DIR *directory = disk_open_directory(path);
    size_t count = 0;

    if (directory == NULL) return -1;
    struct dirent64 **entries = sim_allocate(directory->count * sizeof(struct dirent64 *));
    for (const struct dirent64 *entry; (entry = disk_read_directory(directory)) != NULL;) {
        if (accepts != NULL && !accepts(entry)) continue;
        entries[count] = sim_allocate(sizeof *entry);
        *entries[count++] = *entry;
    }
    (void)disk_close_directory(directory);
    qsort_r(entries, count, sizeof(struct dirent64 *), compare_entries, &order);
    *ret_entries = entries;
    return (int)count;
}

/* Only depth first, which is how programs remove a tree. */
static int walk(const char *path, __nftw64_func_t visit, int descriptors, int flags)
{
    const char *slash = strrchr(path, '/');
    struct FTW position = {.base = slash != NULL ? (int)(slash + 1 - path) : 0};
    struct stat64 status;
    int result = 0;

    CHECK((flags & FTW_DEPTH) != 0);
    if (disk_stat(path, &status) != 0) return -1;
    if (!S_ISDIR(status.st_mode)) return visit(path, &status, FTW_F, &position);
    DIR *directory = disk_open_directory(path);
    for (const struct dirent64 *entry; result == 0 && (entry = disk_read_directory(directory));) {
        char *below;

        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        CHECK(asprintf(&below, "%s/%s", path, entry->d_name) > 0);
        result = walk(below, visit, descriptors, flags);
        free(below);
    }
    (void)disk_close_directory(directory);
    return result != 0 ? result : visit(path, &status, FTW_DP, &position);
}

SIM_SEAM(closedir, disk_close_directory);
SIM_SEAM(dirfd, descriptor_of);
SIM_SEAM(fdopendir, list_descriptor);
SIM_SEAM(nftw64, walk);
SIM_SEAM(opendir, disk_open_directory);
SIM_SEAM(readdir64, disk_read_directory);
SIM_SEAM(rewinddir, rewind_directory);
SIM_SEAM(scandir64, scan);
