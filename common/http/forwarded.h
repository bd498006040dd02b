/* Finds a request's client in X-Forwarded-For.
 *
 * Each proxy appends the address of its peer. The client is therefore the last address that is not a skipped proxy's, and
 * whatever precedes it is the client's own claim. An unreadable entry ends that search from the right too, and the request
 * then counts as that of the proxy which wrote it. */
#ifndef COMMON_HTTP_FORWARDED_H
#define COMMON_HTTP_FORWARDED_H

#include <netinet/in.h>

#include "common/access/access.h"

/* Begins zero-filled but for `guard`, for a request whose peer is a trusted proxy. */
struct forwarded {
    struct access_guard *guard;
    bool has_client;
    struct sockaddr_in6 client;
    bool has_unreadable;
    char unreadable[64];
    bool may_be_proxy;        /* `client` is in a trusted subnet, and follows another address */
    const char *other_header; /* that names the client and is not read; NULL: none */
};

/* For each header of the request, in order. */
void forwarded_add_header(struct forwarded *forwarded, const char *name, const char *value);

/* Logs, at most once a minute, that the client is not known. Any thread. */
void forwarded_warn(const struct forwarded *forwarded);

struct http_request;

enum forwarded_origin {
    FORWARDED_LOCAL,   /* a program on this machine */
    FORWARDED_RELAYED, /* the same, through a proxy */
    FORWARDED_REMOTE,
};

/* Where a request began, for what strangers may not do (server.c). A proxy on this machine is believed even if it is not a trusted
 * one, because its clients would otherwise count as local. */
enum forwarded_origin forwarded_find_origin(struct sockaddr_in6 *ret_client,
                                            const struct http_request *request);

bool forwarded_is_loopback(const struct in6_addr *address);

#endif
