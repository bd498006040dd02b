/* What a rollup node supplies about tables. The input is six values, each behind its length (u32): the list of tables, the summary of
 * calls, a head, a branch that stands for all branches, and two values of leaves. */
#include <stdlib.h>

#include "common/tables/tables.h"
#include "tests/fuzz/fuzz.h"

enum { LIST, SUMMARY, HEAD, BRANCH, LEAVES, MORE_LEAVES, VALUES };

#define READS_MAX (2 * (TABLE_HEIGHT_MAX + 1))
#define ROWS_MAX  16u
#define WALKED    8u /* leaves of each value */

static struct bytes values[VALUES];

/* Each page is a copy without its padding, so that a sanitizer sees a read beyond it. */
static uint8_t *copies[READS_MAX];
static uint32_t copies_count;

static void free_copies(void)
{
    while (copies_count > 0)
        free(copies[--copies_count]);
}

static struct bytes read_page(void *context, struct table_place place)
{
    const struct table_location location = table_locate(place);

    (void)context;
    if (place.part == TABLE_HEAD) return values[HEAD];
    const struct bytes value =
        values[place.part == TABLE_BRANCH ? BRANCH
                                          : LEAVES + place.number / TABLE_LEAVES_IN_VALUE % 2];
    if (value.len <= location.offset) return (struct bytes){0};

    const uint8_t *page = value.data + location.offset;
    size_t len = (size_t)u64_min(location.len, value.len - location.offset);
    if (len >= TABLE_PAGE_HEAD_BYTES)
        len = (size_t)u64_min(len, TABLE_PAGE_HEAD_BYTES + (page[0] | (size_t)page[1] << 8));
    CHECK(copies_count < READS_MAX);
    uint8_t *copy = copies[copies_count++] = malloc(len);
    CHECK(copy != NULL);
    memcpy(copy, page, len);
    return (struct bytes){copy, len};
}

/* Each row lies beyond the one before, so a range ends. */
static void read_rows(const struct table_reader *reader, bool is_backward)
{
    const struct table_head *head = &reader->head;
    struct table_search search = {.is_backward = is_backward};
    uint8_t key[TABLE_KEY_BYTES_MAX], content[TABLE_VALUE_BYTES_MAX];
    struct table_row row;
    struct bytes value;

    for (uint32_t i = 0; i < ROWS_MAX && table_reader_seek(&row, reader, search) == OK; i++) {
        CHECK(copies_count <= 2 * (head->height + 1u) && row.value.len == head->value_bytes);
        memcpy(content, row.value.data, row.value.len);
        if (i > 0) {
            const int order = memcmp(row.key, key, head->key_bytes);

            CHECK(is_backward ? order < 0 : order > 0);
        }
        search.key = memcpy(key, row.key, head->key_bytes);
        free_copies();
        if (table_reader_get(&value, reader, (struct bytes){key, head->key_bytes}) == OK) {
            CHECK(value.len == head->value_bytes);
            memcpy(content, value.data, value.len);
        }
        free_copies();
    }
    free_copies();
}

static void read_ids(uint32_t leaf)
{
    const struct table_head accounts = {.key_bytes = L1_ADDRESS_BYTES};
    struct table_cursor cursor;
    uint32_t minute;

    table_cursor_open(&cursor, read_page(NULL, (struct table_place){TABLE_LEAF, leaf}), TABLE_LEAF);
    while (table_cursor_next(&cursor)) {
        CHECK(cursor.key_len <= TABLE_KEY_BYTES_MAX);
        CHECK(cursor.value.data + cursor.value.len <= cursor.end);
        (void)table_cursor_id(&minute, &cursor, &accounts);
    }
    free_copies();
}

static void read_list(struct bytes list)
{
    struct table_schema schema, found;

    for (uint32_t i = 0; table_list_at(&schema, list, i) == OK; i++) {
        CHECK(schema.key.bytes > 0 && schema.key.bytes <= TABLE_KEY_BYTES_MAX);
        CHECK(schema.value.bytes <= TABLE_VALUE_BYTES_MAX);
        CHECK(schema.moved_from.len <= TABLE_NAME_BYTES_MAX);
        CHECK(table_list_find(&found, list, schema.name) == OK);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reader input = reader_make(data, size);
    struct table_reader reader;

    for (uint32_t i = 0; i < VALUES; i++) {
        const uint32_t len = reader_u32(&input);

        values[i] = reader_view(&input, (size_t)u64_min(len, input.left));
    }
    read_list(values[LIST]);
    const struct calls_summary summary = calls_summary_decode(values[SUMMARY]);
    CHECK(strlen(summary.paged.table) <= TABLE_NAME_BYTES_MAX);
    for (uint32_t i = 0; i < WALKED; i++) {
        read_ids(i);
        read_ids(TABLE_LEAVES_IN_VALUE + i);
    }
    if (table_reader_open(&reader, (struct table_source){read_page, NULL}) != OK) return 0;
    read_rows(&reader, false);
    read_rows(&reader, true);
    return 0;
}
