/* What a data directory knows about its stores, in its file `epochs`, once it has more than that of the first epoch. A node
 * makes the store of a new epoch by itself, and must never take an empty one for the truth where its key may have signed. */
#ifndef CONSENSUS_NODE_MARKS_H
#define CONSENSUS_NODE_MARKS_H

#include "common/config/config.h"

struct marks {
    uint64_t from; /* stores of earlier epochs are given up */
    uint64_t next; /* none of this epoch or a later one has run here */
    bool forgot;   /* but may have in a directory that was lost: they begin as with --rejoin */
};

/* ERR_NOT_FOUND: there is no such file. Else ERR_IO or ERR_CORRUPT with a line. */
enum status marks_read(struct marks *ret, const char *directory, struct error_line *error);

/* ERR_IO. */
enum status marks_write(const struct marks *marks, const char *directory, struct error_line *error);

#endif
