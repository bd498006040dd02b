#include "tests/system/disk/tree.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define DEFAULT_SYNC_US 500u

/* What one name meant before a change. */
struct old_name {
    struct inode *directory;
    char *name;
    struct inode *inode; /* NULL: nothing */
};

/* A rename changes two names at once. */
struct change {
    struct old_name names[2];
    size_t count;
};

/* ---- inodes ---------------------------------------------------------------------------------- */

static struct inode *inode_new(struct disk *disk, mode_t mode)
{
    struct inode *inode = sim_allocate(sizeof *inode);

    inode->disk = disk;
    inode->number = ++disk->inodes_count;
    inode->mode = mode;
    inode->modified = sim_clock_us(CLOCK_REALTIME);
    return inode;
}

static uint64_t blocks_charged(const struct inode *inode)
{
    return inode->links + inode->opens > 0 ? inode->content.blocks_used : 0;
}

static struct inode *retain(struct inode *inode)
{
    if (inode != NULL) inode->references++;
    return inode;
}

static void release(struct inode *inode);

/* `counter` is the inode's links or opens. */
static void count_up(struct inode *inode, uint32_t *counter)
{
    inode->disk->blocks_used -= blocks_charged(inode);
    ++*counter;
    inode->disk->blocks_used += blocks_charged(retain(inode));
}

static void count_down(struct inode *inode, uint32_t *counter)
{
    inode->disk->blocks_used -= blocks_charged(inode);
    --*counter;
    inode->disk->blocks_used += blocks_charged(inode);
    release(inode);
}

/* A directory still has entries if a power cut has undone its creation. */
static void release(struct inode *inode)
{
    if (inode == NULL || --inode->references > 0) return;
    for (size_t i = 0; i < inode->entries_count; i++) {
        count_down(inode->entries[i].inode, &inode->entries[i].inode->links);
        free(inode->entries[i].name);
    }
    content_close(&inode->content);
    free(inode->entries);
    free(inode);
}

void tree_open(struct inode *inode)
{
    count_up(inode, &inode->opens);
}

void tree_close(struct inode *inode)
{
    count_down(inode, &inode->opens);
}

struct disk *tree_new_disk(const char *name, uint64_t size)
{
    struct disk *disk = sim_allocate(sizeof *disk);
    char purpose[256];

    (void)snprintf(purpose, sizeof purpose, "disk of %s", name);
    disk->size = size;
    disk->faults.sync_us = DEFAULT_SYNC_US;
    disk->random = sim_random(purpose);
    disk->root = inode_new(disk, S_IFDIR | 0755);
    disk->root->parent = disk->root;
    count_up(disk->root, &disk->root->links);
    return disk;
}

/* ---- contents -------------------------------------------------------------------------------- */

uint64_t tree_blocks_free(const struct disk *disk)
{
    return u64_minus(disk->size / CONTENT_BLOCK_BYTES, disk->blocks_used);
}

size_t tree_write(struct inode *file,
                  const void *data,
                  size_t len,
                  uint64_t offset,
                  uint64_t blocks_free)
{
    file->disk->blocks_used -= blocks_charged(file);
    const size_t written = content_write(&file->content, data, len, offset, blocks_free);
    file->disk->blocks_used += blocks_charged(file);
    file->modified = sim_clock_us(CLOCK_REALTIME);
    return written;
}

void tree_truncate(struct inode *file, uint64_t size)
{
    file->disk->blocks_used -= blocks_charged(file);
    content_truncate(&file->content, size);
    file->disk->blocks_used += blocks_charged(file);
    file->modified = sim_clock_us(CLOCK_REALTIME);
}

/* ---- directories ----------------------------------------------------------------------------- */

/* The position of the first entry whose name is not lower. */
static size_t seek(const struct inode *directory, const char *name)
{
    size_t low = 0, high = directory->entries_count;

    while (low < high) {
        const size_t middle = (low + high) / 2;

        if (strcmp(directory->entries[middle].name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct inode *look_up(struct inode *directory, const char *name)
{
    const size_t at = seek(directory, name);

    if (strcmp(name, ".") == 0) return directory;
    if (strcmp(name, "..") == 0) return directory->parent;
    if (at == directory->entries_count || strcmp(directory->entries[at].name, name) != 0)
        return NULL;
    return directory->entries[at].inode;
}

/* With NULL for `inode`, it removes the name. */
static void bind_name(struct inode *directory, const char *name, struct inode *inode)
{
    struct inode *old = look_up(directory, name);
    const size_t at = seek(directory, name);

    if (old != NULL) {
        free(directory->entries[at].name);
        memmove(directory->entries + at, directory->entries + at + 1,
                (--directory->entries_count - at) * sizeof *directory->entries);
    }
    if (inode != NULL) {
        directory->entries = reallocarray(directory->entries, directory->entries_count + 1,
                                          sizeof *directory->entries);
        CHECK(directory->entries != NULL);
        memmove(directory->entries + at + 1, directory->entries + at,
                (directory->entries_count++ - at) * sizeof *directory->entries);
        directory->entries[at] = (struct entry){strdup(name), inode};
        inode->parent = directory;
        count_up(inode, &inode->links);
    }
    if (old != NULL) count_down(old, &old->links);
}

int tree_find(struct place *ret_place, struct inode *from, const char *path)
{
    if (path[0] == '\0') return ENOENT;
    if (path[0] == '/') from = from->disk->root;
    *ret_place = (struct place){.directory = from, .name = ".", .inode = from};
    for (size_t len; *(path += strspn(path, "/")) != '\0'; path += len) {
        len = strcspn(path, "/");
        if (ret_place->inode == NULL) return ENOENT;
        if (!S_ISDIR(ret_place->inode->mode)) return ENOTDIR;
        if (len > NAME_MAX) return ENAMETOOLONG;
        ret_place->directory = ret_place->inode;
        memcpy(ret_place->name, path, len);
        ret_place->name[len] = '\0';
        ret_place->inode = look_up(ret_place->directory, ret_place->name);
    }
    return 0;
}

static char *path_of(const struct inode *inode)
{
    const struct entry *entry = inode->parent->entries;
    char *path;

    if (inode == inode->disk->root) return strdup("");
    while (entry->inode != inode)
        entry++;
    char *above = path_of(inode->parent);
    CHECK(asprintf(&path, "%s/%s", above, entry->name) > 0);
    free(above);
    return path;
}

char *tree_path_of(const struct place *place)
{
    return place->inode == place->inode->disk->root ? strdup("/") : path_of(place->inode);
}

/* ---- the journal ----------------------------------------------------------------------------- */

/* The change can no longer be undone. */
static void forget(struct disk *disk, size_t at)
{
    struct change *change = disk->journal[at];

    memmove(disk->journal + at, disk->journal + at + 1,
            (--disk->journal_count - at) * sizeof(struct change *));
    for (size_t i = 0; i < change->count; i++) {
        release(change->names[i].inode);
        release(change->names[i].directory);
        free(change->names[i].name);
    }
    free(change);
}

static struct change *begin_change(struct disk *disk)
{
    if (disk->journal_count == TREE_JOURNAL_MAX) forget(disk, 0);
    return disk->journal[disk->journal_count++] = sim_allocate(sizeof(struct change));
}

static void change_name(struct change *change, const struct place *place, struct inode *inode)
{
    change->names[change->count++] =
        (struct old_name){retain(place->directory), strdup(place->name), retain(place->inode)};
    bind_name(place->directory, place->name, inode);
}

struct inode *tree_create(const struct place *place, mode_t mode)
{
    struct inode *inode = inode_new(place->directory->disk, mode);

    change_name(begin_change(inode->disk), place, inode);
    return inode;
}

void tree_remove(const struct place *place)
{
    change_name(begin_change(place->directory->disk), place, NULL);
}

void tree_rename(const struct place *from, const struct place *to)
{
    struct change *change = begin_change(from->directory->disk);

    change_name(change, from, NULL);
    change_name(change, to, from->inode);
}

static bool has(const struct inode *const *set, size_t count, const struct inode *inode)
{
    for (size_t i = 0; i < count; i++) {
        if (set[i] == inode) return true;
    }
    return false;
}

/* A rename between two directories is atomic, so it brings the earlier changes of both with it. */
static void sync_directory(const struct inode *directory)
{
    struct disk *disk = directory->disk;
    const struct inode *synced[1 + TREE_JOURNAL_MAX] = {directory};
    size_t count = 1;

    for (size_t at = disk->journal_count; at-- > 0;) {
        const struct change *change = disk->journal[at];
        const struct inode *first = change->names[0].directory;
        const struct inode *last = change->names[change->count - 1].directory;
        const bool has_first = has(synced, count, first), has_last = has(synced, count, last);

        if (has_first != has_last) synced[count++] = has_first ? last : first;
        if (has_first || has_last) forget(disk, at);
    }
}

void tree_sync(struct inode *inode)
{
    if (S_ISDIR(inode->mode))
        sync_directory(inode);
    else
        content_sync(&inode->content);
}

static void for_each_file(struct inode *inode, void (*visit)(struct inode *file))
{
    if (S_ISREG(inode->mode)) visit(inode);
    for (size_t i = 0; i < inode->entries_count; i++)
        for_each_file(inode->entries[i].inode, visit);
}

static void forget_all(struct disk *disk)
{
    while (disk->journal_count > 0)
        forget(disk, disk->journal_count - 1);
}

void tree_sync_all(struct disk *disk)
{
    forget_all(disk);
    for_each_file(disk->root, tree_sync);
}

static void cut_power_of(struct inode *file)
{
    file->disk->blocks_used -= blocks_charged(file);
    content_cut_power(&file->content, &file->disk->random);
    file->disk->blocks_used += blocks_charged(file);
}

void tree_cut_power(struct disk *disk)
{
    const size_t kept = random_between(&disk->random, 0, disk->journal_count);

    for (size_t at = disk->journal_count; at-- > kept;) {
        const struct change *change = disk->journal[at];

        for (size_t i = change->count; i-- > 0;)
            bind_name(change->names[i].directory, change->names[i].name, change->names[i].inode);
    }
    forget_all(disk);
    for_each_file(disk->root, cut_power_of);
}
