#include "sequencer/rows/old_paths.h"

#include "common/wallet/wallet.h"

/* What follows the directory and a slash; NULL if the path is not below it. */
static const char *below(const char *path, const char *directory)
{
    const size_t len = strlen(directory);

    return strncmp(path, directory, len) == 0 && path[len] == '/' ? path + len + 1 : NULL;
}

static enum status get_moved(struct bytes *ret_value,
                             struct rows_storage *storage,
                             const struct table_schema *schema,
                             const char *name)
{
    uint8_t key[TABLE_KEY_BYTES_MAX];
    struct rows_table table;

    if (name == NULL || !rows_name_is_key(key, schema, text_view(name))) return ERR_MISSING;
    const enum status status = rows_table_open(&table, storage, schema);
    if (status != OK) return status;
    return table_reader_get(ret_value, &table.reader, (struct bytes){key, schema->key.bytes});
}

enum status rows_path_value(struct bytes *ret_value, struct rows_storage *storage, const char *path)
{
    char directory[ROWS_PATH_BYTES];
    struct table_schema schema;

    if (rows_storage_value(ret_value, storage, path)) return OK;
    if (!rows_storage_path(directory, storage, TABLE_OLD_ROOT_PATH) ||
        below(path, directory) == NULL)
        return ERR_MISSING;
    const struct bytes list = rows_list(storage);
    for (uint32_t index = 0;; index++) {
        enum status status = table_list_at(&schema, list, index);

        if (status != OK) return status;
        if (!rows_old_path(directory, storage, &schema, NULL)) continue;
        status = get_moved(ret_value, storage, &schema, below(path, directory));
        if (status != ERR_MISSING) return status;
    }
}

/* ---- names ----------------------------------------------------------------------------------- */

/* The search for the first key whose hex sorts after a text, which need not be hex. */
static struct table_search search_after(uint8_t key[TABLE_KEY_BYTES_MAX],
                                        uint32_t key_bytes,
                                        const char *after)
{
    static const char hex[] = "0123456789abcdef";
    const size_t len = 2 * (size_t)key_bytes, common = (size_t)u64_min(strspn(after, hex), len);
    const char *higher = hex;
    char digits[2 * TABLE_KEY_BYTES_MAX];

    while (*higher != '\0' && (uint8_t)*higher < (uint8_t)after[common])
        higher++;
    const bool is_inclusive = common < len && *higher != '\0';
    memset(digits, is_inclusive ? '0' : 'f', len);
    memcpy(digits, after, common);
    if (is_inclusive) digits[common] = *higher;
    CHECK(hex_decode(key, key_bytes, digits, len));
    return (struct table_search){.key = key, .is_inclusive = is_inclusive};
}

static enum status add_rows(struct durable *tree,
                            struct rows_storage *storage,
                            const struct table_schema *schema,
                            const char *after,
                            size_t count)
{
    char path[ROWS_PATH_BYTES];
    struct rows_table table;
    struct table_row row;
    struct table_search search = search_after(row.key, schema->key.bytes, after);
    enum status status = rows_table_open(&table, storage, schema);

    for (size_t i = 0; i < count && status == OK; i++) {
        status = table_reader_seek(&row, &table.reader, search);
        if (status == OK && rows_old_path(path, storage, schema, row.key))
            durable_set(tree, durable_path(path), row.value);
        search.is_inclusive = false;
    }
    return status;
}

enum status rows_path_add_names(struct durable *tree,
                                struct rows_storage *storage,
                                const char *path,
                                const char *after,
                                size_t count)
{
    const struct bytes list = rows_list(storage);
    char directory[ROWS_PATH_BYTES];
    struct table_schema schema;
    struct bytes value;

    for (uint32_t index = 0;; index++) {
        enum status status = table_list_at(&schema, list, index);

        if (status != OK) return status == ERR_MISSING ? OK : status;
        if (!rows_old_path(directory, storage, &schema, NULL)) continue;
        if (strcmp(path, directory) == 0) {
            status = add_rows(tree, storage, &schema, after, count);
        } else if (below(directory, path) != NULL) { /* one row makes the directory exist */
            status = add_rows(tree, storage, &schema, "", 1);
        } else {
            status = get_moved(&value, storage, &schema, below(path, directory));
            if (status == OK) durable_set(tree, durable_path(path), value);
        }
        if (status != OK && status != ERR_MISSING) return status;
    }
}
