/* RocksDB's log format, in which every file of a simulated database is written. A member's store
 * reads the write-ahead log itself (consensus/store/meta_tail.h), so the bytes must be the real ones.
 *
 * A file consists of blocks of 32 KiB. A record is cut into pieces that each fit into a block:
 *
 *     masked CRC-32C u32 | length u16 | whole, first, middle or last u8 | bytes */
#ifndef TESTS_SYSTEM_DISK_ROCKSDB_LOG_H
#define TESTS_SYSTEM_DISK_ROCKSDB_LOG_H

#include "common/format/base.h"

/* Growing bytes. All zero is empty. */
struct pile {
    uint8_t *data;
    size_t len;
    size_t capacity;
};

void pile_add(struct pile *pile, const void *data, size_t len);
struct bytes pile_bytes(const struct pile *pile);

/* Adds the bytes that append a record to a file of `size` bytes. */
void log_encode(struct pile *out, uint64_t size, struct bytes record);

enum log_end {
    LOG_WHOLE,
    LOG_CUT_OFF, /* in the last record */
    LOG_DAMAGED,
};

/* Visits each record before the first that is not whole. */
enum log_end log_decode(struct bytes file, void (*visit)(void *, struct bytes), void *argument);

#endif
