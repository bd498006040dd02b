/* Frees the batches that a node wrote while it was behind. Their segments count as new, and also hold batches of the present
 * rounds. So the log moves what it still needs from its oldest segment to its end. README.md has the argument. */
#include "consensus/store/batch_log_internal.h"

/* A batch is late if it was written more than so many rounds after the round that executes it. A node that keeps up
 * fetches a missing batch sooner. */
#define LATE_ROUNDS 10u

/* Segments are emptied only to free at least one part in so many of their bytes. That bounds the copying. */
#define FREED_SHARE 8u

/* Bytes moved in one call, because appends wait for it. */
#define MOVE_BYTES_MAX (1024u * 1024u)

void batch_log_count_late(struct batch_log *log, struct batch_place place, round_t round)
{
    struct segment *segment = batch_log_segment(log, place);

    if (segment == log->segments || round + LATE_ROUNDS >= segment[-1].written_round) return;
    /* One much newer batch must not keep the others from counting as pruned. */
    if (segment->late_bytes > 0 && round > segment->late_round + GC_DEPTH) return;
    segment->late_bytes += (uint64_t)place.pages * SEGMENT_PAGE;
    segment->late_round = u64_max(segment->late_round, round);
}

void batch_log_note_start(struct batch_log *log, round_t oldest_round)
{
    const struct batch_slot *slot;

    for (size_t cursor = 0; (slot = batch_index_scan(log->index, &cursor)) != NULL;)
        if (slot->executed == ROUND_CLOSED) batch_log_count_late(log, slot->place, oldest_round);
}

/* True when enough of some first segments are late batches of pruned pre-blocks (under the lock). */
static bool is_worth_emptying(const struct batch_log *log)
{
    uint64_t bytes = 0, freed = 0;

    for (size_t i = 0; i + 1 < log->segments_count; i++) {
        const struct segment *segment = &log->segments[i];

        bytes += segment->bytes;
        if (segment->late_round < log->oldest_round) freed += segment->late_bytes;
        if (freed * FREED_SHARE >= bytes) return true;
    }
    return false;
}

/* Goes on through the index, until it has a group of the oldest segment's needed records (under the lock). */
static size_t find_needed(struct batch_log *log, struct batch_slot *ret_entries)
{
    const struct batch_slot *slot;
    size_t count = 0;

    while (count < BATCH_LOG_GROUP_MAX &&
           (slot = batch_index_scan(log->index, &log->scanned)) != NULL) {
        if (slot->place.segment == log->segments[0].number &&
            (slot->executed == 0 || slot->executed >= log->oldest_round))
            ret_entries[count++] = *slot;
    }
    return count;
}

/* False: the oldest segment is not to be emptied. Only a scan of the whole index shows that it has no needed record. */
static bool choose(struct batch_log *log, struct batch_slot *ret_entries, size_t *ret_count)
{
    pthread_mutex_lock(&log->lock);
    const bool is_leaving = log->segments[0].is_leaving || is_worth_emptying(log);

    log->segments[0].is_leaving = is_leaving;
    if (is_leaving && (*ret_count = find_needed(log, ret_entries)) == 0) {
        log->scanned = 0;
        *ret_count = find_needed(log, ret_entries);
    }
    pthread_mutex_unlock(&log->lock);
    return is_leaving;
}

enum status batch_log_move(struct batch_log *log, bool *ret_is_empty)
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
        if (entries[i].executed > 0)
            batch_log_note_executed(log, &items[i].record.digest, log->segments[0].executed_index,
                                    entries[i].executed);
    }
    return status;
}
