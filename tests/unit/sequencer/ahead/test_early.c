/* Goal: the machine gets an own member's pre-block only by the rules of sequencer/ahead/README.md. Method: the test plays the
 * streams. Its pre-blocks are dated far ahead of L1, so they stay in the machine's queue. */
#include "tests/unit/unit.h"

#include "sequencer/ahead/internal.h"
#include "tests/kernel/calls_rig.h"

#define CERTIFIED 2u /* the stream after those of the two own members */

struct consensus_stream {
    struct consensus_follow follow;
    bool is_open;
    bool is_paused;
};

static struct consensus_stream streams[3];
static struct rollup_view rollup;
static struct ahead *ahead;
static struct engine *engine; /* of the first test, so that the kernel is compiled once */
static uint64_t first;        /* the pre-block that the machine lacks */
static struct error_line alarm_line;

static struct consensus_stream *open_own(struct consensus *consensus,
                                         uint32_t number,
                                         const struct consensus_follow *follow)
{
    (void)consensus;
    assert_false(streams[number].is_open);
    streams[number] = (struct consensus_stream){*follow, true, false};
    return &streams[number];
}

static struct consensus_stream *open_certified(struct consensus *consensus,
                                               const struct consensus_follow *follow)
{
    return open_own(consensus, CERTIFIED, follow);
}

static void pause_stream(struct consensus_stream *stream, bool pause)
{
    stream->is_paused = pause;
}

static void close_stream(struct consensus_stream *stream)
{
    stream->is_open = false;
}

static void on_certified(void *unused, const struct da_preblock *preblock)
{
    (void)unused;
    (void)ahead_note_certified(ahead, preblock, &alarm_line);
}

static void on_early(void *unused, const struct da_preblock *preblock)
{
    (void)unused;
    (void)preblock;
}

/* Chain 0 is the true one. */
static struct digest digest_of(uint64_t index, uint8_t chain)
{
    return (struct digest){{1, (uint8_t)index, chain}};
}

static void run_loop(void)
{
    event_base_dispatch(ahead->shared.options.base);
}

static void take_head(void)
{
    ahead->finality.is_asking = true; /* there is no rollup node */
    ahead_take_head(ahead);
    run_loop();
}

static int set_up(void **unused)
{
    static const struct consensus_ops ops = {.open = open_certified,
                                             .open_own = open_own,
                                             .pause = pause_stream,
                                             .close_stream = close_stream};
    static struct consensus consensus = {&ops};
    static const struct committee committee;
    static char urls[2][8] = {"near", "far"};
    struct event_base *base = event_base_new();
    const char *reason;

    (void)unused;
    alarm_line.text[0] = '\0';
    calls_begin();
    rollup = (struct rollup_view){.prefix = "", .state.l1_seconds = 1};
    ahead = ahead_open(&(struct ahead_options){
        .base = base,
        .rollup = &rollup,
        .chain = chain_new(&(struct chain_options){
            .committee = &committee, .rollup = &rollup, .on_preblock = on_certified}),
        .consensus = &consensus,
        .committee = &committee,
        .outcome_bytes_max = 1u << 20,
        .own_urls = {{urls[0], urls[1]}, 2},
        .on_early = on_early});
    if (engine != NULL) {
        engine_close(ahead->shared.engine);
        ahead->shared.engine = engine;
    }
    while (ahead_load_kernel(&reason, ahead, pvm_durable(calls_rig.pvm)) == ENGINE_COMPILING)
        event_base_loop(base, EVLOOP_ONCE);
    ahead_start_machine(ahead, durable_snapshot(pvm_durable(calls_rig.pvm)), NULL);
    recording_start(&ahead->recording, RECORDING_COPIED);
    ahead_follow(ahead);
    first = optimistic_given(ahead->shared.optimistic) + 1;
    rollup.state.installed = true;
    rollup.state.applied = first - 1;
    rollup.state.applied_digest = digest_of(first - 1, 0);
    take_head();
    return 0;
}

static int tear_down(void **unused)
{
    const struct ahead_options options = ahead->shared.options;

    (void)unused;
    engine = ahead->shared.engine;
    ahead->shared.engine = engine_new(NULL);
    ahead_close(ahead);
    chain_free(options.chain);
    event_base_free(options.base);
    (void)calls_end_with_results();
    return 0;
}

static void send_linked(uint32_t number, uint64_t index, uint8_t chain, uint8_t previous_chain)
{
    const struct consensus_stream *stream = &streams[number];
    struct da_preblock *preblock = calloc(1, sizeof *preblock);

    assert_true(stream->is_open && !stream->is_paused);
    preblock->header = (struct preblock){
        .index = index, .previous = digest_of(index - 1, previous_chain), .timestamp = INT64_MAX};
    preblock->digest = digest_of(index, chain);
    stream->follow.on_preblock(stream->follow.context, preblock);
    run_loop();
}

static void send_true(uint32_t number, uint64_t index)
{
    send_linked(number, index, 0, 0);
}

static void expect_given(uint64_t count, uint64_t uncertified)
{
    assert_int_equal(optimistic_given(ahead->shared.optimistic), first - 1 + count);
    assert_int_equal(ahead->early.gate.needed - ahead->early.gate.reached, uncertified);
}

static void the_first_member_that_has_a_pre_block_gives_it(void **unused)
{
    (void)unused;
    send_true(0, first);
    send_true(1, first);
    send_true(1, first + 1);
    send_true(0, first + 1);
    expect_given(2, 2);
    send_true(CERTIFIED, first);
    expect_given(2, 1);
    assert_int_equal(early_certified_limit(&ahead->early), first);
}

/* The certificate of the second would otherwise pass for one of the first. */
static void a_true_pre_block_does_not_follow_a_false_one(void **unused)
{
    (void)unused;
    send_linked(0, first, 1, 0);
    send_true(1, first);
    send_true(1, first + 1);
    expect_given(1, 1);
    assert_false(streams[1].is_open);
    take_head();
    assert_true(streams[1].is_open);
}

static void a_machine_that_is_full_of_lies_reads_their_certificates(void **unused)
{
    const char *reason;

    (void)unused;
    for (uint64_t n = 0; n <= EARLY_PREBLOCKS_MAX; n++)
        send_linked(0, first + n, 1, n > 0);
    take_head();
    expect_given(EARLY_PREBLOCKS_MAX, EARLY_PREBLOCKS_MAX);
    send_true(CERTIFIED, first);
    assert_non_null(strstr(alarm_line.text, "--own-node-url near sent another pre-block"));
    assert_null(ahead_state(ahead, &reason));
}

static void a_new_certified_stream_begins_before_the_uncertified(void **unused)
{
    (void)unused;
    send_true(0, first);
    expect_given(1, 1);
    ahead_follow(ahead);
    assert_int_equal(streams[CERTIFIED].follow.from, first - 1);
}

static void nothing_is_early_during_a_replay(void **unused)
{
    (void)unused;
    ahead->replay.is_wanted = true;
    send_true(0, first);
    expect_given(0, 0);
    ahead->replay.is_wanted = false;
    take_head();
    expect_given(1, 1);
}

static void a_late_certificate_makes_it_unready(void **unused)
{
    (void)unused;
    send_true(0, first);
    ahead->early.records[0].given_us -= 31000000;
    assert_non_null(strstr(ahead_figures(ahead).unready, "no certificate has come"));
    send_true(CERTIFIED, first);
    assert_null(ahead_figures(ahead).unready);
}

/* Overload and a guest's backlog are measured by this wait. */
static void a_pre_block_waits_for_execution_before_its_certificate_too(void **unused)
{
    (void)unused;
    rollup.is_wrapped = true;
    assert_int_equal(ahead_guest_delay_us(ahead), 0);
    send_true(0, first);
    ahead->early.records[0].given_us -= 3000000;
    assert_true(ahead_guest_delay_us(ahead) >= 3000000);
    send_true(CERTIFIED, first);
    assert_true(ahead_age_us(ahead, first) >= 3000000);
    assert_int_equal(ahead_age_us(ahead, first + 1), 0);
}

/* A false one may never come again. Its wait would refuse all submissions, and so also the one that makes the true pre-block. */
static void a_forgotten_pre_block_does_not_wait(void **unused)
{
    (void)unused;
    send_linked(0, first, 1, 0);
    ahead->early.records[0].given_us -= 3000000;
    ahead_stop_machine(ahead, "copying");
    ahead_start_machine(ahead, durable_snapshot(pvm_durable(calls_rig.pvm)), NULL);
    rollup.is_wrapped = true;
    assert_int_equal(ahead_guest_delay_us(ahead), 0);
}

static void a_member_that_was_away_continues_at_the_newest(void **unused)
{
    (void)unused;
    for (uint64_t n = 0; n <= EARLY_PREBLOCKS_MAX; n++) {
        streams[CERTIFIED].is_paused = false; /* as if the machine had made room */
        send_true(CERTIFIED, first + n);
    }
    send_true(0, first);
    assert_int_equal(streams[0].follow.from, first + EARLY_PREBLOCKS_MAX);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_first_member_that_has_a_pre_block_gives_it),
        TEST(a_true_pre_block_does_not_follow_a_false_one),
        TEST(a_machine_that_is_full_of_lies_reads_their_certificates),
        TEST(a_new_certified_stream_begins_before_the_uncertified),
        TEST(nothing_is_early_during_a_replay),
        TEST(a_late_certificate_makes_it_unready),
        TEST(a_pre_block_waits_for_execution_before_its_certificate_too),
        TEST(a_forgotten_pre_block_does_not_wait),
        TEST(a_member_that_was_away_continues_at_the_newest),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);

    engine_close(engine);
    return failed;
}
