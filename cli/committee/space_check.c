#include "cli/committee/space_check.h"

#include "consensus/node/disk.h"

/* Below this, no node starts. */
#define START_BYTES (24u << 20)

struct space_finding space_check(const struct check_report *node, const char *directory)
{
    const uint64_t measured = disk_free_bytes(directory);
    const uint64_t free_bytes = measured == UINT64_MAX ? 0 : measured;
    const double free_gb = (double)free_bytes / 1e9;
    struct space_finding finding = {.remedy = NULL};
    struct space space = {0};

    space_update(&space, node->stored_bytes, free_bytes, 0);
    const double limit_gb = (double)space.limit_bytes / 1e9;
    if (space.level >= SPACE_LOW || free_bytes < START_BYTES) {
        finding.remedy = "add space, or let the node prune: it needs a rollup node that advances, "
                         "or --retain-for none";
        (void)error_line_set(
            &finding.line, OK,
            "%.1f GB are free in %s and the store has %.1f GB, so the node takes no submissions",
            free_gb, directory, (double)node->stored_bytes / 1e9);
    } else if (node->retain_bytes > 0 && node->retain_bytes <= space.limit_bytes) {
        (void)error_line_set(&finding.line, OK,
                             "%.1f GB are free, which is enough for --retain-bytes", free_gb);
    } else {
        finding.is_note = node->retain_bytes > 0;
        (void)error_line_set(
            &finding.line, OK, "%.1f GB are free, so the node keeps up to %.1f GB of history%s",
            free_gb, limit_gb, finding.is_note ? ", which is less than --retain-bytes" : "");
    }
    return finding;
}
