/* The part of libmicrohttpd that common/http/server.c uses, with a thread for each connection. A connection serves one
 * request of http_client.c, so nothing here is prepared for malformed HTTP. */
#include <microhttpd.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/queue.h>
#include <unistd.h>

#include "tests/system/links/socket.h"

#define VALUES_MAX        32u
#define HEAD_BYTES_MAX    8192u
#define STREAM_READ_BYTES 16384u

struct MHD_Daemon {
    int listener;
    int stop[2]; /* a pipe that MHD_stop_daemon closes */
    int timeout_ms;
    union MHD_DaemonInfo port;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t has_left;
    LIST_HEAD(, MHD_Connection) connections;
    MHD_AccessHandlerCallback on_request;
    MHD_NotifyConnectionCallback on_connection;
    MHD_RequestCompletedCallback on_completed;
    void *context;
};

struct MHD_Connection {
    LIST_ENTRY(MHD_Connection) entry;
    struct MHD_Daemon *daemon;
    struct link_socket link;
    struct sockaddr_storage peer;
    union MHD_ConnectionInfo fd, address, state;
    char head[HEAD_BYTES_MAX]; /* the texts below are in it */
    const char *method, *path;
    struct value {
        enum MHD_ValueKind kind;
        const char *name, *text;
    } values[VALUES_MAX];
    size_t values_count;
    struct MHD_Response *response; /* once it is queued; its owner keeps it until on_completed */
};

struct MHD_Response {
    struct evbuffer *headers;
    void *body;
    size_t len;
    int pipe; /* -1: the body is in memory */
};

/* ---- requests -------------------------------------------------------------------------------- */

static char *unescape(char *text)
{
    char *to = text;

    for (const char *from = text; from != NULL && *from != '\0'; to++) {
        const bool is_escape = *from == '%' && hex_decode(to, 1, from + 1, strnlen(from + 1, 2));

        if (!is_escape) *to = *from;
        from += is_escape ? 3 : 1;
    }
    if (to != NULL) *to = '\0';
    return text;
}

static void add_value(struct MHD_Connection *connection, struct value value)
{
    CHECK(connection->values_count < VALUES_MAX);
    connection->values[connection->values_count++] = value;
}

static void parse_head(struct MHD_Connection *connection)
{
    char *lines = connection->head;
    char *line = strsep(&lines, "\r");

    connection->method = strsep(&line, " ");
    char *query = strsep(&line, " ");
    connection->path = unescape(strsep(&query, "?"));
    while (query != NULL) {
        char *text = strsep(&query, "&");
        char *name = strsep(&text, "=");

        add_value(connection,
                  (struct value){MHD_GET_ARGUMENT_KIND, unescape(name), unescape(text)});
    }
    while (lines != NULL) {
        char *text = strsep(&lines, "\r") + strlen("\n");
        const char *name = strsep(&text, ":");

        add_value(connection, (struct value){MHD_HEADER_KIND, name, text + strlen(" ")});
    }
}

/* False if the client has left or is silent. */
static bool wait_for_client(struct MHD_Connection *connection)
{
    return !connection->link.has_ended &&
           link_socket_wait(&connection->link, connection->daemon->timeout_ms);
}

static bool read_head(struct MHD_Connection *connection)
{
    struct evbuffer *input = connection->link.input;
    ev_ssize_t end;

    while ((end = evbuffer_search(input, "\r\n\r\n", 4, NULL).pos) < 0)
        if (!wait_for_client(connection)) return false;
    CHECK((size_t)end < sizeof connection->head);
    CHECK(evbuffer_remove(input, connection->head, (size_t)end) == end);
    CHECK(evbuffer_drain(input, 4) == 0);
    connection->head[end] = '\0';
    parse_head(connection);
    return true;
}

const char *MHD_lookup_connection_value(struct MHD_Connection *connection,
                                        enum MHD_ValueKind kind,
                                        const char *key)
{
    for (size_t i = 0; i < connection->values_count; i++)
        if (connection->values[i].kind == kind && strcasecmp(connection->values[i].name, key) == 0)
            return connection->values[i].text;
    return NULL;
}

int MHD_get_connection_values(struct MHD_Connection *connection,
                              enum MHD_ValueKind kind,
                              MHD_KeyValueIterator iterator,
                              void *context)
{
    int count = 0;

    for (size_t i = 0; i < connection->values_count; i++) {
        const struct value *value = &connection->values[i];

        if (value->kind != kind) continue;
        count++;
        if (iterator(context, kind, value->name, value->text) != MHD_YES) break;
    }
    return count;
}

const union MHD_ConnectionInfo *MHD_get_connection_info(struct MHD_Connection *connection,
                                                        enum MHD_ConnectionInfoType type,
                                                        ...)
{
    if (type == MHD_CONNECTION_INFO_CONNECTION_FD) return &connection->fd;
    if (type == MHD_CONNECTION_INFO_CLIENT_ADDRESS) return &connection->address;
    CHECK(type == MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    return &connection->state;
}

/* ---- replies --------------------------------------------------------------------------------- */

struct MHD_Response *MHD_create_response_from_buffer(size_t len,
                                                     void *body,
                                                     enum MHD_ResponseMemoryMode mode)
{
    struct MHD_Response *response = malloc(sizeof *response);

    CHECK(response != NULL && mode == MHD_RESPMEM_MUST_FREE);
    *response = (struct MHD_Response){evbuffer_new(), body, len, -1};
    return response;
}

struct MHD_Response *MHD_create_response_from_pipe(int fd)
{
    struct MHD_Response *response = MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_MUST_FREE);

    response->pipe = fd;
    return response;
}

enum MHD_Result MHD_add_response_header(struct MHD_Response *response,
                                        const char *name,
                                        const char *value)
{
    evbuffer_add_printf(response->headers, "%s: %s\r\n", name, value);
    return MHD_YES;
}

void MHD_destroy_response(struct MHD_Response *response)
{
    if (response->pipe >= 0) (void)close(response->pipe);
    evbuffer_free(response->headers);
    free(response->body);
    free(response);
}

enum MHD_Result MHD_queue_response(struct MHD_Connection *connection,
                                   unsigned code,
                                   struct MHD_Response *response)
{
    struct evbuffer *out = connection->link.output;

    connection->response = response;
    evbuffer_add_printf(out, "HTTP/1.1 %u\r\n", code);
    evbuffer_add(out, evbuffer_pullup(response->headers, -1),
                 evbuffer_get_length(response->headers));
    if (response->pipe < 0) evbuffer_add_printf(out, "Content-Length: %zu\r\n", response->len);
    evbuffer_add_printf(out, "\r\n");
    if (response->len > 0) evbuffer_add(out, response->body, response->len);
    return MHD_YES;
}

static bool send_output(struct MHD_Connection *connection)
{
    link_socket_flush(&connection->link);
    while (evbuffer_get_length(connection->link.output) > 0)
        if (!wait_for_client(connection)) return false;
    return true;
}

/* A client sends nothing after its request, so input on its socket means that it has left. */
static bool read_stream(struct MHD_Connection *connection)
{
    struct pollfd watched[] = {{.fd = connection->response->pipe, .events = POLLIN},
                               {.fd = connection->link.fd, .events = POLLIN}};
    uint8_t data[STREAM_READ_BYTES];

    if (poll(watched, 2, -1) < 0 || watched[1].revents != 0) return false;
    const ssize_t len = read(watched[0].fd, data, sizeof data);
    return len > 0 && evbuffer_add(connection->link.output, data, (size_t)len) == 0;
}

/* ---- connections ----------------------------------------------------------------------------- */

static bool call_handler(struct MHD_Connection *connection, void **state, size_t len)
{
    const struct MHD_Daemon *daemon = connection->daemon;
    const char *data = (const char *)evbuffer_pullup(connection->link.input, -1);

    return connection->response != NULL ||
           daemon->on_request(daemon->context, connection, connection->path, connection->method,
                              "HTTP/1.1", data, &len, state) == MHD_YES;
}

/* The handler is called with the head, with the body, and at the end, until it queues a reply. */
static void answer(struct MHD_Connection *connection, void **state)
{
    const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");
    const size_t len = length != NULL ? strtoull(length, NULL, 10) : 0;

    if (!call_handler(connection, state, 0)) return;
    while (evbuffer_get_length(connection->link.input) < len)
        if (!wait_for_client(connection)) return;
    if (len > 0 && !call_handler(connection, state, len)) return;
    if (!call_handler(connection, state, 0)) return;
    while (send_output(connection) && connection->response->pipe >= 0 && read_stream(connection))
        continue;
}

static void *serve(void *context)
{
    struct MHD_Connection *connection = context;
    struct MHD_Daemon *daemon = connection->daemon;
    void **client = &connection->state.socket_context;
    void *state = NULL;

    daemon->on_connection(daemon->context, connection, client, MHD_CONNECTION_NOTIFY_STARTED);
    if (read_head(connection)) {
        answer(connection, &state);
        daemon->on_completed(daemon->context, connection, &state,
                             MHD_REQUEST_TERMINATED_COMPLETED_OK);
    }
    daemon->on_connection(daemon->context, connection, client, MHD_CONNECTION_NOTIFY_CLOSED);
    pthread_mutex_lock(&daemon->lock);
    LIST_REMOVE(connection, entry);
    pthread_cond_signal(&daemon->has_left);
    pthread_mutex_unlock(&daemon->lock);
    link_socket_close(&connection->link);
    free(connection);
    return NULL;
}

static void accept_connection(struct MHD_Daemon *daemon)
{
    struct sockaddr_storage peer;
    socklen_t len = sizeof peer;
    const int fd = accept4(daemon->listener, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK);
    pthread_t thread;

    if (fd < 0) return;
    struct MHD_Connection *connection = calloc(1, sizeof *connection);
    CHECK(connection != NULL);
    connection->daemon = daemon;
    connection->peer = peer;
    connection->fd.connect_fd = fd;
    connection->address.client_addr = (struct sockaddr *)&connection->peer;
    link_socket_open(&connection->link, fd);
    pthread_mutex_lock(&daemon->lock);
    LIST_INSERT_HEAD(&daemon->connections, connection, entry);
    pthread_mutex_unlock(&daemon->lock);
    CHECK(pthread_create(&thread, NULL, serve, connection) == 0 && pthread_detach(thread) == 0);
}

static void *listen_for_clients(void *context)
{
    struct MHD_Daemon *daemon = context;
    struct pollfd watched[] = {{.fd = daemon->listener, .events = POLLIN},
                               {.fd = daemon->stop[0], .events = POLLIN}};

    while (poll(watched, 2, -1) < 0 || watched[1].revents == 0)
        accept_connection(daemon);
    return NULL;
}

static void read_option(struct MHD_Daemon *daemon, int option, va_list *options)
{
    if (option == MHD_OPTION_LISTEN_SOCKET) {
        daemon->listener = va_arg(*options, int);
    } else if (option == MHD_OPTION_CONNECTION_TIMEOUT) {
        daemon->timeout_ms = (int)va_arg(*options, unsigned) * 1000;
    } else if (option == MHD_OPTION_NOTIFY_CONNECTION) {
        daemon->on_connection = va_arg(*options, MHD_NotifyConnectionCallback);
        CHECK(va_arg(*options, void *) == daemon->context);
    } else {
        CHECK(option == MHD_OPTION_NOTIFY_COMPLETED);
        daemon->on_completed = va_arg(*options, MHD_RequestCompletedCallback);
        CHECK(va_arg(*options, void *) == daemon->context);
    }
}

struct MHD_Daemon *MHD_start_daemon(unsigned flags,
                                    uint16_t port,
                                    MHD_AcceptPolicyCallback policy,
                                    void *policy_context,
                                    MHD_AccessHandlerCallback on_request,
                                    void *context,
                                    ...)
{
    struct MHD_Daemon *daemon = calloc(1, sizeof *daemon);
    struct sockaddr_in address;
    socklen_t len = sizeof address;
    va_list options;

    (void)port, (void)policy, (void)policy_context;
    CHECK(daemon != NULL && (flags & MHD_USE_TLS) == 0);
    daemon->on_request = on_request;
    daemon->context = context;
    va_start(options, context);
    for (int option; (option = va_arg(options, int)) != MHD_OPTION_END;)
        read_option(daemon, option, &options);
    va_end(options);
    CHECK(getsockname(daemon->listener, (struct sockaddr *)&address, &len) == 0);
    daemon->port.port = ntohs(address.sin_port);
    CHECK(pipe2(daemon->stop, 0) == 0);
    CHECK(pthread_mutex_init(&daemon->lock, NULL) == 0);
    CHECK(pthread_cond_init(&daemon->has_left, NULL) == 0);
    CHECK(pthread_create(&daemon->thread, NULL, listen_for_clients, daemon) == 0);
    return daemon;
}

const union MHD_DaemonInfo *MHD_get_daemon_info(struct MHD_Daemon *daemon,
                                                enum MHD_DaemonInfoType type,
                                                ...)
{
    CHECK(type == MHD_DAEMON_INFO_BIND_PORT);
    return &daemon->port;
}

void MHD_stop_daemon(struct MHD_Daemon *daemon)
{
    struct MHD_Connection *connection;

    (void)close(daemon->stop[1]);
    CHECK(pthread_join(daemon->thread, NULL) == 0);
    (void)close(daemon->stop[0]);
    (void)close(daemon->listener);
    pthread_mutex_lock(&daemon->lock);
    LIST_FOREACH(connection, &daemon->connections, entry)
    (void)shutdown(connection->link.fd, SHUT_RDWR);
    while (!LIST_EMPTY(&daemon->connections))
        pthread_cond_wait(&daemon->has_left, &daemon->lock);
    pthread_mutex_unlock(&daemon->lock);
    pthread_cond_destroy(&daemon->has_left);
    pthread_mutex_destroy(&daemon->lock);
    free(daemon);
}
