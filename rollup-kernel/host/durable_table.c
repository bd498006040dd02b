#include "rollup-kernel/host/durable_table.h"

#include <stdio.h>

static struct bytes read_page(void *context, struct table_place place)
{
    const struct durable_table *table = context;
    const struct table_location location = table_locate(place);
    char path[DURABLE_PATH_BYTES_MAX + 2]; /* a path that is cut off is too long */
    struct bytes value;

    (void)snprintf(path, sizeof path, TABLE_ROOT_PATH "/%s/%s", table->name, location.name);
    if (durable_check_path(durable_path(path)) != 0 ||
        !durable_value(&value, table->durable, durable_path(path)) || value.len <= location.offset)
        return (struct bytes){0};
    return (struct bytes){value.data + location.offset,
                          (size_t)u64_min(location.len, value.len - location.offset)};
}

struct table_source durable_table_source(struct durable_table *table)
{
    return (struct table_source){read_page, table};
}
