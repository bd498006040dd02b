/* How far an archive is published: the file ipfs.json in its directory.
 *
 *     {"version": 1, "last": 120, "skipped": 0, "root": HEX} */
#ifndef OBSERVER_IPFS_PROGRESS_H
#define OBSERVER_IPFS_PROGRESS_H

#include "common/config/config.h"

struct progress {
    uint64_t last;      /* the last pre-block that is pinned; 0: none */
    uint64_t skipped;   /* earlier ones that the archive did not have */
    struct digest root; /* of the upload that ended with `last` */
};

/* A missing file gives zeros. Errors come with a line. */
enum status progress_read(struct progress *ret, const char *directory, struct error_line *error);

/* Durably. ERR_IO with a line. */
enum status progress_write(const struct progress *progress,
                           const char *directory,
                           struct error_line *error);

#endif
