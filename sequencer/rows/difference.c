#include "sequencer/rows/difference.h"

#include <stdio.h>
#include <stdlib.h>

#include "sequencer/rows/scan.h"

struct listed {
    struct table_schema schema;
    struct change_table declared;
    char pages[sizeof TABLE_ROOT_PATH + 1 + TABLE_NAME_BYTES_MAX];
    char old[sizeof TABLE_OLD_ROOT_PATH + 1 + TABLE_NAME_BYTES_MAX]; /* "": none */
};

struct list {
    struct durable *text; /* has the value of /tables at its root */
    uint32_t count;
    struct listed tables[TABLE_LIST_MAX];
};

/* A row of either state, in a page or an old value that differs. Most are equal in the other state. */
struct found {
    uint8_t key[TABLE_KEY_BYTES_MAX]; /* padded with zeros */
    bool is_later;
    const uint8_t *value;
};

struct rows_difference {
    struct durable *earlier; /* only /state */
    struct list *list;       /* of that state */
    struct changes_writer changes;

    /* While one table is compared. */
    const struct table_schema *schema;
    const struct durable *before;
    struct found *found;
    size_t count;
    size_t capacity;
};

/* ---- the list of tables ---------------------------------------------------------------------- */

static bool is_equal(struct bytes a, struct bytes b)
{
    return table_key_compare(a, b) == 0;
}

static struct bytes value_at(const struct durable *tree, struct bytes path)
{
    struct bytes value;

    return durable_value(&value, tree, path) ? value : text_view("");
}

/* The text of a line after this one and its separator. */
static struct bytes next_field(struct bytes field, struct bytes text)
{
    const uint8_t *end = text.data + text.len;
    const uint8_t *begin = field.data + field.len + (field.data + field.len < end);
    size_t len = 0;

    while (begin + len < end && begin[len] != '|' && begin[len] != '\n')
        len++;
    return (struct bytes){begin, len};
}

static struct list *list_open(const struct durable *state)
{
    struct list *list = malloc(sizeof *list);
    struct table_schema schema;

    CHECK(list != NULL);
    list->text = durable_subtree(state, durable_path(TABLE_LIST_PATH));
    const struct bytes text = value_at(list->text, durable_path(""));
    for (list->count = 0; table_list_at(&schema, text, list->count) == OK; list->count++) {
        struct listed *table = &list->tables[list->count];
        const struct bytes key = next_field(schema.name, text);

        *table = (struct listed){.schema = schema,
                                 .declared = {schema.name, key, next_field(key, text)}};
        (void)snprintf(table->pages, sizeof table->pages, TABLE_ROOT_PATH "/%.*s",
                       (int)schema.name.len, schema.name.data);
        if (schema.moved_from.len > 0)
            (void)snprintf(table->old, sizeof table->old, TABLE_OLD_ROOT_PATH "/%.*s",
                           (int)schema.moved_from.len, schema.moved_from.data);
    }
    return list;
}

static void list_close(struct list *list)
{
    if (list != NULL) durable_close(list->text);
    free(list);
}

static bool list_is_of(const struct list *list, const struct durable *state)
{
    return list != NULL && is_equal(value_at(list->text, durable_path("")),
                                    value_at(state, durable_path(TABLE_LIST_PATH)));
}

/* The table with the same name and fields; or NULL. */
static const struct listed *list_find(const struct list *list, const struct listed *wanted)
{
    for (const struct listed *table = list->tables; table < list->tables + list->count; table++)
        if (is_equal(table->declared.name, wanted->declared.name) &&
            is_equal(table->declared.key, wanted->declared.key) &&
            is_equal(table->declared.value, wanted->declared.value))
            return table;
    return NULL;
}

/* ---- one table ------------------------------------------------------------------------------- */

static void add_row(struct rows_difference *difference,
                    const uint8_t *key,
                    struct bytes value,
                    bool is_later)
{
    if (value.data == NULL || value.len != difference->schema->value.bytes) return;
    if (difference->count == difference->capacity) {
        difference->capacity = 2 * difference->capacity + 64;
        difference->found =
            reallocarray(difference->found, difference->capacity, sizeof(struct found));
        CHECK(difference->found != NULL);
    }
    struct found *found = &difference->found[difference->count++];
    *found = (struct found){.is_later = is_later, .value = value.data};
    memcpy(found->key, key, difference->schema->key.bytes);
}

/* A free leaf has no entries, so the rows of all leaves are those of the tree. */
static void add_leaf(struct rows_difference *difference, struct bytes leaf, bool is_later)
{
    struct table_cursor cursor;

    if (leaf.len == 0) return;
    table_cursor_open(&cursor, leaf, TABLE_LEAF);
    while (table_cursor_next(&cursor))
        if (cursor.key_len == difference->schema->key.bytes)
            add_row(difference, cursor.key, cursor.value, is_later);
}

static struct bytes leaf_at(struct bytes value, size_t offset)
{
    return offset < value.len
               ? (struct bytes){value.data + offset, u64_min(value.len - offset, TABLE_LEAF_BYTES)}
               : text_view("");
}

static void on_pages(void *context, struct bytes path, struct bytes later)
{
    struct rows_difference *difference = context;

    if (path.len < 2 || path.data[1] != 'l') return;
    const struct bytes earlier = value_at(difference->before, path);
    for (size_t at = 0; at < u64_max(earlier.len, later.len); at += TABLE_LEAF_BYTES) {
        const struct bytes a = leaf_at(earlier, at), b = leaf_at(later, at);

        if (a.len == b.len && memcmp(a.data, b.data, a.len) == 0) continue;
        add_leaf(difference, a, false);
        add_leaf(difference, b, true);
    }
}

static void on_pages_deleted(void *difference, struct bytes path)
{
    on_pages(difference, path, text_view(""));
}

static void on_old_value(void *context, struct bytes path, struct bytes later)
{
    struct rows_difference *difference = context;
    uint8_t key[TABLE_KEY_BYTES_MAX];
    struct bytes earlier;

    if (path.len == 0 ||
        !rows_name_is_key(key, difference->schema, (struct bytes){path.data + 1, path.len - 1}))
        return;
    (void)durable_value(&earlier, difference->before, path);
    add_row(difference, key, earlier, false);
    add_row(difference, key, later, true);
}

static void on_old_value_deleted(void *difference, struct bytes path)
{
    on_old_value(difference, path, (struct bytes){0});
}

/* `state` is the tree below /state, and `table` may be NULL. NULL if there is nothing. */
static struct durable *open_part(const struct durable *state,
                                 const struct listed *table,
                                 bool is_old)
{
    if (table == NULL || (is_old && table->old[0] == '\0')) return NULL;
    const struct bytes path = durable_path((is_old ? table->old : table->pages) + strlen("/state"));

    return durable_has(state, path) == 0 ? NULL : durable_subtree(state, path);
}

/* Takes both trees. */
static void compare_part(struct rows_difference *difference,
                         struct durable *before,
                         struct durable *after,
                         bool is_old)
{
    const struct durable_diff diff = {.set = is_old ? on_old_value : on_pages,
                                      .delete_value =
                                          is_old ? on_old_value_deleted : on_pages_deleted,
                                      .context = difference};

    if (before == NULL && after == NULL) return;
    if (before == NULL) before = durable_new();
    if (after == NULL) after = durable_new();
    difference->before = before;
    durable_compare(before, after, &diff);
    durable_close(before);
    durable_close(after);
}

/* Finds the rows that may differ. One of the two tables may be NULL. The values are views of the states. */
static void find_rows(struct rows_difference *difference,
                      const struct listed *earlier,
                      const struct listed *later,
                      const struct durable *state)
{
    difference->schema = later != NULL ? &later->schema : &earlier->schema;
    difference->count = 0;
    for (int is_old = 0; is_old <= 1; is_old++)
        compare_part(difference, open_part(difference->earlier, earlier, is_old),
                     open_part(state, later, is_old), is_old);
}

static int compare_found(const void *first, const void *second)
{
    const struct found *a = first, *b = second;
    const int order = memcmp(a->key, b->key, sizeof a->key);

    return order != 0 ? order : a->is_later - b->is_later;
}

static void write_rows(struct rows_difference *difference)
{
    const size_t key_bytes = difference->schema->key.bytes,
                 value_bytes = difference->schema->value.bytes;

    if (difference->count == 0) return;
    qsort(difference->found, difference->count, sizeof(struct found), compare_found);
    const struct found *const end = difference->found + difference->count;
    for (const struct found *first = difference->found, *last; first < end; first = last + 1) {
        last = first;
        while (last + 1 < end && memcmp(last[1].key, first->key, key_bytes) == 0)
            last++;
        if (!first->is_later && last->is_later &&
            memcmp(first->value, last->value, value_bytes) == 0)
            continue;
        changes_add(&difference->changes, (struct bytes){first->key, key_bytes},
                    (struct bytes){last->is_later ? last->value : NULL, value_bytes});
    }
}

/* ---- all tables ------------------------------------------------------------------------------ */

struct rows_difference *rows_difference_new(void)
{
    struct rows_difference *difference = calloc(1, sizeof *difference);

    CHECK(difference != NULL);
    return difference;
}

void rows_difference_free(struct rows_difference *difference)
{
    durable_close(difference->earlier);
    list_close(difference->list);
    changes_writer_close(&difference->changes);
    free(difference->found);
    free(difference);
}

void rows_difference_begin(struct rows_difference *difference, const struct durable *state)
{
    durable_close(difference->earlier);
    difference->earlier = durable_subtree(state, durable_path("/state"));
    if (list_is_of(difference->list, state)) return;
    list_close(difference->list);
    difference->list = list_open(state);
}

struct bytes rows_difference_take(struct rows_difference *difference, const struct durable *state)
{
    struct list *earlier = difference->list;
    struct list *later = list_is_of(earlier, state) ? earlier : list_open(state);
    struct durable *now = durable_subtree(state, durable_path("/state"));

    for (uint32_t i = 0; later != earlier && i < earlier->count; i++) {
        if (list_find(later, &earlier->tables[i]) != NULL) continue;
        find_rows(difference, &earlier->tables[i], NULL, now);
        if (difference->count > 0)
            changes_clear(&difference->changes, earlier->tables[i].schema.name);
    }
    for (const struct listed *table = later->tables; table < later->tables + later->count;
         table++) {
        find_rows(difference, later == earlier ? table : list_find(earlier, table), table, now);
        changes_begin_table(&difference->changes, table->declared);
        write_rows(difference);
    }
    if (later != earlier) list_close(earlier);
    durable_close(difference->earlier);
    difference->earlier = now;
    difference->list = later;
    return changes_finish(&difference->changes);
}
