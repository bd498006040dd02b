/* Goal: pages are on disk before anybody is told so, stay until they are old, and never take more room than they may; and
 * the index outlives the process. Method: a feeder over a consensus of this test, which gives pre-blocks when asked. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <event2/event.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "rollup-kernel/host/host.h"
#include "sequencer/feeder/feeder.h"
#include "sequencer/feeder/page_index.h"
#include "tests/unit/full_disk.h"

#define PREBLOCKS 40u

/* A stream that gives what follows when it is not paused. */
struct consensus_stream {
    struct consensus_follow follow;
    bool paused;
    bool open;
};

static struct consensus_stream stream;
static char directory[] = "/tmp/test_feeder_XXXXXX";
static char pages[64], data[64];

static struct consensus_stream *open_stream(struct consensus *consensus,
                                            const struct consensus_follow *follow)
{
    (void)consensus;
    stream = (struct consensus_stream){*follow, false, true};
    return &stream;
}

static void pause_stream(struct consensus_stream *of, bool pause)
{
    of->paused = pause;
}

static void close_stream(struct consensus_stream *of)
{
    of->open = false;
}

static bool is_up(const struct consensus *consensus)
{
    (void)consensus;
    return true;
}

static const struct consensus_ops ops = {.open = open_stream,
                                         .pause = pause_stream,
                                         .close_stream = close_stream,
                                         .is_up = is_up};
static struct consensus consensus = {&ops};

/* A pre-block with one batch of three pages: those, a hash page, and the manifest. */
static struct da_preblock *make(uint64_t index)
{
    static uint8_t batch[10000];
    const struct quorum quorum = {.count = 0};
    struct preblock header = {.index = index, .batches = 1};
    struct da_preblock *preblock;
    struct digest root;

    for (size_t i = 0; i < sizeof batch; i++)
        batch[i] = (uint8_t)(i / 256 + index);
    page_tree(&root, batch, sizeof batch, NULL, NULL);
    preblock_manifest(&header.payload, &root, 1);
    const struct bytes view = {batch, sizeof batch};
    assert_int_equal(da_preblock_make(&preblock, &header, &quorum, &view, 1), OK);
    return preblock;
}

static void give(uint64_t last)
{
    while (stream.open && !stream.paused && stream.follow.from < last)
        stream.follow.on_preblock(stream.follow.context, make(++stream.follow.from));
}

static void run_for(struct event_base *base, int ms)
{
    const struct timeval wait = {0, ms * 1000};

    event_base_loopexit(base, &wait);
    event_base_dispatch(base);
}

static struct feeder *open_feeder(struct event_base *base, uint64_t keep_ms, uint64_t bytes_max)
{
    const struct feeder_options options = {.consensus = &consensus,
                                           .pages_directory = pages,
                                           .data_directory = data,
                                           .keep_ms = keep_ms,
                                           .bytes_max = bytes_max};
    struct feeder *feeder;
    struct error_line error;

    assert_int_equal(feeder_open(&feeder, base, &options, &error), OK);
    return feeder;
}

static void check_pages(uint64_t index, bool there)
{
    struct da_preblock *preblock = make(index);
    struct preimages *files;
    struct error_line error;
    uint8_t page[4096];

    assert_int_equal(preimages_open(&files, pages, NULL, &error), OK);
    assert_int_equal(preblock->pages_count, 5);
    for (uint32_t i = 0; i < preblock->pages_count; i++)
        assert_int_equal(preimages_get(files, page, &preblock->pages[i].digest),
                         there ? preblock->pages[i].len : 0);
    assert_int_equal(preimages_get(files, page, &preblock->digest),
                     there ? PREBLOCK_HEADER_BYTES : 0);
    preimages_close(files);
    da_preblock_free(preblock);
}

static void pages_wait_for_room_and_go_when_they_are_old(void **state)
{
    struct event_base *base = event_base_new();
    struct feeder *feeder = open_feeder(base, 3600000, 120 * 4096);

    (void)state;
    assert_int_equal(stream.follow.from, 0);
    give(PREBLOCKS);
    assert_true(stream.paused);
    assert_int_equal(feeder_get_status(feeder).last, 20); /* of five pages and a header each */
    for (uint64_t index = 1; index <= 20; index++)
        check_pages(index, true);
    /* Nobody waits for the oldest: they make room. */
    for (uint32_t i = 0; i < 100 && feeder_get_status(feeder).last < PREBLOCKS; i++) {
        run_for(base, 100);
        give(PREBLOCKS);
    }
    assert_int_equal(feeder_get_status(feeder).last, PREBLOCKS);
    check_pages(1, false);
    check_pages(PREBLOCKS, true);
    assert_true(feeder_get_status(feeder).bytes <= 120 * 4096);
    feeder_close(feeder);

    /* The next one knows what is there, and takes away what has become old. */
    feeder = open_feeder(base, 0, 1u << 30);
    assert_true(feeder_get_status(feeder).pages > 0);
    assert_int_equal(stream.follow.from, PREBLOCKS);
    for (uint32_t i = 0; i < 100 && feeder_get_status(feeder).pages > 0; i++)
        run_for(base, 100);
    assert_int_equal(feeder_get_status(feeder).pages, 0);
    check_pages(PREBLOCKS, false);
    feeder_close(feeder);
    event_base_free(base);
}

static void a_page_leads_to_its_pre_block_after_it_is_gone(void **state)
{
    struct page_index *index;
    struct error_line error;

    (void)state;
    assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
    for (uint64_t i = 1; i <= PREBLOCKS; i++) {
        struct da_preblock *preblock = make(i);
        for (uint32_t p = 0; p < preblock->pages_count; p++)
            assert_int_equal(page_index_find(index, &preblock->pages[p].digest), i);
        da_preblock_free(preblock);
    }
    assert_int_equal(page_index_find(index, &(struct digest){{1}}), 0);
    page_index_close(index);
}

/* An old pre-block that is read again counts its pages once, and takes none away from a later one that has them, too. */
static void a_pre_block_that_is_read_again_changes_nothing_for_others(void **state)
{
    const struct digest shared[2] = {{{7}}, {{8}}};
    struct page_index *index;
    struct error_line error;
    uint32_t before;

    (void)state;
    assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
    assert_true(page_index_add(index, &before, 500, shared, 2, 1));
    assert_int_equal(before, 0);
    assert_true(page_index_add(index, &before, 500, shared, 2, 2));
    assert_int_equal(before, 2);
    assert_true(page_index_add(index, &before, 100, shared, 1, 3));
    assert_int_equal(before, 0);
    assert_int_equal(page_index_find(index, &shared[0]), 500);
    page_index_close(index);
}

static void a_directory_that_takes_no_pages_is_named_as_the_reason(void **state)
{
    struct event_base *base = event_base_new();
    struct feeder *feeder = open_feeder(base, 0, 1u << 30);

    (void)state;
    unit_remove_tree(pages);
    give(PREBLOCKS + 1);
    assert_int_equal(feeder_get_status(feeder).write_error, ENOENT);
    assert_int_equal(feeder_get_status(feeder).last, PREBLOCKS);
    feeder_close(feeder);
    event_base_free(base);
}

static void write_index_without_headers(uint64_t first, uint64_t last)
{
    struct page_index *index;
    struct error_line error;
    uint32_t before;

    unit_remove_tree(data);
    assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
    for (uint64_t i = first; i <= last; i++)
        assert_true(page_index_add(index, &before, i, &(struct digest){{(uint8_t)i}}, 1, 1));
    page_index_set_last(index, last);
    page_index_close(index);
}

static void pages_that_were_written_without_headers_are_read_again(void **state)
{
    struct event_base *base = event_base_new();

    (void)state;
    write_index_without_headers(5, 9);
    struct feeder *feeder = open_feeder(base, 3600000, 1u << 30);
    assert_int_equal(feeder_get_status(feeder).last, 4);
    give(9);
    check_pages(5, true);
    feeder_close(feeder);
    event_base_free(base);
}

static void lost_pages_are_written_again_without_a_request(void **state)
{
    struct event_base *base = event_base_new();
    struct da_preblock *preblock = make(4);
    struct preimages *files;
    struct error_line error;

    (void)state;
    unit_remove_tree(data);
    struct feeder *feeder = open_feeder(base, 3600000, 1u << 30);
    give(9);
    feeder_close(feeder);
    assert_int_equal(preimages_open(&files, pages, NULL, &error), OK);
    preimages_remove(files, &preblock->pages[1].digest);
    preimages_close(files);
    da_preblock_free(preblock);

    feeder = open_feeder(base, 3600000, 1u << 30);
    for (uint32_t i = 0; i < 100 && stream.follow.from == 9; i++)
        run_for(base, 100);
    assert_int_equal(stream.follow.from, 3);
    give(9);
    check_pages(4, true);
    assert_int_equal(feeder_get_status(feeder).pages, 9 * 6);
    feeder_close(feeder);
    event_base_free(base);
}

static void closing_waits_for_the_sync_also_before_the_first_pre_block(void **state)
{
    struct event_base *base = event_base_new();
    struct page_index *index;
    struct error_line error;

    (void)state;
    write_index_without_headers(1, 9);
    feeder_close(open_feeder(base, 3600000, 1u << 30));
    assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
    assert_int_equal(page_index_last(index), 0);
    page_index_close(index);
    event_base_free(base);
}

static void a_damaged_page_index_is_not_taken_for_an_empty_one(void **state)
{
    struct event_base *base = event_base_new();
    const struct feeder_options options = {
        .consensus = &consensus, .pages_directory = pages, .data_directory = data};
    const struct digest page = {{7}};
    struct page_index *index;
    struct page_list list;
    struct feeder *feeder;
    struct error_line error;
    char pattern[96];
    uint32_t before;
    glob_t tables;

    (void)state;
    unit_remove_tree(data);
    assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
    assert_true(page_index_add(index, &before, 1, &page, 1, 1));
    page_index_close(index);
    assert_int_equal(page_index_open(&index, data, NULL, &error), OK); /* writes a table file */
    page_index_close(index);
    snprintf(pattern, sizeof pattern, "%s/*.sst", data);
    assert_int_equal(glob(pattern, 0, NULL, &tables), 0);
    FILE *file = fopen(tables.gl_pathv[0], "r+b");
    assert_non_null(file);
    assert_true(fputs("damage", file) >= 0);
    assert_int_equal(fclose(file), 0);
    globfree(&tables);

    assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
    assert_false(page_index_next(index, &list, 0));
    assert_true(page_index_read_failed(index));
    page_index_clear_read_error(index);
    assert_int_equal(page_index_find(index, &page), 0);
    assert_true(page_index_read_failed(index));
    page_index_close(index);
    assert_int_equal(feeder_open(&feeder, base, &options, &error), ERR_IO);
    event_base_free(base);
}

static void the_page_index_survives_a_full_disk(void **state)
{
    const struct digest first = {{1}}, second = {{2}};
    struct page_index *index;
    struct page_list list;
    struct error_line error;
    uint32_t before;

    (void)state;
    for (uint32_t restarts = 0; restarts < 2; restarts++) {
        unit_remove_tree(data);
        assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
        assert_true(page_index_add(index, &before, 1, &first, 1, 1));
        if (restarts > 0) page_index_close(index);
        unit_set_disk_full(true);
        const bool is_open = restarts == 0 || page_index_open(&index, data, NULL, &error) == OK;
        const bool is_added = is_open && (page_index_add(index, &before, 2, &second, 1, 2) ||
                                          page_index_add(index, &before, 2, &second, 1, 2));
        unit_set_disk_full(false);
        assert_true(is_open && !is_added);
        assert_int_equal(page_index_find(index, &first), 1);
        assert_true(page_index_next(index, &list, 0) && list.count == 1);
        free(list.digests);

        assert_true(page_index_add(index, &before, 2, &second, 1, 2));
        page_index_close(index);
        assert_int_equal(page_index_open(&index, data, NULL, &error), OK);
        assert_true(page_index_find(index, &first) == 1 && page_index_find(index, &second) == 2);
        page_index_close(index);
    }
}

/* Old pages go also on a full disk, but their list cannot. They must not be subtracted at each sweep. */
static void pages_are_counted_until_their_list_is_gone(void **state)
{
    struct event_base *base = event_base_new();

    (void)state;
    unit_remove_tree(data);
    struct feeder *feeder = open_feeder(base, 0, 1u << 30);
    give(3);
    const uint64_t count = feeder_get_status(feeder).pages;
    unit_set_disk_full(true);
    event_base_loop(base, EVLOOP_ONCE);
    unit_set_disk_full(false);
    check_pages(1, false);
    assert_int_equal(feeder_get_status(feeder).pages, count);
    while (feeder_get_status(feeder).pages > 0)
        event_base_loop(base, EVLOOP_ONCE);
    feeder_close(feeder);
    event_base_free(base);
}

static int set_up(void **state)
{
    (void)state;
    if (mkdtemp(directory) == NULL) return -1;
    snprintf(pages, sizeof pages, "%s/pages", directory);
    snprintf(data, sizeof data, "%s/data", directory);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    unit_remove_tree(directory);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_wait_for_room_and_go_when_they_are_old),
        cmocka_unit_test(a_page_leads_to_its_pre_block_after_it_is_gone),
        cmocka_unit_test(a_pre_block_that_is_read_again_changes_nothing_for_others),
        cmocka_unit_test(a_directory_that_takes_no_pages_is_named_as_the_reason),
        cmocka_unit_test(pages_that_were_written_without_headers_are_read_again),
        cmocka_unit_test(lost_pages_are_written_again_without_a_request),
        cmocka_unit_test(closing_waits_for_the_sync_also_before_the_first_pre_block),
        cmocka_unit_test(a_damaged_page_index_is_not_taken_for_an_empty_one),
        cmocka_unit_test(the_page_index_survives_a_full_disk),
        cmocka_unit_test(pages_are_counted_until_their_list_is_gone),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
