/* Opens an epoch's mesh, and gives each frame to the part that handles its kind. */
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/driver/internal.h"

static void on_frame(void *context,
                     authority_t peer,
                     enum mesh_link link,
                     struct buffer *frame,
                     const uint8_t *body,
                     size_t len)
{
    struct epoch *epoch = context;
    struct node *node = epoch->driver->node;

    if (epoch->runtime->stopping) return;
    if (migrator_take_frame(node->history.migrator, epoch, peer, link, (struct bytes){body, len}))
        return;
    if (link == MESH_BULK && body[0] == WIRE_NO_BATCH)
        worker_no_batch(epoch->worker, peer, body, len);
    if (body[0] == WIRE_WANT_HISTORY || body[0] == WIRE_HISTORY || body[0] == WIRE_NO_HISTORY) {
        transfer_receive(node->history.transfer, epoch, peer, link, (struct bytes){body, len});
    } else if (link == MESH_BULK && body[0] != WIRE_NO_BATCH) {
        worker_frame(epoch->worker, peer, frame, body, len);
    } else if (body[0] == WIRE_MOTION) {
        if (motions_receive(node->motions, epoch, peer, (struct bytes){body + 1, len - 1}))
            epoch_feed(epoch, &(struct core_event){.kind = CORE_EVENT_TIMER});
    } else if (body[0] == WIRE_BALLOT) {
        elector_receive(node->elector, epoch, peer, (struct bytes){body + 1, len - 1});
    } else if (body[0] == WIRE_WARNING) {
        elector_receive_warning(node->elector, epoch, peer, (struct bytes){body + 1, len - 1});
    } else if (body[0] == WIRE_ABOUT) {
        rules_compare(epoch, peer, (struct bytes){body + 1, len - 1});
    } else if (body[0] == WIRE_WANT_EXECUTED || body[0] == WIRE_EXECUTED) {
        carry_receive(epoch, peer, (struct bytes){body, len});
    } else {
        epoch_feed_message(epoch, peer, (struct bytes){body, len});
    }
}

static void on_link(struct epoch *epoch, authority_t peer, enum mesh_link link, bool up)
{
    struct node *node = epoch->driver->node;
    struct core_event event = {.kind = up ? CORE_EVENT_PEER_UP : CORE_EVENT_PEER_DOWN,
                               .peer = peer};
    if (up && link == MESH_CONTROL) rules_tell(epoch, peer);
    if (up && migrator_link_up(node->history.migrator, epoch, peer, link))
        transfer_retry(node->history.transfer);
    if (link != MESH_CONTROL) return;
    if (up) motions_tell(node->motions, epoch, peer);
    epoch_feed(epoch, &event);
}

static void on_up(void *context, authority_t peer, enum mesh_link link)
{
    on_link(context, peer, link, true);
}

static void on_down(void *context, authority_t peer, enum mesh_link link)
{
    on_link(context, peer, link, false);
}

static void place_peers(struct mesh_peer_options *peers, const struct epoch *epoch)
{
    for (uint32_t i = 0; i < epoch->file.committee.count; i++) {
        const struct authority_entry *entry = &epoch->file.entries[i];
        const struct address *addresses[MESH_LINKS] = {&entry->primary, &entry->worker};

        peers[i].name = entry->name;
        peers[i].delay_us = epoch->runtime->options.delays_us[i];
        /* A number is an address now, a name whenever the peer is dialled. */
        for (uint32_t link = 0; link < MESH_LINKS; link++)
            if (address_of_number(&peers[i].address[link], addresses[link]) != OK)
                peers[i].place[link] = *addresses[link];
    }
}

enum status links_open(struct epoch *epoch, char *ret_error)
{
    struct mesh_peer_options *peers = calloc(AUTHORITIES_MAX, sizeof *peers);
    struct mesh_options options = epoch->runtime->options.mesh;

    CHECK(peers != NULL);
    place_peers(peers, epoch);
    options.peers = peers;
    options.base = epoch->runtime->base;
    options.committee = old_keys_open(epoch);
    options.self = epoch->seat.self;
    options.lanes = committee_file_lanes(&epoch->file);
    memcpy(options.network_seed, epoch->seat.network_seed, sizeof options.network_seed);
    options.knocks = epoch->begin != NULL;
    options.is_behind_gate = true;
    options.on_frame = on_frame;
    options.on_up = on_up;
    options.on_down = on_down;
    options.context = epoch;
    const enum status status = mesh_open(&epoch->mesh, &options, ret_error, NODE_ERROR_BYTES);
    free(peers);
    return status;
}

static struct throttle_link look_at_link(const struct mesh *mesh, authority_t peer)
{
    struct mesh_peer_status status;

    mesh_get_peer(&status, mesh, peer);
    const struct mesh_link_status *bulk = &status.links[MESH_BULK];
    if (!bulk->up || !bulk->path.is_distant || congestion_is_bbr(bulk->path.congestion))
        return (struct throttle_link){0};
    const struct congestion_state tcp = mesh_inspect(mesh, peer, MESH_BULK);
    return (struct throttle_link){.lacks_bbr = true,
                                  .retransmissions = tcp.retransmitted,
                                  .rate = tcp.rate,
                                  .unsent_bytes = bulk->queued_bytes + tcp.unsent_bytes};
}

uint64_t links_throttle(struct epoch *epoch)
{
    struct driver *driver = epoch->driver;
    struct throttle_link links[AUTHORITIES_MAX];

    if (epoch->mesh == NULL) return 0;
    for (authority_t peer = 0; peer < epoch->file.committee.count; peer++)
        links[peer] = look_at_link(epoch->mesh, peer);
    const uint64_t rate = throttle_judge(&driver->journal->pacer.throttle, &epoch->file.committee,
                                         links, clock_now_us());
    if (rate > 0 && !driver->is_throttled)
        log_warn("node: distant links without BBR lose packets, so submissions above what they "
                 "carry are refused; "
                 "run modprobe tcp_bbr");
    driver->is_throttled = rate > 0;
    return rate;
}
