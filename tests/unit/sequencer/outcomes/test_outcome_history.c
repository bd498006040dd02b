/* Goal: lookups and streams show what the newest runs reported, through repeated runs, forcings, pruning and restarts. Method:
 * records that the test encodes; random histories against a model, with readers that reconnect. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/db/db.h"
#include "sequencer/outcomes/outcomes.h"
#include "tests/unit/full_disk.h"

#define LARGE ((uint64_t)1 << 30)

static char directory[] = "outcome-store-XXXXXX";
static struct outcomes *outcomes;
static struct outcomes_view view;

static void start(uint8_t identity, uint64_t index, bool is_resumed)
{
    const struct outcomes_start from = {
        .identity = {{identity}}, .index = index, .is_resumed = is_resumed};

    assert_false(outcomes_start(outcomes, &from));
    view = outcomes_view(outcomes);
}

static bool start_from_copy(uint64_t index, uint64_t replay_index)
{
    const struct outcomes_start from = {
        .identity = {{1}}, .index = index, .has_replay = true, .replay_index = replay_index};
    const bool is_replayed = outcomes_start(outcomes, &from);

    view = outcomes_view(outcomes);
    return is_replayed;
}

static void settle(uint64_t index, uint64_t finalized, uint64_t items)
{
    outcomes_settle(outcomes, index, &(struct outcomes_final){finalized, items, {{9}}});
    view = outcomes_view(outcomes);
}

static void reopen(uint64_t bytes_max)
{
    if (outcomes != NULL) outcomes_close(outcomes);
    outcomes = outcomes_new(directory, bytes_max);
}

static int set_up(void **unused)
{
    (void)unused;
    reopen(LARGE);
    (void)db_destroy(directory, &(struct error_line){0});
    start(1, 0, false);
    return 0;
}

static void end_run(uint64_t index, uint64_t finalized)
{
    outcomes_end_run(outcomes, index);
    settle(index, finalized, 0);
}

/* With the one event `event`, if that is not NULL. */
static void add(struct outcome outcome, const char *event, bool is_forced)
{
    uint8_t entries[64];
    struct writer writer = writer_make(entries, sizeof entries);

    if (event != NULL) {
        writer_u8(&writer, OUTCOME_EVENT);
        writer_u16(&writer, (uint16_t)strlen(event));
        text_write(&writer, event);
    }
    outcome.entries = writer_view(&writer);
    outcomes_add(outcomes, &(struct outcome_report){.outcome = outcome,
                                                    .origin = is_forced ? OUTCOME_FORCED_BY_L1
                                                                        : OUTCOME_ORDERED});
}

static struct outcome transaction(uint64_t preblock, uint32_t position, uint8_t hash)
{
    return (struct outcome){.preblock = preblock, .position = position, .hash = {{hash}}};
}

static void run_one(uint64_t preblock, enum outcome_status status, uint64_t finalized)
{
    struct outcome outcome = transaction(preblock, 0, 7);

    outcome.status = status;
    outcomes_begin_run(outcomes, 0, preblock - 1);
    add(outcome, "paid", false);
    end_run(preblock, finalized);
}

/* 0: not found. */
static uint64_t preblock_of(struct outcome_id id)
{
    struct outcome_row row;

    return outcomes_find(&row, &view, &id, (struct place){0}) ? row.place.preblock : 0;
}

static const struct outcome_id seven = {.type = OUTCOME_ID_HASH, .hash = {{7}}};

static void test_a_hash_finds_the_copy_that_ran(void **unused)
{
    static const enum outcome_status statuses[] = {OUTCOME_REFUSED,   OUTCOME_REFUSED,
                                                   OUTCOME_DUPLICATE, OUTCOME_FAILED,
                                                   OUTCOME_APPLIED,   OUTCOME_REFUSED};
    static const uint64_t expected[] = {1, 1, 3, 4, 4, 4};

    (void)unused;
    assert_int_equal(preblock_of(seven), 0);
    for (uint64_t i = 0; i < 6; i++) {
        run_one(i + 1, statuses[i], 0);
        assert_int_equal(preblock_of(seven), expected[i]);
    }
}

/* ---- streams against a model ----------------------------------------------------------------- */

/* Pre-block N has one transaction, deposit N before it unless that was forced, and sometimes an end. */
#define PREBLOCKS 120u
enum part { TRANSACTION, DEPOSIT, END, PARTS };

static struct {
    uint64_t forcings, index, finalized;
    uint64_t forced_after[PREBLOCKS + 1]; /* the pre-block plus 1; 0: not forced */
    uint64_t salt[PREBLOCKS + 1];         /* the forcings before a pre-block decide its results */
    uint64_t fees[PARTS][PREBLOCKS + 1];  /* 0: no event */
} model;

struct client {
    struct outcome_reader reader;
    uint64_t fees[PARTS][PREBLOCKS + 1];
    bool is_final[PARTS][PREBLOCKS + 1];
    uint32_t room, changes;
};

static void add_part(enum part part, uint64_t number, uint64_t preblock, bool is_forced)
{
    static const enum outcome_kind kinds[] = {OUTCOME_TRANSACTION, OUTCOME_DEPOSIT,
                                              OUTCOME_END_BLOCK};
    const uint64_t fee = (model.salt[preblock] * (number % 3) + number + part) % 4;
    const char *event = fee == 0 ? NULL : fee == 1 ? "odd" : "paid";
    const struct outcome outcome = {.kind = kinds[part],
                                    .preblock = preblock,
                                    .item = part == DEPOSIT ? number : 0,
                                    .fee = fee};

    model.fees[part][number] = fee;
    if (part != END || fee > 0) add(outcome, event, is_forced);
}

static void run_model(uint64_t preblock)
{
    outcomes_begin_run(outcomes, model.forcings, preblock - 1);
    for (uint64_t item = 1; item <= PREBLOCKS; item++)
        if (model.forced_after[item] == preblock) add_part(DEPOSIT, item, preblock, true);
    if (model.forced_after[preblock] == 0) add_part(DEPOSIT, preblock, preblock, false);
    add_part(TRANSACTION, preblock, preblock, false);
    add_part(END, preblock, preblock, false);
    outcomes_end_run(outcomes, preblock);
}

static bool take_news(void *context, const struct outcome_row *row, enum outcome_news news)
{
    struct client *client = context;
    const struct outcome *outcome = &row->outcome;
    const enum part part = outcome->item > 0                    ? DEPOSIT
                           : outcome->kind == OUTCOME_END_BLOCK ? END
                                                                : TRANSACTION;
    const uint64_t number = part == DEPOSIT ? outcome->item : outcome->preblock;

    assert_true(view.is_settled);
    assert_false(client->is_final[part][number]);
    assert_int_equal(outcome->fee, model.fees[part][number]);
    assert_true(news != OUTCOME_NEWS_FINAL || row->place.preblock <= model.finalized);
    client->is_final[part][number] = news == OUTCOME_NEWS_FINAL;
    client->fees[part][number] = outcome->fee;
    client->changes += news == OUTCOME_NEWS_CHANGED;
    return --client->room > 0;
}

/* Takes a few events, and sometimes comes back with only its cursor. */
static void read_some(struct client *client, uint64_t *random)
{
    char text[OUTCOME_CURSOR_TEXT_MAX];

    client->room = 1 + (uint32_t)(unit_random(random) % 12);
    if (!outcomes_follow(&client->reader, &view) && view.is_settled)
        for (enum part part = 0; part < PARTS; part++)
            for (uint64_t i = 1; i <= PREBLOCKS; i++) {
                const uint64_t fee = model.fees[part][i], known = client->fees[part][i];
                if (client->reader.filter.count == 0 || fee > 1 || known > 1)
                    assert_int_equal(known, fee);
            }
    if (unit_random(random) % 4 > 0) return;
    outcome_cursor_text(text, &client->reader.cursor);
    client->reader = (struct outcome_reader){
        .filter = client->reader.filter, .take = take_news, .context = client};
    assert_true(outcome_cursor_parse(&client->reader.cursor, text));
}

/* Forces the next deposits after the finalized pre-block, and repeats what followed. */
static void force(uint64_t count, struct client *clients, uint64_t *random)
{
    uint64_t item = model.finalized + 1;

    while (item <= PREBLOCKS && model.forced_after[item] > 0)
        item++;
    for (; count > 0 && item <= PREBLOCKS; count--)
        model.forced_after[item++] = model.finalized + 1;
    model.forcings++;
    for (uint64_t preblock = model.finalized + 1; preblock <= PREBLOCKS; preblock++)
        model.salt[preblock] =
            preblock == model.finalized + 1 ? model.salt[preblock] : model.forcings;
    for (uint64_t preblock = u64_max(model.finalized, 1); preblock <= model.index; preblock++) {
        run_model(preblock);
        view = outcomes_view(outcomes);
        read_some(&clients[0], random);
    }
}

static void test_streams(void **unused)
{
    static struct client clients[2];
    uint64_t random = 11;

    (void)unused;
    clients[1].reader.filter =
        (struct outcome_filter){.count = 1, .tags = {tag_make(TAG_EVENT, text_view("paid"))}};
    for (uint32_t i = 0; i < 2; i++) {
        clients[i].reader.take = take_news;
        clients[i].reader.context = &clients[i];
        clients[i].reader.cursor = outcomes_cursor_now(&view);
    }
    for (uint32_t turn = 0; turn < 3 * PREBLOCKS; turn++) {
        if (model.index < PREBLOCKS) run_model(++model.index);
        if (unit_random(&random) % 6 == 0) {
            model.finalized += unit_random(&random) % (model.index - model.finalized + 1);
        } else if (unit_random(&random) % 6 == 0 && model.finalized < model.index) {
            force(1 + unit_random(&random) % 3, clients, &random);
        }
        if (unit_random(&random) % 20 == 0) {
            outcomes_flush(outcomes);
            reopen(LARGE);
            start(1, model.index, true);
        }
        settle(model.index, model.finalized, PLACE_NO_ITEM);
        read_some(&clients[0], &random);
        read_some(&clients[1], &random);
    }
    assert_int_equal(model.finalized, PREBLOCKS);
    assert_true(clients[0].changes > 20 && clients[1].changes > 10);
    for (uint64_t i = 1; i <= PREBLOCKS; i++) {
        assert_true(clients[0].is_final[TRANSACTION][i] && clients[0].is_final[DEPOSIT][i]);
        assert_true(clients[1].is_final[DEPOSIT][i] || model.fees[DEPOSIT][i] < 2);
        assert_int_equal(preblock_of((struct outcome_id){OUTCOME_ID_ITEM, .number = i}),
                         model.forced_after[i] > 0 ? model.forced_after[i] - 1 : i);
    }
}

/* ---- restarts and limits --------------------------------------------------------------------- */

static void test_a_state_from_before_a_forcing_changes_nothing(void **unused)
{
    (void)unused;
    outcomes_begin_run(outcomes, 1, 0);
    add(transaction(1, 0, 7), NULL, false);
    end_run(1, 0);
    reopen(LARGE);
    start(1, 0, true);
    run_one(1, OUTCOME_FAILED, 1);
    assert_true(view.changed == 0 && view.header->finalized == 0 && !view.is_settled);
    outcomes_begin_run(outcomes, 1, 0);
    add(transaction(1, 0, 7), NULL, false);
    end_run(1, 1);
    assert_true(view.changed == 0 && view.header->finalized == 1 && view.is_settled);
}

static void expect_store(uint64_t rows, uint64_t complete_from)
{
    assert_int_equal(view.header->rows, rows);
    assert_int_equal(view.header->complete_from, complete_from);
}

/* Of the store that was set aside with this suffix, which it then deletes. */
static uint64_t take_aside(const char *suffix)
{
    char path[sizeof directory + 8];
    struct outcome_store *aside;
    struct outcome_header header;

    (void)snprintf(path, sizeof path, "%s%s", directory, suffix);
    assert_int_equal(outcome_store_open(&aside, &header, path, NULL, &(struct error_line){0}), OK);
    outcome_store_close(aside);
    (void)db_destroy(path, &(struct error_line){0});
    return header.rows;
}

static void test_what_a_start_keeps(void **unused)
{
    (void)unused;
    for (uint64_t i = 1; i <= 5; i++)
        run_one(i, OUTCOME_APPLIED, 3);
    reopen(LARGE);
    start(1, 4, true);
    expect_store(5, 1);
    run_one(5, OUTCOME_APPLIED, 0);
    assert_int_equal(view.header->finalized, 3);
    start(1, 9, false); /* a copy while it runs */
    expect_store(3, 10);
    run_one(10, OUTCOME_APPLIED, 3);
    reopen(LARGE);
    start(1, 20, true); /* the saved state is ahead */
    expect_store(3, 21);
    reopen(LARGE);
    start(2, 20, true); /* of another rollup */
    expect_store(0, 21);
    run_one(21, OUTCOME_APPLIED, 21);
    reopen(LARGE);
    start(2, 30, false); /* the saved state is lost */
    expect_store(1, 31);
    outcomes_disown(outcomes);
    start(2, 0, false);
    expect_store(0, 1);
    assert_int_equal(preblock_of(seven), 0);
    assert_int_equal(take_aside(".old"), 3);
    assert_int_equal(take_aside(".old.2"), 1);
}

static void test_a_forced_item_is_not_final_with_the_pre_block_before_it(void **unused)
{
    const struct outcome forced = {.kind = OUTCOME_FORCED, .preblock = 2, .item = 1};

    (void)unused;
    run_one(1, OUTCOME_APPLIED, 1);
    outcomes_begin_run(outcomes, 1, 1);
    add(forced, NULL, true);
    end_run(1, 1);
    assert_false(outcomes_is_final(&view, place_of(&forced, true)));
    settle(1, 1, 1);
    assert_true(outcomes_is_final(&view, place_of(&forced, true)));
}

/* ---- gaps ------------------------------------------------------------------------------------ */

static bool take_in_order(void *context, const struct outcome_row *row, enum outcome_news news)
{
    uint64_t *last = context;

    if (news == OUTCOME_NEWS_FINAL) assert_int_equal(row->place.preblock, ++*last);
    return true;
}

/* The last pre-block of the final outcomes that a new stream gives, none of which may be left out. A list gives the same. */
static uint64_t last_final(void)
{
    uint64_t streamed = 0, listed = 0;
    struct outcome_reader reader = {
        .cursor = outcomes_cursor_after(&view, 0), .take = take_in_order, .context = &streamed};

    assert_false(outcomes_has_gap(&reader, &view) || outcomes_follow(&reader, &view));
    reader.cursor = outcomes_cursor_after(&view, 0);
    reader.context = &listed;
    assert_false(outcomes_list(&reader, &view, place_last(UINT64_MAX)));
    assert_true(listed == streamed && reader.cursor.seen.preblock == listed);
    return streamed;
}

/* Pre-blocks 1 and 2 are final, 3 is optimistic, a copy skips 4 and 5, and 6 is verified. */
static void open_gap(void)
{
    for (uint64_t i = 1; i <= 3; i++)
        run_one(i, OUTCOME_REFUSED, 2);
    assert_true(start_from_copy(5, 3));
    run_one(6, OUTCOME_DUPLICATE, 6);
    expect_store(4, 1);
    assert_int_equal(outcome_header_complete_from(view.header), 6);
    assert_true(outcomes_is_complete(&view, 1, 2) && outcomes_is_final(&view, place_end(6)));
    assert_false(outcomes_is_complete(&view, 1, 6) || outcomes_is_final(&view, place_end(3)));
    assert_false(outcomes_flush(outcomes));
}

static void replay(uint64_t preblock)
{
    outcomes_begin_replay_run(outcomes, preblock - 1);
    add(transaction(preblock, 0, 7), "paid", false);
    outcomes_end_run(outcomes, preblock);
    settle(6, 6, 0);
}

static void expect_filled_gap(void)
{
    assert_int_equal(last_final(), 6);
    assert_int_equal(preblock_of(seven), 4);
    assert_true(outcomes_is_complete(&view, 1, 6) && outcomes_flush(outcomes));
    assert_int_equal(outcome_header_complete_from(view.header), 1);
}

static void test_a_replay_fills_a_gap(void **unused)
{
    (void)unused;
    open_gap();
    replay(4);
    replay(5);
    assert_int_equal(last_final(), 2);
    outcomes_end_replay(outcomes, true);
    settle(6, 6, 0);
    expect_filled_gap();
}

static void test_a_restart_fills_a_gap(void **unused)
{
    (void)unused;
    open_gap();
    reopen(LARGE);
    start(1, 3, true);
    run_one(4, OUTCOME_APPLIED, 4);
    assert_int_equal(outcome_header_complete_from(view.header), 6);
    run_one(5, OUTCOME_DUPLICATE, 5);
    run_one(6, OUTCOME_DUPLICATE, 6);
    expect_filled_gap();
}

static void test_a_failed_replay_keeps_the_verified_outcomes(void **unused)
{
    (void)unused;
    open_gap();
    replay(4);
    outcomes_end_replay(outcomes, false);
    settle(6, 6, 0);
    expect_store(3, 6);
    assert_true(outcomes_is_complete(&view, 6, 6) && !outcomes_is_complete(&view, 5, 6));
    assert_false(start_from_copy(9, 7)); /* that state is beyond the store */
    expect_store(3, 10);
}

static bool has_final(uint64_t preblock)
{
    struct outcome_row row;

    return outcome_store_get(&row, view.store, (struct place){preblock, 0, PLACE_NO_ITEM}) &&
           outcomes_is_final(&view, row.place) &&
           row.outcome.status != OUTCOME_APPLIED; /* which only `replay` reports */
}

static void test_what_was_final_after_a_gap_outlives_restarts(void **unused)
{
    (void)unused;
    open_gap();
    run_one(7, OUTCOME_DUPLICATE, 6);
    reopen(LARGE);
    start(1, 3, true);
    assert_true(has_final(6) && !has_final(7));
    assert_true(start_from_copy(8, 3)); /* the replay is slow again */
    run_one(9, OUTCOME_DUPLICATE, 9);
    replay(6); /* with another result than L1's */
    outcomes_end_replay(outcomes, false);
    reopen(LARGE);
    start(1, 12, false); /* without a state to replay from */
    expect_store(4, 13);
    assert_true(has_final(2) && has_final(6) && has_final(9) && view.header->last.preblock == 9);
}

static void test_an_item_that_moved_into_a_gap_leaves_its_old_place(void **unused)
{
    const struct outcomes_start copy = {
        .identity = {{1}}, .index = 2, .items = 1, .has_replay = true, .replay_index = 1};

    (void)unused;
    run_one(1, OUTCOME_APPLIED, 1);
    outcomes_begin_run(outcomes, 0, 2);
    for (uint64_t item = 1; item <= 2; item++)
        add((struct outcome){.kind = OUTCOME_FORCED, .preblock = 3, .item = item}, "paid", false);
    end_run(3, 1);
    assert_true(outcomes_start(outcomes, &copy)); /* L1 has forced item 1 before pre-block 3 */
    assert_int_equal(preblock_of((struct outcome_id){.type = OUTCOME_ID_ITEM, .number = 1}), 0);
    assert_int_equal(preblock_of((struct outcome_id){.type = OUTCOME_ID_ITEM, .number = 2}), 3);
}

static uint32_t count_keys(void)
{
    struct db *db = db_new(&(struct db_options){.directory = directory});
    struct db_scan keys = {0};
    uint32_t count = 0;

    reopen(LARGE);
    assert_int_equal(db_open(db, &(struct error_line){0}), OK);
    while (db_next(db, &keys))
        count++;
    db_end(db, &keys);
    db_free(db);
    return count;
}

static void test_pruning(void **unused)
{
    (void)unused;
    reopen(20000);
    start(1, 0, true);
    for (uint64_t i = 1; i <= 3000; i++)
        run_one(i, OUTCOME_APPLIED, i - 1);
    const uint64_t rows = view.header->rows;
    assert_in_range(view.header->bytes, 19700, 20000);
    assert_int_equal(view.header->complete_from, 3001 - rows);
    assert_int_equal(preblock_of(seven), 3001 - rows);
    run_one(5, OUTCOME_APPLIED, 0); /* a repeated run does not bring it back */
    assert_int_equal(view.header->rows, rows);

    struct outcome_reader reader = {.cursor = outcomes_cursor_after(&view, 2999 - rows)};
    assert_true(outcomes_has_gap(&reader, &view));
    reader.cursor = outcomes_cursor_after(&view, 3000 - rows);
    assert_false(outcomes_has_gap(&reader, &view));
    assert_int_equal(count_keys(), 1 + 3 * rows);
}

static bool count_back(void *context, const struct outcome_row *row, enum outcome_news news)
{
    (void)news;
    assert_int_equal(row->place.preblock, (*(uint64_t *)context)--);
    return true;
}

/* Runs a pre-block on a full disk. All outcomes are served, and no state may be saved. */
static void run_on_full_disk(uint64_t preblock, bool is_start)
{
    uint64_t left = preblock;
    struct outcome_reader reader = {.take = count_back, .context = &left};

    unit_set_disk_full(true);
    if (is_start) start(1, preblock - 1, true);
    run_one(preblock, OUTCOME_APPLIED, preblock);
    outcomes_retry(outcomes);
    unit_set_disk_full(false);
    assert_true(outcomes_failure(outcomes) != NULL && !outcomes_flush(outcomes));
    assert_int_equal(last_final(), preblock);
    assert_int_equal(preblock_of(seven), 1);
    reader.cursor = outcomes_cursor_after(&view, UINT64_MAX);
    assert_true(!outcomes_list_back(&reader, &view, (struct place){0}) && left == 0);
}

static void test_a_full_disk(void **unused)
{
    (void)unused;
    run_one(1, OUTCOME_APPLIED, 1);
    run_on_full_disk(2, false);
    outcomes_retry(outcomes);
    assert_true(outcomes_failure(outcomes) == NULL && outcomes_flush(outcomes));
    run_on_full_disk(3, false);
    unit_set_disk_full(true); /* the process ends before there is room */
    reopen(LARGE);
    run_on_full_disk(3, true);
    reopen(LARGE);
    start(1, 3, true);
    settle(3, 0, 0);
    expect_store(3, 1);
    assert_int_equal(last_final(), 3);

    reopen(LARGE); /* and at the first start */
    (void)db_destroy(directory, &(struct error_line){0});
    run_on_full_disk(1, true);
    reopen(LARGE);
    start(1, 1, true);
    expect_store(1, 1);
}

/* Nothing is denied, and no state may be saved. */
static void expect_closed(void)
{
    assert_false(outcomes_flush(outcomes) || outcomes_is_complete(&view, 0, 0));
    outcomes_probe(outcomes);
    assert_true(outcomes_is_closed(outcomes));
}

static void test_a_store_in_use_is_waited_for(void **unused)
{
    (void)unused;
    run_one(1, OUTCOME_APPLIED, 1);
    struct outcomes *other = outcomes;
    outcomes = outcomes_new(directory, LARGE);
    start(1, 1, true);
    expect_closed();
    outcomes_close(other);
    outcomes_probe(outcomes);
    start(1, 1, true);
    run_one(2, OUTCOME_APPLIED, 2);
    assert_true(view.header->rows == 2 && outcomes_flush(outcomes));
}

static void test_what_is_held_has_a_limit(void **unused)
{
    static uint8_t entries[20003] = {OUTCOME_DEBUG, 20000 % 256, 20000 / 256};
    struct outcome outcome = {.entries = {entries, sizeof entries}};

    (void)unused;
    unit_set_disk_full(true);
    while (!outcomes_is_full(outcomes) && outcome.preblock < 4000) {
        outcomes_begin_run(outcomes, 0, outcome.preblock++);
        outcomes_add(outcomes, &(struct outcome_report){.outcome = outcome});
        outcomes_end_run(outcomes, outcome.preblock);
    }
    unit_set_disk_full(false);
    assert_in_range(outcome.preblock, 3000, OUTCOMES_MEMORY_BYTES_MAX / sizeof entries);
    unit_set_disk_full(true);
    reopen(LARGE);
    unit_set_disk_full(false);
}

/* ---- the format ------------------------------------------------------------------------------ */

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_a_hash_finds_the_copy_that_ran, set_up),
        cmocka_unit_test_setup(test_streams, set_up),
        cmocka_unit_test_setup(test_a_state_from_before_a_forcing_changes_nothing, set_up),
        cmocka_unit_test_setup(test_what_a_start_keeps, set_up),
        cmocka_unit_test_setup(test_a_forced_item_is_not_final_with_the_pre_block_before_it,
                               set_up),
        cmocka_unit_test_setup(test_a_replay_fills_a_gap, set_up),
        cmocka_unit_test_setup(test_a_restart_fills_a_gap, set_up),
        cmocka_unit_test_setup(test_a_failed_replay_keeps_the_verified_outcomes, set_up),
        cmocka_unit_test_setup(test_what_was_final_after_a_gap_outlives_restarts, set_up),
        cmocka_unit_test_setup(test_an_item_that_moved_into_a_gap_leaves_its_old_place, set_up),
        cmocka_unit_test_setup(test_what_is_held_has_a_limit, set_up),
        cmocka_unit_test_setup(test_pruning, set_up),
        cmocka_unit_test_setup(test_a_full_disk, set_up),
        cmocka_unit_test_setup(test_a_store_in_use_is_waited_for, set_up),
    };

    CHECK(mkdtemp(directory) != NULL);
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    outcomes_close(outcomes);
    (void)db_destroy(directory, &(struct error_line){0});
    (void)rmdir(directory);
    return failures;
}
