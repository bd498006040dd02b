/* How far an archive is published: the file ipfs.json in its directory.
 *
 *     {"version": 2, "last": 120, "skipped": 0, "root": HEX, "closed": 3, "uploads": 33, "pages": 700, "open": [HEX, ...]}
 *
 * Version 1 ends after "root". */
#ifndef OBSERVER_IPFS_PROGRESS_H
#define OBSERVER_IPFS_PROGRESS_H

#include "common/config/config.h"
#include "observer/ipfs/roots.h"

struct progress {
    uint64_t last;      /* the last pre-block that is pinned; 0: none */
    uint64_t skipped;   /* earlier ones that the archive did not have */
    struct digest root; /* of the upload that ended with `last` */
    struct roots roots;
};

/* A missing file gives zeros. Errors come with a line. */
enum status progress_read(struct progress *ret, const char *directory, struct error_line *error);

/* Durably. ERR_IO with a line. */
enum status progress_write(const struct progress *progress,
                           const char *directory,
                           struct error_line *error);

#endif
