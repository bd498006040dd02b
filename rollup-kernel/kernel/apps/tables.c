/* The functions of application/tables.h. They run under the step counter, and tables/requests.h does the work. */
#include "rollup-kernel/application/tables.h"

#include "rollup-kernel/kernel/tables/requests.h"

static uint64_t ask(struct table_request *request)
{
    const char *problem = dsn_tables_request(request);

    if (problem == NULL) return request->answer;

    char reason[OUTCOME_REASON_BYTES_MAX + 1] = {0};
    struct writer writer = writer_make(reason, sizeof reason - 1);
    const struct bytes name = text_view(request->table->name == NULL ? "" : request->table->name);

    text_write(&writer, "table \"");
    writer_copy(&writer, name.data, (size_t)u64_min(name.len, 2 * STATE_NAME_BYTES_MAX));
    text_write(&writer, "\": ");
    text_write(&writer, problem);
    dsn_fail(reason);
}

bool dsn_table_get(const struct dsn_table *table,
                   const void *key,
                   uint32_t key_size,
                   void *ret_value,
                   uint32_t value_size)
{
    return ask(&(struct table_request){.kind = TABLE_GET,
                                       .table = table,
                                       .key = key,
                                       .key_size = key_size,
                                       .ret_value = ret_value,
                                       .value_size = value_size});
}

void dsn_table_put(const struct dsn_table *table,
                   const void *key,
                   uint32_t key_size,
                   const void *value,
                   uint32_t value_size)
{
    (void)ask(&(struct table_request){.kind = TABLE_PUT,
                                      .table = table,
                                      .key = key,
                                      .key_size = key_size,
                                      .value = value_size == 0 ? NULL : value,
                                      .value_size = value_size});
}

bool dsn_table_delete(const struct dsn_table *table, const void *key, uint32_t key_size)
{
    return ask(&(struct table_request){
        .kind = TABLE_DELETE, .table = table, .key = key, .key_size = key_size});
}

bool dsn_table_seek(const struct dsn_table *table,
                    enum table_seek where,
                    void *key,
                    uint32_t key_size,
                    void *ret_value,
                    uint32_t value_size)
{
    return ask(&(struct table_request){.kind = TABLE_SEEK,
                                       .table = table,
                                       .where = where,
                                       .key = key,
                                       .ret_key = key,
                                       .key_size = key_size,
                                       .ret_value = ret_value,
                                       .value_size = value_size});
}

/* One request for each row, so that the step limit can end a long range. */
uint32_t dsn_table_range(const struct dsn_table *table,
                         const void *first,
                         uint32_t first_size,
                         const void *last,
                         uint32_t last_size,
                         void *ret_keys,
                         uint32_t key_size,
                         void *ret_values,
                         uint32_t value_size,
                         uint32_t capacity)
{
    const bool are_sizes_equal =
        (first == NULL || first_size == key_size) && (last == NULL || last_size == key_size);
    struct table_request request = {.kind = TABLE_SEEK,
                                    .table = table,
                                    .where = first == NULL ? TABLE_FIRST : TABLE_AT_LEAST,
                                    .key = first,
                                    .last = last,
                                    .ret_key = ret_keys,
                                    .key_size = are_sizes_equal ? key_size : 0,
                                    .ret_value = ret_values,
                                    .value_size = value_size};
    uint32_t count = 0;

    for (; count < capacity && ask(&request); count++) {
        request.where = TABLE_ABOVE;
        request.key = request.ret_key;
        request.ret_key = (uint8_t *)request.ret_key + key_size;
        if (ret_values != NULL) request.ret_value = (uint8_t *)request.ret_value + value_size;
    }
    return count;
}

uint64_t dsn_table_count(const struct dsn_table *table)
{
    return ask(&(struct table_request){.kind = TABLE_COUNT, .table = table});
}
