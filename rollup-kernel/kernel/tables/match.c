#include "rollup-kernel/kernel/tables/match.h"

#define HEAD_BYTES (sizeof TABLE_LIST_HEAD - 1)

/* Three times what the longest declaration needs. */
#define LINE_BYTES_MAX 4096u

static struct table_head read_head(const char *name)
{
    struct table_head head = {0};
    struct path path;

    path_set(&path, "/stage/tables/");
    path_add(&path, name);
    path_add(&path, "/head");
    storage_read_at(&path, 0, &head, sizeof head);
    return head;
}

bool match_has_rows(const char *name)
{
    return read_head(name).rows > 0;
}

static bool is_equal(struct bytes a, struct bytes b)
{
    return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

/* Types that differ only in how they are shown have the same form. */
static uint8_t stored_form(const struct table_field *field)
{
    if (!table_type_is_number(field->type)) return TABLE_TYPE_BYTES;
    return field->type == TABLE_TYPE_SIGNED ? TABLE_TYPE_SIGNED : TABLE_TYPE_UNSIGNED;
}

/* A field may get a new name, but not that of another field. */
static bool are_same_fields(const struct table_fields *old, const struct table_fields *now)
{
    if (old->count != now->count) return false;
    for (uint32_t i = 0; i < old->count; i++) {
        const struct table_field *was = &old->items[i], *is = &now->items[i];

        if (was->bytes != is->bytes || stored_form(was) != stored_form(is)) return false;
        if (is_equal(was->name, is->name)) continue;
        for (uint32_t other = 0; other < now->count; other++)
            if (is_equal(was->name, now->items[other].name)) return false;
    }
    return true;
}

static bool has_old_values(struct bytes directory)
{
    char name[TABLE_NAME_BYTES_MAX + 1] = {0};
    struct path path;

    if (directory.len == 0) return false;
    memcpy(name, directory.data, directory.len);
    path_set(&path, "/stage/app/");
    path_add(&path, name);
    return storage_has(&path);
}

static const char *check_listed(const char *name, const struct table_schema *old, bool is_migrated)
{
    const struct known_table *table = tables_find(name);
    const bool has_values = has_old_values(old->moved_from);

    if (!has_values && !match_has_rows(name)) return NULL;
    if (table == NULL) return "it has rows, but the kernel does not declare it";
    if (table->problem != NULL) return table->problem;
    if (has_values && !is_equal(old->moved_from, text_view(table->moved_from)))
        return "values remain under a moved_from that the kernel does not declare";
    if ((is_migrated && !has_values) || (are_same_fields(&old->key, &table->schema.key) &&
                                         are_same_fields(&old->value, &table->schema.value)))
        return NULL;
    return "it is stored with other fields, which no migration has converted";
}

/* Reads each line behind the list's head, so that it parses as a list of its own. */
struct mismatch match_listed(bool is_migrated)
{
    uint8_t list[HEAD_BYTES + LINE_BYTES_MAX];
    struct table_schema old;
    struct path path;
    uint32_t at = HEAD_BYTES;

    memcpy(list, TABLE_LIST_HEAD, HEAD_BYTES);
    path_set(&path, TABLE_LIST_PATH);
    for (uint32_t len; (len = storage_read_at(&path, at, list + HEAD_BYTES, LINE_BYTES_MAX)) > 0;) {
        struct mismatch found = {0};
        uint32_t end = 1;

        while (end < len && list[HEAD_BYTES + end - 1] != '\n')
            end++;
        at += end;
        if (table_list_at(&old, (struct bytes){list, HEAD_BYTES + end}, 0) != OK) continue;
        memcpy(found.name, old.name.data, old.name.len);
        found.problem = check_listed(found.name, &old, is_migrated);
        if (found.problem != NULL) return found;
    }
    return (struct mismatch){0};
}

struct mismatch match_sizes(void)
{
    const struct known_table *table;

    for (uint32_t i = 0; (table = tables_at(i)) != NULL; i++) {
        struct mismatch found = {0};
        struct table_reader reader;

        if (table->problem != NULL) continue;
        memcpy(found.name, table->tree.table.name, TABLE_NAME_BYTES_MAX);
        found.problem = tables_read(&reader, tables_find(found.name));
        if (found.problem != NULL) return found;
    }
    return (struct mismatch){0};
}
