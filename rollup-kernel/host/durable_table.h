/* Lets common/tables read a table from a durable tree. */
#ifndef HOST_DURABLE_TABLE_H
#define HOST_DURABLE_TABLE_H

#include "common/tables/tables.h"
#include "rollup-kernel/host/durable.h"

struct durable_table {
    const struct durable *durable;
    const char *name; /* any text: a table of an invalid name is empty */
};

/* `table` must outlive the source. Pages are valid until the tree changes. */
struct table_source durable_table_source(struct durable_table *table);

#endif
