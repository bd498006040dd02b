/* L1 stays in reach, whatever the committee does. */
#include "tests/kernel/wrap/story.h"

/* A block has 512 KiB, and an empty direct message takes 26 bytes of it. */
#define FLOOD_MESSAGES (512u * 1024u / 26u)

static void add_large_transfer(void)
{
    uint8_t body[PVM_MESSAGE_BYTES_MAX - 2 - CHAIN_ADDRESS_BYTES];
    uint64_t random = 1;

    unit_random_bytes(&random, body, sizeof body);
    twin_add_transfer((struct bytes){body, sizeof body});
}

static void add_flood(uint32_t count)
{
    for (; count > 0; count--)
        twin_add_direct(durable_path(""));
}

/* The guest has both in level L + T + 1, and its withdrawal leaves in the next. */
static void expect_way_in_and_out(uint32_t flood)
{
    const struct guest_state before = guest_state();

    add_flood(flood);
    add_large_transfer();
    send_direct(command(COMMAND_SEND, 1, 0, 0));
    twin_level();
    for (uint32_t i = 1; i <= TIMEOUT + 2; i++) {
        assert_int_equal(guest_state().transfers, before.transfers + (i == TIMEOUT + 2));
        assert_int_equal(twin.outbox.count, before.sent);
        add_flood(flood);
        twin_level();
    }
    assert_int_equal(guest_state().transfer_bytes, PVM_MESSAGE_BYTES_MAX);
    assert_int_equal(twin.outbox.count, before.sent + 1);
    run_levels(TIMEOUT + 1);
    expect_same();
    assert_int_equal(twin.model.items_given, twin.model.items_count);
}

static void items_arrive_without_a_committee(void **state)
{
    (void)state;
    begin();
    expect_way_in_and_out(0);
    expect_way_in_and_out(FLOOD_MESSAGES);
    assert_int_equal(guest_state().externals, 2 + (TIMEOUT + 3) * FLOOD_MESSAGES);
}

/* The next level is so many blocks of 3 s after the last. */
static void run_short_blocks(uint32_t count)
{
    twin.rig.level += (int32_t)count - 1;
    twin.time = twin.time - chain_block_seconds() + UINT64_C(3) * count;
    twin_level();
}

static void a_new_protocol_with_shorter_blocks_keeps_the_timeout(void **state)
{
    static const char migration[] = "\0\4\0\0\0\10next_026";

    (void)state;
    committee.chain.timeout = BRIDGE_TIMEOUT;
    begin();
    send_deposit();
    blobs_add(&twin.next.messages, migration, sizeof migration - 1);
    twin_level();
    run_short_blocks(1);
    run_short_blocks(2 * BRIDGE_TIMEOUT - 1);
    assert_int_equal(guest_state().transfers, 0);
    run_short_blocks(1);
    assert_int_equal(guest_state().transfers, 1);
    expect_same();
}

/* It must be several times the 79 items of a flooded level. */
static void an_l1_level_applies_500_forced_items(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 600; i++)
        send_deposit();
    run_levels(1 + TIMEOUT + 1);
    assert_in_range(guest_state().transfers, 500, 600);
    expect_same();
    assert_int_equal(guest_state().transfers, 600);
}

static void the_guest_gets_no_other_message_of_l1(void **state)
{
    static const uint8_t longest[PVM_MESSAGE_BYTES_MAX - 23];

    (void)state;
    begin();
    for (size_t beyond = 0; beyond <= 1; beyond++) { /* the limit of an item */
        for (int i = 0; i < 8; i++)
            twin_add_direct((struct bytes){longest, sizeof longest});
        twin_add_direct((struct bytes){longest, 81 + beyond});
        send_deposit();
        twin_level();
    }
    assert_int_equal(twin_number("/dsn/log"), 2 + 3);

    twin.address[19]++;
    send_deposit();
    twin_add_direct(durable_path("for another rollup"));
    twin.address[19]--;
    for (unsigned tag = 0; tag < 12; tag++) {
        struct blob message;

        message_frame(&message, &committee.chain, tag == WRAPPED_TAG_DIRECT ? 255 : tag);
        blob_little(&message, 1, 8);
        rig_junk(&twin.rig, &message);
    }
    blobs_add(&twin.next.messages, "\1plain", 6);
    blobs_add(&twin.next.messages, "\1", 1);
    twin_level();
    assert_int_equal(twin_number("/dsn/log"), 2 + 3);
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 18);
    assert_int_equal(guest_state().transfers, 2);
    assert_int_equal(pvm_traps(twin.rollup), 0);
}

static void expect_numbered_outbox(size_t count)
{
    assert_int_equal(twin.outbox.count, count);
    for (uint32_t number = 1; number <= count; number++)
        assert_true(blob_equals(&twin.outbox.items[number - 1],
                                (struct bytes){(const uint8_t *)&number, sizeof number}));
    assert_int_equal(durable_list_size(pvm_durable(twin.rollup), durable_path("/dsn/out")), 1);
}

/* twin_level checks /dsn/sent. */
static void outbox_messages_leave_once_and_in_order(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 10; i++) {
        const struct command list[] = {
            command(COMMAND_SEND, 50, 0, 0), command(COMMAND_ASK_REBOOT, 0, 0, 0),
            command(COMMAND_SEND, 60, 0, 0), command(COMMAND_STORE, 0x1000000, 0, 0)};

        /* A trap ends its L1 level, and the first one must fill the outbox. */
        submit_commands(list, i > 0 ? 4 : 3);
        certify();
    }
    for (size_t level = 0; level <= 10; level++) {
        twin_level();
        assert_int_equal(twin.outbox.count, 100 * level);
    }
    expect_same();
    expect_numbered_outbox(1000);
}

static void the_places_of_expired_messages_are_deleted(void **state)
{
    /* The first period ends. Short blocks do not end the second, and neither do long ones the third. */
    static const struct {
        int32_t levels;
        uint32_t days;
        uint64_t deleted;
    } steps[] = {{352800, 35, 0}, {979200, 34, 0},    {0, 1, 100},
                 {0, 0, 150},     {352000, 100, 150}, {800, 0, 151}};

    (void)state;
    begin();
    for (int i = 0; i < 2; i++) {
        submit(command(COMMAND_SEND, 75, 0, 0));
        certify();
    }
    run_levels(3);
    assert_int_equal(twin.outbox.count, 150);
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        twin.rig.level += steps[i].levels;
        twin.time += UINT64_C(86400) * steps[i].days;
        twin_level();
        assert_int_equal(twin_number("/dsn/sent"), steps[i].deleted);
        assert_int_equal(rollup_has("/dsn/sent/100"), steps[i].deleted < 100);
        assert_int_equal(rollup_has("/dsn/sent/101"), steps[i].deleted < 150);
        if (i > 0) continue;
        submit(command(COMMAND_SEND, 1, 0, 0));
        certify();
        twin_settle();
    }
    submit(command(COMMAND_SEND, 1, 0, 0));
    certify();
    expect_same();
    expect_numbered_outbox(152);
    assert_int_equal(durable_list_size(pvm_durable(twin.rollup), durable_path("/dsn/sent")), 2);
}

static void transactions_wait_for_a_long_outbox_and_items_do_not(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 20; i++) {
        submit(command(COMMAND_SEND, 100, 0, 0));
        certify();
    }
    send_deposit();
    twin_level();
    submit_text("waits");
    certify_censored();
    for (uint32_t level = 1; level <= 10; level++) {
        twin_level();
        assert_int_equal(twin_number("/dsn/index"), 20);
        assert_int_equal(guest_state().transfers, level > TIMEOUT);
    }
    twin_level(); /* 900 are left */
    assert_int_equal(twin_number("/dsn/index"), 21);
    expect_same();
    expect_numbered_outbox(2000);
}

static void items_cannot_make_transactions_wait(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 20; i++) {
        send_direct(command(COMMAND_SEND, 100, 0, 0));
        add_flood(255);
    }
    run_levels(1 + TIMEOUT + 1);
    assert_int_equal(guest_state().sent, 2000);
    for (uint64_t index = 1; index <= 3; index++) {
        submit_text("passes");
        certify();
        twin_level();
        assert_int_equal(twin_number("/dsn/index"), index);
    }
    expect_same();
    expect_numbered_outbox(2000);
}

static void a_preblock_of_the_future_waits_and_items_do_not(void **state)
{
    const uint64_t start = twin.time;

    (void)state;
    begin();
    submit_text("an hour ahead");
    poster_certify(&committee, (twin.time + 3600) * 1000 + 999, 0);
    submit_text("further");
    poster_certify(&committee, (twin.time + 3601 + 6 * 20) * 1000, 0);
    twin_level();
    assert_int_equal(twin_number("/dsn/index"), 1);
    assert_int_equal(guest_state().level, 100 + (3600 + chain_block_seconds()) / 6);
    expect_way_in_and_out(0);
    while (twin.time < start + 2 * chain_block_seconds() + 6 * 20)
        twin_level();
    assert_int_equal(twin_number("/dsn/index"), 1);
    twin_level();
    assert_int_equal(twin_number("/dsn/index"), 2);
    expect_same();
}

/* An item that arrives during a long forcing is not part of it. */
static void no_preblock_passes_an_overdue_item_between_two_forcings(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 3000; i++)
        send_deposit();
    run_levels(1 + TIMEOUT + 1);
    send_direct(command(COMMAND_SEND, 1, 0, 0));
    twin_level();
    assert_in_range(guest_state().transfers, 1, 2999);
    twin.rig.level += 2 * (int32_t)TIMEOUT;
    twin.time += UINT64_C(2) * TIMEOUT * chain_block_seconds();
    submit_text("shows the guest a late time");
    certify_censored();
    for (int i = 0; i < 10 && guest_state().externals == 0; i++)
        twin_level();
    assert_int_equal(guest_state().sent, 1);
    expect_same();
    assert_int_equal(guest_state().externals, 2);
}

/* Takes the body. */
static void decide(struct blob *body, uint8_t tag, unsigned scope)
{
    const struct bytes parts[] = {{&tag, 1}, {twin.address, sizeof twin.address}, blob_view(body)};
    struct digest digest;
    struct blob message;

    crypto_hash(&digest, parts, 3);
    message_frame(&message, &committee.chain, tag);
    blob_add(&message, body->data, body->len);
    blob_quorum(&message, &committee.chain, scope, digest.bytes, (uint8_t[]){0, 1, 2}, 3);
    rig_junk(&twin.rig, &message);
    blob_free(body);
}

static void decide_mode(enum poster_mode mode, uint8_t number)
{
    struct blob body = {0};

    blob_little(&body, (uint64_t)twin.rig.level, 4);
    chain_settings(&body, mode);
    body.data[body.len - 8] = number;
    decide(&body, 5, 15);
}

static void the_committee_cannot_change_the_kernel(void **state)
{
    const struct twin_kernel *first = wrap_guest(1, 0, &committee),
                             *next = wrap_guest(1, WRAPPED_LEAVE, NULL);
    struct chain_preblock tree = {0};
    struct blob body = {0}, message;

    (void)state;
    begin_with(first);
    const int root = chain_add_tree(&tree, next->wrapped.data, next->wrapped.len);
    blob_little(&body, 1, 8);
    blob_little(&body, (uint64_t)twin.rig.level, 4);
    blob_add(&body, tree.pages[root].digest, 32);
    decide(&body, 4, 13);
    for (int i = 0; i < tree.pages_count; i++) {
        message_page(&message, &committee.chain, UINT64_MAX - 4, 0, &tree.pages[i].bytes);
        rig_junk(&twin.rig, &message);
        blob_free(&tree.pages[i].bytes);
    }
    run_levels(14 * TIMEOUT + 3);
    poster_hand_over(&committee, twin.time * 1000, tree.pages[root].digest);
    free(tree.pages);
    submit_text("in the next epoch");
    certify();
    expect_same();
    assert_int_equal(guest_state().externals, 1);
    assert_true(blob_equals(&first->wrapped, machine_value(twin.rollup, "/kernel/boot.wasm")));
    assert_false(rollup_has("/dsn/upgrade"));
}

static void the_committee_can_choose_dal_but_not_reveal(void **state)
{
    (void)state;
    begin();
    decide_mode(POSTER_REVEAL, 1);
    run_levels(14 * TIMEOUT + 3);
    assert_int_equal(machine_value(twin.rollup, "/dsn/mode").data[0], POSTER_INBOX);
    decide_mode(POSTER_DAL, 1);
    run_levels(14 * TIMEOUT + 3);
    assert_int_equal(machine_value(twin.rollup, "/dsn/mode").data[0], POSTER_DAL);
}

/* The return to the inbox is change 1. */
static void a_governed_committee_cannot_choose_reveal_again(void **state)
{
    (void)state;
    committee.mode = POSTER_REVEAL;
    committee.chain.is_governed = true;
    begin();
    twin_level();
    decide_mode(POSTER_REVEAL, 2);
    twin_level();
    assert_false(rollup_has("/dsn/settings/next"));
    decide_mode(POSTER_DAL, 2);
    twin_level();
    assert_true(rollup_has("/dsn/settings/next"));
}

int run_delayed_tests(void)
{
    const struct CMUnitTest tests[] = {
        STORY(items_arrive_without_a_committee),
        STORY(a_new_protocol_with_shorter_blocks_keeps_the_timeout),
        STORY(an_l1_level_applies_500_forced_items),
        STORY(the_guest_gets_no_other_message_of_l1),
        STORY(outbox_messages_leave_once_and_in_order),
        STORY(the_places_of_expired_messages_are_deleted),
        STORY(transactions_wait_for_a_long_outbox_and_items_do_not),
        STORY(items_cannot_make_transactions_wait),
        STORY(a_preblock_of_the_future_waits_and_items_do_not),
        STORY(no_preblock_passes_an_overdue_item_between_two_forcings),
        STORY(the_committee_cannot_change_the_kernel),
        STORY(the_committee_can_choose_dal_but_not_reveal),
        STORY(a_governed_committee_cannot_choose_reveal_again),
    };

    return cmocka_run_group_tests_name("delayed", tests, NULL, NULL);
}
