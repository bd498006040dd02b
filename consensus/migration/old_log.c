#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/crypto/hash_pages.h"
#include "consensus/migration/internal.h"

static void add_batch(struct old_log *log, const struct old_batch *found)
{
    struct old_batch *batch = digest_index_get(log->batches, &found->header.digest);

    if (batch == NULL) {
        batch = calloc(1, sizeof *batch);
        CHECK(batch != NULL);
        digest_index_add(log->batches, &found->header.digest, batch);
    }
    /* A later copy replaces a damaged one, or says that this member has sealed the same bytes. */
    batch->segment = found->segment;
    batch->offset = found->offset;
    if (batch->header.is_own && found->header.is_own) batch->before_copy = log->last_own;
    if (batch->header.is_own) return;
    batch->header = found->header;
    if (!batch->header.is_own) return;
    *(log->last_own != NULL ? &log->last_own->next_own : &log->first_own) = batch;
    log->last_own = batch;
}

static int open_segment(const struct old_log *log, uint32_t number)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%08u.log", log->directory, number);
    return open(path, O_RDONLY | O_CLOEXEC);
}

/* `result`: of the last read. */
static enum status close_segment(const struct old_log *log,
                                 int fd,
                                 uint32_t number,
                                 ssize_t result,
                                 struct error_line *error)
{
    if (result < 0)
        (void)error_line_set(error, ERR_IO, "%s/%08u.log: %s", log->directory, number,
                             strerror(errno));
    if (fd >= 0) (void)close(fd);
    return result < 0 ? ERR_IO : OK;
}

static enum status scan_segment(struct old_log *log, uint32_t number, struct error_line *error)
{
    const int fd = open_segment(log, number);
    struct old_batch batch = {.segment = number, .offset = LEGACY_LOG_PAGE};
    struct legacy_segment segment;
    uint8_t head[LEGACY_LOG_HEAD_BYTES];
    ssize_t got = fd < 0 ? -1 : pread(fd, head, sizeof head, 0);
    const bool is_valid = got == sizeof head && legacy_segment_read(&segment, head);

    while (is_valid && (got = pread(fd, head, sizeof head, (off_t)batch.offset)) == sizeof head) {
        uint64_t bytes = sizeof head;

        if (legacy_log_header_read(&batch.header, &segment, batch.offset, head)) {
            add_batch(log, &batch);
            bytes += batch.header.bytes;
        }
        batch.offset += (bytes + LEGACY_LOG_PAGE - 1) / LEGACY_LOG_PAGE * LEGACY_LOG_PAGE;
    }
    return close_segment(log, fd, number, got, error);
}

static int is_segment(const struct dirent *entry)
{
    return strspn(entry->d_name, "0123456789") == 8 && strcmp(entry->d_name + 8, ".log") == 0;
}

enum status old_log_open(struct old_log *log, const char *store_directory, struct error_line *error)
{
    struct dirent **entries;
    enum status status = OK;

    *log = (struct old_log){.batches = digest_index_new()};
    CHECK(asprintf(&log->directory, "%s/batches", store_directory) > 0);
    const int count = scandir(log->directory, &entries, is_segment, alphasort);
    if (count < 0) return error_line_set(error, ERR_IO, "%s: %s", log->directory, strerror(errno));
    for (int i = 0; i < count; i++) {
        if (status == OK)
            status = scan_segment(log, (uint32_t)strtoul(entries[i]->d_name, NULL, 10), error);
        free(entries[i]);
    }
    free(entries);
    return status;
}

enum status old_log_read(const struct old_log *log,
                         uint8_t *ret,
                         const struct old_batch *batch,
                         struct error_line *error)
{
    const int fd = open_segment(log, batch->segment);
    const ssize_t got = fd < 0 ? -1
                               : pread(fd, ret, batch->header.bytes,
                                       (off_t)(batch->offset + LEGACY_LOG_HEAD_BYTES));
    struct digest digest;

    if (close_segment(log, fd, batch->segment, got, error) != OK) return ERR_IO;
    if (got != batch->header.bytes) return ERR_MISSING;
    hash_pages_root(&digest, ret, batch->header.bytes);
    return digest_equal(&digest, &batch->header.digest) ? OK : ERR_MISSING;
}

static void free_batch(void *context, void *batch)
{
    (void)context;
    free(batch);
}

void old_log_close(struct old_log *log)
{
    if (log->batches != NULL) digest_index_each(log->batches, free_batch, NULL);
    digest_index_free(log->batches);
    free(log->directory);
}
