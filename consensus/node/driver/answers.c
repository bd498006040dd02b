/* Gives each answer of an epoch's storage threads to the part that asked. */
#include "consensus/node/driver/internal.h"

/* Answers of the storage thread outstanding at once. */
#define STORAGE_REQUESTS 4000u

static void note_pruned(struct epoch *epoch, uint64_t oldest)
{
    epoch_forget_below(epoch, oldest);
    history_post_chain(&epoch->driver->node->history, tagged_namespace(oldest));
}

/* A store deletes pre-blocks before it answers the request to prune, but only after its figures show that. */
static void note_failed_read(struct epoch *epoch, uint64_t index)
{
    struct storage_stats stats;

    storage_get_stats(epoch->storage, &stats);
    const uint64_t oldest = stats.chains[tagged_namespace(index)].oldest;
    if (index < oldest) epoch_forget_below(epoch, oldest);
}

static enum status take_answer(struct epoch *epoch, struct storage_request *request)
{
    struct node *node = epoch->driver->node;
    enum status status = request->status;

    if (request->context == &epoch->carry) return carry_completed(epoch, request);
    if (request->kind == STORAGE_RESTORE) {
        epoch->reads--;
        return history_restored(&node->history, request);
    }
    if (epoch->core == NULL && request->kind != STORAGE_EXPORT) { /* it was stopped meanwhile */
        storage_request_free(request);
        return status == ERR_IO ? status : OK;
    }
    switch (request->kind) {
    case STORAGE_APPEND:
    case STORAGE_FIND_BATCH:
    case STORAGE_READ_BATCH:
        return worker_completed(epoch->worker, request);
    case STORAGE_READ_ROWS:
    case STORAGE_SCAN_ROWS:
        return serve_completed(epoch->driver->serve, request);
    case STORAGE_EXPORT:
        epoch->reads--;
        if (status != OK) note_failed_read(epoch, request->index);
        return history_completed(&node->history, request);
    case STORAGE_COMMIT:
        if (status == OK) journal_committed(epoch->driver->journal, request->token);
        break;
    case STORAGE_RETAIN:
        if (status == OK) note_pruned(epoch, request->index);
        break;
    case STORAGE_RESTORE:
    case STORAGE_KINDS:
        CHECK(false);
    }
    storage_request_free(request);
    return status;
}

static void on_storage(evutil_socket_t fd, short what, void *context)
{
    struct epoch *epoch = context;
    struct driver *driver = epoch->driver;
    struct storage_request *request;
    int taken = 0;

    (void)fd;
    (void)what;
    storage_client_drain_fd(epoch->client);
    while (!epoch->runtime->stopping && (request = storage_client_take(epoch->client)) != NULL) {
        const enum status status = take_answer(epoch, request);
        if (status == ERR_IO)
            runtime_stop(epoch->runtime, status, "a write to the data directory failed");
        if (status == ERR_CORRUPT)
            runtime_stop(epoch->runtime, status, "corrupt store, start with --rejoin");
        if (++taken == TAKE_MAX) {
            event_active(driver->storage_in, EV_READ, 0);
            break;
        }
    }
}

void answers_open(struct epoch *epoch)
{
    struct driver *driver = epoch->driver;

    CHECK(storage_client_open(&epoch->client, epoch->storage, STORAGE_REQUESTS) == OK);
    driver->storage_in = event_new(epoch->runtime->base, storage_client_fd(epoch->client),
                                   EV_READ | EV_PERSIST, on_storage, epoch);
    CHECK(driver->storage_in != NULL);
    event_add(driver->storage_in, NULL);
}
