#include "tests/sim/short_links.h"

#include <stdlib.h>

#include "consensus/core/short_refs.h"
#include "tests/sim/world.h"

struct short_member {
    struct short_refs refs;
    uint64_t life;                       /* of the process that `refs` belongs to, from 1 */
    uint64_t connections[SIM_NODES_MAX]; /* that its links belong to, from 1 */
};

/* The codec of a member, after what restarts and reconnections have made it forget. */
static struct short_refs *refs_of(struct world *world, authority_t self, authority_t peer)
{
    struct short_links *links = &world->short_links;
    const uint64_t life = (uint64_t)world->nodes[self].life + 1;
    const uint64_t connection = (uint64_t)world->network.links[self][peer].seen + 1;

    if (links->members == NULL)
        links->members = calloc(world->options.nodes, sizeof *links->members);
    CHECK(links->members != NULL);
    struct short_member *member = &links->members[self];
    if (member->life != life) {
        short_refs_init(&member->refs, world->options.nodes, self,
                        (uint32_t)sim_options_lanes(&world->options));
        memset(member->connections, 0, sizeof member->connections);
        member->life = life;
    }
    if (member->connections[peer] != connection) {
        short_refs_reset(&member->refs, peer);
        if (!world->nodes[peer].byzantine) short_refs_support(&member->refs, peer);
        member->connections[peer] = connection;
    }
    return &member->refs;
}

struct packet *short_links_send(struct world *world,
                                authority_t from,
                                authority_t to,
                                struct packet *packet)
{
    struct short_links *links = &world->short_links;

    if (!world->options.short_links || world->nodes[from].byzantine || packet == links->reply)
        return packet_ref(packet);
    const struct bytes body =
        short_refs_send(refs_of(world, from, to), to, (struct bytes){packet->data, packet->len});
    if (body.data == packet->data) return packet_ref(packet);

    struct packet *shortened = packet_new(body.data, body.len);
    shortened->fingerprint = packet->fingerprint; /* for the receiver's comparison */
    links->shortened++;
    links->saved_bytes += packet->len - body.len;
    return shortened;
}

void short_links_receive(struct world *world, const struct sim_event *event)
{
    struct short_links *links = &world->short_links;
    struct sim_event full = *event;

    if (!network_accepts(world, event)) return;
    const struct short_refs_received received =
        short_refs_receive(refs_of(world, event->node, event->peer), event->peer,
                           (struct bytes){event->packet->data, event->packet->len});
    const bool is_honest = !world->nodes[event->peer].byzantine;
    const bool is_short = is_honest && event->packet->data[0] == WIRE_SHORT;

    if (received.reply.len > 0) {
        struct packet *reply = packet_new(received.reply.data, received.reply.len);

        links->reply = reply;
        network_send(world, event->node, event->peer, reply, false);
        links->reply = NULL;
        packet_unref(reply);
    }
    links->missed += is_short && received.message.len == 0;
    if (received.message.len == 0) return;
    full.packet = !is_short && received.message.data == event->packet->data
                      ? packet_ref(event->packet)
                      : packet_new(received.message.data, received.message.len);
    if (is_short && full.packet->fingerprint != event->packet->fingerprint)
        world_fail(world, FAILURE_SAFETY, "node %u expanded a message that node %u did not send",
                   event->node, event->peer);
    node_handle(&world->nodes[event->node], &full);
    packet_unref(full.packet);
}

void short_links_close(struct short_links *links)
{
    free(links->members);
    links->members = NULL;
}
