/* The file `epochs` of a data directory, which exists once that has more than the store of the first epoch. A node makes
 * the store of a new epoch by itself, and must never take an empty one for the truth where its key may have signed. */
#ifndef CONSENSUS_NODE_EPOCHS_MARKS_H
#define CONSENSUS_NODE_EPOCHS_MARKS_H

#include "common/config/config.h"
#include "consensus/succession/succession.h"

/* ERR_NOT_FOUND: there is no such file. Else ERR_IO, ERR_CORRUPT or ERR_CONFIG with a line. */
enum status marks_read(struct marks *ret, const char *directory, struct error_line *error);

/* ERR_IO. */
enum status marks_write(const struct marks *marks, const char *directory, struct error_line *error);

#endif
