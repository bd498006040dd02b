/* Goal: a wrapped rollup admits by messages and runs, and knows which transactions its guest has not read. */
#include "tests/unit/unit.h"

#include "sequencer/ahead/drops.h"
#include "sequencer/internal.h"

static struct bytes list_of(uint32_t count, bool has_prefix)
{
    static uint8_t memory[TRANSACTION_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_copy(&writer, WRAPPED_LIST_PREFIX, has_prefix ? WRAPPED_LIST_PREFIX_BYTES : 0);
    for (uint32_t i = 0; i < count; i++)
        writer_copy(&writer, "\20\0sixteen letters.", 18);
    return writer_view(&writer);
}

static void each_wrapper_has_its_own_lists(void **state)
{
    static const struct {
        uint32_t wrapper, count;
        bool has_prefix;
        enum status status;
        uint32_t messages;
    } cases[] = {
        {0, 2000, false, OK, 1},
        {1, 1200, false, OK, 1200},
        {1, 1201, false, ERR_TOO_LARGE, 1},
        {1, 2, true, OK, 1},
        {1, 256, true, ERR_MALFORMED, 1},
        {2, 2, false, OK, 1},
        {2, 2, true, OK, 2},
        {2, 0, true, ERR_MALFORMED, 1},
        {2, 256, false, OK, 256},
        {2, 257, false, ERR_TOO_LARGE, 1},
        {3, 0, true, ERR_MALFORMED, 1},
        {3, 257, false, OK, 257},
        {3, 1200, true, OK, 1200},
        {3, 1201, true, ERR_TOO_LARGE, 1},
    };
    struct error_line error;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct bytes list = list_of(cases[i].count, cases[i].has_prefix);

        assert_int_equal(submission_check_for_guest(list, cases[i].wrapper, &error),
                         cases[i].status);
        assert_int_equal(submission_messages(list, cases[i].wrapper), cases[i].messages);
    }
}

/* Its batches have one, two and three lists of five messages. */
static uint64_t add_preblock(struct guest_inputs *inputs, uint64_t index)
{
    static const struct quorum quorum = {.count = 1};
    struct preblock header = {.index = index, .batches = 3, .transactions = 6};
    const struct bytes list = list_of(5, true);
    uint8_t memory[3][512];
    struct bytes batches[3];
    struct digest digests[3];
    struct da_preblock *preblock;

    for (uint32_t i = 0; i < 3; i++) {
        struct writer writer = writer_make(memory[i], sizeof memory[i]);

        for (uint32_t j = 0; j <= i; j++)
            batch_append(&writer, list.data, list.len);
        batch_finish(&writer, &(struct batch_id){.number = i + 1});
        batches[i] = writer_view(&writer);
        page_tree(&digests[i], batches[i].data, batches[i].len, NULL, NULL);
    }
    preblock_manifest(&header.payload, digests, 3);
    assert_int_equal(da_preblock_make(&preblock, &header, &quorum, batches, 3), OK);
    const uint64_t messages = guest_inputs_add(inputs, preblock, 2, 1);
    da_preblock_free(preblock);
    return messages;
}

static void a_position_is_found_in_its_batch_while_the_pre_block_is_kept(void **state)
{
    static const struct wrapped_unread places[] = {{7, 0, 0}, {7, 1, 0}, {7, 1, 1},
                                                   {7, 2, 0}, {7, 2, 1}, {7, 2, 2}};
    struct guest_inputs *inputs = guest_inputs_new();
    struct wrapped_unread place;

    (void)state;
    assert_int_equal(add_preblock(inputs, 9) + add_preblock(inputs, 7) + add_preblock(inputs, 9),
                     90);
    assert_int_equal(guest_inputs_messages_after(inputs, 6), 60);
    assert_int_equal(guest_inputs_messages_after(inputs, 7), 30);
    for (uint32_t position = 0; position < 6; position++) {
        assert_true(guest_inputs_find(&place, inputs, 7, position));
        assert_memory_equal(&place, &places[position], sizeof place);
    }
    assert_false(guest_inputs_find(&place, inputs, 7, 6));
    assert_int_equal(guest_inputs_wrapper(inputs, 7), 1);
    assert_int_equal(guest_inputs_wrapper(inputs, 7 + GUEST_INPUTS_KEPT), 0);
    (void)add_preblock(inputs, 7 + GUEST_INPUTS_KEPT);
    (void)add_preblock(inputs, 7);
    assert_false(guest_inputs_find(&place, inputs, 7, 0));
    assert_true(guest_inputs_find(&place, inputs, 7 + GUEST_INPUTS_KEPT, 0));
    guest_inputs_free(inputs);
}

/* Each pre-block from 1 on has two records: the first transactions of batch 1. */
static void set_ring(struct durable *state, const char *path, uint64_t count)
{
    static struct wrapped_unread ring[WRAPPED_UNREAD_MAX];

    for (uint32_t i = 0; i < count; i++)
        ring[i % WRAPPED_UNREAD_MAX] = (struct wrapped_unread){1 + i / 2, 1, i % 2};
    durable_set(state, durable_path(path),
                (struct bytes){(const uint8_t *)ring, u64_min(count * sizeof *ring, sizeof ring)});
}

static struct durable *state_with(struct wrapped_progress progress)
{
    struct durable *state = durable_new();

    progress.magic = WRAPPED_MAGIC;
    durable_set(state, durable_path(WRAPPED_PROGRESS_PATH),
                (struct bytes){(const uint8_t *)&progress, sizeof progress});
    set_ring(state, WRAPPED_UNREAD_PATH, progress.unread);
    set_ring(state, WRAPPED_DROPPED_PATH, progress.dropped);
    set_ring(state, WRAPPED_DROPPED_ITEMS_PATH, progress.dropped_items);
    return state;
}

static enum guest_answer reading(uint32_t version, uint32_t unread, uint64_t index, uint32_t batch)
{
    struct durable *state =
        state_with((struct wrapped_progress){.options.version = version, .unread = unread});
    const struct guest_fate fate =
        guest_find_fate(state, &(struct wrapped_unread){index, batch, 0}, version);

    durable_close(state);
    assert_int_equal(fate.is_dropped, GUEST_UNKNOWN);
    return fate.has_read;
}

static void a_transaction_was_read_only_if_no_record_of_it_can_be_missing(void **state)
{
    (void)state;
    assert_int_equal(reading(1, 0, 1, 1), GUEST_UNKNOWN);
    assert_int_equal(reading(2, 0, 1, 1), GUEST_YES);
    assert_int_equal(reading(2, WRAPPED_UNREAD_MAX, 1, 0), GUEST_YES);
    assert_int_equal(reading(2, WRAPPED_UNREAD_MAX, 1, 1), GUEST_NO);
    assert_int_equal(reading(2, WRAPPED_UNREAD_MAX + 1, 1, 1), GUEST_UNKNOWN);
    assert_int_equal(reading(2, WRAPPED_UNREAD_MAX + 1, 2, 0), GUEST_YES);
    assert_int_equal(reading(2, WRAPPED_UNREAD_MAX + 1, 1 + WRAPPED_UNREAD_MAX / 2, 1), GUEST_NO);
}

static void only_version_3_says_what_was_dropped(void **unused)
{
    static const struct {
        uint32_t wrapper; /* under which it ran */
        uint64_t index;
        struct guest_fate fate;
    } cases[] = {
        {3, 1, {GUEST_NO, GUEST_YES}},          {3, 2, {GUEST_NO, GUEST_NO}},
        {3, 3, {GUEST_YES, GUEST_NO}},          {2, 2, {GUEST_NO, GUEST_UNKNOWN}},
        {0, 3, {GUEST_UNKNOWN, GUEST_UNKNOWN}},
    };
    struct durable *state =
        state_with((struct wrapped_progress){.options.version = 3, .unread = 4, .dropped = 2});

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct guest_fate fate = guest_find_fate(
            state, &(struct wrapped_unread){cases[i].index, 1, 0}, cases[i].wrapper);

        assert_int_equal(fate.has_read, cases[i].fate.has_read);
        assert_int_equal(fate.is_dropped, cases[i].fate.is_dropped);
    }
    durable_close(state);
}

static void note(struct drops *drops, uint64_t transactions, uint64_t items, uint64_t now_us)
{
    struct durable *state =
        state_with((struct wrapped_progress){.dropped = transactions, .dropped_items = items});

    drops_note(drops, state, now_us);
    durable_close(state);
}

static void each_drop_is_counted_once_and_logged_in_time(void **state)
{
    struct drops drops = {0};

    (void)state;
    note(&drops, 4, 1, 1);
    assert_int_equal(drops.transactions.count + drops.from_l1.count, 0);
    note(&drops, 5, 1, 1);
    note(&drops, 4, 1, 2); /* a rewind */
    note(&drops, 7, 3, DROPS_LOG_US);
    assert_int_equal(drops.transactions.count, 3);
    assert_int_equal(drops.transactions.logged, 1);
    assert_int_equal(drops.transactions.last.index, 4);
    assert_int_equal(drops.from_l1.logged, 2);
    assert_int_equal(drops.from_l1.last.index, 2);
    note(&drops, 7, 3, 1 + DROPS_LOG_US);
    assert_int_equal(drops.transactions.logged, 3);
}

static bool is_taken; /* by a member */

static bool admits(struct backpressure *backpressure,
                   uint32_t messages,
                   uint64_t ordered,
                   uint64_t runs)
{
    const struct backpressure_load load = {
        .bytes = 1, .messages = messages, .ordered_messages = ordered, .runs = runs};
    struct reservation reservation = {0};
    const struct verdict verdict = backpressure_judge(backpressure, &reservation, &load);

    if (!is_taken) backpressure_give_back(backpressure, &reservation);
    return verdict.reason == VERDICT_ADMIT;
}

static struct backpressure *start(uint32_t levels, uint8_t mode)
{
    struct backpressure *backpressure =
        backpressure_new(&(struct pressure_options){.backlog_levels = levels});

    backpressure_note_state(backpressure, &(struct rollup_state){.level = 1, .settings.mode = mode},
                            (struct tezos_slots){.capacity = 100000}, (struct tezos_inbox){0}, 0);
    return backpressure;
}

static void the_guest_may_be_behind_by_half_of_the_backlogs_levels(void **state)
{
    struct backpressure *inbox = start(14, CONFIG_MODE_INBOX), *dal = start(14, CONFIG_MODE_DAL);
    struct backpressure *least = start(1, CONFIG_MODE_INBOX),
                        *unlimited = start(0, CONFIG_MODE_DAL);

    (void)state;
    assert_true(admits(inbox, 1, 999, 6000));
    assert_false(admits(inbox, 1, 1000, 6000));
    assert_true(admits(inbox, 256, 0, 6489));
    assert_false(admits(inbox, 256, 0, 6490));
    assert_true(admits(dal, 1, 0, 14999));
    assert_false(admits(dal, 1, 0, 15000));
    assert_true(admits(unlimited, 256, 0, 1000000));

    is_taken = true;
    assert_true(admits(least, 1200, 0, 500));
    assert_false(admits(least, 1, 0, 0));
    backpressure_note_preblock(least, &(struct preblock){.index = 1}, 1200);
    assert_true(admits(least, 1, 0, 999));
    assert_int_equal(backpressure_figures(least, false).refused_backlog, 1);
    backpressure_close(inbox);
    backpressure_close(dal);
    backpressure_close(least);
    backpressure_close(unlimited);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_wrapper_has_its_own_lists),
        cmocka_unit_test(a_position_is_found_in_its_batch_while_the_pre_block_is_kept),
        cmocka_unit_test(a_transaction_was_read_only_if_no_record_of_it_can_be_missing),
        cmocka_unit_test(only_version_3_says_what_was_dropped),
        cmocka_unit_test(each_drop_is_counted_once_and_logged_in_time),
        cmocka_unit_test(the_guest_may_be_behind_by_half_of_the_backlogs_levels),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
