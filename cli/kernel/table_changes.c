#include "cli/kernel/table_changes.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/wallet/wallet.h"

/* The old list's, and then those that only the new one has. */
#define NAMES_MAX (2 * TABLE_LIST_MAX)

/* One table in one state. It must not be moved, because `reader` points to `source`. */
struct table {
    bool is_declared;
    struct table_schema schema;
    struct durable_table source;
    struct table_reader reader; /* its head is zeros if that cannot be read */
    uint64_t rows;              /* also those under moved_from */
};

struct table_change {
    char name[TABLE_NAME_BYTES_MAX + 1];
    struct table before, after;
};

static struct bytes list_of(const struct durable *state)
{
    struct bytes list;

    (void)durable_value(&list, state, durable_path(TABLE_LIST_PATH));
    return list;
}

static void open_table(struct table *ret_table, const struct durable *state, const char *name)
{
    const struct bytes *old_name = &ret_table->schema.moved_from;
    char path[DURABLE_PATH_BYTES_MAX];

    *ret_table = (struct table){.source = {state, name}};
    ret_table->is_declared =
        table_list_find(&ret_table->schema, list_of(state), durable_path(name)) == OK;
    if (table_reader_open(&ret_table->reader, durable_table_source(&ret_table->source)) != OK)
        ret_table->reader.head = (struct table_head){0};
    ret_table->rows = ret_table->reader.head.rows;
    if (!ret_table->is_declared || old_name->len == 0) return;
    (void)snprintf(path, sizeof path, TABLE_OLD_ROOT_PATH "/%.*s", (int)old_name->len,
                   (const char *)old_name->data);
    if (durable_check_path(durable_path(path)) == 0)
        ret_table->rows += durable_list_size(state, durable_path(path));
}

static size_t add_names(struct table_change *changes, size_t count, const struct durable *state)
{
    struct table_schema schema;

    for (uint32_t i = 0; i < TABLE_LIST_MAX && table_list_at(&schema, list_of(state), i) == OK;
         i++) {
        size_t first = 0;

        (void)snprintf(changes[count].name, sizeof changes->name, "%.*s", (int)schema.name.len,
                       (const char *)schema.name.data);
        while (strcmp(changes[first].name, changes[count].name) != 0)
            first++;
        if (first == count) count++;
    }
    return count;
}

/* ---- sums ------------------------------------------------------------------------------------ */

static bool has_declared_sizes(const struct table *table)
{
    const struct table_head *head = &table->reader.head;

    return head->rows == 0 || (head->key_bytes == table->schema.key.bytes &&
                               head->value_bytes == table->schema.value.bytes);
}

/* Of each field of the value. A sum may wrap, which still shows a change. False if they are not known. */
static bool add_up(dsn_amount ret_sums[TABLE_FIELDS_MAX], const struct table *table)
{
    const struct table_fields *fields = &table->schema.value;
    struct table_search search = {0};
    uint8_t key[TABLE_KEY_BYTES_MAX];
    struct table_row row;

    if (!table->is_declared || !has_declared_sizes(table) || table->rows != table->reader.head.rows)
        return false;
    for (uint64_t done = 0; done < table->rows; done++) {
        if (table_reader_seek(&row, &table->reader, search) != OK) return false;
        struct reader value = reader_make(row.value.data, row.value.len);

        for (uint32_t i = 0; i < fields->count; i++) {
            dsn_amount number = 0;

            for (uint32_t byte = 0; byte < fields->items[i].bytes; byte++)
                number = number << 8 | reader_u8(&value);
            ret_sums[i] += number;
        }
        search.key = memcpy(key, row.key, sizeof key);
    }
    return true;
}

static bool is_amount(const struct table_field *field)
{
    return field->type == TABLE_TYPE_UNSIGNED || field->type == TABLE_TYPE_TEZ;
}

static void warn_of_sums(const struct table_change *change)
{
    const struct table_fields *old = &change->before.schema.value;
    const struct table_fields *now = &change->after.schema.value;
    dsn_amount old_sums[TABLE_FIELDS_MAX] = {0}, sums[TABLE_FIELDS_MAX] = {0};
    char old_text[AMOUNT_TEXT_MAX], text[AMOUNT_TEXT_MAX];

    if (!add_up(old_sums, &change->before) || !add_up(sums, &change->after)) return;
    for (uint32_t i = 0; i < old->count; i++) {
        for (uint32_t j = 0; j < now->count; j++) {
            const struct bytes name = old->items[i].name;

            if (!is_amount(&old->items[i]) || !is_amount(&now->items[j]) ||
                table_key_compare(name, now->items[j].name) != 0 || old_sums[i] == sums[j])
                continue;
            amount_text(old_text, old_sums[i]);
            amount_text(text, sums[j]);
            printf("warning: table \"%s\": the sum of %.*s was %s, and is %s\n", change->name,
                   (int)name.len, (const char *)name.data, old_text, text);
        }
    }
}

/* ---- the verdict ----------------------------------------------------------------------------- */

#define ABANDONED_TEXT "it has rows, but the kernel does not declare it"

static bool is_abandoned(const struct table *after)
{
    return after->rows > 0 && !after->is_declared;
}

static bool is_listed(const struct config_list *list, const char *name)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i], name) == 0 || strcmp(list->items[i], TABLE_CHANGES_ANY) == 0)
            return true;
    return false;
}

/* A trial refuses a table that is undeclared or has other sizes, so only a kernel without one leaves such a table. */
static enum status judge(const struct table_change *change,
                         const struct config_list *may_shrink,
                         struct error_line *error)
{
    const uint64_t lost = u64_minus(change->before.rows, change->after.rows);

    if (change->after.is_declared && !has_declared_sizes(&change->after))
        return error_line_set(error, ERR_CONFLICT,
                              "table \"%s\": it is stored with another size of key or value",
                              change->name);
    if (is_listed(may_shrink, change->name)) return OK;
    if (is_abandoned(&change->after))
        return error_line_set(error, ERR_CONFLICT,
                              "table \"%s\": " ABANDONED_TEXT
                              "; if that is intended, add it to --allow-fewer-rows",
                              change->name);
    if (lost == 0) return OK;
    return error_line_set(error, ERR_CONFLICT,
                          "table \"%s\": it loses %" PRIu64 " of its %" PRIu64
                          " rows; if that is intended, add it to --allow-fewer-rows",
                          change->name, lost, change->before.rows);
}

static enum status check_names(const struct config_list *may_shrink,
                               const struct table_change *changes,
                               size_t count,
                               struct error_line *error)
{
    for (size_t i = 0; i < may_shrink->count; i++) {
        const char *name = may_shrink->items[i];
        bool is_known = strcmp(name, TABLE_CHANGES_ANY) == 0;

        for (size_t j = 0; !is_known && j < count; j++)
            is_known = strcmp(name, changes[j].name) == 0;
        if (!is_known)
            return error_line_set(error, ERR_CONFIG,
                                  "--allow-fewer-rows: \"%.100s\": expected a table of the running "
                                  "or the new kernel",
                                  name);
    }
    return OK;
}

enum status table_changes_show(const struct durable *before,
                               const struct durable *after,
                               const struct config_list *may_shrink,
                               struct error_line *error)
{
    static struct table_change changes[NAMES_MAX]; /* large */
    const size_t count = add_names(changes, add_names(changes, 0, before), after);
    const int width = TABLE_NAME_BYTES_MAX;
    enum status status = check_names(may_shrink, changes, count, error);

    if (count == 0) return status;
    printf("%-*s %12s %12s\n", width, "table", "rows before", "rows after");
    for (struct table_change *change = changes; change < changes + count; change++) {
        open_table(&change->before, before, change->name);
        open_table(&change->after, after, change->name);
        printf("%-*s %12" PRIu64 " %12" PRIu64 "\n", width, change->name, change->before.rows,
               change->after.rows);
    }
    for (const struct table_change *change = changes; change < changes + count; change++) {
        if (change->after.rows < change->before.rows)
            printf("warning: table \"%s\" has fewer rows\n", change->name);
        if (is_abandoned(&change->after))
            printf("warning: table \"%s\": " ABANDONED_TEXT "\n", change->name);
        warn_of_sums(change);
        if (status == OK) status = judge(change, may_shrink, error);
    }
    return status;
}
