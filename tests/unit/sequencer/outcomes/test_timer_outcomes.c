/* Goal: the outcomes of timers begin their pre-block, become final with it, and follow forcings that change their number. Method:
 * runs that the test reports to a history in memory, and what a stream tells of them. */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "sequencer/ahead/reports.h"
#include "sequencer/outcomes/outcomes.h"

static struct outcomes *outcomes;
static struct outcomes_view view;

static void add(enum outcome_kind kind, uint64_t preblock, uint32_t position)
{
    const struct outcome outcome = {.kind = kind,
                                    .preblock = preblock,
                                    .position = position,
                                    .item = kind == OUTCOME_DEPOSIT ? preblock : 0,
                                    .entries = text_view("")};

    outcomes_add(outcomes, &(struct outcome_report){.outcome = outcome});
}

static void end_run(uint64_t index, uint64_t finalized)
{
    outcomes_end_run(outcomes, index);
    outcomes_settle(outcomes, index, &(struct outcomes_final){.index = finalized});
    view = outcomes_view(outcomes);
}

static char told[512];

static bool take_text(void *context, const struct outcome_row *row, enum outcome_news news)
{
    json_t *json = outcome_json(row, &view);

    (void)context;
    (void)snprintf(told + strlen(told), sizeof told - strlen(told), "%s %c%c%d ",
                   json_string_value(json_object_get(json, "id")), "ocf"[news],
                   outcome_status_name(row->outcome.status)[0],
                   (int)json_integer_value(json_object_get(json, "preblock")));
    json_decref(json);
    return true;
}

/* Each outcome as its id, the first letters of the news and the status, and its pre-block. */
static const char *follow_text(struct outcome_reader *reader)
{
    told[0] = '\0';
    assert_false(outcomes_follow(reader, &view));
    return told;
}

/* Pre-block 2 begins with so many timers, in a run each. */
static void run_timers(uint64_t forcings, uint32_t count)
{
    for (uint32_t i = 0; i <= count; i++) {
        outcomes_begin_run(outcomes, forcings, 1);
        outcomes_note_timers(outcomes,
                             &(struct timers_summary){.preblock = i > 0 ? 2 : 0, .count = i});
        if (i == count) break;
        add(OUTCOME_TIMER, 2, i);
        outcomes_end_run(outcomes, 1);
    }
    add(OUTCOME_DEPOSIT, 2, 0);
    end_run(2, 1);
}

static void test_timers_begin_their_pre_block(void **unused)
{
    struct outcome_reader stream = {.take = take_text}, list = stream;
    struct outcome_row row;
    struct outcome_id id;

    (void)unused;
    outcomes_begin_run(outcomes, 0, 0);
    add(OUTCOME_DEPOSIT, 1, 0);
    end_run(1, 1);
    run_timers(0, 3);
    assert_string_equal(follow_text(&stream),
                        "item-1 fa1 timer-2-0 oa2 timer-2-1 oa2 timer-2-2 oa2 item-2 oa2 ");
    run_timers(0, 3); /* as after a restart */
    assert_string_equal(follow_text(&stream), "");
    run_timers(1, 1);
    assert_string_equal(follow_text(&stream), "timer-2-1 cr2 timer-2-2 cr2 ");
    run_timers(2, 0);
    assert_string_equal(follow_text(&stream), "timer-2-0 cr2 ");
    run_timers(3, 2);
    end_run(2, 2);
    assert_string_equal(follow_text(&stream), "timer-2-0 ca2 timer-2-1 ca2 timer-2-0 fa2 "
                                              "timer-2-1 fa2 timer-2-2 fr2 item-2 fa2 ");

    told[0] = '\0';
    assert_false(outcomes_list(&list, &view, place_last(1)));
    assert_string_equal(told, "item-1 fa1 ");
    assert_true(place_compare(place_before(2), place_timer(2, 0)) < 0);
    assert_true(outcome_id_parse(&id, "timer-2-1"));
    assert_true(outcomes_find(&row, &view, &id, (struct place){0}));
    assert_int_equal(row.outcome.position, 1);
    for (const char *const *text =
             (const char *const[]){"timer-2", "timer-2-", "timer--1", "timer-0-1", "timer-2-1-1",
                                   "timer-2-4294967296", NULL};
         *text != NULL; text++)
        assert_false(outcome_id_parse(&id, *text));
}

/* The first run traps in pre-block 4, after it has applied pre-block 3. */
static void test_a_trap_keeps_the_outcomes_of_earlier_pre_blocks(void **unused)
{
    struct outcome_reader stream = {.cursor = outcomes_cursor_after(&view, 2), .take = take_text};
    struct durable *state = durable_new();
    const uint8_t cursor[60] = {[7] = 3};

    (void)unused;
    outcomes_begin_run(outcomes, 3, 2);
    outcomes_note_timers(outcomes, &(struct timers_summary){.preblock = 2, .count = 2});
    add(OUTCOME_TIMER, 3, 0);
    add(OUTCOME_END_BLOCK, 3, 0);
    add(OUTCOME_TIMER, 4, 0);
    durable_set_number(state, durable_path("/index"), 2);
    durable_set(state, durable_path("/state/cursor"), (struct bytes){cursor, sizeof cursor});
    outcomes_end_run(outcomes, reports_index(state));
    outcomes_begin_run(outcomes, 3, reports_index(state));
    outcomes_note_timers(outcomes, &(struct timers_summary){.preblock = 4, .count = 1});
    end_run(4, 2);
    assert_string_equal(follow_text(&stream), "timer-3-0 oa3 end-3 oa3 timer-4-0 oa4 ");
    durable_close(state);
}

static void test_one_run_displaces_a_timer_before_a_recorded_end(void **unused)
{
    struct outcome_reader stream = {.cursor = outcomes_cursor_after(&view, 4), .take = take_text};

    (void)unused;
    for (uint32_t count = 2; count > 0; count--) {
        outcomes_begin_run(outcomes, 5 - count, 4);
        outcomes_note_timers(outcomes, &(struct timers_summary){.preblock = 4, .count = 1});
        for (uint32_t i = 0; i < count; i++)
            add(OUTCOME_TIMER, 5, i);
        add(OUTCOME_END_BLOCK, 5, 0);
        end_run(5, 2);
    }
    assert_string_equal(follow_text(&stream), "timer-5-0 oa5 timer-5-1 or5 end-5 oa5 ");
}

/* The first run ends the last pre-block of a replaced committee, which was the application's 70th. Pre-block 1 runs its timer, and
 * ends in a later run. */
static void test_timers_keep_their_places_after_a_replacement(void **unused)
{
    const uint64_t base[2] = {70, 0};
    const struct timers_summary stored = {.preblock = 71, .count = 1};
    struct durable *state = durable_new();

    (void)unused;
    outcomes_close(outcomes);
    outcomes = outcomes_new(NULL, UINT64_MAX);
    (void)outcomes_start(outcomes, &(struct outcomes_start){.identity = {{1}}});
    outcomes_begin_run(outcomes, 0, 0);
    add(OUTCOME_TIMER, 0, 0);
    add(OUTCOME_TIMER, 0, 1);
    add(OUTCOME_END_BLOCK, 0, 0);
    end_run(0, 0);
    assert_int_equal(view.header->rows, 0);

    struct outcome_reader stream = {.cursor = outcomes_cursor_after(&view, 0), .take = take_text};
    outcomes_begin_run(outcomes, 0, 0);
    add(OUTCOME_TIMER, 1, 0);
    outcomes_end_run(outcomes, 0);
    durable_set(state, durable_path("/state/base"),
                (struct bytes){(const uint8_t *)base, sizeof base});
    durable_set(state, durable_path(TIMERS_PATH),
                (struct bytes){(const uint8_t *)&stored, sizeof stored});
    const struct timers_summary before = reports_timers(state);
    outcomes_begin_run(outcomes, 0, 0);
    outcomes_note_timers(outcomes, &before);
    end_run(1, 0);
    assert_string_equal(follow_text(&stream), "timer-1-0 oa1 ");
    durable_close(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_timers_begin_their_pre_block),
        cmocka_unit_test(test_a_trap_keeps_the_outcomes_of_earlier_pre_blocks),
        cmocka_unit_test(test_one_run_displaces_a_timer_before_a_recorded_end),
        cmocka_unit_test(test_timers_keep_their_places_after_a_replacement),
    };

    outcomes = outcomes_new(NULL, OUTCOMES_MEMORY_BYTES_MAX);
    CHECK(!outcomes_start(outcomes, &(struct outcomes_start){.identity = {{1}}}));
    const int failures = cmocka_run_group_tests(tests, NULL, NULL);
    outcomes_close(outcomes);
    return failures;
}
