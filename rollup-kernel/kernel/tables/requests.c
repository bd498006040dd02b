#include "rollup-kernel/kernel/tables/requests.h"

#include "rollup-kernel/kernel/runtime/sandbox.h"
#include "rollup-kernel/kernel/tables/moved.h"

/* About the instructions in a table of millions of rows. A new or deleted row can make the kernel build a branch anew. */
#define STEPS_OF_REQUEST 5000u
#define STEPS_OF_SEARCH  20000u
#define STEPS_OF_WRITE   10000u
#define STEPS_OF_RESIZE  100000u

/* ---- C structs ------------------------------------------------------------------------------- */

static uint32_t size_of(const struct known_table *table, const struct table_fields *fields)
{
    uint32_t size = 0;

    if (table->declared.is_packed) return fields->bytes;
    for (uint32_t i = 0; i < fields->count; i++)
        size = table_field_align(size, &fields->items[i]) + fields->items[i].bytes;
    for (uint32_t i = 0; i < fields->count; i++)
        size = table_field_align(size, &fields->items[i]);
    return size;
}

static void convert(uint8_t *to, const uint8_t *from, const struct table_field *field)
{
    if (field->type == TABLE_TYPE_BOOL) {
        *to = *from != 0;
    } else if (!table_type_is_number(field->type)) {
        memcpy(to, from, field->bytes);
    } else {
        for (uint32_t i = 0; i < field->bytes; i++)
            to[i] = from[field->bytes - 1 - i];
    }
}

static void pack(uint8_t *ret_stored,
                 const uint8_t *variable,
                 const struct known_table *table,
                 const struct table_fields *fields)
{
    uint32_t offset = 0;

    for (const struct table_field *field = fields->items; field < fields->items + fields->count;
         field++) {
        if (table->declared.is_packed) {
            memcpy(ret_stored, variable + offset, field->bytes);
        } else {
            offset = table_field_align(offset, field);
            convert(ret_stored, variable + offset, field);
            if (field->type == TABLE_TYPE_SIGNED) ret_stored[0] ^= 0x80;
        }
        ret_stored += field->bytes;
        offset += field->bytes;
    }
}

/* The padding becomes zeros. `ret_variable` can be NULL. */
static void unpack(uint8_t *ret_variable,
                   const uint8_t *stored,
                   const struct known_table *table,
                   const struct table_fields *fields)
{
    uint32_t offset = 0;

    if (ret_variable == NULL) return;
    if (table->declared.is_packed) {
        memcpy(ret_variable, stored, fields->bytes);
        return;
    }
    memset(ret_variable, 0, size_of(table, fields));
    for (const struct table_field *field = fields->items; field < fields->items + fields->count;
         field++) {
        offset = table_field_align(offset, field);
        convert(ret_variable + offset, stored, field);
        stored += field->bytes;
        offset += field->bytes;
        if (field->type == TABLE_TYPE_SIGNED) ret_variable[offset - 1] ^= 0x80;
    }
}

/* ---- requests -------------------------------------------------------------------------------- */

/* A request that has passed the checks. */
struct work {
    struct table_request *request;
    struct known_table *table;
    struct table_reader reader;
    uint8_t key[TABLE_KEY_BYTES_MAX];
};

static bool has_key(const struct table_request *request)
{
    return request->kind != TABLE_SEEK ||
           (request->where != TABLE_FIRST && request->where != TABLE_LAST);
}

static const char *check_variables(const struct table_request *request,
                                   const struct known_table *table)
{
    const uint32_t value_size = size_of(table, &table->schema.value);
    const bool has_value = request->value != NULL || request->ret_value != NULL;

    if (request->kind == TABLE_SEEK && (uint32_t)request->where > TABLE_BELOW)
        return "expected a direction such as TABLE_ABOVE";
    if ((has_key(request) && request->key == NULL) ||
        (request->kind == TABLE_SEEK && request->ret_key == NULL))
        return "the key is NULL";
    if (request->key_size != size_of(table, &table->schema.key))
        return "the key's variable does not have the size of the declared fields";
    if (has_value ? request->value_size != value_size
                  : request->kind == TABLE_PUT && value_size > 0)
        return "the value's variable does not have the size of the declared fields";
    return NULL;
}

static bool find(struct bytes *ret_value, const struct work *work)
{
    const struct bytes key = {work->key, work->table->tree.key_bytes};
    const enum status status = table_reader_get(ret_value, &work->reader, key);

    CHECK(status != ERR_CORRUPT);
    return status == OK;
}

static const char *get(const struct work *work)
{
    struct table_request *request = work->request;
    uint8_t old[TABLE_VALUE_BYTES_MAX + 1];
    struct bytes value;

    request->answer = find(&value, work);
    if (!request->answer) {
        const enum moved_value moved = moved_get(old, work->table, work->key);

        if (moved == MOVED_WRONG_SIZE)
            return "the value under moved_from does not have the size of the declared fields";
        request->answer = moved == MOVED_FOUND;
        value.data = old;
    }
    if (request->answer)
        unpack(request->ret_value, value.data, work->table, &work->table->schema.value);
    else if (request->ret_value != NULL)
        memset(request->ret_value, 0, request->value_size);
    return NULL;
}

static const char *put(struct work *work)
{
    uint8_t value[TABLE_VALUE_BYTES_MAX];
    struct bytes old;

    if (tree_is_full(&work->reader.head) && !find(&old, work)) return "it is full";
    pack(value, work->request->value, work->table, &work->table->schema.value);
    const bool existed = tables_put_row(&work->reader, work->key, value);
    work->table->is_written = true;
    sandbox_spend(existed ? STEPS_OF_WRITE : STEPS_OF_RESIZE);
    if (!existed) (void)moved_delete(work->table, work->key);
    return NULL;
}

static bool remove_row(struct work *work)
{
    const bool existed = tables_delete_row(&work->reader, work->key);

    sandbox_spend(existed ? STEPS_OF_RESIZE : STEPS_OF_WRITE);
    return moved_delete(work->table, work->key) || existed;
}

static bool seek(struct work *work)
{
    const struct table_request *request = work->request;
    const struct table_schema *schema = &work->table->schema;
    struct table_row row;
    const enum status status =
        table_reader_seek(&row, &work->reader, tables_search(request->where, work->key));

    CHECK(status != ERR_CORRUPT);
    sandbox_spend(STEPS_OF_SEARCH); /* of the neighbour */
    if (status != OK) return false;
    if (request->last != NULL) {
        pack(work->key, request->last, work->table, &schema->key);
        if (memcmp(row.key, work->key, schema->key.bytes) > 0) return false;
    }
    unpack(request->ret_key, row.key, work->table, &schema->key);
    unpack(request->ret_value, row.value.data, work->table, &schema->value);
    return true;
}

const char *dsn_tables_request(struct table_request *request)
{
    const char *name = request->table->name;
    struct work work;

    sandbox_spend(STEPS_OF_REQUEST);
    if (name != NULL && name[0] == '.') return "names that begin with . are the kernel's";
    work.request = request;
    work.table = tables_find(name); /* there is none yet during `init` */
    if (work.table == NULL) return TABLES_UNDECLARED;

    const char *problem = tables_read(&work.reader, work.table);
    if (problem != NULL) return problem;
    if ((request->kind == TABLE_SEEK || request->kind == TABLE_COUNT) && moved_has_any(work.table))
        return "it has no order or count while values remain under moved_from";
    request->answer = work.reader.head.rows;
    if (request->kind == TABLE_COUNT) return NULL;
    problem = check_variables(request, work.table);
    if (problem != NULL) return problem;

    sandbox_spend(STEPS_OF_SEARCH);
    if (has_key(request)) pack(work.key, request->key, work.table, &work.table->schema.key);
    if (request->kind == TABLE_PUT) return put(&work);
    if (request->kind == TABLE_GET) return get(&work);
    request->answer = request->kind == TABLE_DELETE ? remove_row(&work) : seek(&work);
    return NULL;
}

bool dsn_tables_have_taken(const struct path *path)
{
    return moved_is_old_path(path);
}
