#include "common/clock.h"
#include "common/config/alarm_file.h"
#include "consensus/core/core.h"
#include "consensus/node/driver/internal.h"

static void perform_send(struct epoch *epoch, const struct core_action *action)
{
    struct buffer *frame = buffer_frame(action->message);

    if (action->kind == CORE_ACTION_SEND)
        (void)mesh_send(epoch->mesh, action->peer, MESH_CONTROL, frame);
    else
        mesh_broadcast(epoch->mesh, MESH_CONTROL, frame);
    buffer_unref(frame);
}

static void perform_acknowledge(struct epoch *epoch, const struct core_action *action)
{
    uint8_t memory[64];
    struct writer writer = writer_make(memory, sizeof memory);
    struct buffer *frame;

    writer_u8(&writer, WIRE_BATCH_ACK);
    writer_copy(&writer, action->digest.bytes, sizeof action->digest.bytes);
    frame = buffer_frame(writer_view(&writer));
    (void)mesh_send(epoch->mesh, action->peer, MESH_CONTROL, frame);
    buffer_unref(frame);
}

static void perform_deliver(struct epoch *epoch, const struct core_action *action)
{
    struct node *node = epoch->driver->node;
    const namespace_t ns = tagged_namespace(action->index);
    struct epoch_preblocks *chain = &epoch->preblocks[ns];
    struct preblock_record record;

    CHECK(preblock_record_open(&record, action->record) == OK);
    CHECK(preblock_tagged_index(&record.header) == action->index);
    backlog_add(&node->rollups.backlogs[ns], &record.header);
    quotas_add(&node->quotas, &record);
    worker_delivered(epoch->worker, &record);
    if (epoch->next == NULL && ns == 0)
        preblock_latency_made(&node->drivers.preblocks, action->index, clock_now_us());
    CHECK(action->index == chain->made + 1);
    if (preblock_is_handover(&record.header)) chain->last = action->index;
    chain->made = action->index;
    history_post_chain(&node->history, ns);
}

static void perform_certify(struct epoch *epoch, const struct core_action *action)
{
    struct node *node = epoch->driver->node;
    const namespace_t ns = tagged_namespace(action->index);
    struct epoch_preblocks *chain = &epoch->preblocks[ns];

    if (epoch->next == NULL && ns == 0)
        preblock_latency_certified(&node->drivers.preblocks, action->index, clock_now_us());
    chain->certified = u64_max(chain->certified, action->index);
    history_post_chain(&node->history, ns);
    if (chain->certified == chain->last) runtime_wake(epoch->runtime);
}

static void on_signed(void *epoch, struct core_event *event)
{
    epoch_feed(epoch, event);
}

/* The key of an epoch that has ended may have been deleted. */
static void on_signer_failure(void *context, enum status status, const char *why)
{
    struct epoch *epoch = context;

    if (status != ERR_NOT_FOUND || epoch->end == NULL) runtime_stop(epoch->runtime, status, why);
}

static void perform_sign(struct epoch *epoch, struct bytes message)
{
    struct driver *driver = epoch->driver;
    const struct signer_line_options options = {
        .base = epoch->runtime->base,
        .path = epoch->runtime->options.keyring.signer,
        .timeout_us = epoch->runtime->options.keyring.signer_timeout_us,
        .core = epoch->core,
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .on_answer = on_signed,
        .on_failure = on_signer_failure,
        .context = epoch,
    };

    if (driver->signer == NULL) driver->signer = signer_line_open(&options);
    signer_line_ask(driver->signer, message);
}

/* The keys of an epoch that has ended may be anybody's by now. */
static void perform_alarm(struct epoch *epoch, const char *reason)
{
    if (epoch->end == NULL) {
        alarm_file_write(epoch->runtime->options.data_directory, epoch->number, reason);
        runtime_stop(epoch->runtime, ERR_CONFLICT, reason);
    }
    epoch->alarm = reason;
    runtime_wake(epoch->runtime);
}

void epoch_perform(struct epoch *epoch, const struct core_action *action)
{
    switch (action->kind) {
    case CORE_ACTION_PERSIST:
    case CORE_ACTION_ERASE:
    case CORE_ACTION_ERASE_BELOW:
        CHECK(false); /* the journal puts these into the batch */
    case CORE_ACTION_SEND:
    case CORE_ACTION_BROADCAST:
        perform_send(epoch, action);
        break;
    case CORE_ACTION_SERVE_CERTIFICATES:
    case CORE_ACTION_SERVE_RANGE:
    case CORE_ACTION_SERVE_PROOF:
    case CORE_ACTION_SERVE_RECORDS:
        serve_begin(epoch->driver->serve, action);
        break;
    case CORE_ACTION_LOOK_UP_BATCH:
        worker_look_up(epoch->worker, &action->digest);
        break;
    case CORE_ACTION_FETCH_BATCH:
        worker_fetch(epoch->worker, action->peer, &action->digest);
        break;
    case CORE_ACTION_ACKNOWLEDGE_BATCH:
        perform_acknowledge(epoch, action);
        break;
    case CORE_ACTION_BATCH_CERTIFIED:
        worker_certified(epoch->worker, &action->digest);
        break;
    case CORE_ACTION_BATCH_DROPPED:
        worker_dropped(epoch->worker, &action->digest);
        break;
    case CORE_ACTION_DELIVER:
        perform_deliver(epoch, action);
        break;
    case CORE_ACTION_CERTIFY:
        perform_certify(epoch, action);
        break;
    case CORE_ACTION_READY:
        epoch->ready = true;
        runtime_wake(epoch->runtime);
        break;
    case CORE_ACTION_RESTART:
        epoch->runtime->restarts = true;
        runtime_stop(epoch->runtime, OK,
                     "the store begins with a checkpoint now, starting again from it");
        break;
    case CORE_ACTION_SIGN:
        perform_sign(epoch, action->message);
        break;
    case CORE_ACTION_CUT_PEER:
        mesh_cut(epoch->mesh, action->peer, MESH_CONTROL, action->reason);
        break;
    case CORE_ACTION_ALARM:
        perform_alarm(epoch, action->reason);
        break;
    }
}
