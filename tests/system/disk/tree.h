/* The files and directories of one disk, and the journal of the names that a power cut may undo. */
#ifndef TESTS_SYSTEM_DISK_TREE_H
#define TESTS_SYSTEM_DISK_TREE_H

#include <limits.h>
#include <sys/stat.h>

#include "tests/system/disk/content.h"
#include "tests/system/disk/disk.h"

/* Older changes are durable, as a real journal has a limited size too. */
#define TREE_JOURNAL_MAX 256u

struct entry {
    char *name;
    struct inode *inode;
};

struct inode {
    struct disk *disk;
    uint64_t number;
    mode_t mode;
    uint64_t modified;   /* by the wall clock */
    uint32_t links;      /* entries that name it: 0 or 1 */
    uint32_t opens;      /* descriptors. Its blocks are in use while it has links or opens. */
    uint32_t references; /* links, opens, and mentions in the journal */
    const void *locker;  /* the open file that holds its flock */

    struct content content; /* of a file */

    struct inode *parent;  /* of a directory */
    struct entry *entries; /* of a directory, sorted by name */
    size_t entries_count;
};

/* A name in a directory, which may not exist yet. */
struct place {
    struct inode *directory;
    char name[NAME_MAX + 1];
    struct inode *inode; /* NULL: nothing has that name */
};

struct change;

struct disk {
    uint64_t size;
    uint64_t blocks_used;
    struct sim_disk_faults faults;
    struct random random;
    struct inode *root;
    uint64_t inodes_count;
    struct change *journal[TREE_JOURNAL_MAX];
    size_t journal_count;
};

struct disk *tree_new_disk(const char *name, uint64_t size);

/* Follows a path from a directory. Returns 0, or the errno of a directory on the way. */
int tree_find(struct place *ret_place, struct inode *from, const char *path);

/* The path of a place, for the caller to free. */
char *tree_path_of(const struct place *place);

/* Each of these is one entry of the journal. A directory that is removed or replaced is empty. */
struct inode *tree_create(const struct place *place, mode_t mode);
void tree_remove(const struct place *place);
void tree_rename(const struct place *from, const struct place *to);

void tree_open(struct inode *inode);
void tree_close(struct inode *inode);

/* As the functions of content.h, but they keep the disk's account of blocks. */
uint64_t tree_blocks_free(const struct disk *disk);
size_t tree_write(struct inode *file,
                  const void *data,
                  size_t len,
                  uint64_t offset,
                  uint64_t blocks_free);
void tree_truncate(struct inode *file, uint64_t size);

/* Makes a file's content or a directory's names durable, or everything. */
void tree_sync(struct inode *inode);
void tree_sync_all(struct disk *disk);

/* No file may be open. */
void tree_cut_power(struct disk *disk);

/* inspect.c: sim_disk_write for any disk. */
void tree_write_file(struct disk *disk, const char *path, struct bytes content);

#endif
