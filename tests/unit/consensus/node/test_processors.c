/* Goal: a cgroup quota of one CPU or less is found, in both cgroup versions and in ancestors. Method: copies of the
 * kernel's files in a temporary directory. */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "consensus/node/pacing/processors.h"
#include "tests/unit/unit.h"

static char root[32];

static void put(const char *name, const char *text)
{
    char path[256];

    snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *at = strchr(path + strlen(root), '/'); at != NULL; at = strchr(at + 1, '/')) {
        *at = '\0';
        (void)mkdir(path, 0700);
        *at = '/';
    }
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    assert_int_equal(fclose(file), 0);
}

static void v2_quotas_are_read(void **state)
{
    (void)state;
    assert_false(processors_quota_is_single(root));
    put("proc/self/cgroup", "no colon\n0::/pod/node\n");
    assert_false(processors_quota_is_single(root));
    put("sys/fs/cgroup/pod/node/cpu.max", "max 100000\n");
    assert_false(processors_quota_is_single(root));
    put("sys/fs/cgroup/pod/node/cpu.max", "100000 100000\n");
    assert_true(processors_quota_is_single(root));
    put("sys/fs/cgroup/pod/node/cpu.max", "200000 100000\n");
    assert_false(processors_quota_is_single(root));
    put("sys/fs/cgroup/pod/cpu.max", "50000 100000\n");
    assert_true(processors_quota_is_single(root));
}

static void v1_quotas_are_read(void **state)
{
    (void)state;
    put("proc/self/cgroup", "3:cpuset:/other\n2:cpuacct,cpu:/docker/1\n0::/\n");
    put("sys/fs/cgroup/cpu/other/cpu.cfs_quota_us", "1000\n");
    put("sys/fs/cgroup/cpu/other/cpu.cfs_period_us", "100000\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
    assert_false(processors_quota_is_single(root));
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "100000\n");
    assert_true(processors_quota_is_single(root));
}

static int set_up(void **state)
{
    (void)state;
    snprintf(root, sizeof root, "/tmp/dsn-cgroup-XXXXXX");
    return mkdtemp(root) == NULL;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(path);
}

static int tear_down(void **state)
{
    (void)state;
    return nftw(root, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(v2_quotas_are_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(v1_quotas_are_read, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
