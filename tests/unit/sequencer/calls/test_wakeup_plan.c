/* Goal: timers run soon after their time, and wake-ups stay few. Method: sequencers with a plan each, and a committee that makes a
 * pre-block for the wake-ups of each 20 ms, in simulated time. */
#include "tests/unit/unit.h"

#include "sequencer/calls/wakeup_plan.h"

#define START_MS    UINT64_C(1700000000000)
#define INTERVAL_MS 500u
#define ORDERING_MS 20u
#define SECONDS     600u

struct world {
    uint64_t period_ms;  /* each timer sets the next one so long after the pre-block's timestamp */
    int64_t ahead_ms;    /* the sequencers' clocks, against the members' */
    uint32_t first;      /* the ranks of the sequencers that run: from here, */
    uint32_t count;      /* so many */
    uint64_t traffic_ms; /* between other pre-blocks; 0: there are none */
    uint64_t stall_ms;   /* members lose what they get before this time */
};

struct result {
    uint32_t wakeups;
    uint32_t timers;
    uint64_t late_ms; /* the most, after the stall */
};

static struct result simulate(struct world world)
{
    struct wakeup_plan plans[3] = {0};
    struct preblock header = {0};
    struct result result = {0};
    uint64_t timer = START_MS + world.period_ms;
    bool is_submitted = false;

    for (uint64_t ms = 0; ms < SECONDS * UINT64_C(1000); ms += 10) {
        const struct local_time now = {START_MS + ms + (uint64_t)world.ahead_ms, 77 + ms};
        const bool has_preblock = (is_submitted && ms % ORDERING_MS == 0) ||
                                  (world.traffic_ms > 0 && ms % world.traffic_ms == 0);

        if (has_preblock)
            header = (struct preblock){.index = header.index + 1, .timestamp = START_MS + ms};
        if (has_preblock && timer <= header.timestamp) {
            result.late_ms = u64_max(result.late_ms,
                                     header.timestamp - u64_max(timer, START_MS + world.stall_ms));
            result.timers++;
            timer = header.timestamp + world.period_ms;
        }
        is_submitted &= !has_preblock;
        for (uint32_t i = 0; i < world.count; i++) {
            plans[i].interval_ms = INTERVAL_MS;
            plans[i].rank = world.first + i;
            if (has_preblock) wakeup_plan_note_preblock(&plans[i], &header, now);
            if (wakeup_plan_wait_ms(&plans[i], timer, now) > 0) continue;
            wakeup_plan_note_sent(&plans[i], now);
            result.wakeups++;
            is_submitted = ms >= world.stall_ms;
        }
    }
    return result;
}

static void test_one_wakeup_for_each_timer(void **unused)
{
    (void)unused;
    for (uint32_t count = 1; count <= 3; count++) {
        const struct result result = simulate((struct world){.period_ms = 5000, .count = count});

        assert_int_equal(result.timers, 119);
        assert_int_equal(result.wakeups, result.timers);
        assert_in_range(result.late_ms, 0, ORDERING_MS);
    }
}

static void test_the_next_sequencer_takes_over(void **unused)
{
    const struct result result =
        simulate((struct world){.period_ms = 5000, .first = 1, .count = 2});

    (void)unused;
    assert_int_equal(result.wakeups, result.timers);
    assert_in_range(result.late_ms, INTERVAL_MS, INTERVAL_MS + ORDERING_MS);
}

static void test_a_timer_that_is_always_due_costs_one_wakeup_in_an_interval(void **unused)
{
    const struct result result = simulate((struct world){.period_ms = 1, .count = 3});

    (void)unused;
    assert_in_range(result.wakeups, SECONDS, SECONDS * 1000 / INTERVAL_MS);
}

static void test_traffic_replaces_wakeups(void **unused)
{
    (void)unused;
    assert_int_equal(
        simulate((struct world){.period_ms = 1, .count = 1, .traffic_ms = 400}).wakeups, 0);
}

static void test_wrong_clocks(void **unused)
{
    static const int64_t offsets[] = {-3600000, -3000, 3000, 3600000};

    (void)unused;
    for (size_t i = 0; i < sizeof offsets / sizeof offsets[0]; i++) {
        const struct world world = {
            .period_ms = 5000, .ahead_ms = offsets[i], .count = 1, .traffic_ms = SECONDS * 1000};
        const struct result result = simulate(world);

        assert_in_range(result.timers, 119, 120);
        assert_in_range(result.wakeups, result.timers, result.timers + 2);
        assert_in_range(result.late_ms, 0, ORDERING_MS);
    }
    const struct world far = {.period_ms = 3000000, .ahead_ms = 3600000, .count = 1};
    assert_int_equal(simulate(far).wakeups, SECONDS * 1000 / WAKEUP_LAG_LIFE_MS);
}

static void test_a_lost_wakeup_is_repeated_slowly(void **unused)
{
    const struct result result =
        simulate((struct world){.period_ms = 5000, .count = 1, .stall_ms = 301000});

    (void)unused;
    assert_int_equal(result.wakeups - result.timers, 300000 / WAKEUP_RETRY_MS);
    assert_in_range(result.late_ms, 1, WAKEUP_RETRY_MS);
}

/* After a restart, a sequencer can try a wake-up before it has read the pre-blocks of an hour ago. */
static void test_an_old_pre_block_does_not_answer_a_failed_wakeup(void **unused)
{
    const struct local_time now = {START_MS + 3600000, 77};
    struct wakeup_plan plan = {.interval_ms = INTERVAL_MS};

    (void)unused;
    wakeup_plan_note_sent(&plan, now);
    wakeup_plan_note_failed(&plan);
    wakeup_plan_note_preblock(&plan, &(struct preblock){.index = 1, .timestamp = START_MS}, now);
    assert_int_equal(wakeup_plan_wait_ms(&plan, START_MS + 50000, now), INTERVAL_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_wakeup_for_each_timer),
        cmocka_unit_test(test_the_next_sequencer_takes_over),
        cmocka_unit_test(test_a_timer_that_is_always_due_costs_one_wakeup_in_an_interval),
        cmocka_unit_test(test_traffic_replaces_wakeups),
        cmocka_unit_test(test_wrong_clocks),
        cmocka_unit_test(test_a_lost_wakeup_is_repeated_slowly),
        cmocka_unit_test(test_an_old_pre_block_does_not_answer_a_failed_wakeup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
