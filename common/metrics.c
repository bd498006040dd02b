#include "common/metrics.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "common/version.h"

static double started;

/* Before main, and once: a start that moved with the clock would look like another start. */
__attribute__((constructor)) static void note_start(void)
{
    started = (double)time(NULL);
}

void metrics_head(FILE *out, const char *name, const char *kind, const char *help)
{
    fprintf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, kind);
}

void metrics_write(FILE *out, const char *prefix, const struct metric *metrics, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct metric *metric = &metrics[i];

        fprintf(out, "# HELP %s%s %s\n", prefix, metric->name, metric->help);
        fprintf(out, "# TYPE %s%s %s\n", prefix, metric->name, metric->kind);
        fprintf(out, "%s%s %.17g\n", prefix, metric->name, metric->value);
    }
}

uint64_t metrics_disk_free(const char *directory)
{
    struct statvfs system;

    return statvfs(directory, &system) == 0 ? (uint64_t)system.f_bavail * system.f_frsize : 0;
}

static double resident_bytes(void)
{
    unsigned long long pages = 0;
    FILE *file = fopen("/proc/self/statm", "r");

    if (file == NULL) return 0;
    if (fscanf(file, "%*s %llu", &pages) != 1) pages = 0;
    fclose(file);
    return (double)pages * (double)sysconf(_SC_PAGESIZE);
}

static double open_files(void)
{
    DIR *directory = opendir("/proc/self/fd");
    double count = -3; /* `.`, `..` and this directory */

    if (directory == NULL) return 0;
    while (readdir(directory) != NULL)
        count++;
    closedir(directory);
    return count;
}

void metrics_write_process(FILE *out, const char *directory)
{
    struct timespec used = {0};
    struct rlimit files = {0};

    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
    (void)getrlimit(RLIMIT_NOFILE, &files);
    const struct metric metrics[] = {
        {"process_start_time_seconds", "gauge", started, "When the program started, since 1970."},
        {"process_cpu_seconds_total", "counter", (double)used.tv_sec + (double)used.tv_nsec / 1e9,
         "CPU time."},
        {"process_resident_memory_bytes", "gauge", resident_bytes(), "Memory in use."},
        {"process_open_fds", "gauge", open_files(), "Files and connections that are open."},
        {"process_max_fds", "gauge", (double)files.rlim_cur, "Limit on open file descriptors."},
    };

    metrics_head(out, "dsn_build_info", "gauge", "Always 1; the labels say what runs here.");
    fprintf(out, "dsn_build_info{version=\"%s\",commit=\"%s\"} 1\n", DSN_VERSION, version_commit());
    metrics_write(out, "", metrics, sizeof metrics / sizeof metrics[0]);
    if (directory == NULL) return;
    const struct metric room = {"dsn_disk_free_bytes", "gauge",
                                (double)metrics_disk_free(directory),
                                "Free space on the data directory's file system."};
    metrics_write(out, "", &room, 1);
}
