#include "common/clock.h"
#include "common/log.h"
#include "consensus/core/core.h"
#include "consensus/node/internal.h"

void epoch_send(struct epoch *epoch, const struct core_action *action, struct buffer *frame)
{
    if (action->kind == CORE_ACTION_SEND)
        (void)mesh_send(epoch->mesh, action->peer, MESH_CONTROL, frame);
    else
        in_time_broadcast(epoch, frame);
}

static void perform_send(struct epoch *epoch, const struct core_action *action)
{
    struct buffer *frame = buffer_frame(action->message);
    epoch_send(epoch, action, frame);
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
    struct preblock_record record;

    CHECK(preblock_record_open(&record, action->record) == OK);
    CHECK(record.header.index == action->index);
    epoch->node->tempo.transactions += record.header.transactions;
    epoch->node->tempo.share_bytes += record.header.bytes / epoch->file.committee.count;
    backlog_add(epoch->node, &record.header);
    worker_delivered(epoch->worker, &record);
    if (epoch->next == NULL)
        preblock_latency_made(&epoch->node->preblocks, action->index, clock_now_us());
    CHECK(action->index == epoch->made + 1);
    if (preblock_is_handover(&record.header)) epoch->last = action->index;
    epoch->made = action->index;
    hush_note_preblock(&epoch->hush, record.header.round, node_stretched_beat_us(epoch->node),
                       clock_now_us());
    history_post_tip(epoch->node);
}

/* The keys of an epoch that has ended may be anybody's by now. */
static void perform_alarm(struct epoch *epoch, const char *reason)
{
    if (epoch->end == NULL) node_stop(epoch->node, ERR_CONFLICT, reason);
    epoch->alarm = reason;
    epochs_wake(epoch->node);
}

void epoch_perform(struct epoch *epoch, const struct core_action *action)
{
    switch (action->kind) {
    case CORE_ACTION_PERSIST:
    case CORE_ACTION_ERASE:
    case CORE_ACTION_ERASE_BELOW:
        CHECK(false); /* epoch_feed puts these into the batch */
    case CORE_ACTION_SEND:
    case CORE_ACTION_BROADCAST:
        perform_send(epoch, action);
        break;
    case CORE_ACTION_SERVE_CERTIFICATES:
    case CORE_ACTION_SERVE_RANGE:
    case CORE_ACTION_SERVE_PROOF:
    case CORE_ACTION_SERVE_RECORDS:
        serve_begin(epoch->serve, action);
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
        if (epoch->next == NULL)
            preblock_latency_certified(&epoch->node->preblocks, action->index, clock_now_us());
        epoch->certified = u64_max(epoch->certified, action->index);
        backfill_note_certified(epoch->backfill, action->index);
        history_post_tip(epoch->node);
        if (epoch->certified == epoch->last) epochs_wake(epoch->node);
        break;
    case CORE_ACTION_READY:
        epoch->ready = true;
        epochs_wake(epoch->node);
        break;
    case CORE_ACTION_RESTART:
        epoch->node->restarts = true;
        node_stop(epoch->node, OK,
                  "the store begins with a checkpoint now, starting again from it");
        break;
    case CORE_ACTION_SIGN:
        signing_ask(epoch, action->message);
        break;
    case CORE_ACTION_CUT_PEER:
        mesh_cut(epoch->mesh, action->peer, MESH_CONTROL, action->reason);
        break;
    case CORE_ACTION_ALARM:
        perform_alarm(epoch, action->reason);
        break;
    }
}
