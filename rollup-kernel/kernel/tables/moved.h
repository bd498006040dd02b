/* The old values of a table with `moved_from` (docs/spec/tables.md#rows-that-move).
 *
 * An application can delete old values but not write any. So a table that has none when a run begins has none in that run, and needs no
 * further host call. Steps do not depend on that knowledge. Keys and values have the stored form. */
#ifndef KERNEL_TABLES_MOVED_H
#define KERNEL_TABLES_MOVED_H

#include "rollup-kernel/kernel/tables/tables.h"

enum moved_value { MOVED_NONE, MOVED_FOUND, MOVED_WRONG_SIZE };

/* For a key without a row. */
enum moved_value moved_get(uint8_t ret_value[TABLE_VALUE_BYTES_MAX + 1],
                           const struct known_table *table,
                           const uint8_t *key);

/* False if there was no old value. The journal undoes it with the item. */
bool moved_delete(const struct known_table *table, const uint8_t *key);

bool moved_has_any(const struct known_table *table);

/* True if a write to this path of the application's state would make or change an old value. */
bool moved_is_old_path(const struct path *path);

#endif
