/* Goal: whatever strangers send between other users' messages,
 *
 *   - work that the guest does only for a valid payment ends
 *   - a list's sender gets little more work than the guest keeps, with its fees
 *   - transactions that exceed a limit raise it only slowly.
 *
 * Method: seeded traffic for guest.c, which is also compared with the bare guest. The checks count drops and steps, and know no
 * counter of the wrapper. STRANGER_SEEDS gives another number of seeds. */
#include <inttypes.h>
#include <stdlib.h>

#include "tests/kernel/wrap/story.h"

/* Takes at most one step limit, and more than half. */
#define LIMIT_ROUNDS MOST_ROUNDS

static uint64_t seed, randomness;

static uint32_t below(uint32_t bound)
{
    return random_below(&randomness, bound);
}

static void require(bool holds, const char *promise)
{
    if (!holds) fail_msg("seed %" PRIu64 ": not true: %s", seed, promise);
}

static void run_seeds(void (*story)(void))
{
    const char *wanted = getenv("STRANGER_SEEDS");
    const uint64_t seeds = wanted != NULL ? strtoull(wanted, NULL, 10) : 1;

    for (seed = 1; seed <= seeds; seed++) {
        randomness = seed;
        (void)story_open(NULL);
        begin_with_few_steps(below(4) == 0 ? WRAPPED_ISOLATE : 0);
        story();
        expect_same();
        (void)story_close(NULL);
    }
}

/* ---- stored work ----------------------------------------------------------------------------- */

static void send_any(struct command message)
{
    message.arguments[4] = below(UINT32_MAX);
    (below(4) == 0 ? send_direct : submit)(message);
}

/* Within the plain limits. */
static void send_junk(void)
{
    for (uint32_t left = 1 + below(3); left > 0; left--) {
        const uint32_t kind = below(5);

        if (kind == 0) submit_text("x");
        if (kind == 1) send_deposit();
        if (kind == 2) send_any(command(COMMAND_TRAP, 0, 0, 0));
        if (kind >= 3) send_any(command(COMMAND_WORK, below(LIMIT_ROUNDS), 0, 0));
    }
}

static void send_excess(void)
{
    send_any(below(2) == 0 ? command(COMMAND_LOOP, 0, 0, 0) : command(COMMAND_RECURSE, 0, 0, 0));
}

static void pay(uint32_t number)
{
    struct command payment = command(COMMAND_WORK, number, 0, 0);

    payment.mark = PAYMENT_MARK;
    (below(4) == 0 ? send_direct : submit)(payment);
    settle_preblock();
}

/* Returns the step limits that the work takes at most. */
static uint32_t store_work(void)
{
    const uint32_t limits = 2u << below(3);

    store_job((limits - 1) * LIMIT_ROUNDS + LIMIT_ROUNDS / 2, 0, JOB_AT_PAYMENT);
    return limits;
}

static void pay_among_junk(void)
{
    for (int round = 0; round < 6; round++) {
        for (uint32_t left = below(4); left > 0; left--)
            send_excess();
        settle_preblock();
        const uint32_t limits = store_work();
        for (uint32_t sent = 0; rollup_has(JOB_PATH); sent++) {
            require(sent < limits, "no junk keeps stored work from ending");
            send_junk();
            pay(below(UINT32_MAX));
        }
    }
}

/* The stranger knows the rule, and takes every turn but those in which the count of all transactions gives no factor. */
static void repeat_a_payment_among_loops(void)
{
    for (uint32_t round = 0; round < 3; round++) {
        const uint32_t limits = store_work();

        for (uint32_t sent = 0; rollup_has(JOB_PATH); sent++) {
            require(sent < limits, "no loop keeps a repeated payment from ending stored work");
            send_junk();
            settle_preblock();
            if (twin_progress().exceeded % 2 == 1) send_excess();
            settle_preblock();
            pay(round);
        }
    }
}

/* The stranger stops its loops where the factor is high, and then sends what fits into that. */
static void keep_a_high_factor(void)
{
    const uint32_t count = 16 + below(16);

    for (int i = 0; i < 7; i++)
        send_excess();
    settle_preblock();
    const uint32_t before = guest_state().externals;
    for (uint32_t i = 0; i < count; i++)
        send_any(command(COMMAND_WORK, 7 * LIMIT_ROUNDS, 0, 0));
    settle_preblock();
    require(guest_state().externals - before <= 1 + count / 4, "a factor serves one transaction");
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* Each message of the list has a run of its own, and the guest counts it as it would take a fee. */
static void send_list(uint32_t count, bool is_poisoned)
{
    static struct command list[700];
    const struct command poisons[] = {command(COMMAND_LOOP, 0, 0, 0),
                                      command(COMMAND_RECURSE, 0, 0, 0),
                                      command(COMMAND_STORE_JOB, UINT32_MAX, 0, JOB_AT_START)};
    const uint32_t kept_before = guest_state().externals;
    const uint64_t work_before = twin_progress().work;

    for (uint32_t i = 0; i < count; i++)
        list[i] = command(COMMAND_STORE_JOB, LIMIT_ROUNDS, 0, JOB_AT_START);
    if (is_poisoned) list[count - 1 - below(count / 4)] = poisons[below(3)];
    list[0].arguments[4] = below(UINT32_MAX);
    submit_commands(list, count);
    settle_preblock();

    /* A message takes about 1.4 limits of an L1 level's work, in which host calls count for more. */
    const uint64_t kept = guest_state().externals - kept_before;
    require(twin_progress().work - work_before <= (4 * kept + 20) * FEW_STEPS,
            "the work on a list is paid for");
}

static void send_lists(void)
{
    send_list(520 + below(180), false);
    send_list(257 + below(100), true);
    for (int i = 0; i < 5; i++)
        send_list(30 + below(40), true);
}

static void strangers_reset_no_progress(void **state)
{
    (void)state;
    run_seeds(pay_among_junk);
}

static void strangers_take_no_factor_from_a_repeated_payment(void **state)
{
    (void)state;
    run_seeds(repeat_a_payment_among_loops);
}

static void strangers_keep_no_high_factor(void **state)
{
    (void)state;
    run_seeds(keep_a_high_factor);
}

static void strangers_get_no_free_list(void **state)
{
    (void)state;
    run_seeds(send_lists);
}

/* The guest counts a message before it obeys it. */
static void only_a_repeated_recursion_counts_as_a_trap(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    for (uint32_t i = 0; i < 16 + 15; i++)
        submit(command(COMMAND_RECURSE, i < 16 ? 1 + i : 0, 0, 0));
    settle_preblock();
    assert_int_equal(guest_state().externals, 0);
    submit(command(COMMAND_RECURSE, 0, 0, 0));
    settle_preblock();
    assert_int_equal(guest_state().externals, 1);
}

static void the_counts_of_a_past_week_are_deleted(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    for (uint32_t week = 0; week < 2; week++) {
        for (uint32_t i = 0; i < 3; i++)
            submit(command(COMMAND_RECURSE, week, i, 0));
        settle_preblock();
        assert_int_equal(durable_list_size(pvm_durable(twin.rollup), durable_path("/dsn/exceeded")),
                         3);
        twin.time += UINT64_C(7) * 86400;
    }
}

int run_stranger_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(strangers_reset_no_progress),
        cmocka_unit_test(strangers_take_no_factor_from_a_repeated_payment),
        cmocka_unit_test(strangers_keep_no_high_factor),
        cmocka_unit_test(strangers_get_no_free_list),
        STORY(only_a_repeated_recursion_counts_as_a_trap),
        STORY(the_counts_of_a_past_week_are_deleted),
    };

    return cmocka_run_group_tests_name("strangers", tests, NULL, NULL);
}
