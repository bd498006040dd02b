#include "consensus/node/preblocks/history.h"

#include "consensus/node/preblocks/loss.h"
#include "consensus/node/preblocks/retention.h"

/* Readers below this index are told to retry instead of to skip. Between the end of one epoch and the start of the next, the
 * node does not know what it will fetch. */
static uint64_t find_fetching_end(const struct node_history *history, namespace_t ns)
{
    const struct epoch_list *epochs = history->stores.epochs;

    if (epochs->newest != NULL && epochs->newest->end != NULL && epochs->left_us == 0)
        return TAGGED_NUMBER_MAX;
    return tagged_number(transfer_status(history->transfer, ns).fetching_end);
}

/* A handover is shown with its certificate and its change, or not at all. */
void history_post_chain(struct node_history *history, namespace_t ns)
{
    const struct epoch_list *epochs = history->stores.epochs;
    const struct epoch *tip = stores_tip_epoch(&history->stores);
    struct api *api = history->runtime->api;
    uint64_t made = tagged(ns, 0), certified = made;
    const uint64_t limit = ns == 0 ? migrator_certified_limit(history->migrator) : UINT64_MAX;

    if (tip != NULL) {
        const struct epoch_preblocks *chain = &tip->preblocks[ns];

        made = chain->last > 0 && !epoch_is_whole(tip) ? chain->last - 1 : chain->made;
        certified = u64_min(chain->certified, made);
    }
    /* In this order, no reader sees a pre-block as neither held nor being fetched. */
    const uint64_t fetching_end = find_fetching_end(history, ns);
    const uint64_t told = history->stores.fetching_end[ns];
    history->stores.fetching_end[ns] = fetching_end;
    if (fetching_end > told) api_post_fetching(api, tagged(ns, fetching_end));
    exports_set_tip(history->exports, stores_next(&history->stores, tagged(ns, 1), false), made,
                    u64_min(certified, limit));
    if (fetching_end < told) api_post_fetching(api, tagged(ns, fetching_end));

    const uint64_t last =
        epochs->newest == NULL || epochs->left_us > 0 ? certified : tagged(ns, TAGGED_NUMBER_MAX);
    if (last != history->last[ns]) api_post_last(api, last);
    history->last[ns] = last;
}

void history_post_tip(struct node_history *history)
{
    for (namespace_t ns = 0; ns <= epochs_last_namespace(history->stores.epochs); ns++)
        history_post_chain(history, ns);
}

enum status history_completed(struct node_history *history, struct storage_request *request)
{
    const enum status status = request->status;

    if (!transfer_take_read(history->transfer, request) &&
        !compaction_take_read(&history->compaction, request))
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

enum status history_restored(struct node_history *history, struct storage_request *request)
{
    const enum status status = request->status;

    storage_request_free(request);
    if (status == ERR_IO || status == ERR_CORRUPT) return status;
    exports_retry(history->exports);
    on_past_run(history, status == OK         ? NULL
                         : status == ERR_FULL ? "the batch log is full"
                                              : "it does not have the batches of our pre-blocks");
    return OK;
}

static void on_past_kept(void *context)
{
    struct node_history *history = context;

    compaction_kept(&history->compaction);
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
        .on_kept = on_past_kept,
        .on_failure = on_past_failure,
        .context = history,
    };

    history->stores.epochs = epochs;
    history->compaction.stores = &history->stores;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        history->last[ns] = tagged(ns, TAGGED_NUMBER_MAX);
    const enum status status = migrator_open(&history->migrator, history->runtime, epochs, error);
    return status == OK ? past_open(&history->stores.past, &options, error) : status;
}

/* A directory of release 74df9e1 does not say what it has pruned, so its history begins where it does. */
enum status history_start(struct node_history *history, struct error_line *error)
{
    const uint64_t floor =
        history->stores.epochs->marks.forgot ? 1 : stores_next(&history->stores, 1, true);
    const enum status status = past_ensure_floor(history->stores.past, floor, error);

    if (status == OK) loss_start(&history->stores, history->runtime->options.data_directory);
    return status == OK ? past_start(history->stores.past, error) : status;
}

static uint64_t first_to_fetch(void *history, namespace_t ns)
{
    return retention_first_to_fetch(history, ns);
}

void history_serve(struct node_history *history, const struct holds *holds)
{
    const struct exports_options exports = {
        .api = history->runtime->api,
        .next = stores_next,
        .read = stores_read,
        .repair = stores_repair,
        .context = &history->stores,
    };

    history->holds = holds;
    history->exports = exports_open(&exports);
    history->transfer = transfer_open(history->runtime, &history->stores, history->migrator, holds,
                                      first_to_fetch, history);
}

void history_close(struct node_history *history)
{
    migrator_close(history->migrator);
    past_close(history->stores.past);
    exports_close(history->exports);
    transfer_close(history->transfer);
    compaction_close(&history->compaction);
}
