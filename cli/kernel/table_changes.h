/* Compares an application's tables before and after an upgrade. */
#ifndef CLI_KERNEL_TABLE_CHANGES_H
#define CLI_KERNEL_TABLE_CHANGES_H

#include "rollup-kernel/host/host.h"

/* In `may_shrink`, it stands for every table. */
#define TABLE_CHANGES_ANY "*"

/* Prints the rows of each table, and a warning for each number whose sum over its table has changed. ERR_CONFLICT with a line that
 * names a table which the new kernel would misread, or which it shrinks or omits although `may_shrink` does not list it.
 * ERR_CONFIG with a line if `may_shrink` lists a table that neither state has. */
enum status table_changes_show(const struct durable *before,
                               const struct durable *after,
                               const struct config_list *may_shrink,
                               struct error_line *error);

#endif
