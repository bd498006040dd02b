/* Goal: who asks why the sequencer is not ready is told the true reason. Method: a consensus that ends every
 * stream with a reason of the test's. */
#include "tests/unit/unit.h"

#include <stdlib.h>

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

static enum submitted submitted;

static void on_submitted(void *context,
                         enum submitted result,
                         const struct receipt *receipt,
                         const char *text)
{
    (void)context;
    (void)receipt;
    (void)text;
    submitted = result;
}

static void submit(struct consensus *consensus,
                   const uint8_t *transaction,
                   size_t len,
                   const struct submission *submission)
{
    (void)consensus;
    (void)transaction;
    (void)len;
    submission->done(submission->context, SUBMITTED_OK, NULL, "");
}

static void pre_blocks_that_are_pruned_are_not_called_a_consensus_that_is_down(void **state)
{
    static const struct consensus_ops ops = {
        .open = open_stream, .close_stream = close_stream, .submit = submit};
    const struct submission submission = {.done = on_submitted};
    struct consensus consensus = {&ops};
    struct sequencer *sequencer = calloc(1, sizeof *sequencer);
    const struct da_poster_options options = {.batching_keys = 1, .sequencers = 1};
    const struct sequencer_status status = {.rollup_up = true};

    (void)state;
    assert_non_null(sequencer);
    sequencer->options.consensus = &consensus;
    sequencer->has_state = true;
    sequencer->poster = da_poster_new(&options);
    assert_string_equal(sequencer_unready(sequencer, &status),
                        "no consensus node gives pre-blocks of this committee; the log says why");
    sequencer_keep_posting(sequencer);
    sequencer_submit(sequencer, (const uint8_t *)"x", 1, &submission);
    assert_int_equal(submitted, SUBMITTED_OK);
    follow.on_ended(follow.context, "pre-block 2 is not kept any more: the oldest id is 518", 518);
    assert_string_equal(sequencer_unready(sequencer, &status),
                        "pre-blocks that the rollup needs cannot be had: pre-block 2 is not kept "
                        "any more: the oldest id is 518");
    /* And nobody is told that a transaction is on its way there. */
    sequencer_submit(sequencer, (const uint8_t *)"x", 1, &submission);
    assert_int_equal(submitted, SUBMITTED_DOWN);
    da_poster_free(sequencer->poster);
    free(sequencer);
}

static void a_rollup_node_behind_l1_is_a_reason(void **state)
{
    struct sequencer *sequencer = calloc(1, sizeof *sequencer);
    const struct sequencer_status status = {.rollup_up = true, .consensus_up = true};

    (void)state;
    assert_non_null(sequencer);
    sequencer->has_state = true;
    sequencer->head_level = 4;
    assert_null(sequencer_unready(sequencer, &status)); /* L1's level is not known */
    sequencer->l1_level = 7;
    assert_null(sequencer_unready(sequencer, &status));
    sequencer->l1_level = 8;
    assert_string_equal(sequencer_unready(sequencer, &status),
                        "the rollup node is behind L1, and catches up");
    free(sequencer);
}

static void a_missing_feeder_is_named_before_the_lag_that_it_causes(void **state)
{
    struct sequencer *sequencer = calloc(1, sizeof *sequencer);
    const struct sequencer_status status = {
        .rollup_up = true, .consensus_up = true, .mode = CONFIG_MODE_REVEAL};

    (void)state;
    assert_non_null(sequencer);
    sequencer->has_state = true;
    sequencer->health.blocks_late = ROLLUP_HEALTH_LATE_MAX + 1;
    assert_true(log_changed(&sequencer->publish_logged, true));
    assert_string_equal(sequencer_unready(sequencer, &status),
                        "no feeder answers at --publisher-url");
    free(sequencer);
}

/* The optimistic state resumes at 30, while posting begins after 10. */
static void the_backlog_counts_each_pre_block_of_both_streams_once(void **state)
{
    static struct da_preblock preblock = {.header = {.index = 30, .bytes = 960}};
    struct sequencer *sequencer = calloc(1, sizeof *sequencer);

    (void)state;
    sequencer->admission =
        admission_new(&(struct pressure_options){.backlog_levels = 14, .batching_keys = 1});
    admission_note_state(sequencer->admission,
                         &(struct rollup_state){.level = 5, .applied = 10, .format = 2}, 0);
    sequencer_remember(sequencer, &preblock);
    for (preblock.header.index = 11; preblock.header.index <= 30; preblock.header.index++)
        sequencer_remember(sequencer, &preblock);
    assert_int_equal(admission_figures(sequencer->admission).view.backlog_bytes, 20 * 1000);
    admission_release(sequencer->admission);
    free(sequencer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_backlog_counts_each_pre_block_of_both_streams_once),
        cmocka_unit_test(a_rollup_node_behind_l1_is_a_reason),
        cmocka_unit_test(a_missing_feeder_is_named_before_the_lag_that_it_causes),
        cmocka_unit_test(pre_blocks_that_are_pruned_are_not_called_a_consensus_that_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
