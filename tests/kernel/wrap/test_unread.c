/* No message costs another user's. */
#include "tests/kernel/wrap/story.h"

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
    assert_int_equal(twin_progress().unread, count);
    expect_record(WRAPPED_UNREAD_PATH, count, last);
}

/* ---- unread messages ------------------------------------------------------------------------- */

static void a_list_is_in_one_level(void **state)
{
    const struct command probe = command(COMMAND_PROBE, 0, 0, 0);

    (void)state;
    begin();
    submit_text("leaves no room");
    submit_list(probe, 256);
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
    const struct command reboot = command(COMMAND_ASK_REBOOT, 0, 0, 0);

    (void)state;
    begin();
    submit_commands((struct command[]){reboot, command(COMMAND_TRAP, 0, 0, 0), reboot}, 3);
    submit_commands((struct command[]){reboot, command(COMMAND_STORE, 0x1000000, 0, 0), reboot}, 3);
    submit_text("another user's");
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 3 + 1);
    expect_record(WRAPPED_DROPPED_PATH, 1, (struct wrapped_unread){1, 0, 1});
}

static void direct_messages_behind_a_trap_arrive(void **state)
{
    const struct command stops[] = {
        command(COMMAND_TRAP, 0, 0, 0), command(COMMAND_STORE, 0x1000000, 0, 0),
        command(COMMAND_LOOP, 0, 0, 0), command(COMMAND_RECURSE, 0, 0, 0),
        command(COMMAND_RETURN, 0, 0, 0)};

    (void)state;
    begin_with_few_steps(0);
    for (size_t i = 0; i < 5; i++) {
        send_direct(stops[i]);
        send_direct(command(COMMAND_SEND, 1, 0, 0));
    }
    run_levels(TIMEOUT + 2);
    expect_same();
    assert_int_equal(guest_state().externals, 10 - 2);
    expect_record(WRAPPED_DROPPED_ITEMS_PATH, 2, (struct wrapped_unread){1, 0, 6});
    assert_int_equal(twin.outbox.count, 5);
}

static void isolated_transactions_have_a_level_each(void **state)
{
    (void)state;
    begin_with_few_steps(WRAPPED_ISOLATE);
    for (int i = 0; i < 3; i++) {
        send_direct(command(COMMAND_PROBE, 0, 0, 0));
        submit_list(command(COMMAND_PROBE, 0, 0, 0), 4);
    }
    settle_preblock();
    expect_same();
    assert_int_equal(guest_state().levels, 6);
    assert_int_equal(guest_state().externals, 3 + 3 * 4);
}

static void no_transaction_takes_the_steps_of_another(void **state)
{
    (void)state;
    begin_with_few_steps(0);
    for (int i = 0; i < 6; i++)
        submit(command(COMMAND_WORK, MOST_ROUNDS / 8, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin_progress().traps, 0);
    assert_int_equal(guest_state().levels, 2);

    for (int i = 0; i < 3; i++)
        submit(command(COMMAND_WORK, MOST_ROUNDS, 0, 0));
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 6 + 3);
}

static void no_transaction_takes_the_outbox_of_another(void **state)
{
    (void)state;
    begin();
    submit(command(COMMAND_SEND, 100, 0, 0));
    submit(command(COMMAND_SEND, 50, 0, 0));
    submit(command(COMMAND_SEND, 50, 0, 0));
    certify();
    expect_same();
    assert_int_equal(twin.outbox.count, 200);
    assert_int_equal(guest_state().levels, 2);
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

/* ---- long lists ------------------------------------------------------------------------------ */

static void a_list_of_any_length_has_one_level(void **state)
{
    const size_t longest =
        (TRANSACTION_BYTES_MAX - WRAPPED_LIST_PREFIX_BYTES - sizeof(struct command)) / 2;

    (void)state;
    begin();
    submit_text("before");
    submit_list(command(COMMAND_PROBE, 0, 0, 0), longest);
    submit_text("after");
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 1 + longest + 1);
    assert_int_equal(guest_state().levels, 3);
}

/* Each message but the last takes a run. */
static void submit_reboots(size_t count, struct command last)
{
    static struct command list[2800];

    CHECK(count <= sizeof list / sizeof list[0]);
    for (size_t i = 0; i < count; i++)
        list[i] = i + 1 < count ? command(COMMAND_STORE_JOB, 0, 0, JOB_REBOOTS) : last;
    submit_commands(list, count);
}

static void a_long_list_gets_more_reboots_and_is_undone_whole(void **state)
{
    (void)state;
    begin();
    submit_reboots(1200, command(COMMAND_SEND, 1, 0, 0));
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 1200);
    assert_int_equal(guest_state().levels, 3);

    submit_reboots(600, command(COMMAND_RECURSE, 0, 0, 0));
    submit_text("another user's");
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 1200 + 1);
    expect_record(WRAPPED_DROPPED_PATH, 1, (struct wrapped_unread){2, 0, 0});
}

/* The last level ends as on Tezos, when its reboots are used up. */
static void a_list_has_at_most_five_levels(void **state)
{
    static struct command list[1400];

    (void)state;
    begin();
    for (size_t i = 0; i < 1400; i++)
        list[i] = command(COMMAND_STORE_JOB, 2, 0, JOB_REBOOTS);
    submit_commands(list, 1400);
    certify();
    expect_same();
    assert_int_equal(guest_state().levels, 5);
    assert_int_equal(guest_state().externals, 4 * 256 + 334);
    expect_unread(1, (struct wrapped_unread){1, 0, 0});
    assert_int_equal(twin_progress().dropped, 0);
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
        STORY(a_list_is_in_one_level),
        STORY(a_reboot_continues_a_list_after_a_cheap_trap_only),
        STORY(direct_messages_behind_a_trap_arrive),
        STORY(isolated_transactions_have_a_level_each),
        STORY(no_transaction_takes_the_steps_of_another),
        STORY(no_transaction_takes_the_outbox_of_another),
        STORY(no_transaction_takes_the_reboots_of_another),
        STORY(items_wait_for_a_guest_that_reads_nothing),
        STORY(a_list_of_any_length_has_one_level),
        STORY(a_long_list_gets_more_reboots_and_is_undone_whole),
        STORY(a_list_has_at_most_five_levels),
        STORY(the_level_follows_shorter_blocks),
    };

    return cmocka_run_group_tests_name("unread", tests, NULL, NULL);
}
