#include "consensus/mesh/internal.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <unistd.h>

#include <event2/event.h>

#include "common/access/access.h"
#include "common/clock.h"
#include "common/log.h"

const char *mesh_address_text(char *ret, const struct sockaddr_storage *address)
{
    char host[INET6_ADDRSTRLEN] = "?";

    if (address->ss_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)address;
        (void)inet_ntop(AF_INET, &in->sin_addr, host, sizeof host);
        snprintf(ret, MESH_ADDRESS_BYTES, "%s:%u", host, ntohs(in->sin_port));
    } else if (address->ss_family == AF_INET6) {
        const struct sockaddr_in6 *in = (const struct sockaddr_in6 *)address;
        (void)inet_ntop(AF_INET6, &in->sin6_addr, host, sizeof host);
        snprintf(ret, MESH_ADDRESS_BYTES, "[%s]:%u", host, ntohs(in->sin6_port));
    } else {
        snprintf(ret, MESH_ADDRESS_BYTES, "(no address)");
    }
    return ret;
}

void mesh_accept_refused(struct mesh *mesh,
                         const struct mesh_connection *connection,
                         const char *reason)
{
    uint64_t now_us = clock_now_us();
    char text[MESH_ADDRESS_BYTES];

    mesh->strangers++;
    mesh->refused++;
    if (mesh->is_closing) return;
    if (mesh->strangers_logged_us != 0 &&
        now_us - mesh->strangers_logged_us < MESH_STRANGER_LOG_US) {
        return;
    }
    mesh->strangers_logged_us = now_us;
    log_warn("mesh: refused a %s connection from %s: %s (%llu since the last such line)",
             mesh_link_name(connection->kind), mesh_address_text(text, &connection->address),
             reason, (unsigned long long)mesh->strangers);
    mesh->strangers = 0;
}

void mesh_tune_socket(struct mesh *mesh, int fd)
{
    char *name = mesh->options.congestion;
    int one = 1;

    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (name[0] == '\0') return;
    if (setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name) + 1) == 0) return;
    log_warn("mesh: congestion control \"%s\": %s; ignoring it", name, strerror(errno));
    name[0] = '\0';
}

size_t mesh_most_crowding(const struct sockaddr_storage *const *addresses, size_t count)
{
    struct rate_address all[MESH_PENDING_MAX];
    size_t found = 0, most = 0;

    CHECK(count <= MESH_PENDING_MAX);
    for (size_t i = 0; i < count; i++)
        all[i] = rate_address_of((const struct sockaddr *)addresses[i]);
    for (size_t i = 0; i < count; i++) {
        size_t same = 0;

        for (size_t j = 0; j < count; j++)
            same += memcmp(&all[i], &all[j], sizeof all[i]) == 0;
        if (same > most) found = i;
        most = u64_max(most, same);
    }
    return found;
}

static void make_place(struct mesh *mesh)
{
    const struct sockaddr_storage *addresses[MESH_PENDING_MAX];
    struct mesh_connection *all[MESH_PENDING_MAX], *one;
    size_t count = 0;

    TAILQ_FOREACH(one, &mesh->pending, entry)
    {
        addresses[count] = &one->address;
        all[count++] = one;
    }
    CHECK(count == MESH_PENDING_MAX);
    mesh_connection_kill(all[mesh_most_crowding(addresses, count)],
                         "too many unauthenticated connections, most from this address");
}

void mesh_accept(struct mesh *mesh,
                 enum mesh_link kind,
                 int fd,
                 const struct sockaddr_storage *address)
{
    mesh_tune_socket(mesh, fd);
    if (mesh->pending_count == MESH_PENDING_MAX) make_place(mesh);

    struct mesh_connection *connection = mesh_connection_new(mesh, NULL, kind, fd, address);
    if (connection == NULL) return;
    TAILQ_INSERT_TAIL(&mesh->pending, connection, entry);
    mesh->pending_count++;
}

void mesh_accept_tick(struct mesh *mesh, uint64_t now_us)
{
    struct mesh_connection *connection = NULL;

    while ((connection = TAILQ_FIRST(&mesh->pending)) != NULL && now_us > connection->deadline_us) {
        mesh_connection_kill(connection, "it did not finish the handshake in time");
    }
}
