#include "common/http/connections.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/http/waiting.h"

/* A sequencer has eight calls at once to its rollup node, and others to its batcher and to L1. */
#define IDLE_MAX 16u

/* In recent releases of libcurl, the handle owns the threads that look up names. Its cleanup would
 * block the loop until the resolver answers. An older libcurl ignores the option. */
struct connections *connections_new(uint32_t kept_max, int descriptor_min)
{
    enum { OPTION_QUICK_EXIT = CURLOPTTYPE_LONG + 21 }; /* CURLMOPT_QUICK_EXIT */
    struct connections *connections = malloc(sizeof *connections);

    CHECK(connections != NULL);
    *connections =
        (struct connections){.multi = curl_multi_init(), .descriptor_min = descriptor_min};
    CHECK(connections->multi != NULL);
    (void)curl_multi_setopt(connections->multi, (CURLMoption)OPTION_QUICK_EXIT, 1L);
    (void)curl_multi_setopt(connections->multi, CURLMOPT_MAXCONNECTS, (long)kept_max);
    return connections;
}

void connections_free(struct connections *connections)
{
    if (connections == NULL) return;
    curl_multi_cleanup(connections->multi);
    free(connections->sockets);
    free(connections);
}

/* ---- sockets --------------------------------------------------------------------------------- */

static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct connections *connections = context;
    const int fd = waiting_move_descriptor(
        socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol),
        connections->descriptor_min);

    (void)purpose;
    if (fd < 0) return CURL_SOCKET_BAD;
    if (connections->count == connections->capacity) {
        connections->capacity = 2 * connections->capacity + 1;
        connections->sockets =
            reallocarray(connections->sockets, connections->capacity, sizeof(struct pollfd));
        CHECK(connections->sockets != NULL);
    }
    connections->sockets[connections->count++] = (struct pollfd){.fd = fd, .events = POLLRDHUP};
    return fd;
}

static int close_socket(void *context, curl_socket_t fd)
{
    struct connections *connections = context;

    for (size_t i = 0; i < connections->count; i++)
        if (connections->sockets[i].fd == fd)
            connections->sockets[i] = connections->sockets[--connections->count];
    return close(fd);
}

void connections_attach(struct connections *connections, CURL *easy)
{
    CHECK(curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK);
    CHECK(curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, connections) == CURLE_OK);
    CHECK(curl_easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, close_socket) == CURLE_OK);
    CHECK(curl_easy_setopt(easy, CURLOPT_CLOSESOCKETDATA, connections) == CURLE_OK);
}

bool connections_have_ended(struct connections *connections)
{
    return connections->count > 0 && poll(connections->sockets, connections->count, 0) != 0;
}

/* ---- between calls --------------------------------------------------------------------------- */

/* The oldest first. */
static struct {
    pthread_mutex_t lock;
    pid_t owner;
    size_t count;
    struct {
        struct url url;
        struct connections *connections;
    } items[IDLE_MAX];
} idle = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* A forked process forgets its parent's connections, or the two would read each other's replies. It does not clean them up,
 * because that would end the parent's TLS sessions. */
static void idle_lock(void)
{
    const pid_t self = getpid();

    CHECK(pthread_mutex_lock(&idle.lock) == 0);
    if (idle.owner != self) idle.count = 0;
    idle.owner = self;
}

static struct connections *idle_remove(size_t at)
{
    struct connections *connections = idle.items[at].connections;

    idle.count--;
    memmove(idle.items + at, idle.items + at + 1, (idle.count - at) * sizeof idle.items[0]);
    return connections;
}

/* libcurl itself checks that the connection has the call's TLS settings. */
struct connections *connections_take(const struct url *url)
{
    struct connections *connections = NULL;

    idle_lock();
    for (size_t i = idle.count; i > 0 && connections == NULL; i--) {
        const struct url *kept = &idle.items[i - 1].url;
        if (kept->port == url->port && strcmp(kept->host, url->host) == 0)
            connections = idle_remove(i - 1);
    }
    CHECK(pthread_mutex_unlock(&idle.lock) == 0);
    return connections != NULL ? connections : connections_new(1, 0);
}

void connections_keep(struct connections *connections, const struct url *url)
{
    curl_multi_setopt(connections->multi, CURLMOPT_SOCKETFUNCTION, NULL);
    idle_lock();
    struct connections *oldest = idle.count == IDLE_MAX ? idle_remove(0) : NULL;
    idle.items[idle.count].url = *url;
    idle.items[idle.count++].connections = connections;
    CHECK(pthread_mutex_unlock(&idle.lock) == 0);
    connections_free(oldest);
}
