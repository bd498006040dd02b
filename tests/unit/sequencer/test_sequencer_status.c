/* Goal: who asks why the sequencer is not ready is told the true reason. Method: a consensus that ends every
 * stream with a reason of the test's. */
#include "tests/unit/unit.h"

#include <event2/event.h>

#include "sequencer/internal.h"

static struct consensus_follow follow;

static struct consensus_stream *open_stream(struct consensus *consensus,
                                            const struct consensus_follow *given)
{
    follow = *given;
    return (struct consensus_stream *)consensus; /* anything but NULL */
}

static void close_stream(struct consensus_stream *stream)
{
    (void)stream;
}

static enum submitted members_answer, submitted;

static void on_submitted(struct submit *submit)
{
    submitted = submit->result;
}

static const struct submit_route route = {.answer = on_submitted};

static void submit(struct consensus *consensus,
                   const uint8_t *transaction,
                   size_t len,
                   const struct submission *submission)
{
    (void)consensus;
    (void)transaction;
    (void)len;
    submission->done(submission->context, members_answer, &(struct receipt){0}, "");
}

static bool is_up(const struct consensus *consensus)
{
    (void)consensus;
    return false;
}

/* The loop never runs, so no request is sent. */
static int open_sequencer(void **state)
{
    static const struct consensus_ops ops = {
        .open = open_stream, .close_stream = close_stream, .submit = submit, .is_up = is_up};
    static struct consensus consensus = {&ops};
    static const struct committee committee;
    const struct sequencer_options options = {
        .committee = &committee,
        .consensus = &consensus,
        .rollup_node = {.host = "127.0.0.1", .port = 0},
        .batching_keys = 1,
        .pressure = {.backlog_levels = 14, .batching_keys = 1},
        .sequencers = 1,
    };

    members_answer = SUBMITTED_OK;
    *state = sequencer_open(event_base_new(), &options);
    return 0;
}

static int close_sequencer(void **state)
{
    struct sequencer *sequencer = *state;
    struct event_base *base = sequencer->base;

    sequencer_close(sequencer);
    event_base_free(base);
    return 0;
}

static const char *unready_with_rollup_up(struct sequencer *sequencer)
{
    struct sequencer_status status;

    sequencer_get_status(sequencer, &status);
    status.rollup_up = true;
    return sequencer_unready(&sequencer->rollup, &status);
}

static void pre_blocks_that_are_pruned_are_not_called_a_consensus_that_is_down(void **state)
{
    struct sequencer *sequencer = *state;

    sequencer->rollup.has_state = true;
    posting_start(sequencer->posting);
    assert_string_equal(unready_with_rollup_up(sequencer),
                        "no consensus node gives pre-blocks of this committee; the log says why");
    posting_take_head(sequencer->posting, NULL);
    submit_own(sequencer, &route, NULL, text_view("x"));
    assert_int_equal(submitted, SUBMITTED_OK);
    follow.on_ended(
        follow.context,
        &(struct stream_end){"pre-block 2 is not kept any more: the oldest id is 518", 518, true});
    assert_string_equal(unready_with_rollup_up(sequencer),
                        "pre-blocks that the rollup needs cannot be had: pre-block 2 is not kept "
                        "any more: the oldest id is 518");
    /* And nobody is told that a transaction is on its way there. */
    submit_own(sequencer, &route, NULL, text_view("x"));
    assert_int_equal(submitted, SUBMITTED_DOWN);
}

static void a_rollup_node_behind_l1_is_a_reason(void **state)
{
    struct rollup_view rollup = {.has_state = true};
    const struct sequencer_status status = {.rollup_up = true, .consensus_up = true};

    (void)state;
    rollup.head_level = 4;
    assert_null(sequencer_unready(&rollup, &status)); /* L1's level is not known */
    rollup.l1_level = 7;
    assert_null(sequencer_unready(&rollup, &status));
    rollup.l1_level = 8;
    assert_string_equal(sequencer_unready(&rollup, &status),
                        "the rollup node is behind L1, and catches up");
}

static void a_missing_feeder_is_named_before_the_lag_that_it_causes(void **state)
{
    struct rollup_view rollup = {.has_state = true};
    const struct sequencer_status status = {.rollup_up = true,
                                            .consensus_up = true,
                                            .mode = CONFIG_MODE_REVEAL,
                                            .posting.feeder_fails = true};

    (void)state;
    rollup.health.blocks_late = ROLLUP_HEALTH_LATE_MAX + 1;
    assert_string_equal(sequencer_unready(&rollup, &status),
                        "no feeder answers at --publisher-url");
}

/* The optimistic state resumes at 30, while posting begins after 10. */
static void the_backlog_counts_each_pre_block_of_both_streams_once(void **state)
{
    static struct da_preblock preblock = {.header = {.index = 30, .bytes = 960}};
    struct sequencer *sequencer = *state;

    backpressure_note_state(sequencer->backpressure,
                            &(struct rollup_state){.level = 5, .applied = 10, .format = 2},
                            (struct tezos_slots){0}, (struct tezos_inbox){0}, 0);
    chain_add(sequencer->chain, &preblock);
    for (preblock.header.index = 11; preblock.header.index <= 30; preblock.header.index++)
        chain_add(sequencer->chain, &preblock);
    assert_int_equal(backpressure_figures(sequencer->backpressure, false).view.backlog_bytes,
                     20 * 1000);
}

static void a_rollup_with_another_chain_stops_the_sequencer(void **state)
{
    static const struct da_preblock preblock = {.header.index = 3, .digest = {{1}}};
    struct rollup_state rollup = {.installed = true, .accepted = 3, .accepted_digest = {{1}}};
    struct sequencer *sequencer = *state;

    chain_add(sequencer->chain, &preblock);
    assert_true(chain_check_state(sequencer->chain, &rollup));
    assert_false(sequencer_has_stopped(sequencer));
    rollup.accepted_digest.bytes[0] = 2;
    assert_false(chain_check_state(sequencer->chain, &rollup));
    assert_true(sequencer_has_stopped(sequencer));
}

/* The backlog has room for one of these. */
static void only_what_may_run_stays_reserved(void **state)
{
    static const uint8_t large[TRANSACTION_BYTES_MAX];
    const enum submitted results[] = {SUBMITTED_DOWN, SUBMITTED_UNCERTAIN, SUBMITTED_BUSY};

    for (size_t i = 0; i < 3; i++) {
        members_answer = i == 0 ? SUBMITTED_DOWN : SUBMITTED_UNCERTAIN;
        submit_own(*state, &route, NULL, (struct bytes){large, sizeof large});
        assert_int_equal(submitted, results[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_rollup_with_another_chain_stops_the_sequencer,
                                        open_sequencer, close_sequencer),
        cmocka_unit_test_setup_teardown(the_backlog_counts_each_pre_block_of_both_streams_once,
                                        open_sequencer, close_sequencer),
        cmocka_unit_test(a_rollup_node_behind_l1_is_a_reason),
        cmocka_unit_test(a_missing_feeder_is_named_before_the_lag_that_it_causes),
        cmocka_unit_test_setup_teardown(
            pre_blocks_that_are_pruned_are_not_called_a_consensus_that_is_down, open_sequencer,
            close_sequencer),
        cmocka_unit_test_setup_teardown(only_what_may_run_stays_reserved, open_sequencer,
                                        close_sequencer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
