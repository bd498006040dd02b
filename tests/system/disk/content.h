/* The bytes of one file: what a read returns now, and what a power cut must keep. */
#ifndef TESTS_SYSTEM_DISK_CONTENT_H
#define TESTS_SYSTEM_DISK_CONTENT_H

#include "common/format/base.h"
#include "tests/sim/random.h"

#define CONTENT_BLOCK_BYTES  4096u
#define CONTENT_SECTOR_BYTES 512u

struct block;

/* All zero is an empty file. The bytes from `size` on are zero. */
struct content {
    uint64_t size;
    uint64_t synced_size;
    uint64_t blocks_used;
    struct block *blocks;
    size_t blocks_count;
    size_t changed_begin; /* every block that changed since the last sync is in this range */
    size_t changed_end;
};

size_t content_read(const struct content *content, void *ret_data, size_t len, uint64_t offset);

/* Stops at the block for which it would need more than `blocks_free` new ones, and returns the
 * bytes that it wrote. With NULL for `data`, it only allocates the blocks. */
size_t content_write(struct content *content,
                     const void *data,
                     size_t len,
                     uint64_t offset,
                     uint64_t blocks_free);
void content_truncate(struct content *content, uint64_t size);
void content_sync(struct content *content);

/* Loses some, all or none of what changed since the last sync. */
void content_cut_power(struct content *content, struct random *random);

/* Inverts a bit on the medium. */
void content_corrupt(struct content *content, uint64_t offset);
void content_close(struct content *content);

#endif
