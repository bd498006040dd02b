#include "consensus/signer/receipts.h"

#include <inttypes.h>
#include <limits.h>
#include <unistd.h>

#include "proto/bond/bond.h"

#define CELLS (RECEIPTS_PLACES + RECEIPTS_BUCKETS * RECEIPTS_BUCKET_CELLS)

/* In the chains file, after the cell of each namespace. */
#define NETWORK_CELL 256u

static enum status write_durably(int fd, const struct claim *claim, uint64_t cell)
{
    return guard_write(fd, claim, cell) == OK && fdatasync(fd) == 0 ? OK : ERR_IO;
}

static enum status open_file(int *ret_fd,
                             struct receipts_guard guard,
                             uint8_t namespace,
                             struct error_line *error)
{
    char path[PATH_MAX];
    struct claim made;
    enum status status = guard_read(guard.chains, &made, namespace);

    if (status != OK)
        return error_line_set(error, status, "%s.chains: %s", guard.path, status_text(status));
    (void)snprintf(path, sizeof path, "%s.receipts-%u", guard.path, namespace);
    status = guard_open(ret_fd, path, CELLS, made.number == 0, error);
    if (status != OK || made.number != 0) return status;
    if (write_durably(guard.chains, &(struct claim){.number = 1}, namespace) == OK) return OK;
    (void)close(*ret_fd);
    return error_line_set(error, ERR_IO, "%s.chains: cannot be written", guard.path);
}

static enum status take_network(int chains, const struct digest *network)
{
    struct claim held;
    const enum status status = guard_read(chains, &held, NETWORK_CELL);

    if (status != OK) return status;
    if (held.number != 0) return digest_equal(&held.digest, network) ? OK : ERR_CONFLICT;
    return write_durably(chains, &(struct claim){.number = 1, .digest = *network}, NETWORK_CELL);
}

/* The cell that a new batch takes; 0 if the table has the batch. */
static enum status find_batch(int fd, uint64_t *ret_cell, const struct claim *batch)
{
    struct reader reader = reader_make(batch->digest.bytes, sizeof batch->digest);
    const uint64_t first =
        RECEIPTS_PLACES + reader_u64(&reader) % RECEIPTS_BUCKETS * RECEIPTS_BUCKET_CELLS;

    *ret_cell = 0;
    for (uint64_t cell = first; cell < first + RECEIPTS_BUCKET_CELLS; cell++) {
        struct claim held;
        const enum status status = guard_read(fd, &held, cell);

        if (status != OK) return status;
        if (u64_minus(held.epoch, batch->epoch) >= RECEIPTS_LATE_MAX) return ERR_STALE;
        if (held.epoch != 0 && digest_equal(&held.digest, &batch->digest)) {
            *ret_cell = 0;
            return held.epoch == batch->epoch && held.number == batch->number ? OK : ERR_CONFLICT;
        }
        if (held.epoch == 0 ||
            u64_minus(batch->epoch, held.epoch) > STATEMENT_ENTRY_WINDOW + RECEIPTS_LATE_MAX)
            *ret_cell = cell;
    }
    return *ret_cell != 0 ? OK : ERR_FULL;
}

static enum status record(int fd, const struct receipt *receipt, const struct digest *run)
{
    const struct claim place = {
        .epoch = receipt->index, .number = receipt->position, .digest = *run};
    const struct claim batch = {.epoch = receipt->index,
                                .number = receipt->position - receipt->offset,
                                .digest = receipt->digest};
    const uint64_t place_cell = receipt->index % RECEIPTS_PLACES;
    uint64_t batch_cell;
    struct claim held;
    enum status status = guard_read(fd, &held, place_cell);

    if (status != OK) return status;
    const bool is_new_index = place.epoch > held.epoch;
    if (!is_new_index && (place.epoch < held.epoch || !digest_equal(&held.digest, run)))
        return ERR_STALE;
    if (!is_new_index && place.number <= held.number) return ERR_CONFLICT;
    status = find_batch(fd, &batch_cell, &batch);
    if (status == OK) status = guard_write(fd, &place, place_cell);
    if (status == OK && batch_cell != 0) status = guard_write(fd, &batch, batch_cell);
    if (status == OK && (is_new_index || batch_cell != 0) && fdatasync(fd) != 0) return ERR_IO;
    return status;
}

enum status receipts_prepare(struct receipts_guard guard, struct error_line *error)
{
    int fd = -1;

    pthread_mutex_lock(&guard.run->lock);
    const enum status status = open_file(&fd, guard, 0, error);
    pthread_mutex_unlock(&guard.run->lock);
    if (status != OK) return status;
    (void)close(fd);
    /* An earlier run may have ended between writing row 0 and syncing it. */
    if (fdatasync(guard.chains) == 0) return OK;
    return error_line_set(error, ERR_IO, "%s.chains: cannot be written", guard.path);
}

enum status receipts_take(struct receipts_guard guard,
                          const struct receipt *receipt,
                          const struct digest *network,
                          struct error_line *error)
{
    int fd = -1;

    pthread_mutex_lock(&guard.run->lock);
    enum status status = open_file(&fd, guard, receipt->namespace, error);
    if (status == OK) {
        status = guard.run->has_failed ? ERR_IO : take_network(guard.chains, network);
        if (status == OK) status = record(fd, receipt, &guard.run->id);
        (void)close(fd);
        if (status != OK)
            (void)error_line_set(
                error, status, "%s.receipts-%u: receipt for pre-block %" PRIu64 ": %s", guard.path,
                receipt->namespace, receipt->index, status_text(status));
    }
    if (status == ERR_IO) guard.run->has_failed = true;
    pthread_mutex_unlock(&guard.run->lock);
    return status;
}
