/* Goal: tables hold what a model does, and calls run at most once, whatever the steps and runs are. Method: application.c natively,
 * with a cache that is full all the time. The argument is the number of seeds. */
#include <stdlib.h>

#include "common/tables/tables.h"
#include "rollup-kernel/host/durable_table.h"
#include "rollup-kernel/kernel/storage.h"
#include "tests/kernel/tables/model.h"
#include "tests/kernel/tables/native.h"
#include "tests/unit/unit.h"

#define DAY 86400u

static uint64_t seeds = 1;

static uint32_t now(void)
{
    return (uint32_t)(test_preblock.timestamp / 1000);
}

static void set_time(uint64_t seconds)
{
    test_preblock.timestamp = seconds * 1000;
}

static struct table_shape shape_of(const char *name)
{
    native_next_step();
    return model_check_table(test_storage(), name);
}

/* ---- rows ------------------------------------------------------------------------------------ */

#define ITEMS 600u

/* Old values remain until the last of these items moves them. */
#define MOVING_ITEMS 40u

/* Fills the tables, and then turns their rows into old values. */
static void begin_with_old_values(struct rows_model *model, uint64_t seed)
{
    static const char *const names[][2] = {
        {"wide", "old.wide"}, {"set", "old.set"}, {"balance", "old.balance"}};
    const struct scripted scripted =
        model_script(model, (struct script){seed, 3000, 100, true}, SCRIPT_APPLIED);

    native_begin();
    model_check_outcome(&scripted, native_apply(scripted.action));
    native_next_step();
    struct durable *filled = durable_snapshot(test_storage());
    native_begin();
    for (enum script_table i = 0; i < SCRIPT_TABLES; i++) {
        struct durable_table table = {filled, names[i][0]};
        struct table_search search = {0};
        struct table_reader reader;
        struct table_row row;

        assert_int_equal(table_reader_open(&reader, durable_table_source(&table)), OK);
        for (; table_reader_seek(&row, &reader, search) == OK; search.key = row.key)
            test_put_earlier(names[i][1], row.key, reader.head.key_bytes, row.value.data,
                             row.value.len);
    }
    durable_close(filled);
    native_abandon_step();
}

/* The tables grow and become empty twice. A few senders without rows leave whole leaves of ids among the accounts. */
static void run_item(struct rows_model *model, uint64_t seed, uint32_t item)
{
    uint64_t random = seed * ITEMS + item;
    const bool is_growing = item % (ITEMS / 2) < ITEMS / 6;
    const struct script script = {unit_random(&random) % 1000000000,
                                  (uint32_t)unit_random_below(&random, item % 8 == 0 ? 700 : 20),
                                  item < MOVING_ITEMS ? 60
                                  : is_growing        ? 90
                                                      : 0,
                                  item < MOVING_ITEMS};
    const uint64_t end = unit_random_below(&random, 8);
    const struct scripted scripted =
        model_script(model, script, end <= SCRIPT_CHECKS ? (enum script_end)end : SCRIPT_APPLIED);

    set_time(NATIVE_START + item);
    model_check_outcome(
        &scripted, item % 5 == 0 ? native_apply(scripted.action)
                                 : native_call((struct native_call){scripted.action,
                                                                    script_account(1 + item % 3),
                                                                    item, now() + 200, false}));
    if (item + 1 == MOVING_ITEMS) assert_int_equal(native_apply("move")->status, OUTCOME_APPLIED);
}

/* `schedule` decides where steps and runs end, and which steps are lost and repeated. Returns the hash of the state. */
static struct digest run_history(uint64_t seed, uint64_t schedule)
{
    static struct rows_model model, committed;
    uint32_t first = 0, height_max = 0, empty = 0, leaves_of_ids = 0;
    struct digest hash;

    memset(&model, 0, sizeof model);
    begin_with_old_values(&model, seed);
    committed = model;
    for (uint32_t item = 0; item < ITEMS;) {
        run_item(&model, seed, item++);
        const uint64_t choice = item % 50 == 0 ? 0 : unit_random_below(&schedule, 24);

        if (choice == 3) {
            native_abandon_step();
            model = committed;
            item = first;
        }
        if (choice > 2) continue;
        choice == 1 ? native_next_run("") : native_next_step();
        committed = model;
        first = item;
        if (item % 50 != 0) continue;
        const struct table_shape wide = model_check(&model, test_storage());
        height_max = (uint32_t)u64_max(height_max, wide.height);
        empty += wide.height == 0;
        leaves_of_ids += shape_of("balance").leaves_without_rows;
    }
    assert_true(height_max >= 2);
    assert_true(empty > 0);
    assert_true(leaves_of_ids > 0);
    durable_hash(&hash, test_storage(), durable_path("/state"));
    return hash;
}

static void rows_and_digest_follow_the_model_in_any_schedule(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        print_message("seed %u\n", (unsigned)seed);
        const struct digest one = run_history(seed, 2 * seed),
                            other = run_history(seed, 2 * seed + 1);

        assert_memory_equal(&one, &other, sizeof one);
    }
}

static struct digest results_after(const char *action)
{
    struct results results;

    native_begin();
    assert_int_equal(native_apply(action)->status, OUTCOME_APPLIED);
    native_next_step();
    assert_int_equal(storage_read(RESULTS_PATH, &results, sizeof results), sizeof results);
    return results.running;
}

static void the_digest_of_results_shows_a_different_row(void **state)
{
    const struct digest one = results_after("open 1 1"), other = results_after("open 2 1");

    (void)state;
    assert_memory_not_equal(&one, &other, sizeof one);
}

/* ---- ids ------------------------------------------------------------------------------------- */

static void expect(struct native_call call, enum outcome_status status, enum outcome_cause cause)
{
    const struct outcome *outcome = native_call(call);

    assert_string_equal(outcome_status_name(outcome->status), outcome_status_name(status));
    assert_string_equal(outcome_cause_name(outcome->cause), outcome_cause_name(cause));
}

static void set_stored_clock(uint64_t seconds, const char *parameters)
{
    native_next_step();
    storage_write(CALLS_SUMMARY_PATH, &seconds, sizeof seconds);
    storage_copy("/state", "/stage");
    native_next_run(parameters);
    set_time(seconds);
}

#define CALLS 1500u

struct history {
    struct native_call calls[CALLS];
    bool has_run[CALLS];
    enum outcome_cause causes[CALLS];
    uint32_t count;
    uint32_t clock;
    uint32_t
        expiry_max; /* of calls that the clock has passed since they ran: they may be forgotten */
};

/* Of all histories, to show that they reach each case. */
static struct {
    uint64_t runs, duplicates, refusals;
    uint64_t ids[2]; /* left in the two tables */
} seen;

static void make_call(struct history *history, uint64_t *random)
{
    static const char *const actions[] = {"nothing", "pay 1", "close", "open 0 1", "fail"};
    const uint64_t lifetime = unit_random_below(random, 50);
    struct native_call *call = &history->calls[history->count];

    *call = (struct native_call){
        actions[unit_random_below(random, 5)],
        script_account(1 + unit_random_below(random, history->count % 2 ? 2 : 40)),
        unit_random(random), history->clock + 1 + (uint32_t)unit_random_below(random, 300),
        .is_forced = lifetime < 3};
    if (lifetime == 0) call->expires = WALLET_NEVER_EXPIRES;
    if (lifetime == 1) call->expires += DAY; /* later copies have less than a day left */
    history->count++;
}

static void order_copy(struct history *history, uint32_t i)
{
    const struct native_call *call = &history->calls[i];
    const struct outcome *outcome = native_call(*call);
    const bool expires = call->expires != WALLET_NEVER_EXPIRES;

    history->clock = (uint32_t)u64_max(history->clock, now());
    if (expires && call->expires <= history->clock)
        assert_int_equal(outcome->status, OUTCOME_REFUSED);
    if (outcome->status == OUTCOME_REFUSED) {
        assert_true(expires && call->expires <= u64_max(history->clock, history->expiry_max));
        seen.refusals++;
    } else if (history->has_run[i]) {
        assert_int_equal(outcome->status, OUTCOME_DUPLICATE);
        assert_int_equal(outcome->cause, history->causes[i]);
        if (strcmp(call->action, "fail") == 0)
            assert_int_equal(strlen(test_reason()), OUTCOME_REASON_BYTES_MAX);
        seen.duplicates++;
    } else {
        assert_int_not_equal(outcome->status, OUTCOME_DUPLICATE);
        history->has_run[i] = true;
        history->causes[i] = outcome->cause;
        seen.runs++;
    }
}

/* A quorum repeats calls and moves the time. New kernels have another table of accounts or none, and some set the clock back. */
static void run_calls(uint64_t random)
{
    static const char *const kernels[] = {"", "", "other", "none"};
    static struct history history;
    const char *kernel = "none";

    history = (struct history){.clock = NATIVE_START};
    native_begin();
    native_next_run(kernel);
    while (history.count < CALLS) {
        const uint64_t choice = unit_random_below(&random, 600);

        if (choice < 6) kernel = kernels[unit_random_below(&random, 4)];
        if (choice < 30) native_next_run(kernel);
        if (choice == 30) {
            history.expiry_max = (uint32_t)u64_max(history.expiry_max, history.clock);
            history.clock -= 200;
            set_stored_clock(history.clock, kernel);
        }
        set_time(history.clock - 3 + unit_random_below(&random, 7));
        make_call(&history, &random);
        order_copy(&history, history.count - 1);
        for (uint32_t back = 20; back <= 2000; back *= 10)
            order_copy(&history,
                       history.count - 1 -
                           (uint32_t)unit_random_below(&random, u64_min(history.count, back)));
    }
    seen.ids[0] += shape_of("balance").ids;
    seen.ids[1] += shape_of("other").ids;
}

static void no_call_runs_twice_and_every_valid_one_runs(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4 * seeds; seed++)
        run_calls(seed);
    assert_true(seen.runs > 2 * CALLS * seeds && seen.duplicates > 4 * CALLS * seeds);
    assert_true(seen.refusals > 0 && seen.ids[0] > 0 && seen.ids[1] > 0);
}

static void a_kernel_without_pages_refuses_what_a_page_has(void **state)
{
    const struct native_call call = {"nothing", script_account(1), 1, NATIVE_START + 600, false};
    uint64_t clock;

    (void)state;
    native_begin();
    expect(call, OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
    assert_int_equal(shape_of("balance").ids, 1);
    assert_false(storage_has_at("/state/spent"));

    /* Release 0.2.0 takes these bytes for its clock, and refuses a call that expires at or before it. */
    storage_read(CALLS_SUMMARY_PATH, &clock, sizeof clock);
    assert_int_equal(clock, call.expires);
    expect(call, OUTCOME_DUPLICATE, OUTCOME_CAUSE_NONE);
}

/* A kernel restores the application's variables only before the next callback, or with a new run. */
static void a_callback_cannot_change_where_ids_go(void **state)
{
    (void)state;
    native_begin();
    assert_int_equal(native_apply("rename")->status, OUTCOME_APPLIED);
    expect((struct native_call){"nothing", script_account(1), 1, NATIVE_START + 600, false},
           OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
    assert_int_equal(shape_of("balance").ids, 1);
    assert_false(storage_has_at("/state/spent"));
}

static void a_clock_that_was_far_ahead_bars_only_old_calls(void **state)
{
    struct native_call call = {"nothing", script_account(1), 1, NATIVE_START + 600, false};
    struct native_call ahead = {"open 0 1", script_account(1), 2, WALLET_NEVER_EXPIRES, true};

    (void)state;
    native_begin();
    expect(call, OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
    set_time(NATIVE_START + 1000 * DAY);
    expect(ahead, OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
    assert_int_equal(shape_of("balance").ids, 0);

    set_stored_clock(NATIVE_START, "");
    expect(call, OUTCOME_REFUSED, OUTCOME_CAUSE_EXPIRED);
    expect(ahead, OUTCOME_DUPLICATE, OUTCOME_CAUSE_NONE);
    call.expires += 60;
    expect(call, OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
}

/* Each sender fills many leaves with ids, and never calls again. */
static void ids_of_senders_who_left_do_not_pile_up(void **state)
{
    enum { BURST = 300, SENDERS = 40 };
    uint32_t ids_max = 0;

    (void)state;
    native_begin();
    for (uint32_t sender = 1; sender <= SENDERS; sender++) {
        set_time(NATIVE_START + 180 * sender);
        for (uint32_t nonce = 0; nonce < BURST; nonce++)
            expect(
                (struct native_call){"nothing", script_account(sender), nonce, now() + 60, false},
                OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
        ids_max = (uint32_t)u64_max(ids_max, shape_of("balance").ids);
    }
    assert_in_range(ids_max, BURST, 3 * BURST);
}

static void a_seek_passes_over_any_number_of_ids(void **state)
{
    static const struct dsn_table balances = {.name = "balance"};
    struct dsn_address first = {0}, last, key;

    (void)state;
    native_begin();
    memset(&last, UINT8_MAX, sizeof last);
    table_put(&balances, &first, &(uint64_t){1});
    table_put(&balances, &last, &(uint64_t){2});
    for (uint32_t nonce = 0; nonce < 6000; nonce++)
        expect((struct native_call){"nothing", script_account(1 + nonce % 7), nonce, now() + 60,
                                    false},
               OUTCOME_APPLIED, OUTCOME_CAUSE_NONE);
    assert_int_equal(shape_of("balance").height, 2);

    native_next_run("");
    native_counts = (struct native_counts){0};
    key = first;
    assert_true(table_next(&balances, &key, NULL));
    assert_memory_equal(&key, &last, sizeof key);
    assert_true(table_previous(&balances, &key, NULL));
    assert_memory_equal(&key, &first, sizeof key);
    assert_int_equal(native_counts.reads[TABLE_LEAF], 2);
    assert_int_equal(native_counts.reads[TABLE_BRANCH], 3);
    assert_int_equal(table_count(&balances), 2);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_and_digest_follow_the_model_in_any_schedule),
        cmocka_unit_test(the_digest_of_results_shows_a_different_row),
        cmocka_unit_test(no_call_runs_twice_and_every_valid_one_runs),
        cmocka_unit_test(a_kernel_without_pages_refuses_what_a_page_has),
        cmocka_unit_test(a_callback_cannot_change_where_ids_go),
        cmocka_unit_test(a_clock_that_was_far_ahead_bars_only_old_calls),
        cmocka_unit_test(ids_of_senders_who_left_do_not_pile_up),
        cmocka_unit_test(a_seek_passes_over_any_number_of_ids),
    };

    if (argc > 1) seeds = strtoull(argv[1], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
