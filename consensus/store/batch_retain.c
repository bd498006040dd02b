/* Deletes the oldest segment. A node that is behind writes old batches into segments that count as new, between batches of the
 * present rounds. To free those, the log moves what it still needs to its end. README.md has the argument. */
#include "common/metrics.h"
#include "consensus/store/batch_log_internal.h"

/* A batch is late if it was written more than so many rounds after the round that executes it. A node that keeps up
 * fetches a missing batch sooner. */
#define LATE_ROUNDS 10u

/* Segments are emptied only to free at least one part in so many of their bytes. That bounds the copying. */
#define FREED_SHARE 8u

/* Bytes moved in one call, because appends wait for it. */
#define MOVE_BYTES_MAX (1024u * 1024u)

/* A pre-block of this round executes the record at this place (under the lock). */
static void count_late(struct batch_log *log, struct batch_place place, round_t round)
{
    struct segment *segment = batch_log_segment(log, place);

    if (segment == log->segments || round + LATE_ROUNDS >= segment[-1].written_round) return;
    segment->all_late_bytes += (uint64_t)place.pages * SEGMENT_PAGE;
    /* One much newer batch must not keep the others from counting as pruned. */
    if (segment->late_bytes > 0 && round > segment->late_round + GC_DEPTH) return;
    segment->late_bytes += (uint64_t)place.pages * SEGMENT_PAGE;
    segment->late_round = u64_max(segment->late_round, round);
}

void batch_log_note_executed(struct batch_log *log,
                             const struct digest *digest,
                             uint64_t index,
                             round_t round)
{
    struct batch_place place;
    size_t count = 0;

    pthread_mutex_lock(&log->lock);
    for (uint64_t cursor = 0; batch_index_next(log->index, &place, &cursor, digest);)
        count++;
    /* A peer can make two batches with one tag. Then both are kept, because the index does not say which is the one. */
    for (uint64_t cursor = 0; batch_index_next(log->index, &place, &cursor, digest);) {
        struct segment *segment = batch_log_segment(log, place);
        struct batch_slot *slot = batch_index_entry(log->index, digest, place);

        segment->executed_index = u64_max(segment->executed_index, index);
        segment->asked -= slot->executed == ROUND_ASKED;
        slot->executed = count == 1 ? round : ROUND_ASKED;
        segment->asked += count > 1;
        if (count == 1) count_late(log, place, round);
    }
    log->newest_round = u64_max(log->newest_round, round);
    pthread_mutex_unlock(&log->lock);
}

void batch_log_note_start(struct batch_log *log, round_t oldest_round)
{
    const struct batch_slot *slot;

    for (size_t cursor = 0; (slot = batch_index_scan(log->index, &cursor)) != NULL;)
        if (slot->executed == ROUND_CLOSED) count_late(log, slot->place, oldest_round);
}

void batch_log_note_end(struct batch_log *log)
{
    pthread_mutex_lock(&log->lock);
    log->owes_nothing = true;
    pthread_mutex_unlock(&log->lock);
}

/* True when enough of some first segments are late batches of pruned pre-blocks (under the lock). */
static bool is_worth_emptying(const struct batch_log *log)
{
    uint64_t bytes = 0, freed = 0;

    for (size_t i = 0; i + 1 < log->segments_count; i++) {
        const struct segment *segment = &log->segments[i];

        bytes += segment->bytes;
        if (segment->executed_index < log->oldest_round && segment->late_round < log->oldest_round)
            freed += segment->all_late_bytes;
        else if (segment->late_round < log->oldest_round)
            freed += segment->late_bytes;
        if (freed * FREED_SHARE >= bytes) return true;
    }
    return false;
}

/* No unexecuted batch of the oldest segment can be ordered any more. At most batches that were executed long after their
 * write keep it (under the lock). */
static bool has_expired(const struct batch_log *log)
{
    return batch_log_is_due(log, log->segments) &&
           (log->owes_nothing || log->segments[0].asked == 0);
}

/* Goes on through the index, until it has a group of the oldest segment's needed records (under the lock). */
static size_t find_needed(struct batch_log *log, struct batch_slot *ret_entries)
{
    const struct batch_slot *slot;
    size_t count = 0;

    while (count < BATCH_LOG_GROUP_MAX &&
           (slot = batch_index_scan(log->index, &log->scanned)) != NULL) {
        if (slot->place.segment == log->segments[0].number &&
            (slot->executed == 0 ? !has_expired(log) : slot->executed >= log->oldest_round))
            ret_entries[count++] = *slot;
    }
    return count;
}

/* False: the oldest segment is not to be emptied. Only a scan of the whole index shows that it has no needed record. */
static bool choose(struct batch_log *log, struct batch_slot *ret_entries, size_t *ret_count)
{
    const uint64_t free_bytes = metrics_disk_free(log->directory);

    pthread_mutex_lock(&log->lock);
    struct segment *oldest = &log->segments[0];
    bool is_leaving = oldest->is_leaving || has_expired(log) || is_worth_emptying(log);

    if (is_leaving && (*ret_count = find_needed(log, ret_entries)) == 0) {
        log->scanned = 0;
        *ret_count = find_needed(log, ret_entries);
    }
    /* A move that fills the disk would stop the node, and again at each start. */
    if (!oldest->is_leaving && *ret_count > 0 && free_bytes < 2 * oldest->bytes) is_leaving = false;
    oldest->is_leaving = is_leaving;
    pthread_mutex_unlock(&log->lock);
    return is_leaving;
}

/* Appends some needed records of the oldest segment again, if that pays. `ret_is_empty`: it had none. ERR_IO: the log has
 * failed. Any other error: nothing was moved. */
static enum status move_some(struct batch_log *log, bool *ret_is_empty)
{
    struct batch_slot entries[BATCH_LOG_GROUP_MAX];
    struct batch_log_item items[BATCH_LOG_GROUP_MAX];
    size_t chosen = 0, count = 0;

    if (!choose(log, entries, &chosen)) return ERR_NOT_FOUND;
    *ret_is_empty = chosen == 0;
    if (chosen == 0) return OK;
    for (size_t bytes = 0; count < chosen && bytes < MOVE_BYTES_MAX; count++) {
        if (batch_log_read_place(log, &items[count], entries[count].place) != OK) break;
        bytes += items[count].record.bytes;
    }
    const enum status status = count > 0 ? batch_log_append(log, items, count) : ERR_CORRUPT;
    for (size_t i = 0; i < count; i++) {
        buffer_unref(items[i].buffer);
        if (status != OK) continue;
        batch_log_forget(log, &items[i].record.digest, entries[i].place);
        if (entries[i].executed > 0 && entries[i].executed != ROUND_ASKED)
            batch_log_note_executed(log, &items[i].record.digest, log->segments[0].executed_index,
                                    entries[i].executed);
    }
    return status;
}

/* True when the oldest segment may be deleted (under the lock). */
static bool oldest_is_spent(struct batch_log *log, uint64_t oldest_index, round_t oldest_round)
{
    for (size_t i = 0; i < log->segments_count; i++) {
        struct segment *segment = &log->segments[i];
        if (segment->used_round == ROUND_UNKNOWN) batch_log_touch(log, segment, true);
    }
    log->oldest_round = oldest_round;
    const struct segment *oldest = &log->segments[0];
    /* Until the next opening, `executed_index` misses a record that was written after its pre-block, as by a repair. */
    const round_t last_round =
        log->owes_nothing ? oldest->appended_round : oldest->used_round + RETAIN_ROUNDS;
    return log->segments_count >= 2 && oldest->executed_index < oldest_index &&
           last_round < oldest_round;
}

/* Takes the oldest segment out of everything (under the lock). */
static void drop_oldest(struct batch_log *log)
{
    struct segment *oldest = &log->segments[0];

    segment_close(oldest);
    batch_ring_drop_segment(&log->ring, oldest->number);
    batch_index_drop_below(log->index, oldest->number + 1, oldest->batches);
    log->segments_count--;
    memmove(log->segments, log->segments + 1, log->segments_count * sizeof *log->segments);
}

enum status batch_log_retain(struct batch_log *log,
                             bool *ret_goes_on,
                             uint64_t oldest_index,
                             round_t oldest_round)
{
    pthread_mutex_lock(&log->lock);
    const uint32_t number = log->segments[0].number;
    bool spent = oldest_is_spent(log, oldest_index, oldest_round);
    if (spent) drop_oldest(log);
    pthread_mutex_unlock(&log->lock);
    if (!spent) {
        const enum status status = move_some(log, &spent);

        *ret_goes_on = status == OK;
        if (!spent) return status == ERR_IO ? ERR_IO : OK;
        pthread_mutex_lock(&log->lock);
        drop_oldest(log);
        pthread_mutex_unlock(&log->lock);
    }

    *ret_goes_on = segment_remove(log->directory, number, log->sync == SYNC_ALWAYS) == OK;
    return *ret_goes_on ? OK : ERR_IO;
}
