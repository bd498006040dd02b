#include "consensus/node/pacing/processors.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The number in column 0 or 1 of a file; 0 if there is none, as for "max". */
static long long read_number(const char *directory, const char *name, int column)
{
    char path[PATH_MAX], line[64] = "", *rest;

    if (snprintf(path, sizeof path, "%s/%s", directory, name) >= (int)sizeof path) return 0;
    FILE *file = fopen(path, "re");
    if (file == NULL) return 0;
    if (fgets(line, sizeof line, file) == NULL) line[0] = '\0';
    (void)fclose(file);
    const long long first = strtoll(line, &rest, 10);
    return column == 0 ? first : strtoll(rest, NULL, 10);
}

/* Walks up to the mount point, where a container without a cgroup namespace has its own group. */
static bool group_is_single(const char *root, const char *group, bool is_v2)
{
    char directory[PATH_MAX];
    const int len = snprintf(directory, sizeof directory, "%s/sys/fs/cgroup%s%s", root,
                             is_v2 ? "" : "/cpu", group);

    if (len < 0 || len >= (int)sizeof directory) return false;
    char *below_mount = directory + len - strlen(group);
    for (char *end = directory + len; end != NULL; end = strrchr(below_mount, '/')) {
        *end = '\0';
        const long long quota = read_number(directory, is_v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
        const long long period = is_v2 ? read_number(directory, "cpu.max", 1)
                                       : read_number(directory, "cpu.cfs_period_us", 0);
        if (quota > 0 && quota <= period) return true;
    }
    return false;
}

static bool lists_cpu(char *controllers)
{
    while (controllers != NULL) {
        if (strcmp(strsep(&controllers, ","), "cpu") == 0) return true;
    }
    return false;
}

bool processors_quota_is_single(const char *root)
{
    char path[PATH_MAX], line[PATH_MAX];
    bool is_single = false;

    (void)snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *file = fopen(path, "re");
    if (file == NULL) return false;
    /* Each line is ID:CONTROLLERS:GROUP; v2 lists no controllers. */
    while (!is_single && fgets(line, sizeof line, file) != NULL) {
        char *group = line;
        line[strcspn(line, "\n")] = '\0';
        (void)strsep(&group, ":");
        char *controllers = strsep(&group, ":");
        if (group == NULL) continue;
        const bool is_v2 = controllers[0] == '\0';
        is_single = (is_v2 || lists_cpu(controllers)) && group_is_single(root, group, is_v2);
    }
    (void)fclose(file);
    return is_single;
}

bool processors_has_second(void)
{
    cpu_set_t set;

    /* The call fails on a machine with more CPUs than a set holds. */
    if (sched_getaffinity(0, sizeof set, &set) == 0 && CPU_COUNT(&set) == 1) return false;
    return !processors_quota_is_single("");
}
