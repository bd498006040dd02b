/* Around the moment of the next own header, where rounds are long: the timers for sealing.h, and attestations that wait. */
#include "consensus/node/internal.h"

static void hold(struct epoch *epoch)
{
    api_post_hold(epoch->node->api, u64_minus(sealing_end_us(&epoch->sealing), node_now_us()));
}

static void seal(struct epoch *epoch)
{
    evtimer_del(epoch->seal_timer);
    sealing_note_asked(&epoch->sealing, worker_own_batches(epoch->worker));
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

    if (sealing_is_overtaken(&epoch->sealing, header_us, node_now_us())) {
        seal(epoch);
        hold(epoch);
    }
    if (sealing_plan(&epoch->sealing, worker_own_batches(epoch->worker), header_us,
                     tickets_accept_us(epoch->node->tickets))) {
        node_arm(epoch->seal_timer, epoch->sealing.seal_us);
        hold(epoch);
    }
}

uint64_t in_time_batch_due_us(const struct epoch *epoch, uint64_t now_us)
{
    return sealing_batch_due_us(&epoch->sealing, worker_own_batches(epoch->worker), now_us);
}

/* ---- attestations that wait for the header --------------------------------------------------- */

void in_time_unpark(struct epoch *epoch, authority_t peer)
{
    const struct parked parked = epoch->parked[peer];

    if (parked.frame == NULL) return;
    epoch->parked[peer].frame = NULL;
    epoch_feed_message(epoch, peer, parked.message);
    buffer_unref(parked.frame);
}

static void on_park_timer(evutil_socket_t fd, short what, void *context)
{
    struct epoch *epoch = context;

    (void)fd, (void)what;
    for (authority_t peer = 0; peer < epoch->file.committee.count; peer++)
        in_time_unpark(epoch, peer);
}

/* They come just before the lists that end a round. Their checks, and the synced write of the certificate, would stand
 * between those and the next header; so the newest of each peer waits until that should have left. */
void in_time_take_attestation(struct epoch *epoch,
                              authority_t peer,
                              struct buffer *frame,
                              struct bytes message)
{
    in_time_unpark(epoch, peer);
    if (!sealing_is_header_near(&epoch->sealing, node_now_us())) {
        epoch_feed_message(epoch, peer, message);
        return;
    }
    epoch->parked[peer] = (struct parked){buffer_ref(frame), message};
    if (!evtimer_pending(epoch->park_timer, NULL))
        node_arm(epoch->park_timer, sealing_end_us(&epoch->sealing));
}

/* ---- life ------------------------------------------------------------------------------------ */

void in_time_open(struct epoch *epoch)
{
    epoch->seal_timer = evtimer_new(epoch->node->base, on_seal_timer, epoch);
    epoch->park_timer = evtimer_new(epoch->node->base, on_park_timer, epoch);
}

void in_time_close(struct epoch *epoch)
{
    node_free_event(epoch->seal_timer);
    node_free_event(epoch->park_timer);
    for (authority_t peer = 0; peer < AUTHORITIES_MAX; peer++) {
        buffer_unref(epoch->parked[peer].frame);
        epoch->parked[peer].frame = NULL;
    }
}
