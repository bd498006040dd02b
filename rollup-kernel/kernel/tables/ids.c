#include "rollup-kernel/kernel/tables/ids.h"

#define VALUE_BYTES_MAX (sizeof(uint32_t) + 1 + OUTCOME_REASON_BYTES_MAX)

_Static_assert(TABLE_ENTRY_HEAD_BYTES_MAX + TABLE_ID_KEY_BYTES + VALUE_BYTES_MAX <=
                   TABLE_ENTRY_BYTES_MAX,
               "every id is an entry");

const char *ids_table(void)
{
    struct known_table *table = tables_accounts();
    struct table_reader reader;

    if (table == NULL || tables_read(&reader, table) != NULL || tree_is_full(&reader.head))
        return NULL;
    return table->tree.table.name;
}

bool ids_find(struct bytes *ret_failure, const char *table, const struct paged_id *id)
{
    struct table_reader reader;
    struct bytes value;

    CHECK(tree_open(&reader, &tables_find_stored(table)->tree) == OK);
    const enum status status = table_reader_get(&value, &reader, KEY(id->key));
    if (status == ERR_MISSING) return false;
    CHECK(status == OK);
    *ret_failure = (struct bytes){value.data + sizeof id->minute, value.len - sizeof id->minute};
    return true;
}

void ids_put(const char *table, const struct paged_id *id, struct bytes failure)
{
    uint8_t value[VALUE_BYTES_MAX];
    struct writer writer = writer_make(value, sizeof value);
    struct table_reader reader;

    writer_u32(&writer, id->minute);
    writer_copy(&writer, failure.data, failure.len);
    CHECK(!writer.failed);
    CHECK(tree_open(&reader, &tables_find_stored(table)->tree) == OK);
    (void)tree_put(&reader, KEY(id->key), writer_view(&writer));
}
