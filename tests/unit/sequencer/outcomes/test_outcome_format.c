/* Goal: stores of every version open whole, and a final outcome has one encoding whichever optimistic ones came before it. Method:
 * golden records; two stores that reach the same final outcomes in different ways. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/db/db.h"
#include "sequencer/rows/rows.h"

static char **golden_paths; /* by version, and then the canonical encoding */
static char directory[] = "outcome-format-XXXXXX";
static struct outcomes *outcomes;
static struct outcomes_view view;

static void start(uint64_t index, bool is_resumed)
{
    const struct outcomes_start from = {
        .identity = {{1}}, .index = index, .is_resumed = is_resumed};

    assert_false(outcomes_start(outcomes, &from));
    view = outcomes_view(outcomes);
}

static void reopen(void)
{
    if (outcomes != NULL) outcomes_close(outcomes);
    outcomes = outcomes_new(directory, UINT32_MAX);
}

static int set_up(void **unused)
{
    (void)unused;
    reopen();
    (void)db_destroy(directory, &(struct error_line){0});
    start(0, false);
    return 0;
}

static void settle(uint64_t index, uint64_t finalized, uint64_t items)
{
    outcomes_settle(outcomes, index, &(struct outcomes_final){finalized, items, {{9}}});
    view = outcomes_view(outcomes);
}

#define EVENT(name) ((struct bytes){(const uint8_t *)"\5\3\0" name, 6})

/* Two parts: row 1 of the table t gets `value`, and then row 2 is deleted. */
static void add(struct outcome outcome, enum outcome_origin origin, uint8_t value)
{
    char changes[] = "\x14\0\0\0\1\1t\5\0k: u8\5\0v: u8\2\1?\x13\0\0\0\1\1t\5\0k: u8\5\0v: u8\3\2";

    *(char *)memchr(changes, '?', sizeof changes) = (char)value;
    if (outcome.entries.data == NULL) outcome.entries = text_view("");
    outcomes_add(
        outcomes,
        &(struct outcome_report){
            outcome, origin, {(const uint8_t *)changes, value == 0 ? 0 : sizeof changes - 1}});
}

/* Compares the database with a golden file, or fills it from there. `version` replaces the header's. */
static void use_golden(bool fill, uint8_t version)
{
    struct db *db = db_new(&(struct db_options){.directory = directory});
    FILE *file = fopen(golden_paths[u64_min(version, OUTCOME_STORE_VERSION)], "r");
    struct db_scan scan = {0};
    char hex[2][1024];
    uint8_t key[512], value[512];
    uint32_t count = 0;

    reopen();
    if (fill) (void)db_destroy(directory, &(struct error_line){0});
    assert_true(file != NULL && db_open(db, &(struct error_line){0}) == OK);
    for (; fscanf(file, "%1023s %1023s", hex[0], hex[1]) == 2; count++) {
        const size_t key_len = strlen(hex[0]) / 2 - 1, len = strlen(hex[1]) / 2 - 1;
        assert_true(hex_decode(key, key_len, hex[0] + 2, 2 * key_len) &&
                    hex_decode(value, len, hex[1] + 2, 2 * len));
        if (key[0] == 'H') value[8] = version;
        if (fill) db_put(db, DB_DEFAULT, (struct bytes){key, key_len}, (struct bytes){value, len});
        assert_true(db_commit(db));
        const struct bytes stored = db_get(db, DB_DEFAULT, (struct bytes){key, key_len});
        assert_true(stored.data != NULL && stored.len == len && !memcmp(stored.data, value, len));
    }
    while (db_next(db, &scan))
        count--;
    db_end(db, &scan);
    assert_int_equal(count, 0);
    (void)fclose(file);
    db_free(db);
}

static const struct outcome_id seven = {.type = OUTCOME_ID_HASH, .hash = {{7}}};

static void expect_opened(uint8_t version)
{
    struct outcome_reader reader = {.cursor = outcomes_cursor_after(&view, 2),
                                    .filter.has_rows = true};
    struct outcome_row row;

    assert_true(outcomes_find(&row, &view, &seven, (struct place){0}));
    assert_int_equal(row.place.preblock, 2);
    assert_true(outcomes_is_final(&view, (struct place){2, PLACE_BETWEEN, 1}));
    assert_false(outcomes_is_final(&view, (struct place){2, PLACE_BETWEEN, 2}));
    assert_int_equal(outcomes_is_final(&view, place_end(6)), version > 1);
    assert_int_equal(outcome_header_complete_from(view.header), version == 1 ? 1 : 6);
    if (version == 1) assert_int_equal(outcomes_lacking(outcomes), 0); /* it lacks only changes */

    /* Earlier versions lack the changes, and only a reader that wants them is told. */
    json_t *json = rows_outcome_json(&row, &view, true);
    assert_int_equal(json_is_null(json_object_get(json, "rows")), version < 3);
    json_decref(json);
    assert_int_equal(outcomes_has_gap(&reader, &view), version < 3);
    reader.filter.has_rows = false;
    assert_false(outcomes_has_gap(&reader, &view));
}

static void test_golden(void **unused)
{
    struct outcome forced = {
        .kind = OUTCOME_FORCED, .preblock = 3, .item = 1, .hash = {{7}}, .entries = EVENT("old")};

    (void)unused;
    outcomes_begin_run(outcomes, 0, 2);
    add(forced, OUTCOME_ORDERED, 1);
    outcomes_end_run(outcomes, 3);
    outcomes_begin_run(outcomes, 1, 2);
    add((struct outcome){.kind = OUTCOME_END_BLOCK, .preblock = 2}, OUTCOME_MIGRATION, 2);
    forced.entries = EVENT("new");
    add(forced, OUTCOME_FORCED_BY_L1, 3);
    outcomes_end_run(outcomes, 3);
    settle(3, 2, 1);
    assert_true(outcomes_start(
        outcomes, &(struct outcomes_start){
                      .identity = {{1}}, .index = 5, .has_replay = true, .replay_index = 3}));
    settle(6, 6, 1);
    use_golden(false, OUTCOME_STORE_VERSION);

    for (uint8_t version = 1; version <= OUTCOME_STORE_VERSION; version++) {
        use_golden(true, version);
        for (int opening = 0; opening < 2; opening++, reopen()) {
            start(3, true);
            expect_opened(version);
        }
    }

    use_golden(true, OUTCOME_STORE_VERSION + 1); /* the database is left alone */
    start(3, true);
    assert_true(outcomes_is_closed(outcomes) && view.store == NULL);
    use_golden(false, OUTCOME_STORE_VERSION + 1);
}

/* ---- the canonical encoding ------------------------------------------------------------------ */

struct taken {
    uint8_t bytes[2048];
    size_t len;
    uint32_t count;
};

static bool take(void *context, const struct outcome_row *row, enum outcome_news news)
{
    struct taken *taken = context;
    size_t len;
    uint8_t *bytes = outcome_canonical(&len, row);

    assert_int_equal(news, OUTCOME_NEWS_FINAL);
    assert_true(bytes != NULL && taken->len + len <= sizeof taken->bytes);
    memcpy(taken->bytes + taken->len, bytes, len);
    taken->len += len;
    taken->count++;
    free(bytes);
    return true;
}

static struct taken read_all(bool has_rows, bool is_stream)
{
    struct taken taken = {0};
    struct outcome_reader reader = {.filter.has_rows = has_rows,
                                    .cursor = outcomes_cursor_after(&view, 0),
                                    .take = take,
                                    .context = &taken};

    assert_false(is_stream ? outcomes_follow(&reader, &view)
                           : outcomes_list(&reader, &view, place_last(UINT64_MAX)));
    return taken;
}

/* Without the forcing, the payment changes other rows, a timer runs, and both ends report something. */
static void run(uint64_t forcings)
{
    const struct outcome end = {.kind = OUTCOME_END_BLOCK, .preblock = 1, .position = 1};
    struct outcome other = {
        .kind = OUTCOME_END_BLOCK, .preblock = 1, .position = 1, .entries = EVENT("end")};

    outcomes_begin_run(outcomes, forcings, 0);
    outcomes_note_timers(outcomes, &(struct timers_summary){0});
    add((struct outcome){.preblock = 1, .hash = {{7}}}, OUTCOME_ORDERED, (uint8_t)(1 + forcings));
    add(forcings > 0 ? end : other, forcings > 0 ? OUTCOME_SILENT_END : OUTCOME_ORDERED, 5);
    other.preblock = 2;
    if (forcings == 0) {
        add((struct outcome){.kind = OUTCOME_TIMER, .preblock = 2, .entries = EVENT("due")},
            OUTCOME_ORDERED, 6);
        add(other, OUTCOME_ORDERED, 7);
    }
    outcomes_end_run(outcomes, 2);
}

static void test_final_outcomes_have_one_encoding(void **unused)
{
    uint8_t golden[2048];
    FILE *file = fopen(golden_paths[OUTCOME_STORE_VERSION + 1], "rb");
    const size_t len = fread(golden, 1, sizeof golden, file);

    (void)fclose(file);
    for (int has_rewound = 0; has_rewound < 2; has_rewound++, set_up(unused)) {
        if (has_rewound) run(0);
        run(1);
        settle(2, 2, 0);
        assert_int_equal(view.header->rows, has_rewound ? 4 : 2);
        for (int is_stream = 0; is_stream < 2; is_stream++) {
            const struct taken taken = read_all(true, is_stream);

            assert_true(taken.count == 2 && taken.len == len);
            assert_memory_equal(taken.bytes, golden, len);
            assert_int_equal(read_all(false, is_stream).count, 1);
        }
    }
}

static void test_a_part_belongs_to_its_changes(void **unused)
{
    struct outcome_row row;
    json_t *part;

    (void)unused;
    run(0);
    assert_true(outcome_store_get(&row, view.store, place_end(2)));
    json_t *json = rows_outcome_json(&row, &view, true);
    const char *name = json_string_value(json_object_get(json, "more_rows"));
    assert_int_equal(rows_part_json(&part, &view, name), OK);
    char *text = json_dumps(json_object_get(part, "rows"), JSON_COMPACT);
    assert_string_equal(text, "[{\"table\":\"t\",\"key\":{\"k\":2},\"value\":null}]");
    assert_true(json_is_null(json_object_get(part, "more_rows")));
    free(text);
    json_decref(part);

    run(1);
    assert_int_equal(rows_part_json(&part, &view, name), ERR_MISSING);
    assert_int_equal(rows_part_json(&part, &view, name + 2), ERR_MALFORMED);
    assert_null(outcome_store_get_part(view.store, place_end(2), 1).data);
    json_decref(json);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_golden, set_up),
        cmocka_unit_test_setup(test_final_outcomes_have_one_encoding, set_up),
        cmocka_unit_test_setup(test_a_part_belongs_to_its_changes, set_up),
    };

    CHECK(argc == OUTCOME_STORE_VERSION + 2 && mkdtemp(directory) != NULL);
    golden_paths = argv;
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    outcomes_close(outcomes);
    (void)db_destroy(directory, &(struct error_line){0});
    (void)rmdir(directory);
    return failures;
}
