/* No message costs another user's, and no limit stops a guest for good. */
#include "tests/kernel/wrap/story.h"

#define FEW_STEPS 2000000u

/* Rounds of COMMAND_WORK that take between half of those steps and all. */
#define MOST_ROUNDS 60000u

static void begin_with_flags(uint32_t flags)
{
    const struct wrap_request request = {
        .flags = flags, .steps = FEW_STEPS, .level_seconds = WRAPPED_LEVEL_SECONDS};

    twin.has_fallback = true;
    begin_with(twin_wrap(guest_file(1), &request, &committee));
}

/* `first`, and then empty messages. */
static void submit_list(struct command first, size_t count)
{
    struct blob list = {0};

    blob_add(&list, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    blob_little(&list, sizeof first, 2);
    blob_add(&list, &first, sizeof first);
    while (--count > 0)
        blob_little(&list, 0, 2);
    poster_add(twin.poster, list.data, list.len);
    blob_free(&list);
}

static void expect_unread(uint64_t count, struct wrapped_unread last)
{
    const struct bytes value = machine_value(twin.rollup, WRAPPED_UNREAD_PATH);

    assert_int_equal(twin_progress().unread, count);
    assert_int_equal(value.len, u64_min(count, WRAPPED_UNREAD_MAX) * sizeof last);
    assert_memory_equal(value.data + (count - 1) % WRAPPED_UNREAD_MAX * sizeof last, &last,
                        sizeof last);
}

static void settle_preblock(void)
{
    twin_level();
    certify();
    twin_settle();
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
}

/* ---- unread messages ------------------------------------------------------------------------- */

static void a_list_is_in_one_level_or_in_none(void **state)
{
    const struct command probe = command(COMMAND_PROBE, 0, 0, 0);

    (void)state;
    begin();
    submit_text("leaves no room");
    submit_list(probe, 256);
    submit_list(probe, 257);
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 1 + 256);
    assert_int_equal(guest_state().levels, 2);

    submit_text("before");
    poster_end_batch(twin.poster);
    submit_text("before");
    submit_list(command(COMMAND_TRAP, 0, 0, 0), 3);
    submit_list(probe, 3);
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 257 + 2 + 1 + 3);
    expect_unread(1, (struct wrapped_unread){2, 1, 1});
}

/* Each access out of bounds takes an L1 level. */
static void a_reboot_continues_a_list_after_a_cheap_trap_only(void **state)
{
    (void)state;
    begin();
    submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
    submit_list(command(COMMAND_TRAP, 0, 0, 0), 3);
    submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
    submit_list(command(COMMAND_STORE, 0x1000000, 0, 0), 3);
    submit_text("another user's");
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 1 + 3 + 1 + 1 + 1);
    expect_unread(1, (struct wrapped_unread){1, 0, 3});
}

static void direct_messages_behind_a_trap_arrive(void **state)
{
    const struct command stops[] = {
        command(COMMAND_TRAP, 0, 0, 0), command(COMMAND_STORE, 0x1000000, 0, 0),
        command(COMMAND_LOOP, 0, 0, 0), command(COMMAND_RECURSE, 0, 0, 0),
        command(COMMAND_RETURN, 0, 0, 0)};

    (void)state;
    begin_with_flags(0);
    for (size_t i = 0; i < 5; i++) {
        send_direct(stops[i]);
        send_direct(command(COMMAND_SEND, 1, 0, 0));
    }
    run_levels(TIMEOUT + 2);
    expect_same();
    assert_int_equal(guest_state().externals, 10);
    assert_int_equal(twin.outbox.count, 5);
}

static void isolated_transactions_have_a_level_each(void **state)
{
    (void)state;
    begin_with_flags(WRAPPED_ISOLATE);
    for (int i = 0; i < 3; i++) {
        send_direct(command(COMMAND_PROBE, 0, 0, 0));
        submit_list(command(COMMAND_PROBE, 0, 0, 0), 4);
    }
    settle_preblock();
    expect_same();
    assert_int_equal(guest_state().levels, 6);
    assert_int_equal(guest_state().externals, 3 + 3 * 4);
}

static void no_transaction_takes_the_steps_or_the_outbox_of_another(void **state)
{
    (void)state;
    begin_with_flags(0);
    for (int i = 0; i < 6; i++)
        submit(command(COMMAND_WORK, MOST_ROUNDS, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin_progress().traps, 0);
    assert_int_equal(guest_state().levels, 3);

    submit(command(COMMAND_SEND, 100, 0, 0));
    submit(command(COMMAND_SEND, 50, 0, 0));
    submit(command(COMMAND_SEND, 50, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin.outbox.count, 200);
    assert_int_equal(guest_state().levels, 3 + 2);
}

static void no_transaction_takes_the_reboots_of_another(void **state)
{
    (void)state;
    begin();
    submit(command(COMMAND_STORE_JOB, 600, 0, JOB_REBOOTS));
    submit(command(COMMAND_STORE_JOB, 600, 0, JOB_REBOOTS));
    certify();
    expect_same();
    assert_false(rollup_has(JOB_PATH));
    assert_int_equal(twin.model.cuts, 1);
}

static void items_wait_for_a_guest_that_reads_nothing(void **state)
{
    const uint32_t end = (uint32_t)twin.time + 1000;

    (void)state;
    begin();
    send_direct(command(COMMAND_STORE_JOB, end, 0, JOB_PAUSE));
    send_direct(command(COMMAND_SEND, 1, 0, 0));
    send_deposit();
    send_deposit();
    submit_list(command(COMMAND_PROBE, 0, 0, 0), 3);
    for (uint32_t i = 0; i < WRAPPED_UNREAD_MAX; i++)
        submit_text("lost, as on Tezos");
    settle_preblock();
    expect_same();
    assert_int_equal(guest_state().transfers + guest_state().sent, 0);
    assert_int_equal(twin_progress().unread, WRAPPED_UNREAD_MAX + 1);
    assert_int_equal(guest_state().levels, 1 + 16 + 2 + 17);
    submit_text("lost");
    settle_preblock();
    expect_unread(WRAPPED_UNREAD_MAX + 2, (struct wrapped_unread){2, 0, 0});

    twin.time = end;
    submit_text("read");
    certify();
    expect_same();
    assert_int_equal(guest_state().transfers, 2);
    assert_int_equal(guest_state().sent, 1);
    assert_int_equal(guest_state().externals, 3);
    assert_false(rollup_has("/dsn/held"));
}

/* ---- limits ---------------------------------------------------------------------------------- */

/* The bare guest reaches no limit, so these tests read the rollup alone. */

static void stored_work_beyond_the_limits_costs_no_message(void **state)
{
    (void)state;
    begin_with_flags(0);
    for (uint32_t i = 0; i < 4; i++) {
        const bool is_deep = i % 2 == 1;

        submit(command(COMMAND_STORE_JOB, is_deep ? 0 : 500 * MOST_ROUNDS, is_deep ? 30000 : 0,
                       i < 2 ? JOB_AT_START : JOB_AT_END));
        submit(command(COMMAND_SEND, 1, 0, 0));
        certify();
        send_deposit();
        settle_preblock();
        assert_false(rollup_has(JOB_PATH));
        assert_int_equal(guest_state().transfers, i + 1);
        assert_int_equal(guest_state().sent, i + 1);
        assert_true(twin_progress().traps >= 2 * (i + 1));
    }
}

static void stored_work_before_a_message_costs_none(void **state)
{
    (void)state;
    begin_with_flags(0);
    submit(command(COMMAND_STORE_JOB, 100 * MOST_ROUNDS, 0, JOB_AT_INFO));
    certify();
    submit(command(COMMAND_SEND, 1, 0, 0));
    settle_preblock();
    assert_false(rollup_has(JOB_PATH));
    assert_int_equal(guest_state().sent, 1);
}

static void a_transfer_has_a_high_limit_at_once(void **state)
{
    (void)state;
    begin_with_flags(0);
    submit(command(COMMAND_STORE_JOB, 200 * MOST_ROUNDS, 55000, JOB_AT_MESSAGE));
    certify();
    send_deposit();
    settle_preblock();
    assert_false(rollup_has(JOB_PATH));
    assert_int_equal(twin_progress().traps, 0);
}

static void work_at_the_end_has_a_limit_for_each_transaction(void **state)
{
    (void)state;
    begin_with_flags(0);
    submit(command(COMMAND_STORE_JOB, 5 * MOST_ROUNDS, 0, JOB_AT_END));
    for (int i = 0; i < 5; i++)
        submit_text("collected");
    settle_preblock();
    assert_false(rollup_has(JOB_PATH));
    assert_int_equal(twin_progress().traps, 0);
}

static void only_a_run_that_uses_the_extra_stack_takes_an_l1_level(void **state)
{
    (void)state;
    begin_with_flags(0);
    for (uint64_t used = 0; used <= 1; used++) {
        for (uint64_t i = 0; i < 15 + used; i++)
            submit(command(COMMAND_RECURSE, 0, 0, 0));
        submit(command(COMMAND_STORE_JOB, 10, 0, JOB_REBOOTS));
        settle_preblock();
        assert_int_equal(twin_progress().work / UINT64_C(64000000000), used);
    }

    /* A list ends with such a run, even if that returns and asks for a reboot. */
    for (int i = 0; i < 15; i++)
        submit(command(COMMAND_RECURSE, 0, 0, 0));
    submit(command(COMMAND_WORK, 0, 8000, 0));
    submit_list(command(COMMAND_STORE_JOB, 0, 0, JOB_REBOOTS), 2);
    settle_preblock();
    expect_unread(1, (struct wrapped_unread){3, 0, 16});
}

static void a_heavy_message_passes_when_it_is_repeated(void **state)
{
    (void)state;
    begin_with_flags(0);
    for (int i = 0; i < 8; i++)
        send_direct(command(COMMAND_WORK, 8 * MOST_ROUNDS, 0, 0));
    settle_preblock();
    assert_int_equal(twin_progress().traps, 7);
    assert_int_equal(twin_progress().overruns, 0);
}

static void loops_raise_the_limit_slowly(void **state)
{
    (void)state;
    begin_with_flags(0);
    for (int i = 0; i < 64; i++)
        submit(command(COMMAND_LOOP, 0, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin_progress().traps, 64);
    assert_true(twin_progress().work < UINT64_C(64) * 7 * FEW_STEPS);
}

/* ---- the clock ------------------------------------------------------------------------------- */

static void the_level_follows_shorter_blocks(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 2; i++) {
        send_deposit();
        settle_preblock();
        twin.rig.level += 1000;
        twin.time += 3000;
    }
    submit_text("long after the last item");
    settle_preblock();
    expect_same();
    assert_true(abs((int32_t)guest_state().level - twin.rig.level) < 10);
}

int run_unread_tests(void)
{
    const struct CMUnitTest tests[] = {
        STORY(a_list_is_in_one_level_or_in_none),
        STORY(a_reboot_continues_a_list_after_a_cheap_trap_only),
        STORY(direct_messages_behind_a_trap_arrive),
        STORY(isolated_transactions_have_a_level_each),
        STORY(no_transaction_takes_the_steps_or_the_outbox_of_another),
        STORY(no_transaction_takes_the_reboots_of_another),
        STORY(items_wait_for_a_guest_that_reads_nothing),
        STORY(stored_work_beyond_the_limits_costs_no_message),
        STORY(stored_work_before_a_message_costs_none),
        STORY(a_transfer_has_a_high_limit_at_once),
        STORY(work_at_the_end_has_a_limit_for_each_transaction),
        STORY(only_a_run_that_uses_the_extra_stack_takes_an_l1_level),
        STORY(a_heavy_message_passes_when_it_is_repeated),
        STORY(loops_raise_the_limit_slowly),
        STORY(the_level_follows_shorter_blocks),
    };

    return cmocka_run_group_tests_name("unread", tests, NULL, NULL);
}
