/* test_row_cursor GOLDEN: each line of the file has a table's name, today's cursor, which is a key, and the cursor of release 0.4.0. */
#include "tests/unit/unit.h"

#include "common/wallet/text.h"
#include "sequencer/rows/cursor.h"

#define LIST                                                                              \
    TABLE_LIST_HEAD "short|id: u32|\ntwin|id: u32|\nlonger|id: u64|\nedge|id: bytes60|\n" \
                    "wide|id: bytes64|\n"

static const char *golden_path;

static bool is_read(const char *table, const char *cursor, const char *key_hex)
{
    struct table_schema schema;
    uint8_t key[TABLE_KEY_BYTES_MAX];
    char text[2 * TABLE_KEY_BYTES_MAX + 1];

    assert_int_equal(table_list_find(&schema, text_view(LIST), text_view(table)), OK);
    if (!rows_cursor_read(key, &schema, cursor)) return false;
    hex_encode(text, key, schema.key.bytes);
    assert_string_equal(text, key_hex);
    return true;
}

static void cursors_of_all_releases_are_read(void **state)
{
    FILE *file = fopen(golden_path, "re");
    char name[32], key_hex[256], cursor[256];
    int lines = 0;

    (void)state;
    assert_non_null(file);
    for (; fscanf(file, "%31s %255s %255s", name, key_hex, cursor) == 3; lines++) {
        assert_true(is_read(name, cursor, key_hex));
        assert_true(is_read(name, key_hex, key_hex));
        assert_int_equal(is_read("twin", cursor, key_hex), strcmp(name, "twin") == 0);
        /* A user can choose a key that looks like the cursor of another table. */
        if (strcmp(name, "short") == 0) assert_true(is_read("longer", cursor, cursor));
    }
    assert_int_equal(lines, 5);
    fclose(file);
    assert_false(is_read("short", "", ""));
    assert_false(is_read("short", "010203040", ""));
    assert_false(is_read("wide", LIST LIST, ""));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(cursors_of_all_releases_are_read)};

    if (argc != 2) return 2;
    golden_path = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
