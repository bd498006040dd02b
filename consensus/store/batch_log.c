#include "consensus/store/batch_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/directory.h"
#include "consensus/store/batch_log_internal.h"

/* ---- segments -------------------------------------------------------------------------------- */

struct segment *batch_log_add_segment(struct batch_log *log, const struct segment *segment)
{
    if (log->segments_count == log->segments_capacity) {
        log->segments_capacity = log->segments_capacity == 0 ? 16 : log->segments_capacity * 2;
        log->segments = realloc(log->segments, log->segments_capacity * sizeof *log->segments);
        CHECK(log->segments != NULL);
    }
    log->segments[log->segments_count] = *segment;
    return &log->segments[log->segments_count++];
}

struct segment *batch_log_segment(struct batch_log *log, struct batch_place place)
{
    CHECK(log->segments_count > 0);
    if (place.segment < log->segments[0].number) return NULL;
    /* Without a gap before it, the segment is at `high`. */
    size_t low = 0,
           high = u64_min(place.segment - log->segments[0].number, log->segments_count - 1);

    while (low < high && log->segments[high].number != place.segment) {
        const size_t middle = low + (high - low) / 2;

        if (log->segments[middle].number < place.segment)
            low = middle + 1;
        else
            high = middle;
    }
    return log->segments[high].number == place.segment ? &log->segments[high] : NULL;
}

bool batch_log_has(struct batch_log *log, const struct digest *digest)
{
    struct batch_place place;
    uint64_t cursor = 0;

    pthread_mutex_lock(&log->lock);
    const bool has = batch_index_next(log->index, &place, &cursor, digest);
    pthread_mutex_unlock(&log->lock);
    return has;
}

void batch_log_remove(struct batch_log *log, const struct digest *digest, struct batch_place place)
{
    const size_t before = batch_index_count(log->index);

    batch_index_remove(log->index, digest, place);
    if (batch_index_count(log->index) == before) return;
    struct segment *segment = batch_log_segment(log, place);
    CHECK(segment != NULL);
    CHECK(segment->batches >= 1);
    segment->batches--;
}

/* ---- retention ------------------------------------------------------------------------------- */

void batch_log_note_round(struct batch_log *log, round_t round)
{
    pthread_mutex_lock(&log->lock);
    log->newest_round = u64_max(log->newest_round, round);
    pthread_mutex_unlock(&log->lock);
}

void batch_log_touch(struct batch_log *log, struct segment *segment, bool is_written)
{
    if (!is_written && segment->used_round >= log->newest_round) return;
    if (is_written) segment->written_round = log->newest_round;
    segment->used_round = log->newest_round;
    segment->has_new_rounds = true;
    log->has_new_rounds |= segment != &log->segments[log->segments_count - 1];
}

void batch_log_renew(struct batch_log *log, const struct digest *digest)
{
    struct batch_place place;
    uint64_t cursor = 0;

    pthread_mutex_lock(&log->lock);
    while (batch_index_next(log->index, &place, &cursor, digest))
        batch_log_touch(log, batch_log_segment(log, place), true);
    pthread_mutex_unlock(&log->lock);
}

uint32_t batch_log_take_rounds(struct batch_log *log,
                               void (*take)(void *context, const struct segment_rounds *rounds),
                               void *context)
{
    pthread_mutex_lock(&log->lock);
    for (size_t i = 0; log->has_new_rounds && i + 1 < log->segments_count; i++) {
        struct segment *segment = &log->segments[i];

        if (!segment->has_new_rounds) continue;
        segment->has_new_rounds = false;
        take(context, &(struct segment_rounds){segment->number, segment->written_round,
                                               segment->used_round});
    }
    log->has_new_rounds = false;
    const uint32_t first = log->segments[0].number;
    pthread_mutex_unlock(&log->lock);
    return first;
}

bool batch_log_set_rounds(struct batch_log *log, const struct segment_rounds *rounds)
{
    struct segment *segment =
        batch_log_segment(log, (struct batch_place){.segment = rounds->number});

    /* The last segment may have been written since. */
    if (segment == NULL || segment == &log->segments[log->segments_count - 1]) return false;
    segment->written_round = rounds->written;
    segment->used_round = rounds->used;
    /* Which records were looked up is not stored. */
    segment->asked = rounds->used > rounds->written;
    return true;
}

bool batch_log_is_due(const struct batch_log *log, const struct segment *segment)
{
    return segment != &log->segments[log->segments_count - 1] &&
           segment->written_round < u64_minus(log->oldest_round, RETAIN_ROUNDS);
}

bool batch_log_vouch(struct batch_log *log, const struct digest *digest, struct batch_place place)
{
    pthread_mutex_lock(&log->lock);
    struct segment *segment = batch_log_segment(log, place);
    struct batch_slot *slot = batch_index_entry(log->index, digest, place);
    const bool stays = slot != NULL && !batch_log_is_due(log, segment) && !segment->is_leaving;
    if (stays) batch_log_touch(log, segment, false);
    if (stays && slot->executed == 0 && log->newest_round > segment->written_round) {
        slot->executed = ROUND_ASKED;
        segment->asked++;
    }
    pthread_mutex_unlock(&log->lock);
    return stays;
}

/* ---- life ------------------------------------------------------------------------------------ */

static enum status batch_log_prepare(struct batch_log *log, char *ret_error, bool create)
{
    struct stat found;

    if (access(log->directory, F_OK) != 0) {
        if (errno != ENOENT)
            return store_refuse(ret_error, ERR_IO, "%s: %s", log->directory, strerror(errno));
        if (lstat(log->directory, &found) == 0)
            return store_refuse(ret_error, ERR_NOT_FOUND,
                                "%s: a link that leads nowhere; is the volume mounted?",
                                log->directory);
        if (!create)
            return store_refuse(ret_error, ERR_NOT_FOUND, "%s: missing, start with --rejoin",
                                log->directory);
    }
    if (create && !log->only_checks && !directory_ensure(log->directory, 0700)) {
        return store_refuse(ret_error, ERR_IO, "%s: %s", log->directory, strerror(errno));
    }
    return OK;
}

enum status batch_log_open(struct batch_log **ret_log,
                           char *ret_error,
                           const struct batch_log_options *options)
{
    struct batch_log *log = calloc(1, sizeof *log);
    uint64_t key = 0;

    CHECK(log != NULL);
    log->directory = strdup(options->directory);
    log->sync = options->sync;
    log->only_checks = log->failed = options->only_checks;
    log->segment_bytes =
        options->segment_bytes == 0 ? BATCH_LOG_SEGMENT_BYTES : options->segment_bytes;
    CHECK(log->segment_bytes <= SEGMENT_BYTES_MAX);
    log->direct = !options->buffered;
    batch_ring_init(&log->ring, options->ring_bytes);
    CHECK(log->directory != NULL);
    CHECK(pthread_mutex_init(&log->lock, NULL) == 0);
    CHECK(getrandom(&key, sizeof key, 0) == (ssize_t)sizeof key);
    log->index = batch_index_new(BATCH_LOG_ENTRIES_MAX, key);

    enum status status = batch_log_prepare(log, ret_error, options->create);
    if (status == OK) status = batch_log_recover(log, ret_error, options);
    /* A tail that was cut off took along what it said of the records before it: that they are synced. A segment that
     * is not the last one needs no such word. */
    if (status == OK && !log->only_checks && (log->segments_count == 0 || log->cut) &&
        batch_log_roll(log) != OK) {
        status = store_refuse(ret_error, ERR_IO, "%s: can not be written: %s", log->directory,
                              strerror(errno));
    }
    if (status != OK) {
        log->failed = true;
        batch_log_close(log);
        return status;
    }
    *ret_log = log;
    return OK;
}

void batch_log_close(struct batch_log *log)
{
    if (log == NULL) return;
    if (log->sync == SYNC_PROCESS && !log->failed && log->segments_count > 0) {
        (void)syncfs(log->segments[log->segments_count - 1].fd);
    }
    batch_ring_close(&log->ring);
    batch_ahead_close(&log->ahead);
    for (size_t i = 0; i < log->segments_count; i++)
        segment_close(&log->segments[i]);
    batch_index_free(log->index);
    (void)pthread_mutex_destroy(&log->lock);
    free(log->segments);
    free(log->directory);
    free(log);
}

void batch_log_get_stats(struct batch_log *log, struct batch_log_stats *ret_stats)
{
    pthread_mutex_lock(&log->lock);
    *ret_stats = log->stats;
    ret_stats->segments = log->segments_count;
    ret_stats->batches = batch_index_count(log->index);
    ret_stats->direct = log->direct;
    ret_stats->bytes = 0;
    for (size_t i = 0; i < log->segments_count; i++)
        ret_stats->bytes += log->segments[i].bytes;
    pthread_mutex_unlock(&log->lock);
}

void batch_log_drop_ring(struct batch_log *log)
{
    pthread_mutex_lock(&log->lock);
    batch_ring_drop_segment(&log->ring, UINT32_MAX);
    pthread_mutex_unlock(&log->lock);
}
