/* Goal: a replay gives a gap up only if it can never fill it. Method: a copy skips a short chain; the test plays the members, and
 * gives the replay the state of a kernel that ran that chain as its target. */
#include "tests/unit/unit.h"

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "sequencer/ahead/replay.h"
#include "tests/kernel/rig.h"

#define PREBLOCKS 3u

static struct test_world {
    struct chain chain;
    struct rig rig;
    struct rollup_view rollup;
    struct consensus members;
    struct consensus_follow follow; /* of the open stream */
    bool has_stream;
    struct ahead_shared shared;
    struct replay replay;
} world;

static _Atomic time_t skipped_seconds;

/* Replaces the C library's, so that a test can let time pass. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int clock_gettime(clockid_t clock, struct timespec *ret_time)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, ret_time);

    if (result == 0 && clock == CLOCK_MONOTONIC) ret_time->tv_sec += skipped_seconds;
    return result;
}

static struct consensus_stream *open_stream(struct consensus *members,
                                            const struct consensus_follow *follow)
{
    assert_false(world.has_stream);
    world.follow = *follow;
    world.has_stream = true;
    return (struct consensus_stream *)members;
}

static void pause_stream(struct consensus_stream *stream, bool pause)
{
    (void)stream;
    assert_false(pause);
}

static void close_stream(struct consensus_stream *stream)
{
    (void)stream;
    world.has_stream = false;
}

static void on_news(void *context)
{
    (void)context;
}

static const struct outcome_header *header(void)
{
    return outcomes_view(world.shared.outcomes).header;
}

static int set_up(void **unused)
{
    static const struct consensus_ops members = {
        .open = open_stream, .pause = pause_stream, .close_stream = close_stream};
    struct ahead_shared *shared = &world.shared;
    struct outcomes_start start = {.identity = {{1}}};
    uint64_t random = 7;

    (void)unused;
    memset(&world, 0, sizeof world);
    chain_open(&world.chain, 1, 4);
    rig_open(&world.rig, &world.chain, MODEL_LOG, CONFIG_MODE_INBOX, NULL);
    assert_true(rig_level(&world.rig));
    world.replay.state = durable_snapshot(pvm_durable(world.rig.pvm));
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        struct chain_batch batch;

        batch_random(&batch, &random, 1, 144);
        chain_append(&world.chain, &batch, 1, 0);
        rig_headers(&world.rig, index, index);
        rig_pages(&world.rig, index);
        assert_true(rig_level(&world.rig));
    }
    memcpy(world.rollup.address, world.chain.address, sizeof world.rollup.address);
    world.rollup.prefix = "";
    world.members.ops = &members;
    shared->options = (struct ahead_options){.base = event_base_new(), .consensus = &world.members};
    shared->on_news = on_news;
    world.replay.shared = shared;
    shared->rollup = &world.rollup;
    shared->engine = world.rig.engine;
    shared->runner = runner_open(shared->options.base, "machine", 1);
    shared->optimistic =
        optimistic_open(&(struct optimistic_options){.base = shared->options.base, .prefix = ""},
                        durable_snapshot(pvm_durable(world.rig.pvm)));
    shared->outcomes = outcomes_new(NULL, OUTCOMES_MEMORY_BYTES_MAX);
    assert_false(outcomes_start(shared->outcomes, &start));
    start.index = PREBLOCKS;
    start.has_replay = true;
    world.replay.is_wanted = outcomes_start(shared->outcomes, &start);
    assert_true(world.replay.is_wanted);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    replay_drop(&world.replay);
    outcomes_close(world.shared.outcomes);
    optimistic_close(world.shared.optimistic);
    runner_close(world.shared.runner);
    event_base_free(world.shared.options.base);
    if (world.shared.engine != world.rig.engine) engine_close(world.shared.engine);
    rig_close(&world.rig);
    chain_close(&world.chain);
    return 0;
}

/* As at an L1 head whose finalized block is verified. */
static void take_head(void)
{
    replay_aim(&world.replay, &(struct marks_point){.index = PREBLOCKS}, pvm_durable(world.rig.pvm),
               NULL);
    replay_take_head(&world.replay);
    event_base_dispatch(world.shared.options.base);
}

static void give_up_to(uint64_t last)
{
    static const struct quorum none;

    for (uint64_t index = world.follow.from + 1; index <= last; index++) {
        const struct chain_preblock *source = &world.chain.preblocks[index - 1];
        const struct bytes batch = {source->batches[0].bytes.data, source->batches[0].bytes.len};
        struct reader reader = reader_make(source->header, sizeof source->header);
        struct da_preblock *preblock;
        struct preblock decoded;

        assert_true(world.has_stream);
        preblock_decode(&decoded, &reader);
        assert_int_equal(da_preblock_make(&preblock, &decoded, &none, &batch, 1), OK);
        world.follow.on_preblock(world.follow.context, preblock);
    }
    event_base_dispatch(world.shared.options.base);
}

static void expect_open_gap(void)
{
    assert_true(header()->has_gap);
    assert_false(outcomes_flush(world.shared.outcomes)); /* the saved state stays */
}

static void expect_complete_from(uint64_t preblock)
{
    assert_false(header()->has_gap || world.has_stream);
    assert_int_equal(header()->complete_from, preblock);
}

static void test_members_that_refuse_are_asked_again(void **unused)
{
    (void)unused;
    take_head();
    for (uint64_t given = 0; given < PREBLOCKS; given++) {
        give_up_to(given);
        world.follow.on_ended(world.follow.context,
                              &(struct stream_end){.reason = "a valid token is needed"});
        expect_open_gap();
        take_head();
        assert_int_equal(world.follow.from, given);
    }
    give_up_to(PREBLOCKS);
    expect_complete_from(1);
}

static void test_a_kernel_that_cannot_be_loaded_is_tried_again(void **unused)
{
    /* With an empty custom section first, the engine does not take it for the built-in kernel. */
    static const uint8_t begin[] = {0, 'a', 's', 'm', 1, 0, 0, 0, 0, 1, 0};
    const struct bytes path = durable_path(OPTIMISTIC_KERNEL_PATH), wasm = engine_builtin_wasm();
    struct durable *state = world.replay.state;

    (void)unused;
    durable_set(state, path, (struct bytes){begin, sizeof begin});
    durable_write(state, path, sizeof begin, (struct bytes){wasm.data + 8, wasm.len - 8});
    world.shared.engine = engine_new("/dev/null/kernels"); /* which cannot be made */
    for (uint32_t head = 0; head < 2; head++) {
        take_head();
        give_up_to(1);
        expect_open_gap();
    }
    engine_compile_in_memory(world.shared.engine);
    take_head();
    give_up_to(PREBLOCKS);
    expect_complete_from(1);
}

static void refuse_as_pruned(bool by_all)
{
    world.follow.on_ended(world.follow.context,
                          &(struct stream_end){"it is not kept any more", PREBLOCKS + 1, by_all});
    take_head();
}

static void test_pruned_preblocks_end_the_gap(void **unused)
{
    (void)unused;
    take_head();
    refuse_as_pruned(true);
    expect_complete_from(PREBLOCKS + 1);
}

static void test_a_holder_that_is_down_is_waited_for(void **unused)
{
    (void)unused;
    take_head();
    for (uint32_t day = 0; day < 30; day++) {
        refuse_as_pruned(false);
        expect_open_gap();
        skipped_seconds += 86400;
    }
    give_up_to(PREBLOCKS);
    expect_complete_from(1);
}

static void test_the_wait_ends_when_the_last_member_has_pruned_too(void **unused)
{
    (void)unused;
    take_head();
    refuse_as_pruned(false);
    expect_open_gap();
    refuse_as_pruned(true);
    expect_complete_from(PREBLOCKS + 1);
}

static void test_another_chain_ends_the_gap(void **unused)
{
    (void)unused;
    durable_write(world.replay.state, durable_path("/accepted/digest"), 0, text_view("other"));
    take_head();
    give_up_to(1);
    expect_complete_from(PREBLOCKS + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_members_that_refuse_are_asked_again, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_kernel_that_cannot_be_loaded_is_tried_again, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_pruned_preblocks_end_the_gap, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_holder_that_is_down_is_waited_for, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_the_wait_ends_when_the_last_member_has_pruned_too,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_another_chain_ends_the_gap, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
