/* A sequencer deletes the temporary directories of killed sequencers, and no others. */
#include "tests/unit/unit.h"

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sequencer/scratch.h"

static void only_the_directories_of_killed_sequencers_go(void **state)
{
    char parent[] = "/tmp/dsn-scratch-XXXXXX", running[PATH_MAX], killed[PATH_MAX], next[PATH_MAX],
         old_release[PATH_MAX];

    (void)state;
    assert_non_null(mkdtemp(parent));
    assert_int_equal(setenv("TMPDIR", parent, 1), 0);
    (void)snprintf(old_release, sizeof old_release, "%s/dsn-sequencer-abcdef", parent);
    assert_int_equal(mkdir(old_release, 0700), 0);
    const int running_lock = scratch_open(running, sizeof running);
    assert_int_equal(close(scratch_open(killed, sizeof killed)), 0);
    assert_int_equal(access(killed, F_OK), 0);

    const int next_lock = scratch_open(next, sizeof next);
    assert_int_equal(access(killed, F_OK), -1);
    assert_int_equal(access(running, F_OK), 0);
    assert_int_equal(rmdir(old_release), 0);
    scratch_close(running_lock, running);
    scratch_close(next_lock, next);
    assert_int_equal(rmdir(parent), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_directories_of_killed_sequencers_go)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
