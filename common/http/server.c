#include <ctype.h>
#include <event2/event.h>
#include <fnmatch.h>
#include <gnutls/abstract.h>
#include <microhttpd.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "common/clock.h"
#include "common/http/exchange.h"
#include "common/http/forwarded.h"
#include "common/mailbox.h"

#define SILENCE_S_DEFAULT 30u
#define DISCARDED_MAX     (1u << 20)

/* Every connection may have a body of this size, which any wallet call fits. Larger ones need a place in `uploads`. */
#define SMALL_BODY_BYTES_MAX 4096u

/* GnuTLS's defaults include TLS 1.0 and 1.1. */
#define TLS_PRIORITIES         "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

#define INFO(connection, what) MHD_get_connection_info(connection, MHD_CONNECTION_INFO_##what)
static struct waiting *client_of(struct MHD_Connection *connection)
{
    return INFO(connection, SOCKET_CONTEXT)->socket_context;
}

const char *http_header(const struct http_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->exchange->connection, MHD_HEADER_KIND, name);
}

const char *http_query(const struct http_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->exchange->connection, MHD_GET_ARGUMENT_KIND, name);
}

static void write_escaped(FILE *out, const char *text)
{
    for (; text != NULL && *text != '\0'; text++) {
        const unsigned char c = (unsigned char)*text;
        (void)fprintf(out, c < 128 && (isalnum(c) || strchr("/-._~", c) != NULL) ? "%c" : "%%%02X",
                      c);
    }
}

struct target {
    FILE *out;
    char separator;
    const char *omitted;
};

static enum MHD_Result write_argument(void *context,
                                      enum MHD_ValueKind kind,
                                      const char *name,
                                      const char *value)
{
    struct target *target = context;

    (void)kind;
    if (target->omitted != NULL && strcasecmp(name, target->omitted) == 0) return MHD_YES;
    (void)fputc(target->separator, target->out);
    target->separator = '&';
    write_escaped(target->out, name);
    (void)fputc('=', target->out);
    write_escaped(target->out, value);
    return MHD_YES;
}

char *http_target(const struct http_request *request, const char *omitted)
{
    char *text = NULL;
    size_t len = 0;
    struct target target = {open_memstream(&text, &len), '?', omitted};

    CHECK(target.out != NULL);
    write_escaped(target.out, request->path);
    (void)MHD_get_connection_values(request->exchange->connection, MHD_GET_ARGUMENT_KIND,
                                    write_argument, &target);
    CHECK(fclose(target.out) == 0);
    return text;
}

void http_handle(struct http_request *request)
{
    request->exchange->route->handle(request->exchange->server->options.context, request);
}

bool http_may_wait(const struct http_request *request)
{
    return waiting_may_stay(request->exchange->client);
}

uint32_t http_client_number(const struct http_request *request)
{
    return waiting_client_number(request->exchange->client);
}

uint32_t http_client_requests(const struct http_request *request)
{
    return waiting_client_served(request->exchange->client);
}

uint32_t http_client_streams(const struct http_request *request)
{
    return waiting_client_streams(request->exchange->client);
}

const char *http_stream_refusal(const struct http_request *request)
{
    return waiting_stream_refusal(request->exchange->client, request->is_local);
}

static void hand_over(struct exchange *exchange)
{
    const struct http_server_options *options = &exchange->server->options;

    if (options->intercept == NULL || !options->intercept(options->context, &exchange->request))
        http_handle(&exchange->request);
}

static void on_turn(void *context, struct turn *turn)
{
    struct exchange *exchange = (struct exchange *)turn;

    (void)context;
    exchange->is_with_handler = true;
    hand_over(exchange);
}

static void on_mail(evutil_socket_t fd, short what, void *context)
{
    struct http_server *server = context;
    struct exchange *exchange;

    (void)fd;
    (void)what;
    mailbox_drain_fd(server->requests);
    while ((exchange = mailbox_take(server->requests)) != NULL)
        turns_add(server->turns, &exchange->turn, http_client_number(&exchange->request));
}

/* Finds the route. Who asked for none that there is has a reply then. */
static void find_route(struct exchange *exchange, const struct http_server_options *options)
{
    struct http_request *request = &exchange->request;

    for (size_t i = 0; i < options->routes_count; i++) {
        if (fnmatch(options->routes[i].path, request->path, FNM_PATHNAME) != 0) continue;
        exchange->route = &options->routes[i];
        if (strcmp(exchange->route->method, request->method) == 0) return;
    }
    if (exchange->route == NULL) {
        http_fail(request, 404, "not_found", "there is nothing at this path");
    } else if (options->cors && strcmp(request->method, "OPTIONS") == 0) {
        http_reply(request, 204, "text/plain", "");
        exchange_add_header(exchange, "Access-Control-Allow-Methods", "GET, POST");
        exchange_add_header(exchange, "Access-Control-Allow-Headers",
                            "Content-Type, Authorization, Last-Event-ID");
        exchange_add_header(exchange, "Access-Control-Max-Age", "600");
    } else {
        http_fail(request, 405, "method_not_allowed", "expected %s", exchange->route->method);
        exchange_add_header(exchange, "Allow", exchange->route->method);
    }
}

/* Replies 429 and closes the connection. Replaces the reply that a handler made, if any. */
static void refuse_at_limit(struct exchange *exchange, const char *reason)
{
    json_t *json = exchange_busy(exchange, reason, 1000);
    char *body = json_dumps(json, JSON_COMPACT), *text;

    CHECK(body != NULL);
    json_decref(json);
    if (exchange->response != NULL) MHD_destroy_response(exchange->response);
    exchange->code = 429;
    exchange->len = asprintf(&text, "%s\n", body);
    free(body);
    CHECK(exchange->len >= 0);
    exchange->response =
        MHD_create_response_from_buffer((size_t)exchange->len, text, MHD_RESPMEM_MUST_FREE);
    CHECK(exchange->response != NULL);
    exchange->request.tag[0] = '\0';
    exchange_add_header(exchange, "Content-Type", "application/json");
    exchange_add_header(exchange, "Connection", "close");
    exchange_add_header(exchange, "Retry-After", "1");
}

static void admit_stream(struct exchange *exchange)
{
    const char *refusal = waiting_stream(exchange->client, exchange->request.is_local);

    if (refusal != NULL)
        refuse_at_limit(exchange, refusal);
    else
        exchange_add_header(exchange, "X-Accel-Buffering",
                            "no"); /* nginx buffers replies by default */
}

static enum MHD_Result add_forwarded(void *forwarded,
                                     enum MHD_ValueKind kind,
                                     const char *name,
                                     const char *value)
{
    (void)kind;
    forwarded_add_header(forwarded, name, value);
    return MHD_YES;
}

/* True if the request came through a trusted proxy, and that names its client. */
static bool find_forwarded_client(struct forwarded *ret, const struct exchange *exchange)
{
    const struct sockaddr *peer = INFO(exchange->connection, CLIENT_ADDRESS)->client_addr;

    *ret = (struct forwarded){.guard = exchange->server->options.guard};
    if (!access_guard_is_proxy(ret->guard, peer)) return false;
    (void)MHD_get_connection_values(exchange->connection, MHD_HEADER_KIND, add_forwarded, ret);
    return ret->has_client;
}

/* The result can point into `memory`. */
static const struct sockaddr *find_client(struct forwarded *memory, const struct exchange *exchange)
{
    return find_forwarded_client(memory, exchange)
               ? (const struct sockaddr *)&memory->client
               : INFO(exchange->connection, CLIENT_ADDRESS)->client_addr;
}

bool forwarded_is_loopback(const struct in6_addr *address)
{
    return IN6_IS_ADDR_LOOPBACK(address) ||
           (IN6_IS_ADDR_V4MAPPED(address) && address->s6_addr[12] == 127);
}

enum forwarded_origin forwarded_find_origin(struct sockaddr_in6 *ret_client,
                                            const struct http_request *request)
{
    const struct exchange *exchange = request->exchange;
    const void *peer = INFO(exchange->connection, CLIENT_ADDRESS)->client_addr;
    const struct sockaddr_in6 here = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    struct forwarded forwarded;

    *ret_client = (struct sockaddr_in6){.sin6_family = AF_INET6};
    if (((const struct sockaddr *)peer)->sa_family == AF_INET6)
        ret_client->sin6_addr = ((const struct sockaddr_in6 *)peer)->sin6_addr;
    else
        memcpy(&ret_client->sin6_addr, rate_address_of(peer).bytes, sizeof ret_client->sin6_addr);
    if (!find_forwarded_client(&forwarded, exchange) &&
        forwarded_is_loopback(&ret_client->sin6_addr))
        (void)MHD_get_connection_values(exchange->connection, MHD_HEADER_KIND, add_forwarded,
                                        &forwarded);
    if (forwarded.has_client) *ret_client = forwarded.client;
    if (!forwarded_is_loopback(&ret_client->sin6_addr) || forwarded.has_unreadable)
        return FORWARDED_REMOTE;
    if (forwarded.has_client) return FORWARDED_RELAYED;
    const struct access_request names = {.host = http_header(request, "Host"),
                                         .origin = http_header(request, "Origin"),
                                         .peer = (const struct sockaddr *)&here};
    return access_is_local(&names) ? FORWARDED_LOCAL : FORWARDED_REMOTE;
}

void http_charge(const struct http_request *request, uint32_t transactions)
{
    struct forwarded forwarded;

    if (transactions > 0)
        access_guard_charge(request->exchange->server->options.guard,
                            find_client(&forwarded, request->exchange), transactions);
}

char *http_client(const struct http_request *request)
{
    struct forwarded forwarded;
    const struct sockaddr *peer = find_client(&forwarded, request->exchange);
    char *text = calloc(1, NI_MAXHOST);

    CHECK(text != NULL);
    (void)getnameinfo(peer,
                      peer->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                                  : sizeof(struct sockaddr_in),
                      text, NI_MAXHOST, NULL, 0, NI_NUMERICHOST);
    return text;
}

/* False with the reply made. */
static bool may_keep_body(struct exchange *exchange, uint64_t len)
{
    if (len <= SMALL_BODY_BYTES_MAX || exchange->upload != NULL) return true;
    struct forwarded forwarded;
    const struct sockaddr *client = find_client(&forwarded, exchange);

    exchange->upload = waiting_enter(exchange->server->uploads,
                                     INFO(exchange->connection, CONNECTION_FD)->connect_fd, client);
    waiting_set_client(exchange->upload, client);
    if (waiting_refusal(exchange->upload) == NULL) return true;
    refuse_at_limit(exchange, "too many requests with large bodies");
    return false;
}

/* A piece of the body; without `data` it is announced. */
static void take_body(struct exchange *exchange, const char *data, uint64_t len)
{
    struct bytes *body = &exchange->request.body;

    if (exchange->response != NULL) return;
    if (len > exchange->route->body_bytes_max - body->len) {
        if (exchange->route->body_bytes_max == 0)
            http_fail(&exchange->request, 413, "too_large", "this path takes no body");
        else
            http_fail(&exchange->request, 413, "too_large",
                      "the body is too large; this path takes at most %zu bytes",
                      exchange->route->body_bytes_max);
    } else if (may_keep_body(exchange, body->len + len) && data != NULL) {
        exchange->body = realloc(exchange->body, body->len + len);
        CHECK(exchange->body != NULL);
        memcpy(exchange->body + body->len, data, len);
        *body = (struct bytes){(const uint8_t *)exchange->body, body->len + len};
    }
}

/* Looks at the head alone. What is refused has a reply then. */
static void judge(struct exchange *exchange, const struct http_server_options *options)
{
    struct http_request *request = &exchange->request;
    const char *over_limit = waiting_refusal(exchange->client);

    exchange->has_octez_errors =
        options->has_octez_errors != NULL && options->has_octez_errors(request->path);
    if (over_limit != NULL) {
        refuse_at_limit(exchange, over_limit);
        return;
    }
    struct forwarded forwarded;
    const bool is_forwarded = find_forwarded_client(&forwarded, exchange);
    const char *length = http_header(request, "Content-Length");
    const struct access_request access = {
        .right = options->guard == NULL ? 0 : options->right_of(request->method, request->path),
        .authorization = http_header(request, "Authorization"),
        .host = http_header(request, "Host"),
        .origin = http_header(request, "Origin"),
        .peer = is_forwarded ? (const struct sockaddr *)&forwarded.client
                             : INFO(exchange->connection, CLIENT_ADDRESS)->client_addr,
        .bytes = length == NULL ? 0 : strtoull(length, NULL, 10),
    };
    const struct access_refusal refusal =
        access_guard_judge(options->guard, &access,
                           exchange->server->is_loopback && !is_forwarded && !options->any_host);

    forwarded_warn(&forwarded);
    waiting_set_client(exchange->client, access.peer);
    request->is_local = !is_forwarded && access_is_local(&access);
    if (refusal.code != 0) {
        http_fail(request, refusal.code, refusal.name, "%s", refusal.text);
        if (refusal.header != NULL) exchange_add_header(exchange, refusal.header, refusal.value);
    } else {
        find_route(exchange, options);
    }
    if (exchange->response == NULL) exchange_check_query(exchange);
    take_body(exchange, NULL, access.bytes);
}

static uint32_t silence_s(const struct http_server_options *options)
{
    return options->silence_s == 0 ? SILENCE_S_DEFAULT : options->silence_s;
}

/* Without this header, Node.js closes an idle connection after 4 s. The margin lets the client close first. */
static void offer_connection(struct exchange *exchange)
{
    char text[32];

    (void)snprintf(text, sizeof text, "timeout=%u", silence_s(&exchange->server->options) * 2 / 3);
    exchange_add_header(exchange, "Keep-Alive", text);
}

static enum MHD_Result send_reply(struct exchange *exchange)
{
    if (exchange->len < 0) admit_stream(exchange);
    if (exchange->len >= 0) offer_connection(exchange);
    if (exchange->server->options.cors)
        exchange_add_header(exchange, "Access-Control-Allow-Origin", "*");
    if (exchange->server->options.cors && exchange->code == 429)
        exchange_add_header(exchange, "Access-Control-Expose-Headers", "Retry-After");
    for (uint32_t i = exchange->headers_count; i-- > 0;) { /* the route's own come first */
        exchange_add_header(exchange, exchange->headers[i].name, exchange->headers[i].value);
        if (exchange->server->options.cors && exchange->headers[i].is_exposed)
            exchange_add_header(exchange, "Access-Control-Expose-Headers",
                                exchange->headers[i].name);
    }
    if (exchange->retry_after[0] != 0)
        exchange_add_header(exchange, "Retry-After", exchange->retry_after);
    if (exchange->request.tag[0] != 0) exchange_add_header(exchange, "ETag", exchange->request.tag);
    if (exchange->len >= 0) waiting_again(exchange->client, (size_t)exchange->len);
    return MHD_queue_response(exchange->connection, (unsigned)exchange->code, exchange->response);
}

/* False with the reply made. */
static bool begin_serving(struct exchange *exchange)
{
    const char *refusal = waiting_serve(exchange->client);

    if (refusal == NULL && exchange->upload != NULL) refusal = waiting_serve(exchange->upload);
    if (refusal != NULL) refuse_at_limit(exchange, refusal);
    return refusal == NULL;
}

/* Called until the request has its reply.
 *
 * A connection is suspended only at the second call. At the first, libmicrohttpd still waits for input. It would read on
 * when it resumes, and drop the reply if the client has shut down its sending side. */
static enum MHD_Result end_request(struct exchange *exchange)
{
    struct http_server *server = exchange->server;

    if (exchange->response != NULL) return send_reply(exchange);
    if (exchange->stage == EXCHANGE_READ) {
        exchange->stage = EXCHANGE_HANDED_OVER;
        exchange->request.arrived_us = clock_now_us();
        poller_suspend(server->poller, &exchange->suspension, exchange->connection);
        CHECK(mailbox_post(server->requests, exchange));
        return MHD_YES;
    }
    CHECK(exchange->stage == EXCHANGE_READING);
    exchange->stage = EXCHANGE_READ;
    if (begin_serving(exchange) && server->options.base == NULL) hand_over(exchange);
    return exchange->response != NULL ? send_reply(exchange) : MHD_YES;
}

/* Octez ignores empty segments, so its clients may have a base URL that ends in a slash. */
static void tidy_octez_path(struct exchange *exchange)
{
    const struct http_server *server = exchange->server;
    const char *path = exchange->request.path;
    size_t len = 0;

    if (server->options.has_octez_errors == NULL || strlen(path) >= sizeof exchange->octez_path)
        return;
    for (; *path != '\0'; path++)
        if (*path != '/' || (path[1] != '/' && path[1] != '\0'))
            exchange->octez_path[len++] = *path;
    if (server->options.has_octez_errors(exchange->octez_path))
        exchange->request.path = exchange->octez_path;
}

/* Called with the head, with each piece of the body, and at its end. */
static enum MHD_Result on_request(void *context,
                                  struct MHD_Connection *connection,
                                  const char *path,
                                  const char *method,
                                  const char *version,
                                  const char *data,
                                  size_t *data_len,
                                  void **state)
{
    struct http_server *server = context;
    struct exchange *exchange = *state;

    (void)version;
    if (exchange == NULL) {
        *state = exchange = calloc(1, sizeof *exchange);
        CHECK(exchange != NULL);
        *exchange = (struct exchange){.server = server,
                                      .connection = connection,
                                      .client = client_of(connection),
                                      .pipe = -1};
        exchange->request = (struct http_request){method, path, .exchange = exchange};
        if (strcmp(method, "HEAD") == 0) exchange->request.method = "GET";
        tidy_octez_path(exchange);
        judge(exchange, &server->options);
        /* Refusals go out at once, before a body. But who sends a little too much hears it only when all is sent. */
        const char *length = http_header(&exchange->request, "Content-Length");
        const bool is_whole =
            length == NULL && http_header(&exchange->request, "Transfer-Encoding") == NULL;
        const bool waits = exchange->code == 413 && strtoull(length, NULL, 10) <= DISCARDED_MAX;
        return exchange->response == NULL || is_whole || waits ? MHD_YES : send_reply(exchange);
    }
    if (*data_len > 0) {
        take_body(exchange, data, *data_len);
        if (exchange->response != NULL) exchange->discarded_bytes += *data_len;
        *data_len = 0;
        /* libmicrohttpd sends no reply in the middle of a body. */
        return exchange->discarded_bytes <= DISCARDED_MAX ? MHD_YES : MHD_NO;
    }
    return end_request(exchange);
}

/* The reply was taken, or the client is gone. */
static void on_completed(void *context,
                         struct MHD_Connection *connection,
                         void **state,
                         enum MHD_RequestTerminationCode why)
{
    struct exchange *exchange = *state;

    (void)context;
    (void)why;
    waiting_again(client_of(connection), 0);
    if (exchange != NULL && exchange->upload != NULL) waiting_leave(exchange->upload);
    if (exchange != NULL && exchange->is_with_handler)
        exchange->is_left = true; /* the loop's thread is closing the server */
    else
        exchange_free(exchange);
}

static void on_connection(void *context,
                          struct MHD_Connection *connection,
                          void **state,
                          enum MHD_ConnectionNotificationCode what)
{
    struct http_server *server = context;

    if (what == MHD_CONNECTION_NOTIFY_CLOSED) waiting_leave(*state);
    if (what != MHD_CONNECTION_NOTIFY_STARTED) return;
    const struct sockaddr *peer = INFO(connection, CLIENT_ADDRESS)->client_addr;
    *state = waiting_enter(server->clients, INFO(connection, CONNECTION_FD)->connect_fd,
                           access_guard_is_proxy(server->options.guard, peer) ? NULL : peer);
    /* For on_handshake, which has no context. There is no session database, so its pointer is free. */
    if (server->options.tls != NULL)
        gnutls_db_set_ptr(INFO(connection, GNUTLS_SESSION)->tls_session, server);
    if (server->options.yields) (void)setpriority(PRIO_PROCESS, 0, PRIO_MAX);
}

static int on_handshake(gnutls_session_t session,
                        const struct gnutls_cert_retr_st *wanted,
                        gnutls_pcert_st **certificates,
                        unsigned *count,
                        gnutls_ocsp_data_st **ocsp,
                        unsigned *ocsp_count,
                        gnutls_privkey_t *key,
                        unsigned *flags)
{
    const struct http_server *server = gnutls_db_get_ptr(session);

    (void)wanted;
    *ocsp = NULL;
    *ocsp_count = 0;
    *flags = GNUTLS_CERT_RETR_DEINIT_ALL;
    return tls_holder_give(server->options.tls, certificates, count, key) ? 0 : -1;
}

/* The poller's daemons have no listener, and get libmicrohttpd's default limit in its place. */
static struct MHD_Daemon *start_daemon(void *context)
{
    struct http_server *server = context;
    const struct http_server_options *options = &server->options;
    const bool is_polled = options->base != NULL;
    const unsigned flags =
        is_polled ? POLLER_DAEMON_FLAGS
                  : MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD | MHD_USE_POLL;

    return MHD_start_daemon(
        flags | (options->tls == NULL ? 0 : MHD_USE_TLS), 0, NULL, NULL, on_request, server,
        is_polled ? MHD_OPTION_CONNECTION_LIMIT : MHD_OPTION_LISTEN_SOCKET,
        is_polled ? FD_SETSIZE : server->listener, MHD_OPTION_NOTIFY_CONNECTION, on_connection,
        server, MHD_OPTION_NOTIFY_COMPLETED, on_completed, server, MHD_OPTION_CONNECTION_TIMEOUT,
        silence_s(options), options->tls == NULL ? MHD_OPTION_END : MHD_OPTION_HTTPS_CERT_CALLBACK2,
        on_handshake, MHD_OPTION_HTTPS_PRIORITIES, TLS_PRIORITIES, MHD_OPTION_END);
}

static void start_poller(struct http_server *server)
{
    struct event_base *base = server->options.base;
    const struct poller_options options = {.listener = server->listener,
                                           .suspended_max = waiting_room_places(server->clients),
                                           .descriptor_min = server->options.descriptor_min,
                                           .start_daemon = start_daemon,
                                           .context = server};

    CHECK(mailbox_open(&server->requests, options.suspended_max) == OK);
    server->turns = turns_new(base, on_turn, NULL);
    server->conduits = conduits_new(base);
    server->mail =
        event_new(base, mailbox_fd(server->requests), EV_READ | EV_PERSIST, on_mail, server);
    CHECK(server->mail != NULL && event_add(server->mail, NULL) == 0);
    CHECK(poller_open(&server->poller, &options) == OK);
}

enum status http_server_open(struct http_server **ret,
                             const struct address *address,
                             const struct http_server_options *options,
                             struct error_line *error)
{
    int listener;
    const enum status status = address_listen(&listener, address, error);

    if (status != OK) return status;
    struct http_server *server = calloc(1, sizeof *server);
    CHECK(server != NULL);
    CHECK(options->base != NULL ? !options->yields : options->connections_max == 0);
    *server = (struct http_server){*options, address_is_loopback(address), listener,
                                   .clients = waiting_room_new(options->connections_max),
                                   .uploads = waiting_room_new(0)};
    (void)signal(SIGPIPE, SIG_IGN); /* who leaves a stream is an error of the next write to it */
    if (options->base != NULL)
        start_poller(server);
    else
        CHECK((server->daemon = start_daemon(server)) != NULL);
    *ret = server;
    return OK;
}

uint16_t http_server_port(const struct http_server *server)
{
    struct sockaddr_in6 address = {0}; /* the port is at the same place for IPv4 */
    socklen_t len = sizeof address;

    CHECK(getsockname(server->listener, (struct sockaddr *)&address, &len) == 0);
    return ntohs(address.sin6_port);
}

uint32_t http_server_waiting_max(const struct http_server *server)
{
    return waiting_room_client_places(server->clients);
}

void http_server_close(struct http_server *server)
{
    if (server == NULL) return;
    if (server->daemon != NULL) MHD_stop_daemon(server->daemon);
    poller_close(server->poller);
    turns_free(server->turns);
    conduits_free(server->conduits);
    if (server->mail != NULL) event_free(server->mail);
    mailbox_close(server->requests);
    waiting_room_free(server->clients);
    waiting_room_free(server->uploads);
    free(server);
}
