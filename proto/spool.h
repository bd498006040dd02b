/* A FIFO queue of bytes with bounded memory. What exceeds the memory limit goes to an unlinked file in $TMPDIR, or in
 * /var/tmp, which unlike /tmp is rarely a RAM disk. Only spool_clear releases space. */
#ifndef PROTO_SPOOL_H
#define PROTO_SPOOL_H

#include "common/format/format.h"

/* Set the two limits and zero the rest. */
struct spool {
    size_t memory_max;
    uint64_t disk_max; /* the file also takes at most half of the space that was free */

    uint8_t *memory; /* the first `memory_max` bytes */
    size_t capacity;
    bool has_file;
    int fd;
    uint64_t file_max;
    uint64_t written;
    uint64_t read;
};

/* Both return false with errno (EFBIG: the disk limit). After that only spool_clear may be called. */
bool spool_write(struct spool *spool, const void *data, size_t len);
bool spool_read(struct spool *spool, void *ret_data, size_t len);

void spool_clear(struct spool *spool);

const char *spool_directory(void);

#endif
