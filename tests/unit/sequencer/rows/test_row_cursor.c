/* test_row_cursor GOLDEN: each line of the file has a table's name, a key as release 0.3.0 writes its cursor, and today's cursor. */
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
    char text[ROWS_CURSOR_TEXT_BYTES];

    assert_int_equal(table_list_find(&schema, text_view(LIST), text_view(table)), OK);
    if (!rows_cursor_read(key, &schema, text_view(LIST), cursor)) return false;
    hex_encode(text, key, schema.key.bytes);
    assert_string_equal(text, key_hex);
    return true;
}

static void a_cursor_is_valid_only_for_its_table(void **state)
{
    static const char *const small_tables[] = {"short", "twin", "longer"};
    FILE *file = fopen(golden_path, "re");
    char name[32], key_hex[256], cursor[256], written[ROWS_CURSOR_TEXT_BYTES];
    int lines = 0;

    (void)state;
    assert_non_null(file);
    for (; fscanf(file, "%31s %255s %255s", name, key_hex, cursor) == 3; lines++) {
        struct table_schema schema;
        uint8_t key[TABLE_KEY_BYTES_MAX];

        assert_int_equal(table_list_find(&schema, text_view(LIST), text_view(name)), OK);
        assert_true(hex_decode(key, schema.key.bytes, key_hex, strlen(key_hex)));
        rows_cursor_write(written, &schema, key);
        assert_string_equal(written, cursor);
        assert_true(is_read(name, cursor, key_hex));
        assert_true(is_read(name, key_hex, key_hex));
        for (size_t i = 0; i < sizeof small_tables / sizeof small_tables[0]; i++)
            assert_int_equal(is_read(small_tables[i], cursor, key_hex),
                             strcmp(name, small_tables[i]) == 0);
    }
    assert_int_equal(lines, 5);
    fclose(file);
    assert_false(is_read("short", "", ""));
    assert_false(is_read("short", "010203040", ""));
    assert_false(is_read("wide", LIST LIST, ""));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_cursor_is_valid_only_for_its_table)};

    if (argc != 2) return 2;
    golden_path = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
