/* A server with one port. It matches the calls that arrive with the product's requests for calls. */
#include <arpa/inet.h>
#include <grpc/grpc_security.h>
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#endif
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/system/links/grpc/internal.h"

/* One grpc_server_request_call. */
struct request {
    STAILQ_ENTRY(request) entry;
    grpc_call **call;
    grpc_call_details *details;
    grpc_metadata_array *metadata;
    struct batch *batch;
};

/* gRPC's declaration is no prototype. */
grpc_server_credentials *grpc_insecure_server_credentials_create(void);
grpc_server_credentials *grpc_insecure_server_credentials_create(void)
{
    return NULL;
}

void grpc_server_credentials_release(grpc_server_credentials *creds)
{
    (void)creds;
}

void grpc_call_details_init(grpc_call_details *details)
{
    *details = (grpc_call_details){0};
}

void grpc_call_details_destroy(grpc_call_details *details)
{
    (void)details;
}

grpc_server *grpc_server_create(const grpc_channel_args *args, void *reserved)
{
    grpc_server *server = calloc(1, sizeof *server);

    (void)args, (void)reserved;
    CHECK(server != NULL);
    server->listener = -1;
    STAILQ_INIT(&server->requests);
    STAILQ_INIT(&server->backlog);
    return server;
}

void grpc_server_register_completion_queue(grpc_server *server,
                                           grpc_completion_queue *cq,
                                           void *reserved)
{
    (void)reserved;
    server->queue = cq;
}

int grpc_server_add_http2_port(grpc_server *server,
                               const char *addr,
                               grpc_server_credentials *creds)
{
    struct address address;
    struct error_line unused;
    struct sockaddr_in bound;
    socklen_t len = sizeof bound;

    server->credentials = creds;
    if (address_parse(&address, addr) != OK ||
        address_listen(&server->listener, &address, &unused) != OK)
        return 0;
    CHECK(getsockname(server->listener, (struct sockaddr *)&bound, &len) == 0);
    return ntohs(bound.sin_port);
}

void grpc_server_start(grpc_server *server)
{
    LIST_INSERT_HEAD(&server->queue->servers, server, entry);
}

/* ---- calls ----------------------------------------------------------------------------------- */

void server_accept(grpc_server *server)
{
    struct sockaddr_in peer;
    socklen_t len = sizeof peer;
    char host[INET_ADDRSTRLEN];
    struct link_socket link;
    const int fd = accept4(server->listener, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK);

    if (fd < 0) return;
    link_socket_open(&link, fd);
    struct connection *connection = connection_new(server->queue, &link);
    connection->server = server;
    if (server->credentials != NULL) tls_send_certificate(connection, server->credentials);
    (void)snprintf(connection->peer, sizeof connection->peer, "ipv4:%s:%u",
                   inet_ntop(AF_INET, &peer.sin_addr, host, sizeof host), ntohs(peer.sin_port));
}

/* `call` is NULL after the shutdown. */
static void answer_request(grpc_server *server, grpc_call *call)
{
    struct request *request = STAILQ_FIRST(&server->requests);

    STAILQ_REMOVE_HEAD(&server->requests, entry);
    *request->call = call;
    if (call != NULL) request->details->method = metadata_decode(request->metadata, call->initial);
    batch_advance(request->batch, server->queue, call != NULL);
    free(request);
}

static grpc_call *next_in_backlog(grpc_server *server)
{
    grpc_call *call = STAILQ_FIRST(&server->backlog);

    STAILQ_REMOVE_HEAD(&server->backlog, backlog_entry);
    return call;
}

static void match(grpc_server *server)
{
    const bool is_open = server->listener >= 0;

    while (!STAILQ_EMPTY(&server->requests) && (!is_open || !STAILQ_EMPTY(&server->backlog)))
        answer_request(server, is_open ? next_in_backlog(server) : NULL);
    while (!is_open && !STAILQ_EMPTY(&server->backlog)) {
        grpc_call *call = next_in_backlog(server);

        (void)grpc_call_cancel_with_status(call, GRPC_STATUS_UNAVAILABLE, "Server Shutdown", NULL);
        grpc_call_unref(call);
    }
}

void server_take_call(struct connection *connection, uint32_t id, grpc_slice metadata)
{
    grpc_server *server = connection->server;
    grpc_call *call = call_new(server->queue, connection, id);

    call->server = server;
    call->initial = metadata;
    memcpy(call->peer, connection->peer, sizeof call->peer);
    server->calls_count++;
    STAILQ_INSERT_TAIL(&server->backlog, call, backlog_entry);
    match(server);
}

grpc_call_error grpc_server_request_call(grpc_server *server,
                                         grpc_call **call,
                                         grpc_call_details *details,
                                         grpc_metadata_array *metadata,
                                         grpc_completion_queue *cq_bound_to_call,
                                         grpc_completion_queue *cq_for_notification,
                                         void *tag)
{
    struct request *request = malloc(sizeof *request);

    CHECK(request != NULL && cq_bound_to_call == server->queue &&
          cq_for_notification == server->queue);
    *request = (struct request){
        .call = call, .details = details, .metadata = metadata, .batch = batch_new(tag, 1)};
    STAILQ_INSERT_TAIL(&server->requests, request, entry);
    match(server);
    return GRPC_CALL_OK;
}

/* ---- shutdown -------------------------------------------------------------------------------- */

static void notify_if_down(grpc_server *server)
{
    if (server->shutdown == NULL || server->calls_count > 0) return;
    batch_advance(server->shutdown, server->queue, true);
    server->shutdown = NULL;
}

void server_forget_call(grpc_server *server)
{
    server->calls_count--;
    notify_if_down(server);
}

void grpc_server_shutdown_and_notify(grpc_server *server, grpc_completion_queue *cq, void *tag)
{
    CHECK(cq == server->queue);
    LIST_REMOVE(server, entry);
    (void)close(server->listener);
    server->listener = -1;
    server->shutdown = batch_new(tag, 1);
    match(server);
    notify_if_down(server);
}

void grpc_server_cancel_all_calls(grpc_server *server)
{
    for (struct connection *one = LIST_FIRST(&server->queue->connections), *next; one != NULL;
         one = next) {
        next = LIST_NEXT(one, entry);
        if (one->server == server) connection_close(one, "Cancelling all calls");
    }
}

void grpc_server_destroy(grpc_server *server)
{
    CHECK(server->listener < 0 && server->calls_count == 0);
    grpc_server_cancel_all_calls(server);
    free(server->credentials);
    free(server);
}
