/* What a limit costs, and that none stops a guest for good. test_undo.c checks the state that it leaves. */
#include "tests/kernel/wrap/story.h"

#define L1_LEVEL_WORK UINT64_C(64000000000)
#define OUTSIDE       0x1000000u

static void submit_texts(int count)
{
    while (count-- > 0)
        submit_text("another user's");
}

static void expect_dropped(uint64_t count, struct wrapped_unread last)
{
    expect_record(WRAPPED_DROPPED_PATH, count, last);
    expect_record(WRAPPED_UNREAD_PATH, count, last);
    assert_int_equal(twin_progress().dropped, count);
}

/* ---- the cost of a transaction that does not end ---------------------------------------------- */

/* Version 2 took one step limit for it, and one more level. The recursion takes the factor of 2 that follows each loop. */
static void a_loop_takes_less_than_two_limits(void **state)
{
    const uint64_t steps = 2000 * FEW_STEPS;
    const struct command loops[] = {command(COMMAND_LOOP, 0, 0, 0),
                                    command(COMMAND_STORE_JOB, UINT32_MAX, 0, JOB_AT_END)};

    (void)state;
    begin_with(twin_wrap(guest_file(1), &(struct wrap_request){.steps = steps / 10}, &committee));
    for (uint32_t i = 0; i < 2; i++) {
        const uint64_t work = twin_progress().work;

        submit_texts(30);
        submit(loops[i]);
        submit_texts(30);
        settle_preblock();
        expect_dropped(2 * i + 1, (struct wrapped_unread){2 * i + 1, 0, 30});
        assert_int_equal(guest_state().externals, 60 * (i + 1));
        assert_in_range(twin_progress().work - work, steps / 10, 2 * steps / 10);
        submit(command(COMMAND_RECURSE, 0, 0, 0));
        settle_preblock();
    }
    expect_same();
}

static void a_guest_that_loops_on_zeros_gets_no_full_probe(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(100 * MOST_ROUNDS, 0, JOB_AT_ZEROS);
    submit(command(COMMAND_LOOP, 0, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin_progress().dropped, 1);
    assert_true(twin_progress().work < 10 * FEW_STEPS);
}

/* Version 2 took three runs. */
static void a_recursion_takes_six_runs(void **state)
{
    (void)state;
    begin();
    submit_texts(100);
    submit(command(COMMAND_RECURSE, 0, 0, 0));
    submit_texts(100);
    certify();
    twin_level();
    assert_int_equal(guest_state().externals, 200);
    assert_int_equal(twin_progress().runs, 6);
    expect_same();
}

/* Each takes an L1 level. The guest reads all 200 before it comes to the access. */
static void an_access_out_of_bounds_is_repeated_once(void **state)
{
    (void)state;
    begin();
    submit_texts(100);
    submit(command(COMMAND_STORE_JOB, OUTSIDE, 0, JOB_CRASH_AT_END));
    submit_texts(99);
    certify();
    expect_same();
    assert_int_equal(pvm_traps(twin.rollup), 2);
    assert_int_equal(guest_state().externals, 200);
}

static void loops_raise_the_limit_slowly(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    for (int i = 0; i < 64; i++)
        submit(command(COMMAND_LOOP, 0, 0, 0));
    certify();
    expect_same();
    expect_dropped(64, (struct wrapped_unread){1, 0, 63});
    assert_true(twin_progress().work < UINT64_C(64) * 8 * FEW_STEPS);
}

/* Every level has work of half a limit and more. */
static void a_fixed_cost_of_each_level_is_allowed_for(void **state)
{
    (void)state;
    begin_with(
        twin_wrap(guest_file(1), &(struct wrap_request){.steps = 100 * FEW_STEPS}, &committee));
    store_job(100 * MOST_ROUNDS, 0, JOB_AT_EACH_END);
    submit_texts(1);
    certify();
    submit_texts(200);
    certify();
    expect_same();
    assert_int_equal(twin_progress().runs, 2);
}

static void a_long_list_has_the_steps_of_256_messages(void **state)
{
    static struct command list[600];

    (void)state;
    begin_with_few_steps(0);
    for (size_t i = 0; i < 600; i++)
        list[i] = command(COMMAND_STORE_JOB, MOST_ROUNDS, 0, JOB_AT_START);
    submit_commands(list, 300);
    submit_commands(list, 600);
    certify();
    expect_same();
    expect_record(WRAPPED_UNREAD_PATH, 1, (struct wrapped_unread){1, 0, 1});
    assert_int_equal(twin_progress().dropped, 0);
    assert_in_range(guest_state().externals, 300 + 300, 300 + 512);
}

/* The first names cost what they did without an undo. Later ones pay for it, or they would multiply the time that a limit takes. */
static void the_undo_of_very_many_names_is_paid_in_steps(void **state)
{
    struct command list[40];

    (void)state;
    begin_with(twin_wrap(guest_file(1), &(struct wrap_request){.steps = 700000000}, &committee));
    for (uint32_t i = 0; i < 40; i++)
        list[i] = command(COMMAND_NAMES, 1000, 4 + i, 0);
    submit_commands(list, 20);
    submit_commands(list, 40);
    certify();
    expect_same();
    expect_dropped(1, (struct wrapped_unread){1, 0, 1});
}

static void a_shared_level_counts_the_steps_of_all_its_runs(void **state)
{
    const struct command work = command(COMMAND_WORK, MOST_ROUNDS / 4, 0, 0);
    const struct command reboot = command(COMMAND_STORE_JOB, 0, 0, JOB_REBOOTS);

    (void)state;
    begin_with_few_steps(0);
    submit_commands((struct command[]){work, reboot, work, reboot, work, reboot, work}, 7);
    submit_texts(1);
    certify();
    expect_same();
    assert_int_equal(twin_progress().undone, 1);
    assert_int_equal(twin_progress().dropped, 0);
}

static void a_transaction_gets_its_limit_again_at_end_of_level(void **state)
{
    const struct command list[] = {command(COMMAND_STORE_JOB, MOST_ROUNDS, 0, JOB_AT_END),
                                   command(COMMAND_WORK, MOST_ROUNDS, 0, 0)};

    (void)state;
    begin_with_few_steps(0);
    submit_commands(list, 2);
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 2);
}

/* ---- what an undo restores -------------------------------------------------------------------- */

/* The names exceed the wrapper's table of known ones, and two runs write each. */
static void names_of_any_number_and_length_are_restored(void **state)
{
    static const uint32_t lengths[] = {4, 231, 232, 240};
    struct command list[2 * 4 * 3 + 1];
    size_t count = 0;

    (void)state;
    begin();
    for (size_t i = 0; i < 4; i++)
        submit(command(COMMAND_NAMES, 150, lengths[i], 1));
    for (uint32_t run = 0; run < 2; run++) {
        for (size_t i = 0; i < 4; i++) {
            list[count++] = command(COMMAND_NAMES, 300, lengths[i], 2 + run);
            list[count++] = command(COMMAND_ASK_REBOOT, 0, 0, 0);
            list[count++] = command(COMMAND_RETURN, 0, 0, 0);
        }
    }
    list[count++] = command(COMMAND_RECURSE, 0, 0, 0);
    submit_commands(list, count);
    certify();
    twin.reboots = 4;
    expect_same();
    expect_dropped(1, (struct wrapped_unread){1, 0, 4});
    assert_int_equal(twin.keys, 1 + 4 * 150);
    assert_false(rollup_has("/dsn/undo") || rollup_has("/dsn/redo"));
}

/* Other names push each out of the table of known ones before its second write. */
static void a_name_is_saved_once_in_a_run(void **state)
{
    const struct command list[] = {command(COMMAND_NAMES, 300, 4, 2),
                                   command(COMMAND_NAMES, 300, 4, 3),
                                   command(COMMAND_RECURSE, 0, 0, 0)};

    (void)state;
    begin();
    submit(command(COMMAND_NAMES, 300, 4, 1));
    certify();
    submit_commands(list, 3);
    certify();
    expect_same();
    assert_int_equal(twin_progress().dropped, 1);
}

/* The guest reads no further transaction, so nothing else saves the count of messages. */
static void a_message_before_an_access_out_of_bounds_leaves(void **state)
{
    (void)state;
    begin();
    store_job(OUTSIDE, 0, JOB_CRASH_AT_END);
    submit(command(COMMAND_SEND, 1, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin.outbox.count, 1);
}

static void no_message_leaves_before_its_level_has_ended(void **state)
{
    const struct command list[] = {command(COMMAND_SEND, 3, 0, 0),
                                   command(COMMAND_STORE_JOB, 10, 0, JOB_REBOOTS),
                                   command(COMMAND_RECURSE, 0, 0, 0)};

    (void)state;
    begin();
    submit_commands(list, 3);
    submit(command(COMMAND_SEND, 1, 0, 0));
    certify();
    twin.reboots = 4;
    expect_same();
    assert_int_equal(twin.outbox.count, 1);
    assert_false(rollup_has("/dsn/out/2"));
}

/* The hash follows the digest of the writes, and the probe reads the stuck flag. */
static void the_guest_sees_no_trace_of_an_undo(void **state)
{
    struct command hash = call_with_path(CALL_HASH, STATE_PATH, 32, 32, 0);

    (void)state;
    hash.in_text |= 1 << 2;
    twin.has_same_hash = true;
    begin_with(twin_wrap(guest_file(1), &(struct wrap_request){.steps = FEW_STEPS}, &committee));
    for (uint32_t is_stuck = 0; is_stuck <= 1; is_stuck++) {
        submit(command(is_stuck ? COMMAND_TRAP : COMMAND_RETURN, 0, 0, 0));
        certify();
        submit(command(COMMAND_PROBE, 0, 0, 0));
        submit(command(COMMAND_LOOP, 0, 0, 0));
        submit(hash);
        certify();
    }
    expect_same();
    assert_int_equal(twin_progress().dropped, 2);
}

/* The bare guest would differ, so nothing is compared. */
static void an_undo_restores_the_flags_of_the_level_before(void **state)
{
    const struct command causes[] = {command(COMMAND_REBOOT_IDLE, 0, 0, 0),
                                     call_write("/kernel/boot.wasm")};
    static const char *const flags[] = {"/readonly/kernel/env/too_many_reboot",
                                        "/readonly/kernel/env/upgrade_error"};

    (void)state;
    begin();
    for (size_t i = 0; i < 2; i++) {
        submit(causes[i]);
        certify();
        submit(own(call_with_path(CALL_HAS, flags[i], 0, 0, 0)));
        submit(command(COMMAND_RECURSE, 0, 0, 0));
        settle_preblock();
        assert_int_equal(own_result(), 1);
    }
}

/* ---- stored work and transfers ---------------------------------------------------------------- */

static void stored_work_beyond_the_limits_costs_no_message(void **state)
{
    static const enum command_job moments[] = {JOB_AT_START, JOB_AT_INFO, JOB_AT_MESSAGE,
                                               JOB_AT_END};

    (void)state;
    begin_with_few_steps(0);
    for (uint32_t i = 0; i < 8; i++) {
        const bool is_deep = i % 2 == 1;

        store_job(is_deep ? 0 : 100 * MOST_ROUNDS, is_deep ? 20000 : 0, moments[i / 2]);
        submit(command(COMMAND_SEND, 1, 0, 0));
        submit(command(COMMAND_SEND, 1, 0, 0));
        settle_preblock();
        assert_false(rollup_has(JOB_PATH));
        assert_int_equal(guest_state().sent, 2 * (i + 1));
        expect_same();
    }
    assert_int_equal(twin_progress().dropped, 0);
}

/* The first transaction makes the stored work half as large again. The second would fit into what the first was given. */
static void twice_the_stored_work_is_added_for_one_transaction(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(20 * MOST_ROUNDS, 0, JOB_AT_END);
    submit(command(COMMAND_STORE_JOB, 30 * MOST_ROUNDS, 0, JOB_AT_END));
    submit(command(COMMAND_WORK, 10 * MOST_ROUNDS, 0, 0));
    certify();
    expect_same();
    expect_dropped(1, (struct wrapped_unread){1, 0, 1});
}

/* The access loses the count of that level's steps, so the transaction gets more in any case. */
static void an_empty_level_that_ends_out_of_bounds_drops_nothing(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(OUTSIDE, 0, JOB_CRASH_AT_END);
    submit(command(COMMAND_WORK, 2 * MOST_ROUNDS, 0, 0));
    settle_preblock();
    assert_int_equal(guest_state().externals, 1);
}

/* The bare guest's engine has less stack than Tezos, so the next three tests read the rollup alone. */

static void stored_work_and_a_transfer_get_nearly_all_frames(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(0, 59950, JOB_AT_START);
    submit_texts(1);
    settle_preblock();
    assert_false(rollup_has(JOB_PATH));
    assert_int_equal(twin_progress().traps, 1);

    store_job(200 * MOST_ROUNDS, 59950, JOB_AT_MESSAGE);
    send_deposit();
    settle_preblock();
    assert_false(rollup_has(JOB_PATH));
    assert_int_equal(guest_state().transfers, 1);
    assert_int_equal(twin_progress().traps, 1);
}

/* On Tezos such a guest applies its messages, and then traps in each level. */
static void stored_work_that_nests_without_end_traps(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(0, UINT32_MAX, JOB_AT_END);
    submit_texts(2);
    send_deposit();
    settle_preblock();
    assert_int_equal(guest_state().externals, 2);
    assert_int_equal(guest_state().transfers, 1);
}

static void a_transfer_beyond_the_frames_is_dropped_and_recorded(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(0, 59990, JOB_AT_TRANSFER);
    send_deposit();
    settle_preblock();
    assert_int_equal(guest_state().transfers, 0);
    expect_record(WRAPPED_DROPPED_ITEMS_PATH, 1, (struct wrapped_unread){1, 0, 0});
}

/* As on Tezos, once. The guest has counted its message by then. */
static void work_that_nests_at_a_message_traps(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(0, UINT32_MAX, JOB_ONCE_AFTER_MESSAGE);
    for (int i = 0; i < 3; i++)
        send_deposit();
    submit_texts(1);
    settle_preblock();
    assert_int_equal(guest_state().transfers, 3);
    assert_int_equal(guest_state().externals, 1);
}

static void work_that_nests_deeply_in_each_level_keeps_its_stack(void **state)
{
    (void)state;
    begin_with_few_steps(WRAPPED_ISOLATE);
    store_job(0, 12000, JOB_AT_EACH_END);
    submit_texts(5);
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 5);
    assert_int_equal(twin_progress().undone, 1);
}

/* No probe finds this work, and without the factor every later transaction would be dropped. */
static void work_that_waits_for_a_valid_message_ends_too(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(12 * MOST_ROUNDS, 0, JOB_AT_TEXT);
    submit_texts(9);
    settle_preblock();
    expect_dropped(7, (struct wrapped_unread){1, 0, 6});
    assert_int_equal(guest_state().externals, 2);

    store_job(0, 20000, JOB_AT_TEXT);
    submit_texts(9); /* the count goes on from 8 */
    settle_preblock();
    assert_int_equal(guest_state().externals, 2 + 2);
    expect_same();
}

/* The work fails at a limit of the wrapper, so the wrapper keeps none of it. */
static void items_wait_while_stored_work_cannot_end(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(40000, 0, JOB_GROW_AT_END);
    submit_texts(3);
    send_deposit();
    settle_preblock();
    expect_dropped(3, (struct wrapped_unread){1, 0, 2});
    assert_false(rollup_has(STATE_PATH));

    durable_delete(pvm_durable(twin.rollup), durable_path(JOB_PATH));
    submit_texts(1);
    settle_preblock();
    assert_int_equal(guest_state().transfers, 1);
    assert_int_equal(guest_state().externals, 1);
}

static void the_division_of_a_dropped_entry_is_forgotten(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    store_job(40000, 0, JOB_GROW_AT_END);
    submit_texts(3);
    settle_preblock();
    durable_delete(pvm_durable(twin.rollup), durable_path(JOB_PATH));
    submit_texts(3);
    settle_preblock();
    assert_int_equal(guest_state().externals, 3);
    assert_int_equal(guest_state().levels, 1);
}

static void only_a_run_that_uses_the_extra_stack_takes_an_l1_level(void **state)
{
    const struct command list[] = {command(COMMAND_WORK, 0, 8000, 0),
                                   command(COMMAND_STORE_JOB, 0, 0, JOB_REBOOTS),
                                   command(COMMAND_PROBE, 0, 0, 0)};

    (void)state;
    begin_with_few_steps(0);
    for (uint64_t used = 0; used <= 1; used++) {
        for (uint64_t i = 0; i < (used ? 1 : 15); i++)
            submit(command(COMMAND_RECURSE, 0, 0, 0));
        submit(command(COMMAND_STORE_JOB, 10, 0, JOB_REBOOTS));
        settle_preblock();
        assert_int_equal(twin_progress().work / L1_LEVEL_WORK, used);
    }

    /* A list cannot go on after such a run. */
    for (int i = 0; i < 15; i++)
        submit(command(COMMAND_RECURSE, 0, 0, 0));
    submit_commands(list, 3);
    settle_preblock();
    expect_dropped(15 + 16, (struct wrapped_unread){3, 0, 15});
    expect_same();
}

int run_limits_tests(void)
{
    const struct CMUnitTest tests[] = {
        STORY(a_loop_takes_less_than_two_limits),
        STORY(a_guest_that_loops_on_zeros_gets_no_full_probe),
        STORY(a_recursion_takes_six_runs),
        STORY(an_access_out_of_bounds_is_repeated_once),
        STORY(loops_raise_the_limit_slowly),
        STORY(a_fixed_cost_of_each_level_is_allowed_for),
        STORY(a_long_list_has_the_steps_of_256_messages),
        STORY(work_that_nests_at_a_message_traps),
        STORY(work_that_nests_deeply_in_each_level_keeps_its_stack),
        STORY(the_undo_of_very_many_names_is_paid_in_steps),
        STORY(a_shared_level_counts_the_steps_of_all_its_runs),
        STORY(a_transaction_gets_its_limit_again_at_end_of_level),
        STORY(names_of_any_number_and_length_are_restored),
        STORY(a_name_is_saved_once_in_a_run),
        STORY(a_message_before_an_access_out_of_bounds_leaves),
        STORY(no_message_leaves_before_its_level_has_ended),
        STORY(the_guest_sees_no_trace_of_an_undo),
        STORY(an_undo_restores_the_flags_of_the_level_before),
        STORY(stored_work_beyond_the_limits_costs_no_message),
        STORY(twice_the_stored_work_is_added_for_one_transaction),
        STORY(an_empty_level_that_ends_out_of_bounds_drops_nothing),
        STORY(stored_work_and_a_transfer_get_nearly_all_frames),
        STORY(stored_work_that_nests_without_end_traps),
        STORY(a_transfer_beyond_the_frames_is_dropped_and_recorded),
        STORY(work_that_waits_for_a_valid_message_ends_too),
        STORY(items_wait_while_stored_work_cannot_end),
        STORY(the_division_of_a_dropped_entry_is_forgotten),
        STORY(only_a_run_that_uses_the_extra_stack_takes_an_l1_level),
    };

    return cmocka_run_group_tests_name("limits", tests, NULL, NULL);
}
