/* test_cursor_name GOLDEN: the names of cursors. The file's first line has a chain's id and a rollup's address. Each further line has
 * the last pre-block's digest or "unknown", the cursor as 0.2.0 writes it, and the cursor with its name. */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "sequencer/outcomes/cursor_name.h"

#define EVENT_ID_BYTES_MAX 128U /* that an observer of 0.2.0 forwards */
#define HISTORIES          20000U

static const char *golden_path;
static struct digest chain;
static struct digest last;
static uint8_t rollup[20];
static const struct cursor_history known = {&chain, {rollup, sizeof rollup}, &last, 0};
static const struct cursor_history unknown = {&chain, {rollup, sizeof rollup}, NULL, 0};

static enum cursor_origin origin_of(const struct cursor_history *history, const char *text)
{
    struct outcome_cursor cursor;

    assert_true(outcome_cursor_parse(&cursor, text));
    return cursor_name_check(history, &cursor, text);
}

static void test_golden_cursors_are_written_and_read(void **unused)
{
    FILE *file = fopen(golden_path, "r");
    char words[3][256];
    char text[CURSOR_TEXT_MAX];
    uint32_t count = 0;

    (void)unused;
    assert_non_null(file);
    assert_int_equal(fscanf(file, "%255s %255s", words[0], words[1]), 2);
    assert_true(hex_decode(&chain, sizeof chain, words[0], strlen(words[0])));
    assert_true(hex_decode(rollup, sizeof rollup, words[1], strlen(words[1])));
    for (; fscanf(file, "%255s %255s %255s", words[0], words[1], words[2]) == 3; count++) {
        const bool is_known = hex_decode(&last, sizeof last, words[0], strlen(words[0]));
        struct outcome_cursor cursor;

        assert_true(outcome_cursor_parse(&cursor, words[2]));
        outcome_cursor_text(text, &cursor);
        assert_string_equal(text, words[1]);
        cursor_name_write(text, is_known ? &known : &unknown, &cursor);
        assert_string_equal(text, words[2]);
        assert_true(strlen(text) <= EVENT_ID_BYTES_MAX);
        assert_int_equal(origin_of(&known, words[1]), CURSOR_UNNAMED);
        assert_int_equal(origin_of(&known, text), CURSOR_OURS);
        assert_int_equal(origin_of(&unknown, text), CURSOR_OURS);
    }
    assert_int_equal(count, 7);
    assert_int_equal(fclose(file), 0);
}

/* The expected misses are 0.2 for the same keys, and 2 for each other kind. */
static void test_other_histories_are_told_apart(void **unused)
{
    struct digest other;
    const struct cursor_history others[] = {{&chain, {rollup, sizeof rollup}, &other, 0},
                                            {&other, {rollup, sizeof rollup}, NULL, 0},
                                            {&chain, {other.bytes, sizeof rollup}, &last, 0}};
    uint32_t misses[3] = {0};
    char text[CURSOR_TEXT_MAX];

    (void)unused;
    for (uint32_t i = 0; i < HISTORIES; i++) {
        const struct outcome_cursor cursor = {place_last(i / 2), place_end(i + 1), i % 3};

        crypto_hash_one(&last, &i, sizeof i);
        crypto_hash_one(&other, &last, sizeof last);
        cursor_name_write(text, &known, &cursor);
        assert_int_equal(origin_of(&known, text), CURSOR_OURS);
        for (size_t kind = 0; kind < 3; kind++)
            misses[kind] += origin_of(&others[kind], text) != CURSOR_FOREIGN;
    }
    assert_in_range(misses[0], 0, 2);
    assert_in_range(misses[1], 0, 8);
    assert_in_range(misses[2], 0, 8);
}

static void test_a_cursor_from_before_a_replay_is_known(void **unused)
{
    const struct outcome_cursor cursor = {place_last(3), place_end(7), 0};
    struct cursor_history replayed = unknown;
    char before[CURSOR_TEXT_MAX], after[CURSOR_TEXT_MAX];

    (void)unused;
    cursor_name_write(before, &known, &cursor);
    replayed.replays = CURSOR_REPLAYS_MAX;
    cursor_name_write(after, &replayed, &cursor);
    assert_int_equal(origin_of(&replayed, before), CURSOR_REPLAYED);
    assert_int_equal(origin_of(&replayed, after), CURSOR_OURS);
    assert_int_equal(origin_of(&known, after), CURSOR_FOREIGN);
    replayed.replays++;
    assert_int_equal(origin_of(&replayed, before), CURSOR_FOREIGN);
    assert_int_equal(origin_of(&replayed, after), CURSOR_REPLAYED);
}

static void test_too_many_zeros_are_no_name(void **unused)
{
    static const char places[] = "25.1.0.28.4.0.0";
    char text[4096];

    (void)unused;
    memset(text, '0', sizeof text);
    memcpy(text + sizeof text - sizeof places, places, sizeof places);
    assert_int_equal(origin_of(&unknown, text), CURSOR_FOREIGN);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_golden_cursors_are_written_and_read),
        cmocka_unit_test(test_other_histories_are_told_apart),
        cmocka_unit_test(test_a_cursor_from_before_a_replay_is_known),
        cmocka_unit_test(test_too_many_zeros_are_no_name),
    };

    CHECK(argc == 2);
    golden_path = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
