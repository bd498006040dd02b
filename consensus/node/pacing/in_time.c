/* What is timed by the next own header or votes: sealing where rounds are long (sealing.h), and the attestation that waits. */
#include "common/clock.h"
#include "consensus/node/internal.h"

static struct sealing_batches own_batches(const struct epoch *epoch)
{
    const struct worker_batches batches = worker_own_batches(epoch->worker);

    return (struct sealing_batches){.sealed = batches.sealed, .stored = batches.stored};
}

static void hold(struct epoch *epoch)
{
    api_post_hold(epoch->node->api, u64_minus(sealing_end_us(&epoch->sealing), clock_now_us()));
}

static void seal(struct epoch *epoch)
{
    evtimer_del(epoch->seal_timer);
    sealing_note_asked(&epoch->sealing, own_batches(epoch));
    worker_hurry(epoch->worker);
    api_post_seal(epoch->node->api);
}

static void on_seal_timer(evutil_socket_t fd, short what, void *epoch)
{
    (void)fd, (void)what;
    seal(epoch);
}

void in_time_plan(struct epoch *epoch)
{
    const uint64_t header_us =
        epoch == epoch->node->taker ? core_header_expected_us(epoch->core) : UINT64_MAX;

    if (sealing_is_overtaken(&epoch->sealing, header_us, clock_now_us())) {
        seal(epoch);
        hold(epoch);
    }
    if (sealing_plan(&epoch->sealing, own_batches(epoch), header_us,
                     tickets_accept_us(epoch->node->tickets))) {
        timer_arm(epoch->seal_timer, epoch->sealing.seal_us);
        worker_note_round(epoch->worker, header_us);
        hold(epoch);
    }
}

uint64_t in_time_batch_due_us(const struct epoch *epoch, uint64_t now_us)
{
    return sealing_batch_due_us(&epoch->sealing, own_batches(epoch), now_us);
}

/* ---- the attestation that waits --------------------------------------------------------------- */

static void send_parked(struct epoch *epoch)
{
    if (epoch->parked == NULL) return;
    evtimer_del(epoch->park_timer);
    mesh_broadcast(epoch->mesh, MESH_CONTROL, epoch->parked);
    buffer_unref(epoch->parked);
    epoch->parked = NULL;
}

static void on_park_timer(evutil_socket_t fd, short what, void *epoch)
{
    (void)fd, (void)what;
    send_parked(epoch);
}

static bool rounds_are_long(const struct epoch *epoch)
{
    return core_header_expected_us(epoch->core) != UINT64_MAX;
}

/* An attestation is made just before our votes. Where rounds are long it would come just before the lists that end one: to
 * send it, and there to check it and to write the certificate, would stand in the way of both. Where processors are short
 * it leaves with those votes: a message costs the same whatever is in it. */
static void park(struct epoch *epoch, struct buffer *frame)
{
    const uint64_t wait_us =
        rounds_are_long(epoch) ? 2 * SEALING_PATIENCE_US : node_stretched_beat_us(epoch->node) / 4;

    send_parked(epoch);
    epoch->parked = buffer_ref(frame);
    if (wait_us == 0)
        send_parked(epoch);
    else
        timer_arm(epoch->park_timer, clock_now_us() + wait_us);
}

void in_time_broadcast(struct epoch *epoch, struct buffer *frame)
{
    if (frame->data[BUFFER_BODY] == WIRE_ATTESTATION) {
        park(epoch, frame);
        return;
    }
    mesh_broadcast(epoch->mesh, MESH_CONTROL, frame);
    if (!rounds_are_long(epoch)) send_parked(epoch);
}

/* ---- life ------------------------------------------------------------------------------------ */

void in_time_open(struct epoch *epoch)
{
    epoch->seal_timer = evtimer_new(epoch->node->base, on_seal_timer, epoch);
    epoch->park_timer = evtimer_new(epoch->node->base, on_park_timer, epoch);
}

void in_time_close(struct epoch *epoch)
{
    timer_free(epoch->seal_timer);
    timer_free(epoch->park_timer);
    buffer_unref(epoch->parked);
    epoch->parked = NULL;
}
