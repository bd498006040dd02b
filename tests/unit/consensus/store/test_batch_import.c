/* Goal: the log takes in files that have the names of its own, and loses no batch of either set. Method: real segment files. */
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/unit/consensus/store/batch_world.h"

#define BYTES 30000u
#define LOST  20u /* they fill three segments */
#define SINCE 10u

static void move(const struct world *world, const char *from, const char *to)
{
    assert_int_equal(rename(world_path(world, from), world_path(world, to)), 0);
}

static bool exists(const struct world *world, const char *name)
{
    return access(world_path(world, name), F_OK) == 0;
}

/* The log has lost its first batches, and has the last two of them again. Their files wait in `import`. */
static struct world *open_after_a_loss(void)
{
    struct world *world = world_open();
    struct batch_log *log = batch_world_open(world);

    batch_world_append(log, 0, LOST, BYTES);
    batch_log_close(log);
    move(world, "batches", "found");
    log = batch_world_open(world);
    batch_world_append(log, LOST - 2, SINCE + 2, BYTES);
    batch_log_close(log);
    move(world, "found", "batches/import");
    return world;
}

static struct batch_log *import_and_open(struct world *world)
{
    const struct batch_log_options options = batch_world_options(world);

    if (batch_log_import(world->error, &options, 0) != OK) fail_msg("%s", world->error);
    return batch_world_open(world);
}

static bool can_read(struct batch_log *log, uint64_t number, bool *ret_is_own)
{
    struct batch_log_item item = world_batch(number, BYTES);
    struct buffer *buffer = NULL;
    struct batch_record record = {0};
    const enum status status = batch_log_read(log, &buffer, &record, &item.record.digest);

    buffer_unref(buffer);
    buffer_unref(item.buffer);
    *ret_is_own = record.own;
    return status == OK;
}

static void both_sets_are_kept_and_no_imported_batch_is_our_own(void **state)
{
    (void)state;
    struct world *world = open_after_a_loss();
    struct batch_log *log = import_and_open(world);
    bool is_own;

    assert_int_equal(batch_world_found.count, LOST + SINCE);
    for (uint64_t number = 0; number < LOST - 2; number++) {
        assert_true(can_read(log, number, &is_own));
        assert_false(is_own);
    }
    batch_world_holds(log, LOST - 2, SINCE + 2, BYTES);
    assert_false(exists(world, "batches/import"));
    batch_log_close(log);
    world_close(world);
}

static void a_damaged_file_gives_its_whole_batches_and_stays(void **state)
{
    (void)state;
    struct world *world = open_after_a_loss();
    const uint64_t record = segment_record_bytes(BYTES);
    bool is_own;

    world_flip(world_path(world, "batches/import/00000001.log"), SEGMENT_PAGE + record + 10);
    world_flip(world_path(world, "batches/import/00000001.log"), SEGMENT_PAGE + 3 * record + 999);
    world_flip(world_path(world, "batches/import/00000002.log"), 20);
    struct batch_log *log = import_and_open(world);
    for (uint64_t number = 0; number < LOST + SINCE; number++)
        assert_int_equal(can_read(log, number, &is_own),
                         number != 1 && number != 3 && number / 7 != 1);
    assert_true(exists(world, "batches/import/00000001.log.damaged"));
    assert_true(exists(world, "batches/import/00000002.log.damaged"));
    assert_false(exists(world, "batches/import/00000003.log"));
    batch_log_close(log);
    world_close(world);
}

static void an_import_replaces_a_corrupt_copy(void **state)
{
    (void)state;
    struct world *world = open_after_a_loss();
    bool is_own;

    world_flip(world_path(world, "batches/00000001.log"), SEGMENT_PAGE + 999);
    struct batch_log *log = import_and_open(world);
    assert_true(can_read(log, LOST - 2, &is_own));
    batch_log_close(log);
    world_close(world);
}

/* The store that needs it would never find its batches in this log. */
static void a_file_of_another_epoch_stays_as_it_is(void **state)
{
    (void)state;
    struct world *world = open_after_a_loss();
    const struct batch_log_options options = batch_world_options(world);

    assert_int_equal(batch_log_import(world->error, &options, 3), OK);
    batch_log_close(batch_world_open(world));
    assert_int_equal(batch_world_found.count, SINCE + 2);
    batch_log_close(import_and_open(world));
    assert_int_equal(batch_world_found.count, LOST + SINCE);
    world_close(world);
}

/* No file may grow by a whole batch. */
static void a_file_stays_until_its_batches_are_written(void **state)
{
    (void)state;
    struct world *world = open_after_a_loss();
    const struct batch_log_options options = batch_world_options(world);
    struct rlimit usual;
    bool is_own;

    assert_true(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){SEGMENT_PAGE, usual.rlim_max}), 0);
    const enum status status = batch_log_import(world->error, &options, 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
    assert_int_equal(status, ERR_IO);
    assert_non_null(strstr(world->error, "import: cannot be imported: File too large"));

    struct batch_log *log = import_and_open(world);
    for (uint64_t number = 0; number < LOST + SINCE; number++)
        assert_true(can_read(log, number, &is_own));
    batch_log_close(log);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_sets_are_kept_and_no_imported_batch_is_our_own),
        cmocka_unit_test(a_damaged_file_gives_its_whole_batches_and_stays),
        cmocka_unit_test(an_import_replaces_a_corrupt_copy),
        cmocka_unit_test(a_file_of_another_epoch_stays_as_it_is),
        cmocka_unit_test(a_file_stays_until_its_batches_are_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
