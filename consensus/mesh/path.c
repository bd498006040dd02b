/* Keeps a link's congestion control suited to its distance, and counts what TCP loses on it. */
#include "consensus/mesh/internal.h"

#include "common/log.h"

static void tend_congestion(struct mesh_connection *connection, uint64_t now_us)
{
    const int fd = connection->stream.fd;

    if (now_us < connection->refresh_us) return;
    if (congestion_refresh(fd))
        connection->refresh_us = now_us + CONGESTION_REFRESH_US;
    else if (connection->mesh->options.congestion[0] == '\0')
        (void)congestion_settle(fd);
}

static void count_packets(struct mesh_path_status *path,
                          const struct congestion_state *before,
                          const struct congestion_state *now)
{
    const uint32_t sent = now->sent - before->sent;
    const uint32_t retransmitted = now->retransmitted - before->retransmitted;
    const uint32_t needless = now->needless - before->needless;

    path->packets += sent;
    path->retransmissions += retransmitted;
    path->recent_packets += sent;
    path->recent_lost = u64_minus(path->recent_lost + retransmitted, needless);
}

void mesh_path_tick(struct mesh_connection *connection, uint64_t now_us)
{
    struct mesh_slot *slot = connection->slot;
    struct mesh_path_status *path = &slot->status.path;

    CHECK(connection->state == MESH_UP);
    tend_congestion(connection, now_us);
    if (now_us >= slot->halving_us) {
        slot->halving_us = now_us + MESH_RECENT_US;
        path->recent_packets /= 2;
        path->recent_lost /= 2;
    }
    const struct congestion_state tcp = congestion_inspect(connection->stream.fd);

    count_packets(path, &connection->tcp, &tcp);
    memcpy(path->congestion, tcp.algorithm, sizeof path->congestion);
    path->is_distant = tcp.is_far;
    if (tcp.blocked_bytes > 0 && connection->tcp.blocked_bytes == 0 && !connection->mesh->is_past)
        log_warn("mesh: %s %s: packets of up to %u bytes are lost while others arrive; is the "
                 "path's MTU "
                 "too small? Lower the interface's MTU, or set net.ipv4.tcp_mtu_probing=1",
                 slot->name, mesh_link_name(slot->kind), tcp.blocked_bytes);
    connection->tcp = tcp;
}

struct congestion_state mesh_inspect(const struct mesh *mesh, authority_t peer, enum mesh_link link)
{
    const struct mesh_connection *connection = mesh_slot_at(mesh, peer, link)->current;

    return connection == NULL ? (struct congestion_state){0}
                              : congestion_inspect(connection->stream.fd);
}
