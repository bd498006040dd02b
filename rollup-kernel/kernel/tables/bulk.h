/* Moves and drops whole tables, for application/migration.h. Neither can be undone, so only a migration may: its failure discards
 * the whole stage. */
#ifndef KERNEL_TABLES_BULK_H
#define KERNEL_TABLES_BULK_H

#include <stdbool.h>

/* Takes the place of a table that had the ids of calls when it was moved or dropped (docs/spec/tables.md#ids-of-calls). */
#define BULK_IDS_TABLE ".ids"

/* Before each item. */
void bulk_allow(bool is_allowed);

#endif
