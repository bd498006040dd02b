#include "observer/ipfs/roots.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/cid.h"
#include "common/file.h"

#define ROOTS_FILE "ipfs-roots.txt"
#define LINE_BYTES CID_TEXT_BYTES /* the newline takes the place of the final 0 */

static bool is_full(const struct roots *roots)
{
    return roots->uploads >= ROOTS_GROUP_UPLOADS || roots->pages >= ROOTS_GROUP_PAGES;
}

static uint32_t count_links(const struct roots *roots)
{
    if (is_full(roots) || roots->count == ROOTS_OPEN_MAX) return roots->count;
    return roots->uploads % ROOTS_FANOUT == 0 ? (uint32_t)u64_min(roots->count, ROOTS_FANOUT - 1)
                                              : 0;
}

void roots_finish_car(struct roots *roots, struct car *car, uint64_t first, uint64_t last)
{
    if (is_full(roots)) roots_end_group(roots);
    roots->uploads++;
    roots->pages += car->pages;
    const uint32_t links = count_links(roots);

    roots->count -= links;
    car_finish(car, first, last, roots->open + roots->count, links);
    roots->open[roots->count++] = car->root;
}

void roots_end_group(struct roots *roots)
{
    *roots = (struct roots){.closed = roots->closed + roots->count};
}

/* Only the open roots are written, because the list grows without end. */
static bool write_open(int fd, struct roots *roots)
{
    char lines[ROOTS_OPEN_MAX][LINE_BYTES];
    const struct bytes text = {(const uint8_t *)lines, (size_t)roots->count * LINE_BYTES};
    const off_t size = lseek(fd, 0, SEEK_END);

    if (size < 0) return false;
    for (uint32_t i = 0; i < roots->count; i++) {
        cid_format(lines[i], CID_DAG_CBOR, &roots->open[i]);
        lines[i][LINE_BYTES - 1] = '\n';
    }
    roots->closed =
        u64_min(roots->closed, (uint64_t)size / LINE_BYTES); /* it may have been deleted */
    const off_t start = (off_t)(roots->closed * LINE_BYTES);
    return lseek(fd, start, SEEK_SET) == start && file_write_fd(fd, text) &&
           ftruncate(fd, start + (off_t)text.len) == 0 && fdatasync(fd) == 0;
}

enum status roots_write(struct roots *roots, const char *directory, struct error_line *error)
{
    char path[PATH_MAX];
    enum status status = OK;

    (void)snprintf(path, sizeof path, "%s/" ROOTS_FILE, directory);
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0 || !write_open(fd, roots))
        status = error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    if (fd >= 0) (void)close(fd);
    return status;
}
