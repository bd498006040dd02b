/* The application's tables, and their rows. */
#include <stdio.h>

#include "common/json_hex.h"
#include "sequencer/api/internal.h"

#define ROWS_DEFAULT 100u
#define ROWS_MAX     1000u

/* ---- the list -------------------------------------------------------------------------------- */

static json_t *table_json(const struct rows_table *table)
{
    const struct table_schema *schema = table->schema;
    const json_int_t rows = (json_int_t)u64_min(table->reader.head.rows, INT64_MAX);

    return json_pack("{s:s%, s:o, s:o, s:o}", "name", schema->name.data, schema->name.len, "key",
                     rows_types_json(&schema->key), "value", rows_types_json(&schema->value),
                     "rows", rows_table_is_moving(table) ? json_null() : json_integer(rows));
}

static bool answer_tables(struct state_read *read)
{
    const struct bytes list = rows_list(&read->storage);
    json_t *tables = json_array();
    enum status status = OK;
    struct table_schema schema;
    struct rows_table table;

    for (uint32_t i = 0; status == OK && read->storage.need == ROWS_NEED_NOTHING; i++) {
        status = table_list_at(&schema, list, i);
        if (status == OK) status = rows_table_open(&table, &read->storage, &schema);
        if (status == OK) json_array_append_new(tables, table_json(&table));
    }
    const bool is_done = read->storage.need == ROWS_NEED_NOTHING;
    if (is_done && status == ERR_MISSING)
        state_read_reply(read, json_pack("{s:O}", "tables", tables));
    else if (is_done)
        state_read_fail(read, status);
    json_decref(tables);
    return is_done;
}

static bool try_tables(void *api, void *request, bool is_last)
{
    return state_read_either(api, request, answer_tables, is_last);
}

void api_get_tables(void *context, struct http_request *request)
{
    request_wait(context, request, try_tables);
}

/* ---- rows ------------------------------------------------------------------------------------ */

static void fail_no_table(struct http_request *request, struct bytes list)
{
    char names[TABLE_LIST_MAX * (TABLE_NAME_BYTES_MAX + sizeof ", ")];
    struct writer writer = writer_make(names, sizeof names);
    struct table_schema schema;

    for (uint32_t i = 0; table_list_at(&schema, list, i) == OK; i++) {
        text_write(&writer, i > 0 ? ", " : "");
        writer_copy(&writer, schema.name.data, schema.name.len);
    }
    if (writer.len == 0)
        http_fail(request, 404, "no_table", "the application has no tables");
    else
        http_fail(request, 404, "no_table", "there is no such table; expected one of: %.*s",
                  (int)writer.len, names);
}

/* Each of these parameters narrows the range. False with the reply made, here and below. */
static bool read_bounds(struct rows_range *range,
                        struct http_request *request,
                        const struct table_fields *fields)
{
    static const struct {
        const char *name;
        bool is_upper;
    } bounds[] = {{"key", false},   {"key", true},   {"prefix", false},
                  {"prefix", true}, {"from", false}, {"to", true}};
    uint8_t key[TABLE_KEY_BYTES_MAX];
    struct error_line error;

    memset(range->low, 0, sizeof range->low);
    memset(range->high, UINT8_MAX, sizeof range->high);
    for (size_t i = 0; i < sizeof bounds / sizeof bounds[0]; i++) {
        const char *text = http_query(request, bounds[i].name);
        uint8_t *bound = bounds[i].is_upper ? range->high : range->low;

        if (text == NULL) continue;
        memset(key, bounds[i].is_upper ? UINT8_MAX : 0, sizeof key);
        if (!rows_key_parse(key, fields, text, strcmp(bounds[i].name, "key") == 0, &error)) {
            http_fail(request, 400, "bad_request", "%s: %s", bounds[i].name, error.text);
            return false;
        }
        if ((memcmp(key, bound, fields->bytes) < 0) == bounds[i].is_upper)
            memcpy(bound, key, sizeof key);
    }
    return true;
}

static bool read_range(struct rows_range *ret_range,
                       struct http_request *request,
                       const struct table_fields *fields)
{
    uint64_t limit = ROWS_DEFAULT;
    int is_backward = 0;

    if (!request_number(&limit, request, "limit", 1, ROWS_MAX) ||
        !request_choice(&is_backward, request, "order", "asc", "desc"))
        return false;
    *ret_range = (struct rows_range){.is_backward = is_backward, .limit = (uint32_t)limit};
    return read_bounds(ret_range, request, fields);
}

static bool begin_page(struct rows_page *page,
                       struct http_request *request,
                       const struct table_schema *schema)
{
    const char *cursor = http_query(request, "cursor");

    if (page->rows != NULL) return true;
    page->rows = json_array();
    page->has_cursor = cursor != NULL;
    if (cursor == NULL || rows_cursor_read(page->cursor, schema, cursor)) return true;
    http_fail(request, 400, "bad_request", "cursor: expected the cursor of a page of this table");
    return false;
}

/* The last key, and the history that the gate compares when it comes back. */
static json_t *cursor_json(const struct state_read *read, size_t key_len)
{
    char key[2 * TABLE_KEY_BYTES_MAX + 1], history[HTTP_HEADER_BYTES_MAX + 1];

    if (!read->page.has_more) return json_null();
    hex_encode(key, read->page.cursor, key_len);
    api_history(history, read->api);
    return json_sprintf("%s.%s", key, history);
}

static bool answer_rows(struct state_read *read)
{
    const struct bytes list = rows_list(&read->storage);
    const struct bytes name = text_view(read->request->path + strlen("/v1/tables/"));
    struct rows_page *page = &read->page;
    struct table_schema schema;
    struct rows_range range;
    struct rows_table table;
    enum status status = table_list_find(&schema, list, name);

    if (status == OK) {
        if (!read_range(&range, read->request, &schema.key) ||
            !begin_page(page, read->request, &schema))
            return true;
        status = rows_table_open(&table, &read->storage, &schema);
    }
    if (status == OK) status = rows_scan(page, &table, &range);
    if (read->storage.need != ROWS_NEED_NOTHING) return false;
    if (status == ERR_MISSING)
        fail_no_table(read->request, list);
    else if (status != OK)
        state_read_fail(read, status);
    else
        state_read_reply(read, json_pack("{s:O, s:o, s:o}", "rows", page->rows, "cursor",
                                         cursor_json(read, schema.key.bytes), "next",
                                         page->has_more ? json_hex(page->cursor, schema.key.bytes)
                                                        : json_null()));
    return true;
}

static bool try_rows(void *api, void *request, bool is_last)
{
    return state_read_either(api, request, answer_rows, is_last);
}

void api_get_rows(void *context, struct http_request *request)
{
    request_wait(context, request, try_rows);
}
