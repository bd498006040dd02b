#include "tests/system/disk/content.h"

#include <stdlib.h>

/* Each pointer is NULL for a hole, `zeros` for a block that is only allocated, or the block's own
 * memory. The two are equal unless the block changed since the last sync. */
struct block {
    uint8_t *current;
    uint8_t *synced;
};

/* Which of the sectors that changed reach the medium before the power fails. */
enum loss { LOSE_ALL, LOSE_NONE, LOSE_THE_END, LOSE_ANY, LOSSES };

static uint8_t zeros[CONTENT_BLOCK_BYTES];

static size_t blocks_for(uint64_t bytes)
{
    return (bytes + CONTENT_BLOCK_BYTES - 1) / CONTENT_BLOCK_BYTES;
}

static const uint8_t *bytes_of(const uint8_t *memory)
{
    return memory != NULL ? memory : zeros;
}

static void release(uint8_t *memory)
{
    if (memory != zeros) free(memory);
}

/* The block, which now counts as changed. */
static struct block *touch(struct content *content, size_t index)
{
    if (index >= content->blocks_count) {
        const size_t count = 2 * index + 1;

        content->blocks = reallocarray(content->blocks, count, sizeof *content->blocks);
        CHECK(content->blocks != NULL);
        memset(content->blocks + content->blocks_count, 0,
               (count - content->blocks_count) * sizeof *content->blocks);
        content->blocks_count = count;
    }
    if (content->changed_end == 0 || index < content->changed_begin) content->changed_begin = index;
    content->changed_end = u64_max(content->changed_end, index + 1);
    return &content->blocks[index];
}

static void replace(struct content *content, struct block *block, uint8_t *memory)
{
    content->blocks_used -= block->current != NULL;
    content->blocks_used += memory != NULL;
    if (block->current != block->synced) release(block->current);
    block->current = memory;
}

/* The block's current bytes, in memory that it shares with nothing. */
static uint8_t *make_writable(struct content *content, size_t index)
{
    struct block *block = touch(content, index);

    if (bytes_of(block->current) == zeros || block->current == block->synced) {
        uint8_t *copy = malloc(CONTENT_BLOCK_BYTES);

        CHECK(copy != NULL);
        memcpy(copy, bytes_of(block->current), CONTENT_BLOCK_BYTES);
        replace(content, block, copy);
    }
    return block->current;
}

static const uint8_t *current_of(const struct content *content, size_t index)
{
    return index < content->blocks_count ? content->blocks[index].current : NULL;
}

size_t content_read(const struct content *content, void *ret_data, size_t len, uint64_t offset)
{
    len = u64_min(len, u64_minus(content->size, offset));
    for (size_t done = 0, count; done < len; done += count) {
        const size_t index = (offset + done) / CONTENT_BLOCK_BYTES;
        const size_t skip = (offset + done) % CONTENT_BLOCK_BYTES;

        count = u64_min(len - done, CONTENT_BLOCK_BYTES - skip);
        memcpy((uint8_t *)ret_data + done, bytes_of(current_of(content, index)) + skip, count);
    }
    return len;
}

size_t content_write(struct content *content,
                     const void *data,
                     size_t len,
                     uint64_t offset,
                     uint64_t blocks_free)
{
    size_t done = 0;

    for (size_t count; done < len; done += count) {
        const size_t index = (offset + done) / CONTENT_BLOCK_BYTES;
        const size_t skip = (offset + done) % CONTENT_BLOCK_BYTES;
        const bool is_hole = current_of(content, index) == NULL;

        if (is_hole && blocks_free-- == 0) break;
        count = u64_min(len - done, CONTENT_BLOCK_BYTES - skip);
        if (data != NULL)
            memcpy(make_writable(content, index) + skip, (const uint8_t *)data + done, count);
        else if (is_hole)
            replace(content, touch(content, index), zeros);
    }
    if (done > 0) content->size = u64_max(content->size, offset + done);
    return done;
}

static void clear_from(struct content *content, uint64_t offset)
{
    const size_t last = offset / CONTENT_BLOCK_BYTES, kept = offset % CONTENT_BLOCK_BYTES;

    if (kept > 0 && current_of(content, last) != NULL)
        memset(make_writable(content, last) + kept, 0, CONTENT_BLOCK_BYTES - kept);
    for (size_t index = blocks_for(offset); index < content->blocks_count; index++) {
        if (content->blocks[index].current != NULL) replace(content, touch(content, index), NULL);
    }
}

void content_truncate(struct content *content, uint64_t size)
{
    if (size < content->size) clear_from(content, size);
    content->size = size;
}

void content_sync(struct content *content)
{
    for (size_t index = content->changed_begin; index < content->changed_end; index++) {
        struct block *block = &content->blocks[index];

        if (block->synced != block->current) release(block->synced);
        block->synced = block->current;
    }
    content->changed_begin = content->changed_end = 0;
    content->synced_size = content->size;
}

/* Puts back the sectors from `lost_from` on, and each other one with a chance of `lost_ppm`. */
static void lose_sectors(struct content *content,
                         size_t index,
                         uint64_t lost_from,
                         uint32_t lost_ppm,
                         struct random *random)
{
    struct block *block = &content->blocks[index];
    const uint64_t begin = index * CONTENT_BLOCK_BYTES;

    if (block->current == block->synced) return;
    if (begin >= lost_from) {
        replace(content, block, block->synced);
        return;
    }
    for (size_t at = 0; at < CONTENT_BLOCK_BYTES; at += CONTENT_SECTOR_BYTES) {
        if (begin + at >= lost_from || random_chance(random, lost_ppm))
            memcpy(make_writable(content, index) + at, bytes_of(block->synced) + at,
                   CONTENT_SECTOR_BYTES);
    }
}

void content_cut_power(struct content *content, struct random *random)
{
    if (content->changed_end == 0 && content->size == content->synced_size) return;
    const enum loss loss = (enum loss)random_below(random, LOSSES);
    const uint64_t somewhere = random_between(random, content->changed_begin * CONTENT_BLOCK_BYTES,
                                              content->changed_end * CONTENT_BLOCK_BYTES);
    const uint64_t lost_from = loss == LOSE_ALL ? 0 : loss == LOSE_THE_END ? somewhere : UINT64_MAX;
    const uint64_t sizes[] = {content->synced_size, content->size,
                              random_between(random, u64_min(content->synced_size, content->size),
                                             u64_max(content->synced_size, content->size))};

    for (size_t index = content->changed_begin; index < content->changed_end; index++)
        lose_sectors(content, index, lost_from, loss == LOSE_ANY ? 500000 : 0, random);
    /* The size reaches the medium independently of the data. */
    content->size = sizes[random_below(random, sizeof sizes / sizeof sizes[0])];
    clear_from(content, content->size);
    content_sync(content);
}

void content_corrupt(struct content *content, uint64_t offset)
{
    const size_t index = offset / CONTENT_BLOCK_BYTES;
    struct block *block = touch(content, index);
    const bool is_synced = block->current == block->synced;

    make_writable(content, index)[offset % CONTENT_BLOCK_BYTES] ^= 1;
    if (!is_synced) return;
    release(block->synced);
    block->synced = block->current;
}

void content_close(struct content *content)
{
    clear_from(content, 0);
    content_sync(content);
    free(content->blocks);
    *content = (struct content){0};
}
