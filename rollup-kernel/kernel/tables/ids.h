/* The ids of calls in the table of accounts (common/tables/ids.h). runtime/spent.c decides which ids go there. They are no rows: the
 * application cannot see them, and they are not in the digest of results. */
#ifndef KERNEL_TABLES_IDS_H
#define KERNEL_TABLES_IDS_H

#include "rollup-kernel/kernel/tables/tables.h"

struct paged_id {
    uint8_t key[TABLE_ID_KEY_BYTES];
    uint32_t minute;
};

/* The name of application.accounts. NULL if there is no such table, or it can take no id. */
const char *ids_table(void);

/* The table can be one that only an earlier kernel declared. `*ret_failure` is valid until the next operation on a table. */
bool ids_find(struct bytes *ret_failure, const char *table, const struct paged_id *id);

/* `failure` is empty, or a cause and a reason. */
void ids_put(const char *table, const struct paged_id *id, struct bytes failure);

#endif
