/* The pre-blocks of all epochs that are here, as one sequence: what subscribers get, and what is forgotten. */
#include <ftw.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "consensus/node/internal.h"

/* Each has its threads, descriptors and up to 30 MB. Older stores stay on the disk, and are not served. */
#define STORES_MAX 64u

/* Up to the first epoch that still catches up, from behind the last hole on. A handover is shown with its certificate and
 * its change, or not at all. Certified ones end at the first gap that is being filled. */
void history_post_tip(struct node *node)
{
    uint64_t oldest = 1, made = 0, certified = 0, limit = UINT64_MAX;

    for (const struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next) {
        if (epoch->oldest != made + 1) {
            oldest = epoch->oldest;
            limit = UINT64_MAX;
        }
        if (epoch->backfill != NULL) limit = u64_min(limit, backfill_limit(epoch->backfill));
        made = epoch->last > 0 && !epoch_is_whole(epoch) ? epoch->last - 1 : epoch->made;
        certified = u64_min(epoch->certified, made);
        if (epoch->core != NULL && !epoch_is_whole(epoch)) break;
    }
    exports_set_tip(node->exports, oldest, made, u64_min(certified, limit));

    const uint64_t last = node->newest == NULL || node->left_us > 0 ? certified : UINT64_MAX;
    if (last != node->last) api_post_last(node->api, last);
    node->last = last;
}

static struct epoch *epoch_of(const struct node *node, uint64_t index)
{
    struct epoch *epoch = node->oldest;

    while (epoch->next != NULL && index > epoch->made)
        epoch = epoch->next;
    return epoch;
}

bool history_read(void *node, uint64_t index, bool certified, void *request_context)
{
    struct epoch *epoch = epoch_of(node, index);
    const bool reads = storage_submit_export(epoch->client, index, certified, request_context);

    epoch->reads += reads;
    return reads;
}

bool history_repair(void *node, uint64_t index, const struct digest *digest)
{
    const struct epoch *epoch = epoch_of(node, index);

    return epoch->core != NULL && worker_repair(epoch->worker, digest);
}

/* ---- what the backfill needs of its epoch ---------------------------------------------------- */

static bool send_control(void *context, authority_t peer, struct bytes body)
{
    const struct epoch *epoch = context;
    struct buffer *frame = buffer_frame(body);
    const bool is_sent = mesh_send(epoch->mesh, peer, MESH_CONTROL, frame);

    buffer_unref(frame);
    return is_sent;
}

static void charge_control(void *context, authority_t peer, uint64_t cost_us)
{
    const struct epoch *epoch = context;

    mesh_charge(epoch->mesh, peer, MESH_CONTROL, cost_us);
}

static bool submit_request(void *context, struct storage_request *request)
{
    struct epoch *epoch = context;

    request->context = &epoch->backfill;
    return storage_submit(epoch->client, request);
}

void history_open_backfill(struct epoch *epoch)
{
    const uint64_t marked = store_number(storage_store(epoch->storage), META_COVERED);
    const struct backfill_options options = {
        .committee = &epoch->file.committee,
        .counters = &epoch->node->backfilled,
        .self = epoch->seat.self,
        .covered = u64_max(marked, epoch->oldest - 1),
        .send = send_control,
        .charge = charge_control,
        .submit = submit_request,
        .context = epoch,
    };

    epoch->backfill = backfill_open(&options);
    backfill_note_certified(epoch->backfill, epoch->certified);
}

/* ---- retention ------------------------------------------------------------------------------- */

static int remove_one(const char *path, const struct stat *found, int kind, struct FTW *place)
{
    (void)found, (void)kind, (void)place;
    return remove(path);
}

/* The first epoch's directory is that of the node, and stays. */
static void remove_store(const struct epoch *epoch)
{
    static const char *const names[] = {"meta", "batches", "lock"};
    char path[PATH_MAX + 16];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", epoch->directory, names[i]);
        (void)nftw(path, remove_one, 4, FTW_DEPTH | FTW_PHYS);
    }
    (void)remove(epoch->directory);
}

static void close_oldest(struct node *node, bool removes)
{
    struct epoch *epoch = node->oldest;
    struct error_line error;

    if (epoch->core != NULL || epoch->next == NULL || epoch->reads > 0 ||
        epoch->made > hold_last_free(node->hold))
        return;
    node->marks.from = u64_max(node->marks.from, epoch->number + 1);
    if (marks_write(&node->marks, node->options.data_directory, &error) != OK) {
        node_stop(node, ERR_IO, error.text);
        return;
    }
    node->oldest = epoch->next;
    pthread_mutex_lock(&node->stores_lock);
    epoch_close(epoch);
    pthread_mutex_unlock(&node->stores_lock);
    if (removes) remove_store(epoch);
    log_info("retention: the store of epoch %" PRIu64 " is %s", epoch->number,
             removes ? "deleted" : "not served any more");
}

/* The oldest pre-block to keep; 0: all. */
static uint64_t find_mark(const struct node *node, uint64_t bytes)
{
    const struct node_options *options = &node->options;
    const uint64_t certified = node->newest->certified;
    uint64_t mark = exports_oldest(node->exports);

    if (options->retain_preblocks == 0 && options->retain_bytes == 0) return 0;
    if (options->retain_preblocks > 0)
        mark = u64_max(mark, u64_minus(certified + 1, options->retain_preblocks));
    /* A twentieth of what is kept; the next second looks again. */
    if (options->retain_bytes > 0 && bytes > options->retain_bytes)
        mark += u64_minus(certified, mark) / 20;
    return u64_min(mark - 1, hold_last_free(node->hold)) + 1;
}

void history_retain(struct node *node)
{
    struct storage_stats stats;
    uint64_t bytes = 0;
    uint32_t stores = 0;

    if (node->oldest == NULL) return;
    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next, stores++) {
        storage_get_stats(epoch->storage, &stats);
        bytes += stats.log.bytes;
    }
    const uint64_t mark = find_mark(node, bytes);
    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next) {
        const uint64_t own = u64_min(mark, epoch->certified);

        if (own > epoch->oldest) (void)storage_submit_retain(epoch->client, own);
        /* A store never forgets its last rounds: they must not hold the mark up. */
        if (epoch_is_whole(epoch))
            epoch->oldest = u64_max(epoch->oldest, u64_min(mark, epoch->made + 1));
    }
    if (node->oldest->made < mark || stores > STORES_MAX)
        close_oldest(node, node->oldest->made < mark);
}
