/* A multi handle of libcurl, which keeps the connections of its ended transfers, and the handles that wait for a later call. */
#ifndef COMMON_HTTP_CONNECTIONS_H
#define COMMON_HTTP_CONNECTIONS_H

#include <curl/curl.h>
#include <poll.h>

#include "common/config/config.h"

struct connections {
    CURLM *multi;
    int descriptor_min; /* as in http_group_new */
    struct pollfd *sockets;
    size_t count, capacity;
};

/* `kept_max` is the most connections that stay open. Never NULL. */
struct connections *connections_new(uint32_t kept_max, int descriptor_min);
void connections_free(struct connections *connections); /* NULL is fine */

/* Before a transfer is added to the handle. */
void connections_attach(struct connections *connections, CURL *easy);

/* True if a server has closed one. Before release 8, libcurl takes a TLS connection with an unread closing alert for a live one. */
bool connections_have_ended(struct connections *connections);

/* For one call at a time, on any thread: those that the last call to this server has left, or new ones. */
struct connections *connections_take(const struct url *url);
void connections_keep(struct connections *connections, const struct url *url);

#endif
