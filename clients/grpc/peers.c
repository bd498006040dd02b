/* Gives the client's connections the congestion control of common/congestion.h. gRPC does not tell its descriptors, so they
 * are recognized by the address that a call has reached. Runs on the client's thread. */
#include <grpc/support/alloc.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "clients/grpc/internal.h"
#include "common/clock.h"
#include "common/congestion.h"

static struct client_peer *find_peer(struct client_peers *peers,
                                     const struct rate_address *host,
                                     uint16_t port)
{
    for (size_t i = 0; i < u64_min(peers->count, CLIENT_CHANNELS_MAX); i++) {
        struct client_peer *peer = &peers->items[i];

        if (peer->port == port && memcmp(&peer->host, host, sizeof *host) == 0) return peer;
    }
    return NULL;
}

static bool is_to_peer(void *context, int fd)
{
    struct sockaddr_storage address = {0};
    socklen_t len = sizeof address;
    const void *any = &address;

    if (getpeername(fd, (struct sockaddr *)&address, &len) != 0) return false;
    if (address.ss_family != AF_INET && address.ss_family != AF_INET6) return false;
    const struct rate_address host = rate_address_of(any);
    /* The port is at the same place for both families. */
    return find_peer(context, &host, ntohs(((const struct sockaddr_in *)any)->sin_port)) != NULL;
}

static void tend(struct client_peers *peers, uint64_t now_us)
{
    if (congestion_tend(is_to_peer, peers)) peers->has_distant = true;
    peers->tend_us = now_us + CONGESTION_REFRESH_US;
}

void client_peers_note(struct client_peers *peers, grpc_call *call)
{
    /* "ipv4:192.0.2.1:64011", or the channel's target if the call has reached nobody. */
    char *text = grpc_call_get_peer(call);
    const char *colon = strrchr(text, ':');

    if (strncmp(text, "ipv", 3) == 0 && colon != NULL) {
        const struct client_peer peer = {rate_address_parse(text),
                                         (uint16_t)strtoul(colon + 1, NULL, 10)};

        if (find_peer(peers, &peer.host, peer.port) == NULL) {
            peers->items[peers->count++ % CLIENT_CHANNELS_MAX] = peer;
            tend(peers, clock_now_us());
        }
    }
    gpr_free(text);
}

void client_peers_tick(struct client_peers *peers, uint64_t now_us)
{
    if (peers->has_distant && now_us >= peers->tend_us) tend(peers, now_us);
}
