#include "tests/kernel/tables/model.h"

#include <inttypes.h>

#include "rollup-kernel/host/durable_table.h"
#include "tests/unit/unit.h"

static struct rows_model *current;

static uint32_t get(enum script_table table, uint32_t number)
{
    return current->stamps[table][number];
}

static void put(enum script_table table, struct script_row row)
{
    current->stamps[table][row.number] = row.stamp;
}

static bool remove_row(enum script_table table, uint32_t number)
{
    const bool existed = get(table, number) != 0;

    put(table, (struct script_row){number, 0});
    return existed;
}

static struct script_row seek(enum script_table table, enum table_seek where, uint32_t number)
{
    const uint32_t starts[] = {0, SCRIPT_ROWS - 1, number, number, number + 1, number - 1};

    for (uint32_t i = starts[where]; i < SCRIPT_ROWS; i = where % 2 == 0 ? i + 1 : i - 1)
        if (get(table, i) != 0) return (struct script_row){i, get(table, i)};
    return (struct script_row){0};
}

static uint64_t count(enum script_table table)
{
    uint64_t rows = 0;

    for (uint32_t i = 0; i < SCRIPT_ROWS; i++)
        rows += get(table, i) != 0;
    return rows;
}

static void write_state(void)
{
}

struct scripted model_script(struct rows_model *model, struct script script, enum script_end end)
{
    static const struct script_store store = {get, put, remove_row, seek, count, write_state};
    static const char *const endings[] = {"", " fail", " check", " wild 4000000000"};
    static struct rows_model changed;
    struct scripted scripted = {.end = end};

    changed = *model;
    current = &changed;
    (void)snprintf(scripted.action, sizeof scripted.action, "run %" PRIu64 " %u %u%s%s",
                   script.seed, script.operations, script.growth, script.is_by_key ? " keys" : "",
                   endings[end]);
    (void)snprintf(scripted.line, sizeof scripted.line, "checksum %" PRIu64,
                   script_run(&store, script));
    if (end == SCRIPT_APPLIED) *model = changed;
    return scripted;
}

void model_check_outcome(const struct scripted *scripted, const struct outcome *outcome)
{
    static const enum outcome_cause causes[] = {OUTCOME_CAUSE_NONE, OUTCOME_CAUSE_APPLICATION,
                                                OUTCOME_CAUSE_TRAP, OUTCOME_CAUSE_TRAP};
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;
    char line[sizeof scripted->line] = "";

    while (line[0] == '\0' && outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_DEBUG)
            (void)snprintf(line, sizeof line, "%.*s", (int)entry.bytes.len, entry.bytes.data);
    assert_int_equal(outcome->status,
                     scripted->end == SCRIPT_APPLIED ? OUTCOME_APPLIED : OUTCOME_FAILED);
    assert_int_equal(outcome->cause, causes[scripted->end]);
    if (scripted->end != SCRIPT_TRAPS) assert_string_equal(line, scripted->line);
}

/* ---- the stored tree ------------------------------------------------------------------------- */

struct walk {
    struct table_reader reader;
    struct table_shape shape;

    /* The last key or separator in the order of the tree. */
    uint8_t last[TABLE_KEY_BYTES_MAX];
    size_t last_len;
    bool was_separator;
};

static struct bytes page_at(const struct walk *walk, struct table_place place)
{
    assert_true(place.number < walk->reader.head.pages[place.part]);
    return walk->reader.source.read(walk->reader.source.context, place);
}

static void pass_key(struct walk *walk, const struct table_cursor *cursor)
{
    const int order =
        table_key_compare((struct bytes){walk->last, walk->last_len}, table_cursor_key(cursor));

    assert_true(order < 0 || (order == 0 && walk->was_separator && cursor->is_leaf));
    memcpy(walk->last, cursor->key, cursor->key_len);
    walk->last_len = cursor->key_len;
    walk->was_separator = !cursor->is_leaf;
}

/* Returns whether the page has rows. */
static bool walk_page(struct walk *walk,
                      uint32_t level,
                      uint32_t number) /* NOLINT(misc-no-recursion) */
{
    const struct table_place place = {level == 0 ? TABLE_LEAF : TABLE_BRANCH, number};
    const uint64_t rows_before = walk->shape.rows;
    const bool is_root = level == walk->reader.head.height;
    struct table_cursor cursor;
    uint32_t entries = 0, minute;

    table_cursor_open(&cursor, page_at(walk, place), place.part);
    for (; table_cursor_next(&cursor); entries++) {
        if (level == 0 || entries > 0) pass_key(walk, &cursor);
        if (level > 0) {
            const struct table_child child = table_child_decode(cursor.value);

            assert_int_equal(walk_page(walk, level - 1, child.number), child.has_rows);
        } else if (table_cursor_id(&minute, &cursor, &walk->reader.head)) {
            walk->shape.ids++;
        } else {
            assert_int_equal(cursor.key_len, walk->reader.head.key_bytes);
            assert_int_equal(cursor.value.len, walk->reader.head.value_bytes);
            walk->shape.rows++;
        }
    }
    assert_false(cursor.failed);
    assert_true(entries >= (level == 0 ? !is_root : is_root ? 2u : 6u));
    walk->shape.leaves += level == 0;
    walk->shape.branches += level > 0;
    walk->shape.leaves_without_rows += level == 0 && walk->shape.rows == rows_before;
    return walk->shape.rows > rows_before;
}

static uint32_t count_free(const struct walk *walk, enum table_part part)
{
    uint32_t pages = 0;

    for (uint32_t link = walk->reader.head.first_free[part]; link != 0; pages++) {
        const struct bytes page = page_at(walk, (struct table_place){part, link - 1});
        struct reader reader = reader_make(page.data, page.len);

        assert_int_equal(reader_u16(&reader), 0);
        link = reader_u32(&reader);
        assert_true(pages < walk->reader.head.pages[part]);
    }
    return pages;
}

struct table_shape model_check_table(const struct durable *durable, const char *name)
{
    struct durable_table table = {durable, name};
    struct walk walk = {0};
    const struct table_head *head = &walk.reader.head;

    assert_int_equal(table_reader_open(&walk.reader, durable_table_source(&table)), OK);
    if (head->version == 0) return walk.shape;
    (void)walk_page(&walk, head->height, head->root);
    assert_int_equal(walk.shape.rows, head->rows);
    assert_int_equal(count_free(&walk, TABLE_LEAF), head->free_leaves);
    assert_int_equal(walk.shape.leaves + head->free_leaves, head->pages[TABLE_LEAF]);
    assert_int_equal(walk.shape.branches + count_free(&walk, TABLE_BRANCH),
                     head->pages[TABLE_BRANCH]);
    walk.shape.height = head->height;
    return walk.shape;
}

static struct script_row decode_row(enum script_table table, const struct table_row *row)
{
    struct reader key = reader_make(row->key, sizeof row->key);
    struct reader value = reader_make(row->value.data, row->value.len);
    const uint32_t start = reader_u32_be(&key);

    if (table == SCRIPT_SET) return (struct script_row){start, 1};
    if (table == SCRIPT_WIDE)
        return (struct script_row){(start >> 16) * 4 + row->key[63], reader_u32_be(&value)};
    return (struct script_row){start / 32, (uint32_t)reader_u64_be(&value)};
}

struct table_shape model_check(const struct rows_model *model, const struct durable *durable)
{
    static const char *const names[] = {"wide", "set", "balance"};
    static struct rows_model found;

    memset(&found, 0, sizeof found);
    for (enum script_table i = 0; i < SCRIPT_TABLES; i++) {
        struct durable_table table = {durable, names[i]};
        struct table_search search = {0};
        struct table_reader reader;
        struct table_row row;

        if (i != SCRIPT_WIDE) (void)model_check_table(durable, names[i]);
        assert_int_equal(table_reader_open(&reader, durable_table_source(&table)), OK);
        for (; table_reader_seek(&row, &reader, search) == OK; search.key = row.key)
            found.stamps[i][decode_row(i, &row).number] = decode_row(i, &row).stamp;
    }
    assert_true(memcmp(&found, model, sizeof found) == 0);
    return model_check_table(durable, names[SCRIPT_WIDE]);
}
