/* The file system of a simulated host, as the test sees it. Programs see it through the C library
 * and RocksDB's C API.
 *
 * A power cut keeps what POSIX promises, and any part of the rest:
 *   - Of a file, the bytes and the size at its last fsync or fdatasync stay. Each sector that was
 *     written since holds its old or its new content.
 *   - Of a directory, the names at its last fsync stay. Later changes of names stay up to some point
 *     in their order, as in a journal. A rename is atomic.
 *
 * Paths are absolute. The functions here take no simulated time, ignore the faults and the size
 * limit, and their changes are durable at once. */
#ifndef TESTS_SYSTEM_DISK_DISK_H
#define TESTS_SYSTEM_DISK_DISK_H

#include "tests/system/machine/machine.h"

struct sim_disk_faults {
    uint64_t sync_us;         /* mean time of a sync; 500 at first */
    uint64_t read_us;         /* mean time of a read of a file or of a table's row; 0 at first */
    uint32_t read_error_ppm;  /* reads that fail with EIO, in a million */
    uint32_t write_error_ppm; /* the same for writes */
    uint32_t sync_error_ppm;  /* and for syncs, which then make nothing durable */
    uint64_t memtable_bytes; /* a table flushes at this size at the latest; 0: as its options say */
};

/* Change the fields at any time. */
struct sim_disk_faults *sim_disk_faults(struct sim_host *host);

/* A write that needs more than the size fails with ENOSPC. Files use whole blocks of 4 KiB. */
void sim_disk_resize(struct sim_host *host, uint64_t bytes);
uint64_t sim_disk_size(struct sim_host *host);

/* The bytes that the file, or all below the directory, uses. "/" also counts files that are deleted
 * but still open. 0 if the path does not exist. */
uint64_t sim_disk_used(struct sim_host *host, const char *path);

/* Creates or replaces a file with mode 0600, and creates the directories above it. */
void sim_disk_write(struct sim_host *host, const char *path, struct bytes content);
void sim_disk_make_directory(struct sim_host *host, const char *path);

/* A copy of the file with a NUL after it, for the caller to free. NULL if there is no such file.
 * `ret_len` may be NULL. */
char *sim_disk_read(struct sim_host *host, size_t *ret_len, const char *path);
bool sim_disk_exists(struct sim_host *host, const char *path);

/* As `rm -rf` and `cp -a`. The copy replaces `to_path`. False if the source does not exist. */
bool sim_disk_remove(struct sim_host *host, const char *path);
bool sim_disk_copy(struct sim_host *to,
                   const char *to_path,
                   struct sim_host *from,
                   const char *from_path);

/* Calls `visit` for each file at or below the path, in the order of the names. */
typedef void sim_disk_visitor(void *argument, const char *path, uint64_t size);
void sim_disk_walk(struct sim_host *host,
                   const char *path,
                   sim_disk_visitor *visit,
                   void *argument);

/* Inverts one bit of the byte at `offset`. False if the file has no such byte. */
bool sim_disk_corrupt(struct sim_host *host, const char *path, uint64_t offset);

#endif
