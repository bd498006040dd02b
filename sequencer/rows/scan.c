#include "sequencer/rows/scan.h"

#include "common/wallet/wallet.h"
#include "sequencer/rows/fields.h"

/* An application can keep other values beside the old rows. A search passes over so many of them. */
#define OTHER_NAMES_MAX 64u

#define KEY_TEXT_BYTES  (2 * TABLE_KEY_BYTES_MAX + 1)

struct bytes rows_list(struct rows_storage *storage)
{
    static const char mark[] = "dsn-tables ";
    char path[ROWS_PATH_BYTES];
    struct bytes list;

    if (rows_storage_path(path, storage, TABLE_LIST_PATH) &&
        rows_storage_value(&list, storage, path) && list.len >= sizeof mark &&
        memcmp(list.data, mark, sizeof mark - 1) == 0)
        return list;
    return (struct bytes){0};
}

bool rows_old_path(char ret_path[ROWS_PATH_BYTES],
                   const struct rows_storage *storage,
                   const struct table_schema *schema,
                   const uint8_t *key)
{
    char digits[KEY_TEXT_BYTES] = "";

    if (schema->moved_from.len == 0) return false;
    if (key != NULL) hex_encode(digits, key, schema->key.bytes);
    return rows_storage_path(ret_path, storage, TABLE_OLD_ROOT_PATH "/%.*s%s%s",
                             (int)schema->moved_from.len, schema->moved_from.data,
                             key != NULL ? "/" : "", digits);
}

static struct bytes read_page(void *context, struct table_place place)
{
    const struct rows_table *table = context;
    const struct table_location location = table_locate(place);
    char path[ROWS_PATH_BYTES];
    struct bytes value;

    if (!rows_storage_path(path, table->storage, TABLE_ROOT_PATH "/%.*s/%s",
                           (int)table->schema->name.len, table->schema->name.data, location.name) ||
        !rows_storage_value(&value, table->storage, path) || value.len <= location.offset)
        return (struct bytes){0};
    return (struct bytes){value.data + location.offset,
                          (size_t)u64_min(location.len, value.len - location.offset)};
}

enum status rows_table_open(struct rows_table *ret_table,
                            struct rows_storage *storage,
                            const struct table_schema *schema)
{
    const struct table_head *head = &ret_table->reader.head;

    *ret_table = (struct rows_table){.storage = storage, .schema = schema};
    const enum status status =
        table_reader_open(&ret_table->reader, (struct table_source){read_page, ret_table});
    if (status != OK || head->version == 0) return status;
    return head->key_bytes == schema->key.bytes && head->value_bytes == schema->value.bytes
               ? OK
               : ERR_CORRUPT;
}

/* ---- old values ------------------------------------------------------------------------------ */

bool rows_table_is_moving(const struct rows_table *table)
{
    char path[ROWS_PATH_BYTES];

    return rows_old_path(path, table->storage, table->schema, NULL) &&
           durable_has(rows_storage_names(table->storage, path, ROWS_NEED_ANY_NAME),
                       durable_path(path)) >= 2;
}

static enum status get_old(struct bytes *ret_value,
                           const struct rows_table *table,
                           const uint8_t *key)
{
    const struct table_schema *schema = table->schema;
    char path[ROWS_PATH_BYTES];

    if (!rows_old_path(path, table->storage, schema, key) ||
        !rows_storage_value(ret_value, table->storage, path))
        return ERR_MISSING;
    return ret_value->len == schema->value.bytes ? OK : ERR_CORRUPT;
}

/* The nearest old value in that direction, if it is not beyond the key `end`. Hex sorts as its bytes do. */
static enum status seek_old(struct table_row *ret_row,
                            const struct rows_table *table,
                            struct table_search search,
                            const uint8_t *end)
{
    const uint32_t key_bytes = table->schema->key.bytes;
    const int direction = search.is_backward ? -1 : 1;
    char path[ROWS_PATH_BYTES], digits[KEY_TEXT_BYTES];
    struct bytes name;

    if (!rows_old_path(path, table->storage, table->schema, NULL)) return ERR_MISSING;
    const struct durable *names = rows_storage_names(table->storage, path, ROWS_NEED_NAMES);
    hex_encode(digits, search.key, key_bytes);
    size_t at = rows_names_until(names, durable_path(path), text_view(digits));
    const bool is_at_key = at > 0 && durable_nth_key(&name, names, durable_path(path), at - 1) &&
                           table_key_compare(name, text_view(digits)) == 0;
    if (is_at_key && search.is_inclusive != search.is_backward) at--;

    hex_encode(digits, end, key_bytes);
    for (uint32_t passed = 0; passed <= OTHER_NAMES_MAX; passed++) {
        if ((search.is_backward && at == 0) ||
            !durable_nth_key(&name, names, durable_path(path), search.is_backward ? --at : at++) ||
            table_key_compare(name, text_view(digits)) * direction > 0)
            return ERR_MISSING;
        if (!rows_name_is_key(ret_row->key, table->schema, name)) continue;
        const enum status status = get_old(&ret_row->value, table, ret_row->key);
        if (status != ERR_MISSING) return status;
    }
    return ERR_CORRUPT;
}

bool rows_name_is_key(uint8_t ret_key[TABLE_KEY_BYTES_MAX],
                      const struct table_schema *schema,
                      struct bytes name)
{
    char digits[KEY_TEXT_BYTES];

    if (!hex_decode(ret_key, schema->key.bytes, (const char *)name.data, name.len)) return false;
    hex_encode(digits, ret_key, schema->key.bytes);
    return memcmp(digits, name.data, name.len) == 0;
}

/* ---- rows ------------------------------------------------------------------------------------ */

static enum status get_row(struct table_row *ret_row,
                           const struct rows_table *table,
                           const uint8_t *key)
{
    const struct bytes whole = {key, table->schema->key.bytes};
    const enum status status = table_reader_get(&ret_row->value, &table->reader, whole);

    memcpy(ret_row->key, key, whole.len);
    return status == ERR_MISSING ? get_old(&ret_row->value, table, key) : status;
}

/* As memcmp, in the order of the scan. */
static int compare(const struct rows_range *range, const uint8_t *a, const uint8_t *b, size_t len)
{
    return range->is_backward ? memcmp(b, a, len) : memcmp(a, b, len);
}

/* The first row of the range beyond the page's cursor. */
static enum status next_row(struct table_row *ret_row,
                            const struct rows_table *table,
                            const struct rows_range *range,
                            const struct rows_page *page)
{
    const uint32_t key_bytes = table->schema->key.bytes;
    const uint8_t *end = range->is_backward ? range->low : range->high;
    struct table_search search = {range->is_backward ? range->high : range->low, range->is_backward,
                                  true};
    struct table_row old;

    if (page->has_cursor && compare(range, page->cursor, search.key, key_bytes) >= 0)
        search = (struct table_search){page->cursor, range->is_backward, false};
    const int order = compare(range, search.key, end, key_bytes);
    if (order > 0 || (order == 0 && !search.is_inclusive)) return ERR_MISSING;
    if (order == 0) return get_row(ret_row, table, end); /* needs no list of the old names */

    enum status status = table_reader_seek(ret_row, &table->reader, search);
    if (status == OK && compare(range, ret_row->key, end, key_bytes) > 0) status = ERR_MISSING;
    if (status != OK && status != ERR_MISSING) return status;

    const enum status old_status = seek_old(&old, table, search, status == OK ? ret_row->key : end);
    if (old_status == ERR_MISSING) return status;
    if (old_status == OK && (status != OK || memcmp(old.key, ret_row->key, key_bytes) != 0))
        *ret_row = old;
    return old_status;
}

enum status rows_scan(struct rows_page *page,
                      const struct rows_table *table,
                      const struct rows_range *range)
{
    const struct table_schema *schema = table->schema;
    struct rows_storage *storage = table->storage;
    struct table_row row;

    for (;;) {
        const size_t count = json_array_size(page->rows);
        const enum status status = next_row(&row, table, range, page);

        page->has_more = status != ERR_MISSING || storage->need != ROWS_NEED_NOTHING;
        if (storage->need != ROWS_NEED_NOTHING) {
            if (count > 0 && (storage->given >= ROWS_FETCHED_MAX ||
                              storage->given_bytes >= ROWS_FETCHED_BYTES_MAX))
                storage->need = ROWS_NEED_NOTHING;
            return OK;
        }
        if (status != OK || count == range->limit) return status == ERR_MISSING ? OK : status;
        json_array_append_new(
            page->rows, json_pack("{s:o, s:o}", "key", rows_fields_json(&schema->key, row.key),
                                  "value", rows_fields_json(&schema->value, row.value.data)));
        memcpy(page->cursor, row.key, schema->key.bytes);
        page->has_cursor = true;
    }
}
