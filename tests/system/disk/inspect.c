/* What the test does to a disk from outside. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/disk/tree.h"
#include "tests/system/machine/host.h"

static struct inode *find(struct disk *disk, const char *path)
{
    struct place place;

    return tree_find(&place, disk->root, path) == 0 ? place.inode : NULL;
}

static struct inode *find_file(struct sim_host *host, const char *path)
{
    struct inode *inode = find(host->disk, path);

    return inode != NULL && S_ISREG(inode->mode) ? inode : NULL;
}

static struct place place_in(struct inode *directory, const char *name)
{
    struct place place;

    CHECK(tree_find(&place, directory, name) == 0);
    return place;
}

/* ---- looking --------------------------------------------------------------------------------- */

struct sim_disk_faults *sim_disk_faults(struct sim_host *host)
{
    return &host->disk->faults;
}

void sim_disk_resize(struct sim_host *host, uint64_t bytes)
{
    host->disk->size = bytes;
}

uint64_t sim_disk_size(struct sim_host *host)
{
    return host->disk->size;
}

static uint64_t blocks_below(const struct inode *inode)
{
    uint64_t blocks = inode->content.blocks_used;

    for (size_t i = 0; i < inode->entries_count; i++)
        blocks += blocks_below(inode->entries[i].inode);
    return blocks;
}

uint64_t sim_disk_used(struct sim_host *host, const char *path)
{
    const struct inode *inode = find(host->disk, path);

    if (inode == NULL) return 0;
    return CONTENT_BLOCK_BYTES *
           (inode == host->disk->root ? host->disk->blocks_used : blocks_below(inode));
}

bool sim_disk_exists(struct sim_host *host, const char *path)
{
    return find(host->disk, path) != NULL;
}

static char *read_whole(const struct inode *file)
{
    char *data = sim_allocate(file->content.size + 1);

    (void)content_read(&file->content, data, file->content.size, 0);
    return data;
}

char *sim_disk_read(struct sim_host *host, size_t *ret_len, const char *path)
{
    const struct inode *file = find_file(host, path);

    if (file == NULL) return NULL;
    if (ret_len != NULL) *ret_len = file->content.size;
    return read_whole(file);
}

void sim_disk_walk(struct sim_host *host, const char *path, sim_disk_visitor *visit, void *argument)
{
    const struct inode *inode = find(host->disk, path);

    if (inode != NULL && S_ISREG(inode->mode)) {
        visit(argument, path, inode->content.size);
        return;
    }
    for (size_t i = 0; inode != NULL && i < inode->entries_count; i++) {
        char *below;

        CHECK(asprintf(&below, "%s/%s", strcmp(path, "/") == 0 ? "" : path,
                       inode->entries[i].name) > 0);
        sim_disk_walk(host, below, visit, argument);
        free(below);
    }
}

/* ---- changing -------------------------------------------------------------------------------- */

static struct inode *create(const struct place *place, mode_t mode)
{
    struct inode *inode = tree_create(place, mode);

    tree_sync(place->directory);
    return inode;
}

static void remove_below(const struct place *place)
{
    struct inode *inode = place->inode;

    while (inode->entries_count > 0) {
        const struct place below = place_in(inode, inode->entries[inode->entries_count - 1].name);

        remove_below(&below);
    }
    if (inode == inode->disk->root) return;
    tree_remove(place);
    tree_sync(place->directory);
}

/* Creates the directories above the path. */
static struct place make_way(struct disk *disk, const char *path)
{
    for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        char *above = strndup(path, (size_t)(slash - path));
        const struct place place = place_in(disk->root, above);

        if (place.inode == NULL) (void)create(&place, S_IFDIR | 0755);
        free(above);
    }
    return place_in(disk->root, path);
}

static void fill(struct inode *file, struct bytes content)
{
    (void)tree_write(file, content.data, content.len, 0, UINT64_MAX);
    tree_sync(file);
}

void tree_write_file(struct disk *disk, const char *path, struct bytes content)
{
    const struct place place = make_way(disk, path);

    fill(create(&place, S_IFREG | 0600), content);
}

void sim_disk_write(struct sim_host *host, const char *path, struct bytes content)
{
    tree_write_file(host->disk, path, content);
}

void sim_disk_make_directory(struct sim_host *host, const char *path)
{
    const struct place place = make_way(host->disk, path);

    if (place.inode == NULL) (void)create(&place, S_IFDIR | 0755);
}

bool sim_disk_remove(struct sim_host *host, const char *path)
{
    if (!sim_disk_exists(host, path)) return false;
    const struct place place = place_in(host->disk->root, path);
    remove_below(&place);
    return true;
}

static void copy_below(const struct place *to, const struct inode *from)
{
    struct inode *copy = create(to, from->mode);
    char *data = read_whole(from);

    fill(copy, (struct bytes){(const uint8_t *)data, from->content.size});
    free(data);
    for (size_t i = 0; i < from->entries_count; i++) {
        const struct place below = place_in(copy, from->entries[i].name);

        copy_below(&below, from->entries[i].inode);
    }
}

bool sim_disk_copy(struct sim_host *to,
                   const char *to_path,
                   struct sim_host *from,
                   const char *from_path)
{
    const struct inode *source = find(from->disk, from_path);

    if (source == NULL) return false;
    if (source == find(to->disk, to_path)) return true;
    (void)sim_disk_remove(to, to_path);
    const struct place place = make_way(to->disk, to_path);
    copy_below(&place, source);
    return true;
}

bool sim_disk_corrupt(struct sim_host *host, const char *path, uint64_t offset)
{
    struct inode *file = find_file(host, path);

    if (file == NULL || offset >= file->content.size) return false;
    (void)tree_write(file, NULL, 1, offset, UINT64_MAX); /* a hole has no bit to invert */
    content_corrupt(&file->content, offset);
    return true;
}
