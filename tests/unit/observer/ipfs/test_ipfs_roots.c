/* Goal: the list of roots stays short and covers every upload, also across restarts, and the formats do not change. Method:
 * uploads of one page each, whose roots are decoded again. */
#include "tests/unit/unit.h"

#include <event2/buffer.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/cid.h"
#include "observer/ipfs/progress.h"

#define UPLOADS 2100u

static char directory[] = "/tmp/dsn-ipfs-roots-XXXXXX";

/* The page counts `pages` times. The caller closes the CAR. */
static struct bytes upload(struct car *car, struct roots *roots, uint32_t index, uint32_t pages)
{
    const struct bytes page = {(const uint8_t *)"page", 4};
    struct digest digest;

    crypto_hash(&digest, &page, 1);
    car_init(car);
    for (uint32_t i = 0; i < pages; i++)
        car_add(car, &digest, page);
    roots_finish_car(roots, car, index, index);
    return (struct bytes){evbuffer_pullup(car->file, -1), evbuffer_get_length(car->file)};
}

static struct bytes read_file(struct text_file *file, const char *folder, const char *name)
{
    struct error_line error;
    char path[4096];

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    assert_int_equal(text_file_read(file, path, 65536, false, &error), OK);
    return (struct bytes){(const uint8_t *)file->text, file->len};
}

static void expect_file(const char *folder, const char *name, struct bytes expected)
{
    struct text_file file;
    const struct bytes found = read_file(&file, folder, name);

    assert_int_equal(found.len, expected.len);
    assert_memory_equal(found.data, expected.data, found.len);
    text_file_free(&file);
}

static void the_list_has_exactly_the_roots_that_no_other_links(void **state)
{
    static struct digest unlinked[UPLOADS];
    static char list[UPLOADS][CID_TEXT_BYTES];
    struct progress progress = {.last = 0};
    struct error_line error;
    struct car car;
    size_t count = 0;

    (void)state;
    for (uint32_t index = 1; index <= UPLOADS; index++) {
        const struct bytes file = upload(&car, &progress.roots, index, 1);

        while (count > 0 &&
               memmem(file.data, file.len, &unlinked[count - 1], sizeof *unlinked) != NULL)
            count--;
        unlinked[count] = car.root;
        cid_format(list[count], CID_DAG_CBOR, &car.root);
        list[count++][CID_TEXT_BYTES - 1] = '\n';
        car_close(&car);
        assert_int_equal(count, index / 1024 + index % 1024 / 32 + index % 32);
        if (index % 1024 > 1 && index % 1024 < 1023 && index != UPLOADS)
            continue; /* saves on fsync */
        assert_int_equal(roots_write(&progress.roots, directory, &error), OK);
        assert_int_equal(progress_write(&progress, directory, &error), OK);
        assert_int_equal(progress_read(&progress, directory, &error), OK);
        expect_file(directory, "ipfs-roots.txt",
                    (struct bytes){(uint8_t *)list, count * CID_TEXT_BYTES});
    }
}

static void many_pages_end_a_group_early(void **state)
{
    struct roots roots = {.uploads = 5, .pages = ROOTS_GROUP_PAGES - 3, .count = 5};
    struct car car;

    (void)state;
    for (uint32_t index = 1; index <= 3; index++) {
        upload(&car, &roots, index, 2);
        assert_true(car.links_roots == (index == 2));
        car_close(&car);
    }
    assert_true(roots.closed == 1 && roots.count == 1 && roots.uploads == 1 && roots.pages == 2);
}

static void formats_match_their_golden_files(void **state)
{
    struct progress progress;
    struct error_line error;
    struct text_file written;
    struct car car;

    (void)state;
    progress = (struct progress){
        .last = 120, .skipped = 7, .roots = {.closed = 3, .uploads = 30, .pages = 700}};
    expect_file(GOLDEN, "ipfs_root_v1.car", upload(&car, &progress.roots, 118, 1));
    car_close(&car);
    expect_file(GOLDEN, "ipfs_root_v2.car", upload(&car, &progress.roots, 119, 1));
    car_close(&car);
    upload(&car, &progress.roots, 120, 1);
    progress.root = car.root;
    car_close(&car);
    assert_int_equal(progress_write(&progress, directory, &error), OK);
    expect_file(GOLDEN, "ipfs_v2.json", read_file(&written, directory, "ipfs.json"));
    text_file_free(&written);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_list_has_exactly_the_roots_that_no_other_links),
        cmocka_unit_test(many_pages_end_a_group_early),
        cmocka_unit_test(formats_match_their_golden_files),
    };

    if (mkdtemp(directory) == NULL) return 1;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    unit_remove_tree(directory);
    return failed;
}
