#include "consensus/node/preblocks/history.h"

#include "consensus/node/preblocks/gaps.h"

/* A handover is shown with its certificate and its change, or not at all. Certified ones end at the first gap that is being
 * filled. */
void history_post_tip(struct node_history *history)
{
    const struct epoch_list *epochs = history->stores.epochs;
    const struct epoch *tip = stores_tip_epoch(&history->stores);
    uint64_t made = 0, certified = 0, limit = migrator_certified_limit(history->migrator);

    if (tip != NULL) {
        made = tip->preblocks.last > 0 && !epoch_is_whole(tip) ? tip->preblocks.last - 1
                                                               : tip->preblocks.made;
        certified = u64_min(tip->preblocks.certified, made);
        for (const struct epoch *epoch = epochs->oldest; epoch != tip->next; epoch = epoch->next)
            if (epoch->gaps != NULL) limit = u64_min(limit, gaps_limit(epoch->gaps));
    }
    /* In this order, no reader sees a pre-block as neither held nor being fetched. */
    const uint64_t fetching_end = transfer_status(history->transfer).fetching_end;
    if (fetching_end > history->fetching_end)
        api_post_fetching(history->runtime->api, fetching_end);
    exports_set_tip(history->exports, stores_next(&history->stores, 1), made,
                    u64_min(certified, limit));
    if (fetching_end < history->fetching_end)
        api_post_fetching(history->runtime->api, fetching_end);
    history->fetching_end = fetching_end;

    const uint64_t last = epochs->newest == NULL || epochs->left_us > 0 ? certified : UINT64_MAX;
    if (last != history->last) api_post_last(history->runtime->api, last);
    history->last = last;
}

enum status history_completed(struct node_history *history, struct storage_request *request)
{
    const enum status status = request->status;

    if (!transfer_take_read(history->transfer, request))
        return exports_completed(history->exports, request);
    if (request->lacks_batch)
        (void)stores_repair(&history->stores, request->index, &request->record.digest);
    storage_request_free(request);
    return status == ERR_IO || status == ERR_CORRUPT ? status : OK;
}

static void on_past_read(void *history, struct storage_request *request)
{
    CHECK(history_completed(history, request) == OK);
}

static void on_past_run(void *context, const char *refusal)
{
    struct node_history *history = context;

    history_post_tip(history);
    transfer_run_done(history->transfer, refusal);
    if (migrator_is_waiting(history->migrator)) runtime_wake(history->runtime);
    history->on_fetched(history->context);
}

static void on_past_failure(void *context, const char *why)
{
    const struct node_history *history = context;

    runtime_stop(history->runtime, ERR_IO, why);
}

enum status history_open(struct node_history *history,
                         const struct epoch_list *epochs,
                         struct error_line *error)
{
    const struct past_options options = {
        .base = history->runtime->base,
        .data_directory = history->runtime->options.data_directory,
        .lineage = history->runtime->network->lineage,
        .on_read = on_past_read,
        .on_run = on_past_run,
        .on_failure = on_past_failure,
        .context = history,
    };

    history->stores.epochs = epochs;
    history->last = UINT64_MAX;
    const enum status status = migrator_open(&history->migrator, history->runtime, epochs, error);
    return status == OK ? past_open(&history->stores.past, &options, error) : status;
}

/* A directory of release 74df9e1 does not say what it has pruned, so its history begins where it does. */
enum status history_start(struct node_history *history, struct error_line *error)
{
    const uint64_t floor =
        history->stores.epochs->marks.forgot ? 1 : stores_next(&history->stores, 1);
    const enum status status = past_ensure_floor(history->stores.past, floor, error);

    return status == OK ? past_start(history->stores.past, error) : status;
}

void history_serve(struct node_history *history, const struct hold *hold)
{
    const struct exports_options exports = {
        .api = history->runtime->api,
        .next = stores_next,
        .read = stores_read,
        .repair = stores_repair,
        .context = &history->stores,
    };

    history->exports = exports_open(&exports);
    history->transfer = transfer_open(history->runtime, &history->stores, history->migrator, hold);
}

void history_close(struct node_history *history)
{
    migrator_close(history->migrator);
    past_close(history->stores.past);
    exports_close(history->exports);
    transfer_close(history->transfer);
}
