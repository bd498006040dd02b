#include "cli/committee/space_check.h"

#include "common/metrics.h"

/* A node without a limit in bytes wants the first. Below the second, none starts. */
#define FREE_GB_MIN   5.0
#define FREE_GB_START ((24 << 20) / 1e9)

/* The disk that docs/operate/node.md asks for. */
static double needed_gb_of(uint64_t retain_bytes, bool has_namespaces)
{
    return ((double)retain_bytes * (has_namespaces ? 2 : 1.3) + (130 << 20)) / 1e9;
}

static struct space_finding check_limit(const struct check_report *node,
                                        double free_gb,
                                        bool has_namespaces)
{
    const double stored_gb = (double)node->stored_bytes / 1e9;
    const double needed_gb = needed_gb_of(node->retain_bytes, has_namespaces);
    const bool fits = needed_gb <= free_gb + stored_gb;
    struct space_finding finding = {.is_note = !fits && free_gb >= FREE_GB_MIN};

    if (free_gb < (fits ? FREE_GB_START : FREE_GB_MIN))
        finding.remedy = "free some space, or lower the limit";
    if (fits && finding.remedy == NULL)
        (void)error_line_set(&finding.line, OK,
                             "%.1f GB are free, which is enough for --retain-bytes", free_gb);
    else
        (void)error_line_set(&finding.line, OK,
                             "%.1f GB are free and the store has %.1f GB, but --retain-bytes needs "
                             "%.1f GB, so the disk can fill before the node prunes",
                             free_gb, stored_gb, fits ? stored_gb + FREE_GB_START : needed_gb);
    return finding;
}

struct space_finding space_check(const struct check_report *node,
                                 const char *directory,
                                 bool has_namespaces)
{
    const double free_gb = (double)metrics_disk_free(directory) / 1e9;
    struct space_finding finding = {.remedy = NULL};

    if (node->retain_bytes > 0) return check_limit(node, free_gb, has_namespaces);
    if (free_gb >= FREE_GB_MIN) {
        (void)error_line_set(&finding.line, OK, "%.0f GB are free", free_gb);
        return finding;
    }
    (void)error_line_set(&finding.line, OK, "%.1f GB are free in %s", free_gb, directory);
    finding.remedy =
        node->retain > 0
            ? "free some space; --retain limits the number of pre-blocks, and not their size"
            : "free some space, or set --retain or --retain-bytes";
    return finding;
}
