/* Goal: backpressure bounds the backlog and the fees, and admits ordinary traffic. Method: a model of members and a rollup in
 * simulated time, with levels of 6 s. */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "common/rollup/rollup.h"
#include "common/tezos/health.h"

#define KEY         32607u
#define SLOT        380832u
#define TICK_MS     20u
#define LEVEL_TICKS 300u
#define ORDER_TICKS 10u                  /* from admission to ordering */
#define POLL_TICKS  50u                  /* from a level to the members' knowing it */
#define TICKS_MAX   (100u * LEVEL_TICKS) /* and pre-blocks */
#define HOUR_US     UINT64_C(3600000000)

struct model {
    struct pressure *pressure;
    struct pressure_head head;
    uint64_t capacity; /* bytes a level */
    uint32_t latency;  /* a pre-block ordered during level L is applied at L + latency or later */
    uint32_t pace;     /* pre-blocks that the kernel finishes in a level; 0: any number */
    bool hides_cause;  /* of that pace, as when the outbox is full */
    bool is_node_down;
    uint32_t members;
    uint32_t tick;
    uint64_t admitted[ORDER_TICKS][AUTHORITIES_MAX];
    struct {
        uint64_t bytes; /* still to post */
        uint32_t level;
    } preblocks[TICKS_MAX];
    uint64_t tip;
    uint32_t longest_wait; /* levels */
};

static uint64_t now_us(const struct model *model)
{
    return (uint64_t)model->tick * TICK_MS * 1000;
}

/* The members assume one batching key, whatever `capacity` is. */
static struct model *model_new(enum config_mode mode,
                               uint64_t capacity,
                               uint32_t latency,
                               uint32_t members)
{
    const struct pressure_options options = {
        .backlog_levels = (uint32_t)strtoul(PRESSURE_LEVELS_DEFAULT, NULL, 10), .batching_keys = 1};
    struct model *model = calloc(1, sizeof *model);

    CHECK(model != NULL);
    model->pressure = pressure_new(&options);
    model->head =
        (struct pressure_head){.format = 2, .mode = mode, .dal_slots = (uint32_t)(capacity / SLOT)};
    model->capacity = capacity;
    model->latency = latency;
    model->members = members;
    pressure_note_head(model->pressure, &model->head, 0);
    return model;
}

static void model_free(struct model *model)
{
    pressure_free(model->pressure);
    free(model);
}

static void advance(struct model *model)
{
    const uint32_t level = ++model->tick / LEVEL_TICKS;
    uint64_t bytes = 0, space = model->capacity;

    for (uint32_t i = 0; i < model->members; i++)
        bytes += model->admitted[model->tick % ORDER_TICKS][i];
    memset(model->admitted[model->tick % ORDER_TICKS], 0, sizeof model->admitted[0]);
    if (bytes > 0) {
        model->preblocks[model->tip].bytes = bytes + 40;
        model->preblocks[model->tip].level = level;
        pressure_note_ordered(model->pressure, ++model->tip, bytes, now_us(model));
    }
    if (model->tick % LEVEL_TICKS != POLL_TICKS) return;
    model->head.is_guest_behind = false;
    for (uint32_t done = 0; model->head.applied < model->tip; model->head.applied++, done++) {
        uint64_t *left = &model->preblocks[model->head.applied].bytes;
        const uint32_t wait = level - model->preblocks[model->head.applied].level;
        const uint64_t posted = wait < model->latency ? 0 : u64_min(space, *left);
        model->longest_wait = (uint32_t)u64_max(model->longest_wait, wait);
        if (model->pace > 0 && done == model->pace) {
            model->head.is_guest_behind = !model->hides_cause;
            break;
        }
        space -= posted;
        *left -= posted;
        if (*left > 0) break;
    }
    model->head.level = (int32_t)level;
    if (!model->is_node_down) pressure_note_head(model->pressure, &model->head, now_us(model));
}

static struct verdict offer(struct model *model, uint32_t member, uint64_t bytes)
{
    const struct pressure_view view = pressure_view(model->pressure, now_us(model));
    struct pressure_request request = {
        .bytes = bytes, .members = model->members, .self = member, .wall_ms = now_us(model) / 1000};

    for (uint32_t i = 0; i < ORDER_TICKS; i++)
        request.unordered_bytes += model->admitted[i][member];
    const struct verdict verdict = pressure_judge(&view, &request);
    if (verdict.reason == VERDICT_ADMIT)
        model->admitted[model->tick % ORDER_TICKS][member] += bytes;
    return verdict;
}

static void wait_ms(struct model *model, uint32_t ms)
{
    for (uint32_t waited = 0; waited < ms; waited += TICK_MS)
        advance(model);
}

/* One tick of 144-byte transactions to one member, with the framing of a batch. */
static enum verdict_reason offer_rate(struct model *model, uint64_t rate)
{
    const uint64_t count =
        rate * (model->tick + 1) * TICK_MS / 1000 - rate * model->tick * TICK_MS / 1000;

    return count == 0 ? VERDICT_ADMIT : offer(model, 0, count * 147 + BATCH_ID_BYTES).reason;
}

static void ordinary_traffic_is_neither_refused_nor_delayed(void **state)
{
    static const struct {
        enum config_mode mode;
        uint32_t capacity, latency, rate;
    } cases[] = {
        {CONFIG_MODE_INBOX, KEY, 3, 20},        {CONFIG_MODE_INBOX, 6 * KEY, 3, 100},
        {CONFIG_MODE_DAL, 5 * SLOT, 14, 100},   {CONFIG_MODE_DAL, 5 * SLOT, 14, 2000},
        {CONFIG_MODE_DAL, 35 * SLOT, 9, 14000}, {CONFIG_MODE_REVEAL, 1u << 26, 3, 10000},
    };

    (void)state;
    for (size_t run = 0; run < 2 * (sizeof cases / sizeof cases[0]); run++) {
        const size_t i = run / 2;
        struct model *model = model_new(cases[i].mode, cases[i].capacity, cases[i].latency, 7);
        model->head.is_wrapped = run % 2 == 1;
        for (; model->tick < TICKS_MAX; advance(model)) {
            assert_int_equal(offer_rate(model, cases[i].rate), VERDICT_ADMIT);
            assert_null(pressure_unready(model->pressure, now_us(model)));
        }
        model_free(model);
    }
}

/* A deposit is ordered three levels after L1 includes it, which leaves 17 of 20. */
static void a_flood_at_all_members_delays_nothing_beyond_17_levels(void **state)
{
    static const uint32_t sizes[] = {144, 4000, 30000, 56000, 110000, TRANSACTION_BYTES_MAX};

    (void)state;
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        for (uint32_t members = 4; members <= 10; members += 3) {
            struct model *model = model_new(CONFIG_MODE_INBOX, KEY, 2, members);
            for (; model->tick < 40 * LEVEL_TICKS; advance(model))
                for (uint32_t member = 0; member < members; member++)
                    for (uint32_t sent = 0; sent < 10000000; sent += sizes[i])
                        if (offer(model, member, sizes[i]).reason != VERDICT_ADMIT) break;
            assert_in_range(model->longest_wait, 9, 17);
            model_free(model);
        }
    }
}

static void any_member_admits_a_largest_transaction_on_an_empty_backlog(void **state)
{
    (void)state;
    for (uint32_t member = 0; member < 60; member++) {
        struct model *model = model_new(CONFIG_MODE_INBOX, KEY, 3, 60);
        struct verdict verdict = offer(model, member, TRANSACTION_BYTES_MAX);
        if (verdict.reason == VERDICT_BACKLOG) {
            assert_true(member > 10);
            wait_ms(model, verdict.retry_ms + 999); /* Retry-After rounds up */
            verdict = offer(model, member, TRANSACTION_BYTES_MAX);
        }
        if (verdict.reason == VERDICT_DELAY) {
            wait_ms(model, verdict.retry_ms);
            verdict = offer(model, member, TRANSACTION_BYTES_MAX);
        }
        assert_int_equal(verdict.reason, VERDICT_ADMIT);
        wait_ms(model, 1000);
        assert_string_equal(
            offer(model, member, TRANSACTION_BYTES_MAX).text,
            "rollup backlog: 262184 of 456498 bytes used, too full for 262144 more; retry in 30 s");
        assert_int_equal(offer(model, member, 144).reason, VERDICT_ADMIT);
        assert_non_null(strstr(offer(model, member, 1u << 20).text, "at most 342372 bytes"));
        for (; model->head.applied < 2; advance(model))
            assert_null(pressure_unready(model->pressure, now_us(model)));
        model_free(model);
    }
}

static void the_limit_rises_with_the_measured_capacity(void **state)
{
    struct model *model = model_new(CONFIG_MODE_INBOX, 6 * KEY, 3, 4);

    (void)state;
    for (; model->tick < TICKS_MAX; advance(model))
        assert_true(offer_rate(model, 180) == VERDICT_ADMIT || model->tick < 10 * LEVEL_TICKS);
    assert_in_range(pressure_view(model->pressure, now_us(model)).level_bytes, 4 * KEY, 6 * KEY);
    model_free(model);
}

static void a_stuck_or_growing_backlog_is_not_ready(void **state)
{
    static const struct {
        uint32_t capacity, rate, levels;
        const char *reason;
    } cases[] = {{0, 1, 14, "stuck"}, {KEY, 31, 50, "growing"}, {KEY, 200, 20, "too old"}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct model *model = model_new(CONFIG_MODE_INBOX, cases[i].capacity, 3, 4);
        for (; model->tick < cases[i].levels * LEVEL_TICKS; advance(model))
            (void)offer_rate(model, cases[i].rate);
        const char *reason = pressure_unready(model->pressure, now_us(model));
        assert_true(reason != NULL && strstr(reason, cases[i].reason) != NULL);
        model->capacity = KEY;
        wait_ms(model, 120000);
        assert_null(pressure_unready(model->pressure, now_us(model)));
        model_free(model);
    }
}

/* Each tick is a pre-block of one small transaction, far below the limit in bytes of this mode. */
static struct model *guest_model(uint32_t pace)
{
    struct model *model = model_new(CONFIG_MODE_REVEAL, 1u << 26, 3, 4);

    model->head.is_wrapped = true;
    model->pace = pace;
    return model;
}

static uint32_t offer_for_levels(struct model *model, uint32_t levels)
{
    uint32_t admitted = 0;

    for (uint32_t i = 0; i < levels * LEVEL_TICKS; i++, advance(model))
        admitted += offer(model, 0, 20).reason == VERDICT_ADMIT;
    return admitted;
}

/* The guest has a third of the offered pace. What is admitted before that shows waits longest. */
static void a_slow_guest_is_kept_busy_and_does_not_fall_behind(void **state)
{
    (void)state;
    for (int hides_cause = 0; hides_cause < 2; hides_cause++) {
        struct model *model = guest_model(100);

        model->hides_cause = hides_cause;
        (void)offer_for_levels(model, 60);
        assert_in_range(model->longest_wait, 14, hides_cause ? 45 : 21);
        model->longest_wait = 0;
        const uint64_t applied = model->head.applied;
        (void)offer_for_levels(model, 100);
        assert_int_equal(model->head.applied - applied, 100 * 100);
        assert_in_range(model->longest_wait, 12, hides_cause ? 45 : 16);
        model_free(model);
    }
}

static void a_guest_that_has_caught_up_is_not_refused(void **state)
{
    struct model *model = guest_model(2);

    (void)state;
    (void)offer_for_levels(model, 8);
    assert_string_equal(offer(model, 1, 20).text,
                        "rollup backlog: the rollup finishes less than is ordered; retry in 600 s");
    assert_int_equal(offer_for_levels(model, 20), 0);
    model->pace = 0;
    wait_ms(model, 6000);
    assert_int_equal(offer_for_levels(model, 20), 20 * LEVEL_TICKS);
    wait_ms(model, 600000);
    assert_int_equal(offer_for_levels(model, 20), 20 * LEVEL_TICKS);
    model_free(model);
}

static void a_wrapped_rollup_that_applies_nothing_is_refused_after_14_levels(void **state)
{
    struct model *model = guest_model(0);

    (void)state;
    model->capacity = 0;
    assert_int_equal(offer_for_levels(model, 13), 13 * LEVEL_TICKS);
    (void)offer_for_levels(model, 3);
    assert_int_equal(offer_for_levels(model, 10), 0);
    model_free(model);
}

static void only_bytes_count_for_other_kernels_and_without_a_rollup_node(void **state)
{
    (void)state;
    for (int is_wrapped = 0; is_wrapped < 2; is_wrapped++) {
        struct model *model = guest_model(is_wrapped ? 0 : 2);

        model->head.is_wrapped = is_wrapped;
        assert_int_equal(offer_for_levels(model, 10), 10 * LEVEL_TICKS);
        model->is_node_down = is_wrapped;
        assert_int_equal(offer_for_levels(model, 30), 30 * LEVEL_TICKS);
        model_free(model);
    }
}

static void a_guest_is_behind_while_the_cursor_is_ahead_of_the_index(void **state)
{
    const uint8_t cursor[ROLLUP_CURSOR_BYTES] = {[7] = 9};
    struct pressure_head head = {.applied = 8};

    (void)state;
    pressure_take_wrapper(&head, true, cursor);
    assert_true(head.is_wrapped && head.is_guest_behind);
    head.applied = 9;
    pressure_take_wrapper(&head, true, cursor);
    assert_false(head.is_guest_behind);
}

static struct verdict judge_at(const struct pressure *pressure, uint64_t at_us)
{
    const struct pressure_view view = pressure_view(pressure, at_us);

    return pressure_judge(&view, &(struct pressure_request){.bytes = 1});
}

static void the_budget_covers_the_last_24_hours(void **state)
{
    struct pressure *pressure = pressure_new(&(struct pressure_options){.budget_tez = 2});

    (void)state;
    pressure_note_head(pressure, &(struct pressure_head){.applied = 1, .format = 2}, 0);
    pressure_note_ordered(pressure, 1, 3000000, 0); /* history, while catching up */
    pressure_note_ordered(pressure, 2, 1500000, HOUR_US);
    assert_int_equal(judge_at(pressure, HOUR_US).reason, VERDICT_ADMIT);
    pressure_note_ordered(pressure, 3, 500000, 5 * HOUR_US);
    const struct verdict verdict = judge_at(pressure, 5 * HOUR_US);
    assert_string_equal(verdict.text,
                        "fee budget: the 2 tez for 24 hours are spent; retry in 72900 s");
    const uint64_t retry_us = 5 * HOUR_US + (uint64_t)verdict.retry_ms * 1000;
    assert_int_equal(judge_at(pressure, retry_us - 1).reason, VERDICT_BUDGET);
    assert_int_equal(judge_at(pressure, retry_us).reason, VERDICT_ADMIT);
    pressure_note_posted(pressure, 2000000, retry_us);
    assert_int_equal(judge_at(pressure, retry_us).reason, VERDICT_BUDGET);
    pressure_free(pressure);
}

static void fees_follow_the_mode_and_the_format(void **state)
{
    static const uint64_t mutez[][2] = {[CONFIG_MODE_INBOX] = {1027000, 1004500},
                                        [CONFIG_MODE_REVEAL] = {27000, 500},
                                        [CONFIG_MODE_DAL] = {28012, 1512}};

    (void)state;
    for (uint32_t i = 0; i < 6; i++) {
        struct pressure *pressure = pressure_new(&(struct pressure_options){0});
        pressure_note_head(pressure,
                           &(struct pressure_head){.mode = i / 2, .format = i % 2 ? 2 : 0}, 0);
        for (uint64_t index = 1; index <= 100; index++)
            pressure_note_ordered(pressure, index, 10000, 0);
        pressure_note_head(pressure, &(struct pressure_head){.level = 1, .mode = i / 2}, 0);
        assert_int_equal(pressure_view(pressure, 0).spent_mutez, mutez[i / 2][i % 2]);
        pressure_free(pressure);
    }
}

static void a_long_backlog_counts_from_the_first_head(void **state)
{
    struct pressure *pressure = pressure_new(&(struct pressure_options){.backlog_levels = 14});

    (void)state;
    for (uint64_t index = 1; index <= 100000; index++)
        pressure_note_ordered(pressure, index, 60, 0);
    assert_string_equal(judge_at(pressure, 0).text,
                        "rollup backlog: this server's rollup node has not yet shown a rollup of "
                        "this network; retry in 1 s");
    for (uint64_t applied = 0; applied <= 100000; applied += 10000) {
        pressure_note_head(pressure, &(struct pressure_head){.applied = applied, .format = 2}, 0);
        assert_int_equal(pressure_view(pressure, 0).backlog_bytes, (100000 - applied) * 100);
        assert_int_equal(judge_at(pressure, 0).reason == VERDICT_ADMIT, applied == 100000);
    }
    pressure_free(pressure);
}

static void no_limit_is_off_before_the_first_head(void **state)
{
    static const struct {
        struct pressure_options options;
        uint64_t limit_bytes;
    } cases[] = {{{.backlog_levels = 14}, 14 * KEY},
                 {{.budget_tez = 2}, 2000000},
                 {{.backlog_levels = 1000, .budget_tez = 2}, 2000000}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct pressure *pressure = pressure_new(&cases[i].options);

        pressure_note_ordered(pressure, 1, cases[i].limit_bytes - 1000, 0);
        assert_int_equal(judge_at(pressure, 0).reason, VERDICT_ADMIT);
        pressure_note_ordered(pressure, 2, 1000, 0);
        assert_int_equal(judge_at(pressure, 0).reason, VERDICT_BACKLOG);
        pressure_free(pressure);
    }
}

static void dal_capacity_is_bound_by_publishers_and_by_indexes(void **state)
{
    struct config_settings settings = {
        .mode = CONFIG_MODE_DAL, .publishers_count = 1, .slots = {0x07}};
    struct pressure_head head;

    (void)state;
    pressure_take_settings(&head, &settings);
    assert_int_equal(head.mode, CONFIG_MODE_DAL);
    assert_int_equal(head.dal_slots, 3);
    settings.slots[31] = 0xff;
    pressure_take_settings(&head, &settings);
    assert_int_equal(head.dal_slots, 5);
}

static void health_counts_players_and_not_the_coordinator(void **state)
{
    json_t *json = json_pack("{s:b, s:{s:i}, s:[[s,s], [s,s], i]}", "degraded", 1, "l1",
                             "blocks_late", 9, "active_workers", "refutation_coordinator",
                             "running", "refutation_player (against tz1a)", "running", 7);
    const struct rollup_health health = rollup_health_read(json);

    (void)state;
    assert_true(health.is_degraded && health.blocks_late == 9 && health.disputes == 1);
    assert_false(rollup_health_read(NULL).is_degraded);
    json_decref(json);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ordinary_traffic_is_neither_refused_nor_delayed),
        cmocka_unit_test(a_flood_at_all_members_delays_nothing_beyond_17_levels),
        cmocka_unit_test(any_member_admits_a_largest_transaction_on_an_empty_backlog),
        cmocka_unit_test(the_limit_rises_with_the_measured_capacity),
        cmocka_unit_test(a_stuck_or_growing_backlog_is_not_ready),
        cmocka_unit_test(a_slow_guest_is_kept_busy_and_does_not_fall_behind),
        cmocka_unit_test(a_guest_that_has_caught_up_is_not_refused),
        cmocka_unit_test(a_wrapped_rollup_that_applies_nothing_is_refused_after_14_levels),
        cmocka_unit_test(only_bytes_count_for_other_kernels_and_without_a_rollup_node),
        cmocka_unit_test(a_guest_is_behind_while_the_cursor_is_ahead_of_the_index),
        cmocka_unit_test(the_budget_covers_the_last_24_hours),
        cmocka_unit_test(fees_follow_the_mode_and_the_format),
        cmocka_unit_test(a_long_backlog_counts_from_the_first_head),
        cmocka_unit_test(no_limit_is_off_before_the_first_head),
        cmocka_unit_test(dal_capacity_is_bound_by_publishers_and_by_indexes),
        cmocka_unit_test(health_counts_players_and_not_the_coordinator),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
