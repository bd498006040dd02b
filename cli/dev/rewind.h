/* dsn rewind: the network goes on from an earlier pre-block.
 *
 * A member's store cannot be cut, but a new epoch starts from nothing except the handover before it. `dsn dev` has every member's
 * key, so it signs a handover to the same committee right after that pre-block. The members then start the new epoch with empty
 * stores, and with the pre-blocks up to the handover as history files. That forks the chain, which no real committee would do.
 *
 * The folder `rewind` of the workspace has all that the new start needs. It appears whole, and is deleted when the members run, so
 * a `dsn dev` that is killed in between finishes the rewind at its next start. */
#ifndef CLI_DEV_REWIND_H
#define CLI_DEV_REWIND_H

#include "cli/dev/running.h"

/* Why this network can never be rewound, or NULL. */
const char *rewind_obstacle(const struct running *running);

/* Makes the folder, while the members run. `last` is the last pre-block that stays, or 0. ERR_CONFIG or ERR_IO with a line. */
enum status rewind_prepare(const struct running *running, uint64_t last, struct error_line *error);

bool rewind_is_prepared(const struct workspace *workspace);

/* While no service runs; it may be repeated. The members must then start with --init. ERR_IO with a line. */
enum status rewind_apply(const struct workspace *workspace, struct error_line *error);

/* When every member has a store again. */
enum status rewind_finish(const struct workspace *workspace, struct error_line *error);

#endif
