/* The pre-blocks of all epochs that are here, as one sequence: what subscribers and peers get. */
#include "consensus/node/internal.h"

struct ranges history_held(const struct node *node)
{
    struct ranges held = past_view(node->past)->held;

    for (const struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next)
        ranges_add(&held, epoch_held(epoch));
    return held;
}

/* The first epoch that still catches up, else the newest. Subscribers get nothing of later ones. NULL: there is none. */
static const struct epoch *epoch_of_tip(const struct node *node)
{
    const struct epoch *epoch = node->oldest;

    while (epoch != node->newest && (epoch->core == NULL || epoch_is_whole(epoch)))
        epoch = epoch->next;
    return epoch;
}

uint64_t history_oldest(const struct node *node)
{
    const struct epoch *epoch = epoch_of_tip(node);
    const struct ranges held = history_held(node);

    if (epoch == NULL) return 1;
    for (uint32_t i = 0; i < held.count; i++)
        if (range_has(held.items[i], epoch->oldest - 1)) return held.items[i].begin;
    return epoch->oldest;
}

uint64_t history_next(void *context, uint64_t index)
{
    const struct node *node = context;
    struct ranges held = history_held(node);

    ranges_add(&held,
               (struct range){node->newest != NULL ? epoch_of_tip(node)->oldest : 1, UINT64_MAX});
    return ranges_next(&held, index);
}

/* A handover is shown with its certificate and its change, or not at all. Certified ones end at the first gap that is being
 * filled. */
void history_post_tip(struct node *node)
{
    const struct epoch *tip = epoch_of_tip(node);
    uint64_t made = 0, certified = 0, limit = migrator_certified_limit(node);

    if (tip != NULL) {
        made = tip->last > 0 && !epoch_is_whole(tip) ? tip->last - 1 : tip->made;
        certified = u64_min(tip->certified, made);
        for (const struct epoch *epoch = node->oldest; epoch != tip->next; epoch = epoch->next)
            if (epoch->backfill != NULL) limit = u64_min(limit, backfill_limit(epoch->backfill));
    }
    /* In this order, no reader sees a pre-block as neither held nor being fetched. */
    const uint64_t fetching_end = transfer_status(node->transfer).fetching_end;
    if (fetching_end > node->fetching_end) api_post_fetching(node->api, fetching_end);
    exports_set_tip(node->exports, history_next(node, 1), made, u64_min(certified, limit));
    if (fetching_end < node->fetching_end) api_post_fetching(node->api, fetching_end);
    node->fetching_end = fetching_end;

    const uint64_t last = node->newest == NULL || node->left_us > 0 ? certified : UINT64_MAX;
    if (last != node->last) api_post_last(node->api, last);
    node->last = last;
}

/* NULL: no open store has it. */
static struct epoch *epoch_of(const struct node *node, uint64_t index)
{
    struct epoch *epoch = node->oldest;

    while (epoch != NULL && (index < epoch->oldest || index > epoch->made))
        epoch = epoch->next;
    return epoch;
}

bool history_awaits_certificate(const struct node *node, uint64_t index)
{
    const struct epoch *epoch = epoch_of(node, index);

    return epoch != NULL && epoch->backfill != NULL &&
           index > u64_min(epoch->certified, backfill_limit(epoch->backfill));
}

bool history_read(void *context, uint64_t index, bool certified, void *request_context)
{
    const struct node *node = context;
    struct epoch *epoch = epoch_of(node, index);

    if (epoch == NULL) return past_read(node->past, index, certified, request_context);
    const bool reads = storage_submit_export(epoch->client, index, certified, request_context);
    epoch->reads += reads;
    return reads;
}

enum status history_completed(struct node *node, struct storage_request *request)
{
    const enum status status = request->status;

    if (!transfer_take_read(node->transfer, request))
        return exports_completed(node->exports, request);
    if (request->lacks_batch) (void)history_repair(node, request->index, &request->record.digest);
    storage_request_free(request);
    return status == ERR_IO || status == ERR_CORRUPT ? status : OK;
}

bool history_repair(void *node, uint64_t index, const struct digest *digest)
{
    const struct epoch *epoch = epoch_of(node, index);

    return epoch != NULL && epoch->core != NULL && worker_repair(epoch->worker, digest);
}

/* ---- what lies outside the open stores ------------------------------------------------------- */

static void on_past_read(void *node, struct storage_request *request)
{
    CHECK(history_completed(node, request) == OK);
}

static void on_past_run(void *context, const char *refusal)
{
    struct node *node = context;

    history_post_tip(node);
    transfer_run_done(node->transfer, refusal);
    if (migrator_is_waiting(node)) epochs_wake(node);
    node_publish(node);
}

static void on_past_failure(void *node, const char *why)
{
    node_stop(node, ERR_IO, why);
}

enum status history_open(struct node *node, struct error_line *error)
{
    const struct past_options options = {
        .base = node->base,
        .data_directory = node->options.data_directory,
        .lineage = node->network->lineage,
        .on_read = on_past_read,
        .on_run = on_past_run,
        .on_failure = on_past_failure,
        .context = node,
    };

    return past_open(&node->past, &options, error);
}

/* A directory of release 74df9e1 does not say what it has pruned, so its history begins where it does. */
enum status history_start(struct node *node, struct error_line *error)
{
    const uint64_t floor = node->marks.forgot ? 1 : history_next(node, 1);
    const enum status status = past_ensure_floor(node->past, floor, error);

    return status == OK ? past_start(node->past, error) : status;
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
