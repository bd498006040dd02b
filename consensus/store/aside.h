/* How --rejoin sets a store aside: it moves the directory's `batches` and `meta` into `lost`.
 *
 * A part that is a mount point cannot be renamed, so its files move into a folder `lost` of its own. While the parts move, the
 * directory has `lost.partial`, which then becomes `lost`. A failure moves everything back. After a crash, only a further
 * --rejoin takes the directory, and finishes the move. So no start finds half of a store. */
#ifndef CONSENSUS_STORE_ASIDE_H
#define CONSENSUS_STORE_ASIDE_H

#include "consensus/store/error.h"

/* In a `meta` that is a mount point: where the new database is made. */
#define ASIDE_NEW_DATABASE "new"

bool aside_is_interrupted(const char *directory);

/* Changes nothing. ERR_DUPLICATE with a line: an earlier store is in the way. */
enum status aside_check(char *ret_error, const char *directory);

/* After aside_check. ERR_IO with a line. */
enum status aside_move(char *ret_error, const char *directory);

/* Moves the database in `meta`/ASIDE_NEW_DATABASE up. It does not open before its last file is there. False with errno. */
bool aside_install(const char *meta);

#endif
