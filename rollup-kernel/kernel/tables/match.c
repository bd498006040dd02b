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

/* A field may give some of its bytes to new ones. It may also grow into unused ones: a number at its start, the others at the end. */
static bool keeps_place(const struct table_field *was,
                        uint32_t was_at,
                        const struct table_field *is,
                        uint32_t is_at)
{
    const uint32_t was_end = was_at + was->bytes, is_end = is_at + is->bytes;

    if (stored_form(was) == TABLE_TYPE_SIGNED || stored_form(is) == TABLE_TYPE_SIGNED)
        return stored_form(was) == stored_form(is) && was_at == is_at && was_end == is_end;
    if (was_at <= is_at && is_end <= was_end) return true;
    return table_type_is_number(is->type) ? was_end == is_end : was_at == is_at;
}

/* True if each field that keeps its name finds its value in a row that no migration has converted. */
static bool keep_places(const struct table_fields *old, const struct table_fields *now)
{
    for (uint32_t i = 0, was_at = 0; i < old->count; was_at += old->items[i++].bytes)
        for (uint32_t j = 0, is_at = 0; j < now->count; is_at += now->items[j++].bytes)
            if (is_equal(old->items[i].name, now->items[j].name) &&
                !keeps_place(&old->items[i], was_at, &now->items[j], is_at))
                return false;
    return true;
}

static uint64_t bit_of(const struct known_table *table)
{
    _Static_assert(CACHE_TABLES_MAX <= 64, "each table has a bit");
    return UINT64_C(1) << table->tree.table.index;
}

uint64_t match_written(void)
{
    const struct known_table *table;
    uint64_t written = 0;

    for (uint32_t i = 0; (table = tables_at(i)) != NULL; i++)
        if (table->is_written) written |= bit_of(table);
    return written;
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

static const char *check_listed(const char *name,
                                const struct table_schema *old,
                                bool is_migrated,
                                uint64_t written)
{
    const struct known_table *table = tables_find(name);
    const bool has_values = has_old_values(old->moved_from);

    if (!has_values && !match_has_rows(name)) return NULL;
    if (table == NULL) return "it has rows, but the kernel does not declare it";
    if (table->problem != NULL) return table->problem;
    if (has_values && !is_equal(old->moved_from, text_view(table->moved_from)))
        return "values remain under a moved_from that the kernel does not declare";
    const struct table_schema *now = &table->schema;
    if (are_same_fields(&old->key, &now->key) && are_same_fields(&old->value, &now->value))
        return NULL;
    if (is_migrated && !has_values &&
        ((written & bit_of(table)) != 0 ||
         (keep_places(&old->key, &now->key) && keep_places(&old->value, &now->value))))
        return NULL;
    return "it is stored with other fields, which no migration has converted";
}

/* Reads each line behind the list's head, so that it parses as a list of its own. */
struct mismatch match_listed(bool is_migrated, uint64_t written)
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
        found.problem = check_listed(found.name, &old, is_migrated, written);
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
