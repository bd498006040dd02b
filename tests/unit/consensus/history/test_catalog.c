/* Run files and the range of a closed store: their golden files, damage, repair and retention. */
#include <limits.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "consensus/history/catalog.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/proto/verify_world.h"
#include "tests/unit/unit.h"

static char directory[64];
static struct lineage *lineage;
static struct catalog *catalog;
static struct error_line error;
static struct range damaged;

static const char *path_of(const char *name)
{
    static char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    return path;
}

static void add_run(uint64_t begin, uint64_t end)
{
    static uint8_t memory[16384];
    static struct run run;
    struct writer writer = writer_make(memory, sizeof memory);

    run.range = (struct range){begin, end};
    for (uint64_t index = begin; index < end; index++) {
        const struct bytes item = epoch_run_item(index, true);

        run.items[end - 1 - index] = (struct bytes){memory + writer.len, item.len};
        writer_copy(&writer, item.data, item.len);
    }
    assert_false(writer.failed);
    assert_int_equal(catalog_add_run(catalog, &run, &error), OK);
}

/* What is read must be right. */
static bool reads(uint64_t index, bool certified)
{
    struct rope *rope = catalog_read(catalog, index, certified, &damaged, &error);

    if (rope == NULL) return false;
    const struct bytes expected = epoch_run_item(index, certified);
    assert_int_equal(rope->len, expected.len);
    assert_memory_equal(rope->pieces[0].buffer->data, expected.data, expected.len);
    rope_unref(rope);
    return true;
}

static void assert_golden(const char *path, const char *golden)
{
    struct text_file found, expected;

    assert_int_equal(text_file_read(&found, path, 1 << 16, false, &error), OK);
    assert_int_equal(text_file_read(&expected, golden, 1 << 16, false, &error), OK);
    assert_int_equal(found.len, expected.len);
    assert_memory_equal(found.text, expected.text, expected.len);
    text_file_free(&found);
    text_file_free(&expected);
}

/* False behind the end of the file. */
static bool flip(const char *path, long offset)
{
    FILE *file = fopen(path, "r+");

    assert_int_equal(fseek(file, offset, SEEK_SET), 0);
    const int byte = fgetc(file);
    assert_int_equal(fseek(file, offset, SEEK_SET), 0);
    if (byte != EOF) fputc(byte ^ 1, file);
    fclose(file);
    return byte != EOF;
}

static int set_up(void **state)
{
    (void)state;
    snprintf(directory, sizeof directory, "/tmp/dsn-catalog-XXXXXX");
    assert_non_null(mkdtemp(directory));
    lineage = epoch_lineage(0);
    assert_int_equal(catalog_open(&catalog, directory, lineage, &error), OK);
    add_run(3, 5);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    catalog_close(catalog);
    lineage_free(lineage);
    unit_remove_tree(directory);
    return 0;
}

static void runs_survive_a_restart_until_they_are_pruned(void **state)
{
    struct ranges held = {0};

    (void)state;
    assert_golden(path_of("history/3-4.run"), GOLDEN "/history_v1.run");
    add_run(7, 9);
    add_run(1, 3);
    assert_int_equal(file_replace(path_of("history/5-6.run.new"), epoch_handover(0), &error), OK);
    assert_int_equal(file_replace(path_of("history/5-6.run.new-dsn"), epoch_handover(0), &error),
                     OK);
    catalog_close(catalog);
    assert_int_equal(catalog_open(&catalog, directory, lineage, &error), OK);
    catalog_delete_drafts(catalog);
    assert_int_equal(access(path_of("history/5-6.run.new-dsn"), F_OK), -1); /* of a killed node */
    catalog_list_runs(catalog, &held);
    assert_int_equal(ranges_size(&held), 6);
    for (uint64_t index = 1; index < 10; index++)
        assert_int_equal(reads(index, index % 2), ranges_have(&held, index));
    catalog_turn(catalog, &(struct chain_marks){{4}});
    assert_false(reads(2, true));
    assert_true(reads(4, true));
    catalog_turn(catalog, &(struct chain_marks){{9}});
    assert_int_equal(catalog_bytes(catalog).log, 0);
    assert_int_equal(run_file_bytes(path_of("history"), (struct range){7, 9}), 0);
}

static void damage_costs_one_preblock_and_can_be_repaired(void **state)
{
    const char *path = path_of("history/3-4.run");

    (void)state;
    for (long offset = 0; flip(path, offset); flip(path, offset), offset += offset < 80 ? 1 : 37)
        assert_int_equal(reads(3, true) + reads(4, true), 1);
    assert_true(flip(path, 100));
    assert_false(reads(4, true));
    assert_int_equal(range_size(damaged), 1);
    add_run(4, 5);
    assert_true(reads(3, true) && reads(4, true));
    assert_int_equal(remove(path), 0);
    assert_false(reads(3, true));
    assert_int_equal(range_size(damaged), 2);
}

static void another_network_refuses_the_runs(void **state)
{
    struct lineage *other = lineage_new(verify_world_committee());
    struct catalog *refused = NULL;

    (void)state;
    assert_int_equal(catalog_open(&refused, directory, other, &error), ERR_CONFIG);
    lineage_free(other);
}

static void a_cached_range_is_used_only_when_intact(void **state)
{
    struct closed_store *store = closed_store_new(directory, epoch_committee(1));

    (void)state;
    assert_int_equal(mkdir(path_of("meta"), 0700), 0);
    store->ranges.of[0] = (struct range){3, 500};
    closed_store_save_range(store);
    const char *path = path_of("meta/RANGE");
    assert_golden(path, GOLDEN "/range_v1.bin");
    for (long offset = 0; flip(path, offset); flip(path, offset++))
        assert_false(closed_store_load_range(store));
    assert_true(closed_store_load_range(store));
    assert_int_equal(store->ranges.of[0].end, 500);
    store->committee = epoch_committee(2);
    assert_false(closed_store_load_range(store));
    closed_store_free(store);
}

/* The record of a pre-block, which is also the last certified one. */
static void put_record(struct store_batch *batch, const struct preblock *header)
{
    uint8_t key[CORE_KEY_BYTES_MAX], memory[512];
    struct writer writer = writer_make(memory, sizeof memory);
    const struct vertex_ref anchor = {0};

    preblock_record_write_begin(&writer, header, &anchor, 1);
    preblock_record_write_vertex(&writer, &anchor, header->batches);
    preblock_record_write_batches_count(&writer, header->batches);
    for (uint32_t i = 0; i < header->batches; i++)
        preblock_record_write_batch(&writer, &(struct preblock_batch){0});
    store_batch_put(batch, TABLE_PREBLOCKS, (struct bytes){key, key_of_number(key, header->index)},
                    writer_view(&writer));
    store_batch_put(batch, TABLE_META, META_CERTIFIED,
                    (struct bytes){(uint8_t[8]){(uint8_t)header->index}, 8});
}

/* A store of epoch 0 with the record of pre-block 1, in the catalog. */
static struct closed_store *add_store(void)
{
    const struct storage_options options = {
        .store = {.directory = directory, .mode = STORE_INIT, .committee = epoch_committee(0)}};
    struct closed_store *closed = closed_store_new(directory, epoch_committee(0));
    const struct preblock header = epoch_preblock(1);
    struct store_batch *batch = store_batch_new();
    struct storage *storage;

    put_record(batch, &header);
    assert_int_equal(storage_open(&storage, error.text, &options), OK);
    assert_int_equal(store_commit(storage_store(storage), &batch, 1), OK);
    storage_close(storage);
    store_batch_free(batch);
    assert_int_equal(closed_store_open(closed, &error), OK);
    closed_store_close(closed);
    catalog_take_store(catalog, closed);
    return closed;
}

static void a_store_of_another_history_is_set_aside(void **state)
{
    static struct run run = {.range = {2, 3}};
    struct chain_ranges lost = {0};
    struct stat found;

    (void)state;
    (void)add_store();
    run.previous = epoch_preblock(2).previous;
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_int_equal(range_size(lost.of[0]), 0);
    run.previous.bytes[0] ^= 1;
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_true(range_has(lost.of[0], 1));
    assert_int_equal(stat(path_of("meta.forked"), &found), 0);
}

static void a_run_of_another_history_is_set_aside(void **state)
{
    static struct run run = {.range = {3, 4}};
    struct chain_ranges lost = {0};

    (void)state;
    add_run(1, 3);
    struct rope *last = catalog_read(catalog, 2, true, &damaged, &error);
    const struct preblock header = run_item_header(last);
    rope_unref(last);
    preblock_digest(&run.previous, &header);
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_true(reads(2, true));
    run.previous.bytes[0] ^= 1;
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_int_equal(range_size(lost.of[0]), 2);
    assert_false(reads(2, true));
    assert_int_equal(stat(path_of("history/1-2.run.forked"), &(struct stat){0}), 0);
}

/* As after a start from a checkpoint at pre-block 8. */
static void a_closed_store_does_not_claim_its_holes(void **state)
{
    struct closed_store *store = add_store();
    struct store_batch *batch = store_batch_new();
    struct preblock header = epoch_preblock(1);

    (void)state;
    header.index = 9;
    put_record(batch, &header);
    assert_int_equal(closed_store_open(store, &error), OK);
    assert_int_equal(store_commit(storage_store(store->storage), &batch, 1), OK);
    store_batch_free(batch);
    closed_store_close(store);
    assert_int_equal(stat(path_of("meta/RANGE"), &(struct stat){0}), 0);
    assert_int_equal(closed_store_open(store, &error), OK);
    const struct ranges held = closed_store_held(store, 0);
    assert_int_equal(ranges_size(&held), 2);
    assert_int_equal(ranges_next(&held, 2), 9);
    assert_true(closed_store_has(store, 1));
    assert_false(closed_store_has(store, 8));
    assert_int_not_equal(stat(path_of("meta/RANGE"), &(struct stat){0}), 0);
}

/* Pre-block 2 has no certificate. */
static struct closed_store *add_store_of_unfinished_epoch(void)
{
    struct closed_store *store = add_store();
    struct store_batch *batch = store_batch_new();
    const struct preblock certified = epoch_preblock(1), uncertified = epoch_preblock(2);

    put_record(batch, &uncertified);
    put_record(batch, &certified);
    assert_int_equal(closed_store_open(store, &error), OK);
    assert_int_equal(store_commit(storage_store(store->storage), &batch, 1), OK);
    store_batch_free(batch);
    closed_store_close(store);
    assert_int_equal(closed_store_open(store, &error), OK);
    return store;
}

static void a_false_uncertified_end_is_dropped_alone(void **state)
{
    static struct run run = {.range = {3, 4}};
    struct closed_store *store = add_store_of_unfinished_epoch();
    struct chain_ranges lost = {0};

    (void)state;
    run.previous = epoch_preblock(3).previous;
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_true(range_has(closed_store_uncertified(store, 0), 2));
    run.previous.bytes[0] ^= 1;
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_true(lost.of[0].begin == 2 && lost.of[0].end == 2);
    assert_int_equal(range_size(closed_store_uncertified(store, 0)), 0);
    assert_true(closed_store_load_range(store) && closed_store_has(store, 1));
}

static enum status check_without_descriptors(const struct run *run)
{
    struct rlimit limit;

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, limit.rlim_max}), 0);
    const enum status status = catalog_drop_fork(catalog, run, &(struct chain_ranges){0}, &error);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    return status;
}

/* A new run contradicts the pre-block below it, which at first cannot be read. */
static void expect_a_delayed_verdict(uint64_t begin)
{
    static struct run run;
    struct chain_ranges lost = {0};

    run.range = (struct range){begin, 6};
    assert_int_equal(check_without_descriptors(&run), ERR_IO);
    assert_int_equal(catalog_drop_fork(catalog, &run, &lost, &error), OK);
    assert_int_not_equal(lost.of[0].end, 0);
}

static void an_io_error_does_not_hide_a_false_store(void **state)
{
    (void)state;
    (void)add_store();
    expect_a_delayed_verdict(2);
}

static void an_io_error_does_not_hide_a_false_end(void **state)
{
    (void)state;
    closed_store_close(add_store_of_unfinished_epoch());
    expect_a_delayed_verdict(3);
}

static void an_io_error_does_not_hide_a_false_run(void **state)
{
    (void)state;
    expect_a_delayed_verdict(5);
}

/* ERR_IO stops the node, and any client's read of an unreadable pre-block starts a repair. */
static void an_io_error_does_not_prevent_a_repair(void **state)
{
    static struct run run = {.range = {2, 3}};

    (void)state;
    add_store()->ranges.of[0].end = 3;
    assert_int_equal(check_without_descriptors(&run), OK);
    run.range = (struct range){4, 5};
    assert_int_equal(check_without_descriptors(&run), OK);
}

/* Opens the store as a start does. */
static uint64_t uncertified_after_a_restart(void)
{
    struct closed_store *store = closed_store_new(directory, epoch_committee(0));

    (void)closed_store_load_range(store);
    assert_int_equal(closed_store_open(store, &error), OK);
    const uint64_t count = range_size(closed_store_uncertified(store, 0));
    closed_store_free(store);
    return count;
}

static enum status contradict_the_end(void)
{
    static struct run run = {.range = {3, 4}};

    return catalog_drop_fork(catalog, &run, &(struct chain_ranges){0}, &error);
}

static void a_store_with_a_hole_remembers_its_false_end(void **state)
{
    struct closed_store *store = add_store_of_unfinished_epoch();

    (void)state;
    closed_store_close(store);
    closed_store_save_range(store);
    assert_int_equal(uncertified_after_a_restart(), 1);
    assert_int_equal(closed_store_open(store, &error), OK);
    stored_holes_add(&store->holes, 1, 2);
    assert_int_equal(contradict_the_end(), OK);
    closed_store_close(store);
    assert_int_equal(uncertified_after_a_restart(), 0);
}

static void a_false_end_outlasts_the_cached_range(void **state)
{
    struct closed_store *store = add_store_of_unfinished_epoch();

    (void)state;
    assert_int_equal(contradict_the_end(), OK);
    closed_store_close(store);
    assert_int_equal(unlink(path_of("meta/RANGE")), 0);
    assert_int_equal(uncertified_after_a_restart(), 0);
}

/* Release 0.4.0 recorded it only in meta/RANGE. */
static void a_false_end_of_an_earlier_release_outlasts_a_failed_opening(void **state)
{
    struct closed_store *store = add_store_of_unfinished_epoch();
    char current[PATH_MAX];

    (void)state;
    closed_store_close(store);
    store->ends_certified = true;
    closed_store_save_range(store);
    snprintf(current, sizeof current, "%s", path_of("meta/CURRENT"));
    assert_int_equal(rename(current, path_of("CURRENT")), 0);
    assert_int_not_equal(closed_store_open(store, &error), OK);
    assert_int_equal(access(path_of("meta/RANGE"), F_OK), -1);
    assert_int_equal(rename(path_of("CURRENT"), current), 0);
    assert_int_equal(uncertified_after_a_restart(), 0);
}

static void uncertified_preblocks_keep_a_store_until_they_are_fetched(void **state)
{
    struct closed_store *store = add_store_of_unfinished_epoch();

    (void)state;
    assert_false(closed_store_has(store, 2));
    assert_true(range_has(closed_store_uncertified(store, 0), 2));
    assert_false(reads(2, true));
    assert_string_equal(error.text, "no store has it");
    closed_store_save_range(store);
    assert_int_not_equal(stat(path_of("meta/RANGE"), &(struct stat){0}), 0);

    catalog_turn(catalog, &(struct chain_marks){{2}});
    assert_int_equal(stat(path_of("meta"), &(struct stat){0}), 0);
    add_run(2, 3);
    catalog_turn(catalog, &(struct chain_marks){{2}});
    assert_int_not_equal(stat(path_of("meta"), &(struct stat){0}), 0);
}

static void an_interrupted_removal_is_finished(void **state)
{
    char meta[PATH_MAX];

    (void)state;
    (void)add_store();
    closed_store_finish_removal(directory);
    assert_int_equal(stat(path_of("batches"), &(struct stat){0}), 0);
    snprintf(meta, sizeof meta, "%s", path_of("meta"));
    assert_int_equal(rename(meta, path_of("meta.deleted")), 0);
    add_run(1, 3);
    closed_store_finish_removal(directory);
    assert_int_not_equal(stat(path_of("batches"), &(struct stat){0}), 0);
    assert_int_not_equal(stat(path_of("meta.deleted"), &(struct stat){0}), 0);
    assert_true(reads(1, true));
}

static void a_shared_store_stays_until_each_namespace_has_left_it(void **state)
{
    struct closed_store *store = closed_store_new(directory, epoch_committee(1));

    (void)state;
    assert_int_equal(mkdir(path_of("meta"), 0700), 0);
    store->ranges = (struct chain_ranges){{{1, 3}, {tagged(1, 5), tagged(1, 900)}}};
    store->chain_bytes[0] = 8192;
    store->chain_bytes[1] = 1 << 30;
    closed_store_save_range(store);
    assert_golden(path_of("meta/RANGE"), GOLDEN "/range_v2.bin");
    store->ranges = (struct chain_ranges){0};
    assert_true(closed_store_load_range(store));
    catalog_take_store(catalog, store);
    store->log_bytes = 1 << 30;
    assert_int_equal(range_size(catalog_movable(catalog).of[0]), 0);

    const struct chain_marks marks = {{1, tagged(1, 900)}};
    catalog_turn(catalog, &marks);
    assert_int_equal(range_size(catalog_movable(catalog).of[0]), 2);
    assert_int_equal(range_size(catalog_movable(catalog).of[1]), 0);
    add_run(1, 3);
    catalog_turn(catalog, &marks);
    assert_true(catalog_bytes(catalog).log < 1 << 20);
    assert_true(reads(1, true));
}

static void a_broken_store_loses_its_cached_range(void **state)
{
    struct closed_store *store = add_store();

    (void)state;
    assert_true(closed_store_load_range(store));
    assert_int_equal(unlink(path_of("meta/CURRENT")), 0);
    assert_false(reads(1, true));
    assert_false(closed_store_load_range(store));
}

static void only_a_store_with_every_batch_is_not_opened_again(void **state)
{
    struct closed_store *store = add_store();
    struct store_batch *batch = store_batch_new();
    struct preblock header = epoch_preblock(1);

    (void)state;
    assert_golden(path_of("meta/BATCHES"), GOLDEN "/batches_v1.txt");
    assert_true(closed_store_has_all_files(directory));
    assert_int_equal(truncate(path_of("batches/00000001.log"), 4095), 0);
    assert_false(closed_store_has_all_files(directory));

    /* A batch that the log lacks. The opening makes a new file of the old size. */
    header.batches = 1;
    put_record(batch, &header);
    assert_int_equal(closed_store_open(store, &error), OK);
    assert_int_equal(store_commit(storage_store(store->storage), &batch, 1), OK);
    store_batch_free(batch);
    closed_store_close(store);
    assert_true(closed_store_has_all_files(directory));
    assert_int_equal(closed_store_open(store, &error), OK);
    closed_store_close(store);
    assert_false(closed_store_has_all_files(directory));
}

static uint64_t truncated_preblocks(void)
{
    struct ranges truncated = {0};

    catalog_list_truncated(catalog, &truncated);
    return ranges_size(&truncated);
}

static void a_truncated_run_is_found_without_a_reader(void **state)
{
    struct stat found;

    (void)state;
    assert_int_equal(truncated_preblocks(), 0);
    assert_int_equal(stat(path_of("history/3-4.run"), &found), 0);
    for (off_t size = found.st_size - 1; size > 0; size /= 2) {
        assert_int_equal(truncate(path_of("history/3-4.run"), size - 1), 0);
        assert_int_equal(truncated_preblocks(), 2);
    }
    add_run(4, 6);
    assert_int_equal(truncated_preblocks(), 1);
}

static uint32_t turns_that_it_stays_open(const struct closed_store *store)
{
    uint32_t turns = 0;

    for (; turns <= CATALOG_READ_TURNS; turns++) {
        catalog_turn(catalog, &(struct chain_marks){{1}});
        if (store->storage == NULL) break;
    }
    return turns;
}

static void a_store_stays_open_longer_after_a_read(void **state)
{
    static struct run run = {.range = {2, 3}};
    const struct closed_store *store = add_store();

    (void)state;
    assert_false(reads(1, true)); /* it has only the record */
    assert_int_equal(turns_that_it_stays_open(store), CATALOG_READ_TURNS);
    run.previous = epoch_preblock(2).previous;
    assert_int_equal(catalog_drop_fork(catalog, &run, &(struct chain_ranges){0}, &error), OK);
    assert_int_equal(turns_that_it_stays_open(store), CATALOG_IDLE_TURNS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(runs_survive_a_restart_until_they_are_pruned, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(damage_costs_one_preblock_and_can_be_repaired, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_store_of_another_history_is_set_aside, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_store_stays_open_longer_after_a_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_broken_store_loses_its_cached_range, set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_store_with_every_batch_is_not_opened_again, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_truncated_run_is_found_without_a_reader, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_run_of_another_history_is_set_aside, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_shared_store_stays_until_each_namespace_has_left_it,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_closed_store_does_not_claim_its_holes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(uncertified_preblocks_keep_a_store_until_they_are_fetched,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_false_uncertified_end_is_dropped_alone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_store_with_a_hole_remembers_its_false_end, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_io_error_does_not_hide_a_false_store, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_io_error_does_not_hide_a_false_end, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_io_error_does_not_hide_a_false_run, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_io_error_does_not_prevent_a_repair, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_false_end_outlasts_the_cached_range, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_false_end_of_an_earlier_release_outlasts_a_failed_opening,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_interrupted_removal_is_finished, set_up, tear_down),
        cmocka_unit_test_setup_teardown(another_network_refuses_the_runs, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_cached_range_is_used_only_when_intact, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
