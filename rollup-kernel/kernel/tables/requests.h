/* How the functions of application/tables.h leave the sandbox. A request is checked, converted between C structs and the stored form,
 * and charged a fixed number of steps. */
#ifndef KERNEL_TABLES_REQUESTS_H
#define KERNEL_TABLES_REQUESTS_H

#include "common/tables/tables.h"
#include "rollup-kernel/application/tables.h"
#include "rollup-kernel/kernel/runtime/boundary.h"
#include "rollup-kernel/kernel/storage.h"

enum table_request_kind { TABLE_GET, TABLE_PUT, TABLE_DELETE, TABLE_SEEK, TABLE_COUNT };

/* The pointers are the application's variables. */
struct table_request {
    enum table_request_kind kind;
    const struct dsn_table *table;
    enum table_seek where;

    const void *key;
    const void *last; /* a seek finds no key above this one. Can be NULL */
    void *ret_key;
    uint32_t key_size;

    const void *value;
    void *ret_value;
    uint32_t value_size;

    uint64_t answer; /* the count, or 1 if the row was found */
};

/* Where a C struct has this field, at `offset` or after it. Numbers are aligned to their size, in wasm32 as on the machines that run
 * native tests. */
static inline uint32_t table_field_align(uint32_t offset, const struct table_field *field)
{
    const uint32_t alignment = table_type_is_number(field->type) ? field->bytes : 1;

    return (offset + alignment - 1) & ~(alignment - 1);
}

/* NULL, or why the callback must fail. */
SANDBOX_BOUNDARY(table) const char *dsn_tables_request(struct table_request *request);

/* True if this path of the application's state is under a table's `moved_from`. */
SANDBOX_BOUNDARY(taken) bool dsn_tables_have_taken(const struct path *path);

#endif
