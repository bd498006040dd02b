/* Programs that know nothing of tables read a balance at /state/app/NAME/KEY, and take a missing value for zero. So a row that has
 * moved from there into a table must still appear there. Statuses are as in scan.h. */
#ifndef SEQUENCER_ROWS_OLD_PATHS_H
#define SEQUENCER_ROWS_OLD_PATHS_H

#include "sequencer/rows/scan.h"

/* The value at any valid path, or else the row that has moved from there, or else ERR_MISSING. */
enum status rows_path_value(struct bytes *ret_value,
                            struct rows_storage *storage,
                            const char *path);

/* Gives the path in `tree` the names that it would have if no row had moved: at least the first `count` of those that sort after
 * `after`. The root is "". The storage is whole, and does not read `tree`. */
enum status rows_path_add_names(struct durable *tree,
                                struct rows_storage *storage,
                                const char *path,
                                const char *after,
                                size_t count);

#endif
