#include "consensus/node/preblocks/loss.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"

#define FILE_PATH  "%s/missing"
#define FILE_HEAD  "version 1\nbatches "
#define FILE_BYTES 64u

/* False on a full disk, for instance. */
static bool write_count(const char *data_directory, uint64_t count)
{
    char path[PATH_MAX], text[FILE_BYTES];
    struct error_line unused;
    const int len = snprintf(text, sizeof text, FILE_HEAD "%" PRIu64 "\n", count);

    snprintf(path, sizeof path, FILE_PATH, data_directory);
    if (count > 0)
        return file_replace(path, (struct bytes){(uint8_t *)text, (size_t)len}, &unused) == OK;
    (void)unlink(path);
    return true;
}

uint64_t loss_read(const char *data_directory)
{
    char path[PATH_MAX];
    struct error_line unused;
    struct text_file file;

    snprintf(path, sizeof path, FILE_PATH, data_directory);
    if (text_file_read(&file, path, FILE_BYTES, false, &unused) != OK) return 0;
    const uint64_t count = strncmp(file.text, FILE_HEAD, strlen(FILE_HEAD)) == 0
                               ? strtoull(file.text + strlen(FILE_HEAD), NULL, 10)
                               : 0;
    text_file_free(&file);
    return count;
}

/* A store may still have rows that retention has passed, or that compaction has copied: a crash came between the two steps, or
 * they are of its last rounds. Only an epoch that goes on needs those. */
static void forget_pruned(const struct past_view *past, const struct epoch *epoch, namespace_t ns)
{
    const bool has_ended = epoch->number < epochs_newest_number(epoch->list);
    const uint64_t needed = has_ended ? UINT64_MAX : lost_first_recent(epoch->lost, ns);
    const uint64_t first =
        u64_max(epoch->preblocks[ns].first, u64_min(past->floors.of[ns], needed));
    struct ranges copied = past->held[ns];

    ranges_subtract(&copied, &past->damaged[ns]);
    lost_forget(epoch->lost, tagged(ns, 0), ranges_skip(&copied, first));
}

void loss_start(struct stores *stores, const char *data_directory)
{
    for (namespace_t ns = 0; ns <= epochs_last_namespace(stores->epochs); ns++) {
        for (const struct epoch *epoch = stores->epochs->oldest; epoch != NULL; epoch = epoch->next)
            forget_pruned(past_view(stores->past), epoch, ns);
        const struct ranges lost = stores_lost(stores, ns);

        if (lost.count > 0)
            log_warn("store: batches are missing among pre-blocks %" PRIu64 " to %s",
                     tagged_number(lost.items[0].begin),
                     index_text(lost.items[lost.count - 1].end - 1).text);
    }
    stores->lost_found = stores->lost_told = stores_lost_batches(stores);
    if (stores->lost_told > 0)
        log_warn("store: %s: %" PRIu64 " batches are missing, because batch files are gone or "
                 "truncated; fetching them from peers. Do not wipe another member meanwhile",
                 data_directory, stores->lost_told);
    (void)write_count(data_directory, stores->lost_told);
}

void loss_turn(struct stores *stores, const char *data_directory)
{
    const uint64_t count = stores_lost_batches(stores);

    if (count == stores->lost_told || !write_count(data_directory, count)) return;
    stores->lost_told = count;
    if (count == 0) log_info("store: no batch is missing any more");
}
