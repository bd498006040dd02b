/* Pre-blocks become the levels that the README promises, however L1 delivers them. */
#include "tests/kernel/wrap/story.h"

#define TRANSACTIONS 1000u

static void add_listed(struct blob *list, uint64_t *random, size_t len)
{
    blob_little(list, len, 2);
    for (size_t i = 0; i < len; i++)
        blob_u8(list, i == 0 ? 'x' : (uint8_t)random_next(random));
}

/* A list of `count` messages of `len` bytes, and then `end` as it is. */
static void submit_list(uint64_t *random, size_t count, size_t len, struct bytes end)
{
    struct blob list = {0};

    while (count-- > 0)
        add_listed(&list, random, len);
    blob_add(&list, end.data, end.len);
    poster_add(twin.poster, list.data, list.len);
    blob_free(&list);
}

static void submit_bytes(uint64_t *random, size_t len)
{
    struct blob list = {0};

    add_listed(&list, random, len);
    poster_add(twin.poster, list.data + 2, len);
    blob_free(&list);
}

static void submit_random(uint64_t *random)
{
    static const uint8_t ends[] = {0, 0, 9, 0, 'x'};
    const struct bytes none = {ends, 0};

    switch (random_below(random, 60)) {
    case 0:
        submit_list(random, 2 + random_below(random, 3), 4095, none);
        break;
    case 1:
        submit_list(random, 255 + random_below(random, 3), 15, none);
        break;
    case 2:
        submit_list(random, 2, 3000, (struct bytes){ends, 1});
        break; /* half a length */
    case 3:
        submit_list(random, 2, 3000, (struct bytes){ends, 2});
        break; /* an empty message */
    case 4:
        submit_list(random, 2, 3000, (struct bytes){ends + 2, 3});
        break; /* a cut one */
    case 5:
        submit_list(random, 1, 4096, none);
        break;
    case 6:
        submit_list(random, 1, 4093 + random_below(random, 2), none);
        break; /* 4,095 bytes are no list */
    case 7:
        submit(command(COMMAND_SEND, random_below(random, 70), 0, 0));
        break;
    case 8:
        submit(command(COMMAND_PROBE, 0, 0, 0));
        break;
    case 9:
        submit(call_write("/dsn/index"));
        break;
    case 10:
        submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
        submit(command(COMMAND_RETURN, 0, 0, 0));
        break;
    case 11:
        poster_end_batch(twin.poster);
        break;
    default:
        submit_bytes(random, 1 + random_below(random, 200));
    }
}

/* Pre-blocks at both limits of a level, and one byte or message beyond. */
static void certify_full_levels(uint64_t *random, uint64_t time_ms)
{
    for (size_t beyond = 0; beyond <= 1; beyond++) {
        for (size_t i = 0; i < 256 + beyond; i++)
            submit_bytes(random, 3);
        poster_certify(twin.poster, time_ms, 0);
        submit_list(random, 60, 3997, durable_path(""));
        submit_list(random, 39, 3997, durable_path(""));
        submit_bytes(random, 3997 + beyond);
        poster_certify(twin.poster, time_ms, 0);
    }
}

/* The same chain and items in each story. Its time also goes back, and L1's blocks are late. */
static void certify_mixed_chain(void)
{
    uint64_t random = 7, time_ms = twin.time * 1000, items = 0;

    for (int i = 0; i < 6; i++) {
        send_deposit();
        send_direct(command(COMMAND_SEND, 1, 0, 0));
        twin.time += 5;
        twin_level();
    }
    certify_full_levels(&random, time_ms);
    for (uint32_t count = 0; count < TRANSACTIONS;) {
        for (uint32_t left = random_below(&random, 4) * random_below(&random, 30); left > 0;
             left--, count++)
            submit_random(&random);
        time_ms = time_ms + random_below(&random, 9000) - 2000;
        items = u64_min(items + random_below(&random, 2), twin.model.items_count);
        poster_certify(twin.poster, time_ms, items);
        if (twin.poster->chain.count == 20) poster_hand_over(twin.poster, time_ms, NULL);
    }
    assert_int_equal(items, twin.model.items_count);
}

struct delivery {
    enum poster_mode mode;
    uint32_t posts;
    uint32_t reboots;
};

static void deliver(const struct delivery *delivery, uint8_t namespace, uint32_t level_seconds)
{
    const struct wrap_request request = {.steps = WRAPPED_STEPS, .level_seconds = level_seconds};

    committee.mode = delivery->mode;
    committee.chain.timeout = 100000;
    chain_set_namespace(&committee.chain, namespace);
    begin_with(twin_wrap(guest_file(1), &request, &committee));
    certify_mixed_chain();
    twin.posts = delivery->posts;
    twin.reboots = delivery->reboots;
    expect_same();
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
    assert_int_equal(twin_number("/dsn/epoch"), 8);
    assert_int_equal(guest_state().transfers, 6);
    assert_true(guest_state().externals > 2 * TRANSACTIONS && twin.outbox.count > 100);
    assert_int_equal(pvm_traps(twin.rollup), 0);
}

/* The rollup shows no mark that it replaces in the same run, so only the last one must be in both lists. */
static void expect_marks(const struct results *marks, size_t count)
{
    size_t matches = 0;

    for (size_t i = 0; i < count; i++) {
        for (size_t j = 0; j < twin.marks_count; j++) {
            if (marks[i].index != twin.marks[j].index) continue;
            assert_int_equal(marks[i].items, twin.marks[j].items);
            assert_memory_equal(&marks[i].mark, &twin.marks[j].mark, sizeof marks[i].mark);
            matches++;
        }
    }
    assert_true(matches > 20);
    assert_int_equal(twin.marks[twin.marks_count - 1].index, marks[count - 1].index);
}

static void expect_one_result(uint8_t namespace, uint32_t level_seconds)
{
    static const struct delivery deliveries[] = {
        {POSTER_INBOX, 120, 1000}, {POSTER_INBOX, 7, 1000},    {POSTER_INBOX, 120, 3},
        {POSTER_DAL, 50, 1000},    {POSTER_REVEAL, 100, 1000},
    };
    struct results *marks = NULL;
    size_t count = 0;

    for (size_t i = 0; i < sizeof deliveries / sizeof deliveries[0]; i++) {
        deliver(&deliveries[i], namespace, level_seconds);
        if (marks != NULL) {
            expect_marks(marks, count);
        } else {
            marks = twin.marks;
            count = twin.marks_count;
            twin.marks = NULL;
        }
        story_close(NULL);
        story_open(NULL);
    }
    free(marks);
}

static void any_delivery_gives_the_bare_state_and_the_same_marks(void **state)
{
    (void)state;
    expect_one_result(0, WRAPPED_LEVEL_SECONDS);
}

static void so_it_does_in_a_namespace_and_with_counted_levels(void **state)
{
    (void)state;
    expect_one_result(5, 0);
}

/* A run applies about 67 levels, so L1 can stop inside this batch. */
static void a_forced_item_splits_a_level(void **state)
{
    uint64_t random = 1;

    (void)state;
    begin();
    twin.reboots = 15 * chain_block_seconds() / 6;
    for (int i = 0; i < 100; i++)
        submit_list(&random, 256, 15, durable_path(""));
    certify();
    send_deposit();
    expect_same();
    assert_int_equal(guest_state().transfers, 1);
    assert_int_equal(guest_state().externals, 100 * 256);
    assert_int_equal(twin.model.forcings_count, 1);
    assert_in_range(twin.model.forcings[0].transaction, 1, 99);
}

static void the_index_waits_for_the_guest(void **state)
{
    (void)state;
    begin();
    twin.reboots = 5;
    for (int i = 0; i < 10; i++) {
        submit(command(COMMAND_ASK_REBOOT, 0, 0, 0));
        submit(command(COMMAND_RETURN, 0, 0, 0));
    }
    certify();
    while (guest_state().externals < 20) {
        assert_int_equal(twin_number("/dsn/index"), 0);
        assert_int_equal(twin.marks[twin.marks_count - 1].index, 0);
        assert_true(twin_level());
        assert_int_equal(cursor_index(), 1);
    }
    expect_same();
    assert_int_equal(twin_number("/dsn/index"), 1);
}

static struct digest mark_after(struct command transaction, const char *changed)
{
    begin();
    if (changed != NULL)
        durable_set(pvm_durable(twin.rollup), durable_path(changed), durable_path("changed"));
    submit(transaction);
    certify();
    twin_settle();
    const struct digest mark = twin.marks[twin.marks_count - 1].mark;
    story_close(NULL);
    story_open(NULL);
    return mark;
}

/* As in a sequencer whose state is not L1's. */
static void another_write_gives_another_mark(void **state)
{
    const struct command probe = command(COMMAND_PROBE, 0, 0, 0);
    const struct digest usual = mark_after(probe, NULL), unread = mark_after(probe, "/unread");
    const struct digest read = mark_after(probe, STATE_PATH);

    (void)state;
    assert_true(digest_equal(&usual, &unread));
    assert_false(digest_equal(&usual, &read));
}

int run_order_tests(void)
{
    const struct CMUnitTest tests[] = {
        STORY(any_delivery_gives_the_bare_state_and_the_same_marks),
        STORY(so_it_does_in_a_namespace_and_with_counted_levels),
        STORY(a_forced_item_splits_a_level),
        STORY(the_index_waits_for_the_guest),
        STORY(another_write_gives_another_mark),
    };

    return cmocka_run_group_tests_name("order", tests, NULL, NULL);
}
