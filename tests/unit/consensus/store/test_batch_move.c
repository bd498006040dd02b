/* Goal: the batch log frees old segments by moving the batches that it still needs, and loses none of those.
 * Method: real segment files of small size. */
#include "tests/unit/consensus/store/batch_world.h"

#include <sys/statvfs.h>

static uint64_t free_bytes = UINT32_MAX;

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved */
int statvfs(const char *path, struct statvfs *ret_disk)
{
    (void)path;
    *ret_disk = (struct statvfs){.f_frsize = 1, .f_bavail = free_bytes};
    return 0;
}

/* In round 5000, a node fills eight segments with batches that it executes in the rounds from 101 on. The first batch of each
 * segment is a new one instead. Only the first of those is executed, in round 5000. */
static struct batch_log *open_after_catching_up(struct world *world)
{
    struct batch_log *log = batch_world_open(world);

    batch_log_note_round(log, 5000);
    for (uint64_t i = 0; i < 56; i++) {
        batch_world_append(log, i, 1, 30000);
        if (i % 7 != 0) batch_world_note(log, i, 100 + i, 100 + i);
    }
    batch_world_note(log, 0, 5000, 5000);
    return log;
}

static void retain_all(struct batch_log *log, round_t oldest_round)
{
    for (bool goes_on = true; goes_on;)
        assert_int_equal(batch_log_retain(log, &goes_on, oldest_round, oldest_round), OK);
}

static void late_batches_go_with_their_preblocks(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = open_after_catching_up(world);

    retain_all(log, 101);
    assert_int_equal(batch_world_segments(log), 8);
    retain_all(log, 141); /* the last batch of the sixth segment is the oldest one to keep */
    assert_int_equal(batch_world_read(log, 34, 30000), ERR_NOT_FOUND);
    batch_world_holds(log, 35, 21, 30000);
    retain_all(log, 4800);
    assert_int_equal(batch_world_segments(log), 2);
    for (int pass = 0; pass < 2; pass++) {
        for (uint64_t i = 0; i < 56; i++)
            assert_int_equal(batch_world_read(log, i, 30000), i % 7 == 0 ? OK : ERR_NOT_FOUND);
        batch_log_close(log);
        log = batch_world_open(world);
    }
    batch_log_close(log);
    world_close(world);
}

/* Batches 0 and 1 are named again in round 1000, but only the first is executed in time. */
static void a_batch_that_is_ordered_late_keeps_only_itself(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = batch_world_open(world);

    batch_world_append(log, 0, 28, 30000);
    batch_log_note_round(log, 1000);
    batch_world_append(log, 0, 2, 30000);
    batch_world_note(log, 0, 1001, 1001);
    retain_all(log, 900);
    batch_world_holds(log, 0, 28, 30000);
    batch_world_note(log, 1, 1100, 1100);
    retain_all(log, 901);
    for (uint64_t i = 0; i < 21; i++)
        assert_int_equal(batch_world_read(log, i, 30000), i < 2 ? OK : ERR_NOT_FOUND);
    batch_log_close(log);
    world_close(world);
}

/* The node has started from a checkpoint, at which all numbers below 50 are closed. It keeps a pre-block with batch 1. */
static void skipped_batches_go_after_a_start(void **state)
{
    (void)state;
    static struct executed executed[WORLD_MEMBERS];
    struct world *world = world_open();
    struct batch_log_options options = batch_world_options(world);
    struct batch_log *log = batch_world_open(world);

    batch_world_append(log, 1, 56, 30000);
    batch_log_close(log);
    for (size_t member = 0; member < WORLD_MEMBERS; member++)
        for (uint64_t number = 1; number < 50; number++)
            executed_add(&executed[member], number);
    options.executed = executed;
    options.executed_count = WORLD_MEMBERS;
    assert_int_equal(batch_log_open(&log, world->error, &options), OK);
    batch_world_note(log, 1, 300, 300);
    batch_log_note_round(log, 5000);
    batch_log_note_start(log, 100);
    retain_all(log, 300);
    for (uint64_t i = 1; i <= 56; i++)
        assert_int_equal(batch_world_read(log, i, 30000), i == 1 || i >= 50 ? OK : ERR_NOT_FOUND);
    batch_log_close(log);
    world_close(world);
}

/* The pre-block executes another batch, whose digest begins with the same 8 bytes. */
static void a_shared_tag_does_not_free_a_batch(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = open_after_catching_up(world);
    struct batch_log_item twin = world_batch(7, 30000);

    twin.record.digest.bytes[8] ^= 1;
    assert_int_equal(batch_log_append(log, &twin, 1), OK);
    batch_log_note_executed(log, &twin.record.digest, 200, 200);
    retain_all(log, 4800);
    assert_int_equal(batch_world_read(log, 8, 30000), ERR_NOT_FOUND);
    batch_world_holds(log, 7, 1, 30000);
    buffer_unref(twin.buffer);
    batch_log_close(log);
    world_close(world);
}

static void append_small(struct batch_log *log, size_t count, bool is_own)
{
    for (uint64_t i = 0; i < count; i++) {
        struct batch_log_item item = world_batch(i, 200);

        item.record.own = is_own;
        assert_int_equal(batch_log_append(log, &item, 1), OK);
        buffer_unref(item.buffer);
    }
}

/* A lookup fails during a move, so the node may fetch its own batch. Only the record tells a restart to propose it. */
static void a_batch_that_is_fetched_during_a_move_stays_our_own(void **state)
{
    (void)state;
    const size_t count = BATCH_LOG_GROUP_MAX + 1;
    struct world *world = world_open();
    struct batch_log_options options = batch_world_options(world);
    struct batch_log *log = NULL;
    bool goes_on = false;

    options.segment_bytes = (count + 1) * SEGMENT_PAGE;
    assert_int_equal(batch_log_open(&log, world->error, &options), OK);
    batch_log_note_round(log, 5000);
    append_small(log, count, true);
    batch_world_append(log, 100, 9, 30000);
    for (uint64_t i = 100; i < 109; i++)
        batch_world_note(log, i, 100, 100);
    assert_int_equal(batch_log_retain(log, &goes_on, 4800, 4800), OK); /* moves all but one */
    assert_true(goes_on);
    append_small(log, count, false);
    retain_all(log, 4800);
    batch_log_close(log);
    log = batch_world_open(world);
    size_t own = 0;
    for (size_t i = 0; i < batch_world_found.count; i++)
        own += batch_world_found.records[i].own && batch_world_found.records[i].id.number < count;
    assert_int_equal(own, count);
    batch_log_close(log);
    world_close(world);
}

static void a_segment_with_a_damaged_batch_is_not_emptied(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = open_after_catching_up(world);

    world_flip(world_path(world, "batches/00000002.log"), SEGMENT_PAGE + 1000);
    retain_all(log, 4800);
    batch_world_holds(log, 8, 48, 30000);
    assert_int_equal(batch_world_read(log, 7, 30000), ERR_CORRUPT);
    batch_log_close(log);
    world_close(world);
}

static void a_move_waits_for_room_on_the_disk(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = open_after_catching_up(world);

    free_bytes = 100000;
    retain_all(log, 4800);
    assert_int_equal(batch_world_segments(log), 8);
    free_bytes = UINT32_MAX;
    retain_all(log, 4800);
    assert_int_equal(batch_world_segments(log), 2);
    for (uint64_t i = 0; i < 56; i += 7)
        batch_world_holds(log, i, 1, 30000);
    batch_log_close(log);
    world_close(world);
}

/* After a start without the segments' rows, all segments count as written in the last round. */
static void an_ended_log_keeps_only_retained_preblocks(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = batch_world_open(world);

    batch_world_append(log, 0, 28, 30000);
    batch_log_close(log);
    log = batch_world_open(world);
    batch_log_note_round(log, 1000);
    batch_world_note(log, 14, 900, 900);
    retain_all(log, 900);
    batch_world_holds(log, 0, 28, 30000);
    batch_log_note_end(log);
    retain_all(log, 900);
    assert_int_equal(batch_world_read(log, 13, 30000), ERR_NOT_FOUND);
    batch_world_holds(log, 14, 14, 30000);
    batch_log_close(log);
    world_close(world);
}

/* Batch 0 is ordered late, in round 900. No pre-block tells the log about the copy that replaces its damaged record. */
static void an_ended_log_keeps_a_repaired_batch(void **state)
{
    (void)state;
    struct world *world = world_open();
    struct batch_log *log = batch_world_open(world);

    batch_world_append(log, 0, 14, 30000);
    batch_world_note(log, 0, 900, 900);
    batch_log_drop_ring(log);
    world_flip(world_path(world, "batches/00000001.log"), SEGMENT_PAGE + 1000);
    assert_int_equal(batch_world_read(log, 0, 30000), ERR_CORRUPT);
    batch_world_append(log, 0, 1, 30000);
    batch_world_append(log, 14, 7, 30000);
    batch_log_note_end(log);
    retain_all(log, 900);
    assert_int_equal(batch_world_read(log, 13, 30000), ERR_NOT_FOUND);
    batch_world_holds(log, 0, 1, 30000);
    retain_all(log, 901);
    assert_int_equal(batch_world_segments(log), 1);
    batch_log_close(log);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(late_batches_go_with_their_preblocks),
        cmocka_unit_test(a_batch_that_is_ordered_late_keeps_only_itself),
        cmocka_unit_test(skipped_batches_go_after_a_start),
        cmocka_unit_test(a_shared_tag_does_not_free_a_batch),
        cmocka_unit_test(a_batch_that_is_fetched_during_a_move_stays_our_own),
        cmocka_unit_test(a_segment_with_a_damaged_batch_is_not_emptied),
        cmocka_unit_test(a_move_waits_for_room_on_the_disk),
        cmocka_unit_test(an_ended_log_keeps_only_retained_preblocks),
        cmocka_unit_test(an_ended_log_keeps_a_repaired_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
