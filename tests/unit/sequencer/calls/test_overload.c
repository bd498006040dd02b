/* Goal: an overloaded sequencer keeps the calls that it takes quick, and refuses nothing for any other reason. Method: a model of
 * the queue, the admission check, the committee and execution, in simulated time. */
#include "tests/unit/unit.h"

#include <string.h>

#include "common/format/format.h"
#include "sequencer/calls/overload.h"

#define STEP_US     1000u
#define SECOND      UINT64_C(1000000)
#define PREBLOCK_US 20000u
#define CALLS_MAX   (1u << 18)

enum { USER, STRANGER, CLIENTS };

/* Times count from the start. */
struct world {
    uint32_t rate;        /* of the user's calls, */
    uint32_t later_rate;  /* and from `change_us` on, */
    uint32_t burst;       /* with so many more at that time */
    uint64_t change_us;   /* 0: never */
    uint32_t invalid;     /* calls a second from a stranger */
    uint32_t check_us;    /* for each call */
    uint32_t execute_us;  /* the same */
    uint32_t foreign_us;  /* execution of other sequencers' calls, in each pre-block */
    uint64_t commit_us;   /* from admission to the pre-block */
    uint64_t counts_from; /* earlier calls are not in the result */

    /* What makes no progress for 3 s, from the fifth second on. */
    enum { NOTHING, CHECK_RUN, EXECUTION_RUN, COMMITTEE, L1 } stalled;
};

struct result {
    uint32_t refused[CLIENTS];
    uint32_t executed;
    uint64_t longest_us; /* from arrival to outcome */
};

struct item {
    uint64_t arrived_us;
    uint64_t
        value; /* of a check, its client; of a call, when it is ordered; of a pre-block, its calls */
};

struct fifo {
    struct item items[CALLS_MAX];
    uint32_t first, end;
};

static struct model {
    struct world world;
    struct result result;
    struct overload overload;
    struct backlog backlogs[CLIENTS];
    struct fifo queues[CLIENTS], checks, ordering, ordered, preblocks;
    uint32_t turn;
    uint64_t now_us, admitted, executed_age_us, check_credit_us, execution_credit_us;
} model;

static uint32_t count(const struct fifo *fifo)
{
    return fifo->end - fifo->first;
}

static struct item first(const struct fifo *fifo)
{
    return fifo->items[fifo->first];
}

static struct item take(struct fifo *fifo)
{
    return fifo->items[fifo->first++];
}

static void add(struct fifo *fifo, uint64_t arrived_us, uint64_t value)
{
    assert_true(fifo->end < CALLS_MAX);
    fifo->items[fifo->end++] = (struct item){arrived_us, value};
}

static uint64_t wait_us(const struct fifo *fifo)
{
    return count(fifo) == 0 ? 0 : model.now_us - first(fifo).arrived_us;
}

static bool is_stalled(unsigned what)
{
    return model.world.stalled == what && model.now_us >= 5 * SECOND && model.now_us < 8 * SECOND;
}

static struct overload_view view(void)
{
    return (struct overload_view){.now_us = model.now_us,
                                  .open_checks = count(&model.checks),
                                  .in_flight = count(&model.ordering) + count(&model.ordered),
                                  .admitted = model.admitted,
                                  .executed = model.preblocks.first,
                                  .executed_age_us = model.executed_age_us,
                                  .next_wait_us = is_stalled(L1) ? 0 : wait_us(&model.preblocks)};
}

static bool refuse_first(uint32_t client)
{
    const struct overload_view now = view();
    const struct overload_submission oldest = {
        &model.backlogs[client], wait_us(&model.queues[client]),
        count(&model.queues[USER]) + count(&model.queues[STRANGER])};

    if (overload_judge(&model.overload, &now, oldest).reason == VERDICT_ADMIT) return false;
    overload_note_client(&model.backlogs[client], oldest.wait_us, model.now_us);
    model.result.refused[client] +=
        take(&model.queues[client]).arrived_us >= model.world.counts_from;
    return true;
}

static void arrive(uint32_t client, uint64_t rate, uint32_t more)
{
    uint64_t calls = (model.now_us + STEP_US) * rate / SECOND - model.now_us * rate / SECOND + more;

    while (calls-- > 0) {
        add(&model.queues[client], model.now_us, 0);
        (void)refuse_first(client);
    }
}

static void start_checks(void)
{
    while (count(&model.queues[USER]) + count(&model.queues[STRANGER]) > 0) {
        const struct overload_view now = view();

        if (!overload_may_check(&model.overload, &now)) return;
        const uint32_t client = model.turn++ % CLIENTS;
        if (count(&model.queues[client]) == 0 || refuse_first(client)) continue;
        add(&model.checks, take(&model.queues[client]).arrived_us, client);
        overload_note_client(&model.backlogs[client], wait_us(&model.queues[client]), model.now_us);
    }
}

static void run_checks(void)
{
    if (is_stalled(CHECK_RUN)) return;
    for (model.check_credit_us += STEP_US; model.check_credit_us >= model.world.check_us;
         model.check_credit_us -= model.world.check_us) {
        start_checks();
        if (count(&model.checks) == 0) continue;
        const struct item check = take(&model.checks);
        if (check.value == STRANGER) continue;
        model.admitted++;
        add(&model.ordering, check.arrived_us, model.now_us + model.world.commit_us);
    }
}

static void order(void)
{
    uint64_t calls = 0;

    if (model.now_us % PREBLOCK_US != 0 || is_stalled(COMMITTEE)) return;
    for (; count(&model.ordering) > 0 && first(&model.ordering).value <= model.now_us; calls++)
        add(&model.ordered, take(&model.ordering).arrived_us, 0);
    if (calls > 0 || model.world.foreign_us > 0) add(&model.preblocks, model.now_us, calls);
}

static void note_execution(void)
{
    const struct overload_view now = view();

    overload_note_execution(&model.overload, &now);
}

static void execute(void)
{
    if (model.now_us % SECOND == 0) note_execution(); /* an L1 head */
    if (is_stalled(EXECUTION_RUN) || is_stalled(L1)) return;
    for (model.execution_credit_us += STEP_US; count(&model.preblocks) > 0;) {
        const uint64_t calls = first(&model.preblocks).value;
        const uint64_t work_us = calls * model.world.execute_us + model.world.foreign_us;

        if (model.execution_credit_us < work_us) return;
        model.execution_credit_us -= work_us;
        model.executed_age_us = model.now_us + STEP_US - take(&model.preblocks).arrived_us;
        for (uint64_t i = 0; i < calls; i++) {
            const uint64_t arrived_us = take(&model.ordered).arrived_us;

            if (arrived_us < model.world.counts_from) continue;
            model.result.executed++;
            model.result.longest_us = u64_max(model.result.longest_us, model.now_us - arrived_us);
        }
        note_execution();
    }
    model.execution_credit_us = 0;
}

/* 30 s. Unless the world says otherwise, the sequencer checks 1,000 calls a second, and executes 5,000. */
static struct result simulate(struct world world)
{
    memset(&model, 0, sizeof model);
    if (world.check_us == 0) world.check_us = 1000;
    if (world.execute_us == 0) world.execute_us = 200;
    if (world.commit_us == 0) world.commit_us = 50000;
    model.world = world;
    for (; model.now_us < 30 * SECOND; model.now_us += STEP_US) {
        const bool has_changed = world.change_us > 0 && model.now_us >= world.change_us;

        arrive(USER, has_changed ? world.later_rate : world.rate,
               model.now_us == world.change_us ? world.burst : 0);
        arrive(STRANGER, world.invalid, 0);
        start_checks();
        run_checks();
        order();
        execute();
    }
    return model.result;
}

static void test_too_many_checks_leave_every_taken_call_quick(void **state)
{
    (void)state;
    for (uint32_t rate = 1200; rate < 8000; rate *= 2) {
        const struct result all = simulate((struct world){.rate = rate});

        assert_in_range(all.executed, 29000, 30000);
        assert_in_range(all.longest_us, 0, 700000);
        assert_in_range(
            simulate((struct world){.rate = rate, .counts_from = 2 * SECOND}).longest_us, 0,
            250000);
    }
}

/* Execution takes 200 calls a second. What was ordered before it fell behind cannot be refused. */
static void test_slow_execution_sets_the_pace(void **state)
{
    (void)state;
    for (uint64_t commit_us = 50000; commit_us <= 1250000; commit_us += 400000)
        for (uint32_t rate = 250; rate <= 1000; rate *= 2) {
            const struct result result = simulate((struct world){.rate = rate,
                                                                 .execute_us = 5000,
                                                                 .commit_us = commit_us,
                                                                 .counts_from = 15 * SECOND});

            assert_in_range(result.executed, 2500, 3000);
            assert_in_range(result.longest_us, commit_us, commit_us + 400000);
        }
}

static void test_refusals_end_when_the_load_falls(void **state)
{
    const struct world checks = {.rate = 4000,
                                 .later_rate = 900,
                                 .change_us = 15 * SECOND,
                                 .counts_from = 15 * SECOND + OVERLOAD_LATE_US};
    struct world execution = checks;

    (void)state;
    execution.rate = 500;
    execution.later_rate = 180;
    execution.execute_us = 5000;
    assert_int_equal(simulate(checks).refused[USER], 0);
    assert_int_equal(simulate(execution).refused[USER], 0);
    execution.commit_us = 1200000;
    execution.later_rate = 150;
    assert_int_equal(simulate(execution).refused[USER], 0);
}

static void test_a_distant_committee_is_no_overload(void **state)
{
    const struct result result = simulate((struct world){.rate = 950, .commit_us = 1200000});

    (void)state;
    assert_int_equal(result.refused[USER], 0);
    assert_in_range(result.longest_us, 1200000, 1250000);
}

/* The backlog takes more than an interval to clear. */
static void test_a_stall_is_no_overload(void **state)
{
    const struct world worlds[] = {{.rate = 600, .stalled = CHECK_RUN},
                                   {.rate = 600, .execute_us = 1000, .stalled = EXECUTION_RUN},
                                   {.rate = 600, .execute_us = 1000, .stalled = L1},
                                   {.rate = 600, .execute_us = 1000, .stalled = COMMITTEE}};

    (void)state;
    for (size_t i = 0; i < sizeof worlds / sizeof worlds[0]; i++) {
        const struct result result = simulate(worlds[i]);

        assert_int_equal(result.refused[USER], 0);
        assert_true(result.longest_us >= 3 * SECOND);
    }
}

static void test_a_burst_is_no_overload(void **state)
{
    const struct world worlds[] = {
        {.burst = 500, .change_us = SECOND},
        {.burst = OVERLOAD_BURST, .change_us = SECOND, .check_us = 200000, .execute_us = 200000},
    };

    (void)state;
    for (size_t i = 0; i < sizeof worlds / sizeof worlds[0]; i++)
        assert_int_equal(simulate(worlds[i]).executed, worlds[i].burst);
}

static void test_a_flood_of_invalid_calls_is_refused_alone(void **state)
{
    const struct result result = simulate((struct world){
        .rate = 400, .later_rate = 400, .burst = 50, .change_us = 10 * SECOND, .invalid = 5000});

    (void)state;
    assert_int_equal(result.refused[USER], 0);
    assert_true(result.refused[STRANGER] > 100000);
    assert_in_range(result.longest_us, 0, 300000);
}

static void test_a_light_load_passes_while_others_overload_execution(void **state)
{
    (void)state;
    assert_int_equal(simulate((struct world){.rate = 10, .foreign_us = 22000}).refused[USER], 0);
}

/* Execution that is always busy with the fixed work of pre-blocks measures only the rate that it is given. */
static void test_the_pace_rises_while_execution_is_on_time(void **state)
{
    struct overload overload = {.execution.until_us = 2 * SECOND, .call_us = 1000};
    struct overload_view busy = {.now_us = SECOND, .in_flight = OVERLOAD_BURST};

    (void)state;
    for (; busy.now_us < 2 * SECOND; busy.now_us += STEP_US)
        while (overload_may_check(&overload, &busy))
            busy.admitted++;
    assert_in_range(busy.admitted, 1200, 1300);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_too_many_checks_leave_every_taken_call_quick),
        cmocka_unit_test(test_slow_execution_sets_the_pace),
        cmocka_unit_test(test_refusals_end_when_the_load_falls),
        cmocka_unit_test(test_a_distant_committee_is_no_overload),
        cmocka_unit_test(test_a_stall_is_no_overload),
        cmocka_unit_test(test_a_burst_is_no_overload),
        cmocka_unit_test(test_a_flood_of_invalid_calls_is_refused_alone),
        cmocka_unit_test(test_a_light_load_passes_while_others_overload_execution),
        cmocka_unit_test(test_the_pace_rises_while_execution_is_on_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
