/* Goal: --rejoin works when a part of the store is a mount point, and no failure or crash leaves half of a store. Method: the
 * linker puts a stand-in for rename, which treats chosen folders as Linux treats mount points, and fails at each call in turn. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/short.h"
#include "tests/unit/consensus/store/storage_sample.h"

enum { BATCHES_MOUNTED = 1, META_MOUNTED = 2, ALL_MOUNTED = 3 };

static struct fixture fixture;
static unsigned mounted;
static unsigned renames, failing; /* the calls so far, and the one that fails; 0: none */
static unsigned halves;           /* crashes that left the database or the batches, but not both */
static bool is_crash;             /* all later ones fail too, so nothing is moved back */

static bool is_mount_point(const char *path)
{
    return ((mounted & BATCHES_MOUNTED) &&
            strcmp(path, world_path(fixture.world, "batches")) == 0) ||
           ((mounted & META_MOUNTED) && strcmp(path, world_path(fixture.world, "meta")) == 0);
}

int real_rename(const char *from, const char *to) __asm__("__real_rename");
int stand_in_rename(const char *from, const char *to) __asm__("__wrap_rename");
int stand_in_rename(const char *from, const char *to)
{
    errno = is_mount_point(from) || is_mount_point(to) ? EBUSY : EIO;
    if (errno == EBUSY) return -1;
    if (++renames == failing || (is_crash && failing > 0 && renames > failing)) return -1;
    return real_rename(from, to);
}

static enum status try_start(enum store_mode mode)
{
    const struct storage_options options = fixture_options(fixture.world, mode);
    struct storage *storage = NULL;

    fixture_found_count = 0;
    const enum status status = storage_open(&storage, fixture.world->error, &options);
    if (status == OK) {
        assert_null(storage_lost(storage));
        assert_int_equal(fixture_found_count,
                         store_is_rejoined(storage_store(storage)) ? 0 : 6 * HISTORY_BATCHES);
    }
    storage_close(storage);
    return status;
}

static void make_store(void)
{
    const unsigned later = mounted;

    mounted = 0;
    fixture = fixture_open();
    mounted = later;
    for (uint64_t index = 1; index <= 6; index++)
        sample_write(&fixture, index, true);
    fixture_stop(&fixture);
}

static size_t count_files(const char *pattern)
{
    glob_t found;

    if (glob(world_path(fixture.world, pattern), 0, NULL, &found) != 0) return 0;
    const size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static void check_replaced(void)
{
    assert_int_equal(try_start(STORE_EXISTING), OK);
    assert_int_equal(fixture_found_count, 0);
    assert_int_equal(count_files(mounted & BATCHES_MOUNTED ? "batches/lost/*" : "lost/batches/*"),
                     2);
    assert_int_equal(
        count_files(mounted & META_MOUNTED ? "meta/lost/CURRENT" : "lost/meta/CURRENT"), 1);
    assert_int_equal(count_files("lost*"), 1);
}

/* False when --rejoin needs fewer renames. */
static bool fail_at(unsigned call)
{
    make_store();
    renames = 0;
    failing = call;
    const enum status status = try_start(STORE_REJOIN);
    failing = 0;
    if (status != OK) {
        const bool is_aside = count_files("lost") > 0;

        halves += mounted == 0 && (count_files("meta/*") > 0) != (count_files("batches/*") > 0);
        assert_int_equal(status, ERR_IO);
        assert_int_not_equal(try_start(STORE_INIT), OK);
        /* If it opens, try_start has found it whole. */
        if (try_start(STORE_EXISTING) != OK) {
            assert_true(is_crash || is_aside);
            assert_non_null(strstr(fixture.world->error, "--rejoin"));
        }
        assert_int_equal(try_start(STORE_REJOIN), OK);
    }
    check_replaced();
    world_close(fixture.world);
    return status != OK;
}

static void no_failure_leaves_half_of_a_store(void **state)
{
    (void)state;
    for (int kind = 0; kind < 2; kind++)
        for (mounted = 0; mounted <= ALL_MOUNTED; mounted += mounted == BATCHES_MOUNTED ? 2 : 1) {
            unsigned call = 1;

            is_crash = kind == 1;
            while (fail_at(call))
                call += mounted == ALL_MOUNTED ? short_or_full(6, 1) : 1;
            assert_true(call > 4);
            assert_int_equal(halves > 0, is_crash);
        }
}

static void an_earlier_store_in_a_mount_point_is_kept(void **state)
{
    (void)state;
    mounted = BATCHES_MOUNTED;
    make_store();
    assert_int_equal(mkdir(world_path(fixture.world, "batches/lost+found"), 0700), 0);
    assert_int_equal(try_start(STORE_REJOIN), OK);
    check_replaced();
    unit_remove_tree(world_path(fixture.world, "lost"));
    assert_int_equal(try_start(STORE_REJOIN), ERR_DUPLICATE);
    assert_non_null(strstr(fixture.world->error, "/batches/lost: an earlier --rejoin"));
    unit_remove_tree(world_path(fixture.world, "batches/lost"));
    assert_int_equal(try_start(STORE_REJOIN), OK);
    world_close(fixture.world);
}

static void the_half_that_an_earlier_release_left_is_moved(void **state)
{
    (void)state;
    mounted = BATCHES_MOUNTED;
    make_store();
    assert_int_equal(mkdir(world_path(fixture.world, "lost"), 0700), 0);
    assert_int_equal(
        real_rename(world_path(fixture.world, "meta"), world_path(fixture.world, "lost/meta")), 0);
    assert_int_equal(try_start(STORE_REJOIN), OK);
    check_replaced();
    world_close(fixture.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_failure_leaves_half_of_a_store),
        cmocka_unit_test(an_earlier_store_in_a_mount_point_is_kept),
        cmocka_unit_test(the_half_that_an_earlier_release_left_is_moved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
