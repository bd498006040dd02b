/* Goal: what was added is found by index, digest, time and transaction, also after a restart, until it is too old or too much;
 * and what a rollup had applied at which level. Method: the stream of verify_world.h. */
#include "tests/unit/proto/verify_world.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <glob.h>
#include <pthread.h>
#include <spawn.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "observer/archive/archive.h"
#include "tests/unit/full_disk.h"

#define TRANSACTIONS_MAX 64u
#define DAY_MS           UINT64_C(86400000)

static char directory[64];
static struct archive_options options;
static struct archive *archive;
static struct digest hashes[TRANSACTIONS_MAX];
static uint32_t hashes_count;

static void open_archive(void)
{
    struct error_line error;

    options.directory = directory;
    if (archive_open(&archive, &options, &error) != OK) fail_msg("%s", error.text);
}

static int begin(void **state)
{
    (void)state;
    snprintf(directory, sizeof directory, "/tmp/test_archive_XXXXXX");
    assert_non_null(mkdtemp(directory));
    options = (struct archive_options){.bytes_max = 0};
    open_archive();
    return 0;
}

static int finish(void **state)
{
    (void)state;
    archive_close(archive);
    unit_remove_tree(directory);
    return 0;
}

static bool on_transaction(void *context, uint32_t position, struct bytes transaction)
{
    (void)context;
    assert_int_equal(position, hashes_count);
    assert_true(hashes_count < TRANSACTIONS_MAX);
    crypto_hash_one(&hashes[hashes_count++], transaction.data, transaction.len);
    return true;
}

static struct bytes subdag_of(uint32_t number)
{
    return verify_world_encode(verify_world_item(number));
}

static void read_hashes(uint32_t number)
{
    hashes_count = 0;
    content_read(subdag_of(number), &(struct content_reader){.on_transaction = on_transaction});
    assert_int_equal(hashes_count, verify_world_item(number)->preblock.transactions);
}

/* At `number` seconds. */
static void add(uint32_t number)
{
    struct verify_item item = {.preblock = verify_world_item(number)->preblock, .certified = true};

    preblock_digest(&item.digest, &item.preblock);
    assert_true(archive_add(archive, &item, subdag_of(number), 1000 * number));
}

/* A bit for each member: all are parents, but nobody names vertex 2.3, and what is before the first round has no author. */
static void check_parents(uint32_t number)
{
    const struct world_item *item = verify_world_item(number);
    uint64_t parents[WORLD_CERTIFICATES + 1];

    assert_int_equal(archive_parents(archive, parents, WORLD_CERTIFICATES + 1, number),
                     item->count);
    for (uint32_t i = 0; i < item->count; i++) {
        const round_t round = item->certificates[i].header.round;
        assert_int_equal(parents[i], round == 1 ? 0 : round == 3 ? 0x7 : 0xf);
    }
}

static void check_item(uint32_t number)
{
    const struct preblock *preblock = &verify_world_item(number)->preblock;
    const struct bytes subdag = subdag_of(number);
    struct buffer *buffer = archive_get(archive, number);
    struct archive_place places[8];
    struct archive_block block;

    assert_non_null(buffer);
    assert_int_equal(buffer->len, subdag.len);
    assert_memory_equal(buffer->data + buffer->begin, subdag.data, subdag.len);
    buffer_unref(buffer);
    assert_true(archive_block(archive, &block, number));
    assert_int_equal(block.header.timestamp, preblock->timestamp);
    assert_int_equal(block.learnt_ms, 1000 * number);
    assert_int_equal(block.bytes, subdag.len);
    check_parents(number);
    assert_int_equal(archive_by_digest(archive, &block.digest), number);
    assert_int_equal(archive_by_time(archive, preblock->timestamp), number);
    read_hashes(number);
    for (uint32_t i = 0; i < hashes_count; i++) {
        const uint32_t count =
            archive_find(archive, places, 8, &hashes[i], (struct archive_place){0});
        bool found = false;
        for (uint32_t p = 0; p < count; p++)
            found = found || (places[p].index == number && places[p].position == i);
        assert_true(found);
    }
}

static void what_was_added_is_found_also_after_a_restart(void **state)
{
    (void)state;
    assert_int_equal(archive_last(archive), 0);
    for (uint32_t number = 1; number <= WORLD_ITEMS; number++)
        add(number);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(archive_first(archive), 1);
        assert_int_equal(archive_last(archive), WORLD_ITEMS);
        for (uint32_t number = 1; number <= WORLD_ITEMS; number++)
            check_item(number);
        assert_null(archive_get(archive, WORLD_ITEMS + 1));
        assert_int_equal(archive_by_time(archive, UINT64_MAX), 0);
        archive_close(archive);
        open_archive();
    }
}

static bool take_header(void *context, const struct preblock *header, bool may_be_certified)
{
    uint64_t *next = context;

    assert_int_equal(header->index, (*next)++);
    assert_int_equal(may_be_certified, header->index % 2 == 0);
    return header->index != 4;
}

static void headers_come_in_order_with_their_hints(void **state)
{
    uint64_t next = 3;

    (void)state;
    for (uint32_t number = 2; number <= WORLD_ITEMS; number++) {
        const struct verify_item item = {.preblock = verify_world_item(number)->preblock,
                                         .certified = number % 2 == 0};
        assert_true(archive_add(archive, &item, subdag_of(number), 1));
    }
    archive_headers(archive, 1, take_header, &next);
    assert_int_equal(next, 3);
    archive_headers(archive, next, take_header, &next);
    assert_int_equal(next, 5);
    archive_headers(archive, next, take_header, &next);
    assert_int_equal(next, WORLD_ITEMS + 1);
}

/* Sent twice, it is at two places, in their order. */
static void a_transaction_has_as_many_places_as_it_was_executed_times(void **state)
{
    struct verify_item item = {.preblock = verify_world_item(1)->preblock};
    struct archive_place places[8];

    (void)state;
    preblock_digest(&item.digest, &item.preblock);
    for (item.preblock.index = 1; item.preblock.index <= 3; item.preblock.index++)
        assert_true(archive_add(archive, &item, subdag_of(1), 1));
    read_hashes(1);
    assert_int_equal(archive_find(archive, places, 8, &hashes[1], (struct archive_place){0}), 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(places[i].index, i + 1);
        assert_int_equal(places[i].position, 1);
    }
    assert_int_equal(archive_find(archive, places, 8, &hashes[1], (struct archive_place){2, 2}), 1);
    assert_int_equal(archive_find(archive, places, 2, &hashes[1], (struct archive_place){0}), 2);
    assert_int_equal(
        archive_find(archive, places, 8, &(struct digest){{9}}, (struct archive_place){0}), 0);
}

static void the_oldest_go_by_bytes_and_by_age(void **state)
{
    struct archive_place places[8];

    (void)state;
    for (uint32_t number = 1; number <= WORLD_ITEMS; number++)
        add(number);
    archive_close(archive);
    options.bytes_max = subdag_of(5).len;
    options.bytes_max += subdag_of(6).len;
    open_archive();
    archive_tend(archive, 1);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(archive_first(archive), 5);
        assert_int_equal(archive_bytes(archive), options.bytes_max);
        assert_null(archive_get(archive, 4));
        read_hashes(1);
        assert_int_equal(archive_find(archive, places, 8, &hashes[0], (struct archive_place){0}),
                         0);
        check_item(5);
        check_item(6);
        archive_close(archive);
        open_archive();
    }
    archive_close(archive);
    options = (struct archive_options){.age_ms_max = 10000};
    open_archive();
    archive_tend(archive, 15500);
    assert_int_equal(archive_first(archive), 6);
    archive_tend(archive, 99999);
    assert_int_equal(archive_first(archive), 6); /* the last one stays */
}

/* The clock stands still, as it nearly does for a reader that catches up. */
static void files_are_freed_by_their_size_without_waiting(void **state)
{
    char pattern[80];
    glob_t blobs;

    (void)state;
    add(1);
    archive_close(archive);
    (void)snprintf(pattern, sizeof pattern, "%s/*.blob", directory);
    assert_int_equal(glob(pattern, 0, NULL, &blobs), 0);
    options.bytes_max = 1;
    options.slack_bytes = subdag_of(1).len + 1;
    open_archive();
    add(2);
    archive_trim(archive, 1);
    assert_int_equal(archive_first(archive), 2);
    assert_false(archive_is_crowded(archive));
    add(3);
    archive_trim(archive, 1);
    assert_true(archive_is_crowded(archive));
    archive_tend(archive, 1);
    archive_close(archive);
    assert_int_equal(access(blobs.gl_pathv[0], F_OK), -1);
    globfree(&blobs);

    options.slack_bytes = 2;
    open_archive();
    add(4);
    archive_trim(archive, 1);
    assert_true(archive_is_crowded(archive));
    for (; archive_is_crowded(archive); usleep(1000))
        archive_tend(archive, 1);
    assert_int_equal(archive_bytes(archive), subdag_of(4).len);
}

static void a_lost_file_is_noticed_without_a_reader(void **state)
{
    char pattern[80];
    glob_t blobs;

    (void)state;
    for (uint32_t number = 1; number <= 3; number++) {
        add(number);
        archive_close(archive);
        open_archive();
        assert_false(archive_is_damaged(archive));
    }
    (void)snprintf(pattern, sizeof pattern, "%s/*.blob", directory);
    assert_int_equal(glob(pattern, 0, NULL, &blobs), 0);
    for (int is_deleted = 0; is_deleted < 2; is_deleted++) {
        archive_close(archive);
        assert_int_equal(is_deleted ? unlink(blobs.gl_pathv[1]) : truncate(blobs.gl_pathv[1], 100),
                         0);
        open_archive();
        assert_true(archive_is_damaged(archive));
        check_item(3);
        assert_int_equal(archive_first(archive), 1);
        assert_null(archive_get(archive, 2));
    }
    globfree(&blobs);
}

static void levels_of_a_rollup_are_told_by_preblock(void **state)
{
    (void)state;
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 1).level, 0);
    archive_note_head(archive, &(struct archive_head){10, {5, 5, 2}}, 1);
    archive_note_head(archive, &(struct archive_head){11, {9, 9, 5}}, 2);
    archive_close(archive);
    open_archive();
    archive_note_head(archive, &(struct archive_head){0},
                      3); /* of a sequencer that has just started */
    archive_note_head(archive, &(struct archive_head){12, {9, 9, 5}}, 3);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 5).level, 10);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 6).level, 11);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 6).seen_ms, 2);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 10).level, 0);
    assert_int_equal(archive_level(archive, ARCHIVE_FINALIZED, 3).level, 11);
    /* blocks are undone: less is applied, then more again, later */
    archive_note_head(archive, &(struct archive_head){11, {6, 6, 5}}, 3);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 7).level, 0);
    archive_note_head(archive, &(struct archive_head){12, {9, 9, 5}}, 4);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 7).level, 12);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 5).level, 10);
}

/* ---- a disk that stands still ---------------------------------------------------------------- */

static pthread_mutex_t disk = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint syncs_begun;
static atomic_bool syncs_fail;
static bool takes_images;
static unsigned images;

static void take_image(void)
{
    char program[] = "cp", recursive[] = "-r", image[80];
    char *const words[] = {program, recursive, directory, image, NULL};
    pid_t child;
    int status;

    (void)snprintf(image, sizeof image, "%s.%u", directory, images++);
    CHECK(posix_spawnp(&child, program, NULL, NULL, words, environ) == 0);
    CHECK(waitpid(child, &status, 0) == child && status == 0);
}

/* Replaces the C library's for RocksDB. An image is what a crash at this sync would leave. */
__attribute__((visibility("default"))) int fdatasync(int fd)
{
    (void)fd;
    syncs_begun++;
    pthread_mutex_lock(&disk);
    if (takes_images) take_image();
    pthread_mutex_unlock(&disk);
    errno = ENOSPC;
    return syncs_fail ? -1 : 0;
}

/* Never returns if archive_tend waits for the disk. */
static void tend_on_a_stopped_disk(uint64_t now_ms)
{
    const unsigned before = syncs_begun;

    pthread_mutex_lock(&disk);
    archive_tend(archive, now_ms);
    while (syncs_begun == before)
        usleep(1000);
}

/* Returns its last pre-block. */
static uint64_t check_image(unsigned number)
{
    char path[80];
    struct error_line error;

    (void)snprintf(path, sizeof path, "%s.%u", directory, number);
    if (archive_open(&archive, &(struct archive_options){.directory = path}, &error) != OK)
        fail_msg("%s", error.text);
    const uint64_t last = archive_last(archive);
    for (uint32_t item = 1; item <= last; item++)
        check_item(item);
    archive_close(archive);
    unit_remove_tree(path);
    return last;
}

static void a_flush_holds_nothing_up_and_a_crash_in_it_leaves_whole_preblocks(void **state)
{
    (void)state;
    add(1);
    add(2);
    archive_tend(archive, 1);
    tend_on_a_stopped_disk(DAY_MS);
    add(3);
    archive_tend(archive, 2 * DAY_MS);
    check_item(3);
    takes_images = true;
    pthread_mutex_unlock(&disk);
    archive_close(archive);
    takes_images = false;
    assert_true(images >= 3);
    for (unsigned i = 0; i < images; i++)
        assert_int_equal(check_image(i), 3);
    open_archive();
    assert_int_equal(archive_last(archive), 3);
}

static void a_compaction_holds_nothing_up(void **state)
{
    (void)state;
    add(1);
    add(2);
    archive_close(archive);
    options.bytes_max = 1;
    open_archive();
    archive_tend(archive, 1);
    tend_on_a_stopped_disk(DAY_MS);
    add(3);
    archive_tend(archive, 2 * DAY_MS);
    pthread_mutex_unlock(&disk);
    archive_close(archive);
    open_archive();
    assert_int_equal(archive_first(archive), 3);
}

static size_t count_files(const char *ending)
{
    char pattern[80];
    glob_t files = {0};

    (void)snprintf(pattern, sizeof pattern, "%s/*%s", directory, ending);
    (void)glob(pattern, 0, NULL, &files);
    const size_t count = files.gl_pathc;
    globfree(&files);
    return count;
}

static void what_was_added_is_synced_after_30_seconds_without_a_new_file(void **state)
{
    (void)state;
    archive_tend(archive, 1);
    add(1);
    tend_on_a_stopped_disk(30001);
    take_image();
    pthread_mutex_unlock(&disk);
    assert_int_equal(count_files(".blob"), 0);
    archive_close(archive);
    assert_int_equal(check_image(images - 1), 1);
    open_archive();
}

/* ---- small files ----------------------------------------------------------------------------- */

/* Far more records than one call copies. */
#define SMALL_FILES  20u
#define FILE_RECORDS 70u

static void check_numbered(uint64_t first)
{
    assert_int_equal(archive_first(archive), first);
    assert_int_equal(archive_last(archive), SMALL_FILES * FILE_RECORDS);
    for (uint64_t index = first; index <= archive_last(archive); index++) {
        struct buffer *buffer = archive_get(archive, index);

        assert_non_null(buffer);
        assert_memory_equal(buffer->data + 2, &index, sizeof index);
        buffer_unref(buffer);
    }
}

static void small_files_are_merged_while_the_oldest_go(void **state)
{
    uint8_t subdag[10] = {0x7a, 8}; /* one unknown field */
    struct verify_item item = {0};

    (void)state;
    while (item.preblock.index < SMALL_FILES * FILE_RECORDS) {
        item.preblock.index++;
        memcpy(subdag + 2, &item.preblock.index, sizeof item.preblock.index);
        assert_true(archive_add(archive, &item, (struct bytes){subdag, sizeof subdag}, 1));
        if (item.preblock.index % FILE_RECORDS > 0) continue;
        archive_close(archive);
        open_archive();
    }
    archive_close(archive);
    assert_int_equal(count_files(".blob"), SMALL_FILES);
    options.bytes_max = 200 * sizeof subdag;
    open_archive();
    for (; count_files(".blob") > 1; usleep(1000))
        archive_tend(archive, 1);
    check_numbered(SMALL_FILES * FILE_RECORDS - 199);
    archive_close(archive);
    options.bytes_max = 0;
    open_archive();
    check_numbered(SMALL_FILES * FILE_RECORDS - 199);
    assert_false(archive_is_damaged(archive));
}

/* ---- a full disk ----------------------------------------------------------------------------- */

static bool can_add(uint32_t number)
{
    const struct verify_item item = {.preblock = verify_world_item(number)->preblock};

    return archive_add(archive, &item, subdag_of(number), 0);
}

static void check_range(uint32_t first, uint32_t last)
{
    assert_int_equal(archive_first(archive), first);
    assert_int_equal(archive_last(archive), last);
    for (uint32_t number = first; number <= last; number++)
        check_item(number);
    assert_int_equal(archive_level(archive, ARCHIVE_APPLIED, 3).level, 10);
    assert_false(archive_read_failed(archive));
}

/* Each call is a day later, so every flush and retry is due. */
static void tend_until(bool has_failure)
{
    static uint64_t now_ms;

    do {
        archive_tend(archive, now_ms += DAY_MS);
        usleep(1000);
    } while ((archive_failure(archive) != NULL) != has_failure);
}

/* Pre-blocks 1 and 2 are in tables. That 1 has gone, pre-block 3 and a level are only in the log. */
static void survive(void (*set_full)(bool))
{
    add(1);
    add(2);
    archive_close(archive);
    options.bytes_max = subdag_of(2).len;
    options.bytes_max += subdag_of(3).len;
    open_archive();
    add(3);
    archive_note_head(archive, &(struct archive_head){10, {3, 3, 3}}, 1);
    archive_tend(archive, 1);

    set_full(true);
    tend_until(true);
    tend_until(true);
    const bool is_added = can_add(4);
    set_full(false);
    assert_false(is_added);
    check_range(2, 3);

    tend_until(false);
    check_range(2, 3);
    add(4);
    archive_close(archive);
    options.bytes_max = 0;
    open_archive();
    check_range(2, 4);
}

static void a_full_disk_loses_nothing(void **state)
{
    (void)state;
    survive(unit_set_disk_full);
}

static void set_syncs_fail(bool fail)
{
    syncs_fail = fail;
}

/* The check for room passes, and then the flush and the reopening fail. */
static void a_disk_that_fills_during_a_flush_loses_nothing(void **state)
{
    (void)state;
    survive(set_syncs_fail);
}

static void a_start_on_a_full_disk_serves_what_is_there(void **state)
{
    struct error_line error;

    (void)state;
    add(1);
    assert_true(archive_close(archive));
    open_archive();
    add(2);
    unit_set_disk_full(true);
    const bool is_written = archive_close(archive);
    const enum status status = archive_open(&archive, &options, &error);
    unit_set_disk_full(false);
    assert_true(status == OK && !is_written);
    assert_int_equal(archive_last(archive), 2);
    check_item(2);
    assert_false(can_add(3));
    tend_until(false);
    add(3);
    check_item(3);
}

int main(void)
{
#define ARCHIVE_TEST(name) cmocka_unit_test_setup_teardown(name, begin, finish)
    const struct CMUnitTest tests[] = {
        ARCHIVE_TEST(what_was_added_is_found_also_after_a_restart),
        ARCHIVE_TEST(a_transaction_has_as_many_places_as_it_was_executed_times),
        ARCHIVE_TEST(headers_come_in_order_with_their_hints),
        ARCHIVE_TEST(the_oldest_go_by_bytes_and_by_age),
        ARCHIVE_TEST(files_are_freed_by_their_size_without_waiting),
        ARCHIVE_TEST(a_flush_holds_nothing_up_and_a_crash_in_it_leaves_whole_preblocks),
        ARCHIVE_TEST(a_lost_file_is_noticed_without_a_reader),
        ARCHIVE_TEST(a_compaction_holds_nothing_up),
        ARCHIVE_TEST(what_was_added_is_synced_after_30_seconds_without_a_new_file),
        ARCHIVE_TEST(small_files_are_merged_while_the_oldest_go),
        ARCHIVE_TEST(a_full_disk_loses_nothing),
        ARCHIVE_TEST(a_disk_that_fills_during_a_flush_loses_nothing),
        ARCHIVE_TEST(a_start_on_a_full_disk_serves_what_is_there),
        ARCHIVE_TEST(levels_of_a_rollup_are_told_by_preblock),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
