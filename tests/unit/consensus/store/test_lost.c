/* Goal: a store counts exactly the batches that its files lack, and takes back only those bytes. Method: the set against a
 * model; then a sample history whose files are deleted or truncated, with its own earlier exports as a peer's answers. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "consensus/core/checkpoint.h"
#include "consensus/core/core.h"
#include "tests/unit/consensus/store/storage_sample.h"

#define MODEL_INDEXES 200u

static void check_model(struct lost_batches *lost, const uint32_t *model, namespace_t ns)
{
    const struct lost_spans spans = lost_spans(lost, ns);
    uint64_t covered = 0, members = 0;

    for (uint64_t i = 1; i < MODEL_INDEXES; i++) {
        assert_int_equal(lost_has(lost, tagged(ns, i)), model[i] > 0);
        members += model[i] > 0;
    }
    for (const struct stored_hole *span = spans.items; span < spans.items + spans.count; span++) {
        assert_true(lost_has(lost, span->begin) && lost_has(lost, span->end - 1));
        assert_true(span == spans.items || span[-1].end < span->begin);
        for (uint64_t index = span->begin; index < span->end; index++)
            covered += lost_has(lost, index);
    }
    assert_int_equal(covered, members);
}

static void the_set_follows_a_model(void **state)
{
    (void)state;
    for (uint64_t run = 1; run <= 100; run++) {
        uint32_t model[2][MODEL_INDEXES] = {{0}};
        struct lost_batches *lost = NULL;
        uint64_t seed = run, count = 0;
        uint8_t dice[3];

        for (namespace_t ns = 0; ns < 2; ns++)
            for (uint64_t i = 1; i < MODEL_INDEXES; i++) {
                unit_random_bytes(&seed, dice, sizeof dice);
                if (dice[0] % 100u >= run) continue;
                count += model[ns][i] = 1u + dice[1];
                lost_add(&lost, tagged(ns, i), model[ns][i], false);
            }
        while (count > 0) {
            unit_random_bytes(&seed, dice, sizeof dice);
            const namespace_t ns = dice[0] % 2u;
            const uint64_t begin = dice[1] % MODEL_INDEXES, end = begin + dice[2] % 64u;

            lost_forget(lost, tagged(ns, begin), tagged(ns, end));
            for (uint64_t i = begin; i < end && i < MODEL_INDEXES; model[ns][i++] = 0)
                count -= model[ns][i];
            assert_int_equal(lost_count(lost), count);
            check_model(lost, model[ns], ns);
        }
        lost_unref(lost);
    }
}

/* ---- a store --------------------------------------------------------------------------------- */

/* They fill seven segments, and more than one step of a restore. */
#define PREBLOCKS 30u

static struct fixture fixture;
static struct buffer *exported[PREBLOCKS + 1];

/* NULL: a batch is missing. */
static struct buffer *export_of(uint64_t index)
{
    assert_true(storage_submit_export(fixture.client, index, false, NULL));
    struct storage_request *request = fixture_take(fixture.client);
    struct buffer *item = NULL;

    assert_true(request->status == OK || request->lacks_batch);
    if (request->status == OK) {
        item = buffer_new(request->subdag->len);
        struct writer writer = writer_make(item->data, request->subdag->len);
        rope_write(&writer, request->subdag);
        item->len = writer.len;
    }
    storage_request_free(request);
    return item;
}

static int set_up(void **state)
{
    (void)state;
    fixture = fixture_open();
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        sample_write(&fixture, index, true);
        exported[index] = export_of(index);
    }
    assert_null(storage_lost(fixture.storage));
    fixture_stop(&fixture);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (uint64_t index = 1; index <= PREBLOCKS; index++)
        buffer_unref(exported[index]);
    fixture_close(&fixture);
    return 0;
}

static struct buffer *run_of(uint64_t begin, uint64_t end)
{
    struct buffer *run = buffer_new(PREBLOCKS * 4u * BATCH_BYTES);
    struct writer writer = writer_make(run->data, run->capacity);

    while (end-- > begin) {
        writer_u32(&writer, (uint32_t)exported[end]->len);
        writer_copy(&writer, exported[end]->data, exported[end]->len);
    }
    assert_false(writer.failed);
    run->len = writer.len;
    return run;
}

static enum status restore(struct buffer *run, uint64_t end)
{
    struct storage_request *request = storage_request_new(STORAGE_RESTORE);

    request->buffer = run;
    request->index = end;
    const enum status status = fixture_ask(&fixture, request)->status;
    storage_request_free(request);
    return status;
}

static uint64_t missing(void)
{
    return lost_count(storage_lost(fixture.storage));
}

static const char *segment(uint32_t number)
{
    char name[32];

    snprintf(name, sizeof name, "batches/%08u.log", number);
    return world_path(fixture.world, name);
}

/* What dsn doctor counts. */
static uint64_t checked(void)
{
    const struct store_options options = world_store_options(fixture.world, STORE_EXISTING);
    struct lost_batches *lost;
    struct store *store;

    assert_int_equal(store_check(&store, fixture.world->error, &options, false), OK);
    assert_int_equal(storage_check(store, &lost, fixture.world->error, options.directory), OK);
    const uint64_t count = lost_count(lost);
    lost_unref(lost);
    store_close(store);
    return count;
}

static void check_loss_is_counted_and_restored(void)
{
    const uint64_t before_start = checked();

    fixture_start(&fixture, STORE_EXISTING);
    assert_true(missing() > 0);
    assert_int_equal(missing(), before_start);
    assert_int_equal(missing(), PREBLOCKS * HISTORY_BATCHES - fixture_found_count);
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        const bool is_lost = lost_has(storage_lost(fixture.storage), index);
        struct buffer *item = export_of(index);

        assert_int_equal(item == NULL, is_lost);
        buffer_unref(item);
    }
    assert_int_equal(restore(run_of(1, PREBLOCKS + 1), PREBLOCKS + 1), OK);
    assert_int_equal(missing(), 0);
    fixture_restart(&fixture);
    assert_null(storage_lost(fixture.storage));
    assert_int_equal(fixture_found_count, PREBLOCKS * HISTORY_BATCHES); /* and none twice */
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        struct buffer *item = export_of(index);

        assert_int_equal(item->len, exported[index]->len);
        assert_memory_equal(item->data, exported[index]->data, item->len);
        buffer_unref(item);
    }
    fixture_stop(&fixture);
}

static uint32_t newest_segment(void)
{
    uint32_t number = 99;

    while (access(segment(number), F_OK) != 0)
        number--;
    return number;
}

static void any_lost_file_is_counted_and_restored(void **state)
{
    static const off_t sizes[] = {0, 100, 4096, 4096 + 20480, 50000};

    (void)state;
    const uint32_t deleted[] = {newest_segment(), 3, 1};
    for (size_t i = 0; i < sizeof deleted / sizeof deleted[0]; i++) {
        assert_int_equal(unlink(segment(deleted[i])), 0);
        check_loss_is_counted_and_restored();
    }
    for (uint32_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        assert_int_equal(truncate(segment(4 + i), sizes[i]), 0);
        check_loss_is_counted_and_restored();
    }
    /* A truncated file that becomes the last one. */
    assert_int_equal(truncate(segment(newest_segment() - 1), 50000), 0);
    assert_int_equal(truncate(segment(newest_segment()), 0), 0);
    check_loss_is_counted_and_restored();
    unit_remove_tree(world_path(fixture.world, "batches"));
    check_loss_is_counted_and_restored();
    fixture_start(&fixture, STORE_EXISTING);
}

static void a_restart_during_the_repair_counts_the_rest(void **state)
{
    (void)state;
    unit_remove_tree(world_path(fixture.world, "batches"));
    fixture_start(&fixture, STORE_EXISTING);
    assert_int_equal(restore(run_of(21, 31), 31), OK);
    assert_int_equal(missing(), 20 * HISTORY_BATCHES);
    fixture_restart(&fixture);
    assert_int_equal(missing(), 20 * HISTORY_BATCHES);
    assert_int_equal(lost_spans(storage_lost(fixture.storage), 0).items[0].end, 21);

    /* As when a reader has had the batches of one pre-block repaired. */
    for (uint32_t i = 0; i < HISTORY_BATCHES; i++)
        fixture_append(&fixture, 70 + i);
    buffer_unref(export_of(7));
    assert_int_equal(missing(), 19 * HISTORY_BATCHES);
}

static void false_answers_restore_nothing(void **state)
{
    (void)state;
    unit_remove_tree(world_path(fixture.world, "batches"));
    fixture_start(&fixture, STORE_EXISTING);
    assert_int_equal(restore(run_of(5, 6), 7), ERR_MALFORMED);
    assert_int_equal(restore(run_of(1, 2), 1), ERR_MALFORMED);
    for (size_t offset = 4000; offset < 45000; offset += 2500) {
        struct buffer *changed = run_of(5, 6), *short_run = run_of(5, 6);

        changed->data[offset] ^= 1;
        short_run->len = offset;
        assert_int_equal(restore(changed, 6), ERR_MALFORMED);
        assert_int_equal(restore(short_run, 6), ERR_MALFORMED);
    }
    assert_int_equal(missing(), PREBLOCKS * HISTORY_BATCHES);
    assert_null(export_of(5));

    /* What is true before the first false pre-block stays. */
    struct buffer *run = run_of(9, 12);
    run->data[run->len - 10000] ^= 1;
    assert_int_equal(restore(run, 12), ERR_MALFORMED);
    assert_int_equal(missing(), (PREBLOCKS - 2) * HISTORY_BATCHES);
}

/* After it, consensus needs no pre-block below round `round` - 200. */
static void reach_round(round_t round)
{
    static struct checkpoint_proof proof = {.quorum.count = 1};
    struct store_batch *batch = store_batch_new();
    uint8_t memory[CHECKPOINT_ROW_BYTES_MAX], key[CORE_KEY_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    proof.checkpoint.round = round - round % CHECKPOINT_INTERVAL;
    checkpoint_row_write(&writer, &proof);
    store_batch_put(batch, TABLE_CHECKPOINTS, fixture_key(key, 0), writer_view(&writer));
    writer = writer_make(memory, sizeof memory);
    writer_u64(&writer, round);
    store_batch_put(batch, TABLE_META, META_OWED, writer_view(&writer));
    store_batch_put(batch, TABLE_META, META_CUT, writer_view(&writer));
    fixture_commit(&fixture, batch);
}

static void what_is_pruned_is_not_lost(void **state)
{
    (void)state;
    fixture_start(&fixture, STORE_EXISTING);
    reach_round(240);
    assert_true(storage_submit_retain(fixture.client, 11));
    assert_int_equal(fixture_take_status(fixture.client), OK);

    /* The rows go before the files, and a crash may come after any file. */
    for (uint32_t number = 1; number <= 2; number++) {
        fixture_stop(&fixture);
        assert_int_equal(unlink(segment(number)), 0);
        fixture_start(&fixture, STORE_EXISTING);
        assert_null(storage_lost(fixture.storage));
    }
    fixture_stop(&fixture);
    unit_remove_tree(world_path(fixture.world, "batches"));
    fixture_start(&fixture, STORE_EXISTING);
    assert_int_equal(missing(), 20 * HISTORY_BATCHES);
    assert_int_equal(lost_first_recent(storage_lost(fixture.storage), 0), 20);
    assert_true(storage_submit_retain(fixture.client, 16));
    assert_int_equal(fixture_take_status(fixture.client), OK);
    assert_int_equal(missing(), 15 * HISTORY_BATCHES);
    assert_int_equal(restore(run_of(1, 31), 31), OK);
    fixture_restart(&fixture);
    assert_int_equal(fixture_found_count, 15 * HISTORY_BATCHES);
}

/* Its rounds would make a new segment of the same number look old. */
static void the_row_of_a_lost_segment_is_deleted(void **state)
{
    const struct bytes key = {(const uint8_t *)"segment\0\0\0\2", 11};

    (void)state;
    fixture_start(&fixture, STORE_EXISTING);
    assert_true(fixture_has_row(&fixture, TABLE_META, key));
    fixture_stop(&fixture);
    unit_remove_tree(world_path(fixture.world, "batches"));
    fixture_start(&fixture, STORE_EXISTING);
    reach_round(100);
    assert_false(fixture_has_row(&fixture, TABLE_META, key));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_set_follows_a_model),
        cmocka_unit_test_setup_teardown(any_lost_file_is_counted_and_restored, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_restart_during_the_repair_counts_the_rest, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(false_answers_restore_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(what_is_pruned_is_not_lost, set_up, tear_down),
        cmocka_unit_test_setup_teardown(the_row_of_a_lost_segment_is_deleted, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
