/* A verified run on disk. The file is named FIRST-LAST.run and never changes. The directory's label has the version.
 *
 *     entry for each pre-block, the newest first: offset u32 | length u32 | checksum 32
 *     the exporter.SubDag items
 *
 * A checksum is BLAKE2b-256 over the first committee's digest, the index (u64) and the item. */
#ifndef CONSENSUS_HISTORY_RUN_FILE_H
#define CONSENSUS_HISTORY_RUN_FILE_H

#include "common/rope.h"
#include "consensus/history/run.h"

#define RUN_FILE_VERSION 1u

/* False when this is not the name of a run file. */
bool run_file_range(struct range *ret, const char *name);

/* Durably. ERR_IO with a line. */
enum status run_file_write(const char *directory,
                           const struct digest *network,
                           const struct run *run,
                           struct error_line *error);

/* `certified`: with the pre-block's certificate, if it has one. With a line: ERR_NOT_FOUND when the file is gone,
 * ERR_CORRUPT, ERR_IO. */
enum status run_file_read(struct rope **ret,
                          const char *directory,
                          const struct digest *network,
                          struct range range,
                          uint64_t index,
                          bool certified,
                          struct error_line *error);

/* True when the file ends before its last item does. It reads only that item's entry. */
bool run_file_is_truncated(const char *directory, struct range range);

/* Allocated on disk. */
uint64_t run_file_bytes(const char *directory, struct range range);

void run_file_remove(const char *directory, struct range range);

/* Adds ".forked" to its name, so that no start finds it. */
void run_file_set_aside(const char *directory, struct range range);

#endif
