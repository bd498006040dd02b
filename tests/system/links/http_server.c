/* The part of libmicrohttpd that common/http/server.c uses, with a thread for each connection. A connection serves one
 * request of http_client.c, so nothing here is prepared for malformed HTTP.
 *
 * A daemon without a listener runs its callbacks inside MHD_run. Here the connection's thread asks for a turn, and calls them
 * while MHD_run waits. */
#include <microhttpd.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

#include "tests/system/links/socket.h"

#define VALUES_MAX        32u
#define HEAD_BYTES_MAX    8192u
#define STREAM_READ_BYTES 16384u

struct MHD_Daemon {
    int listener; /* -1: the owner adds the connections */
    int stop[2];  /* a pipe that MHD_stop_daemon closes */
    int timeout_ms;
    union MHD_DaemonInfo wakeup, count; /* an eventfd stands for the epoll descriptor */
    bool is_stopping;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t has_yielded; /* a connection has left, or ended its turn */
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
    bool wants_turn, has_turn, is_suspended;
    pthread_cond_t got_turn;
    struct MHD_Response *response; /* once it is queued; its owner keeps it until on_completed */
};

struct MHD_Response {
    struct evbuffer *headers;
    void *body;
    size_t len;
    MHD_ContentReaderCallback read; /* NULL: the body is in memory */
    void *context;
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
    *response = (struct MHD_Response){evbuffer_new(), body, len, NULL, NULL};
    return response;
}

struct MHD_Response *MHD_create_response_from_callback(uint64_t size,
                                                       size_t block_size,
                                                       MHD_ContentReaderCallback read,
                                                       void *context,
                                                       MHD_ContentReaderFreeCallback release)
{
    struct MHD_Response *response = MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_MUST_FREE);

    (void)block_size;
    CHECK(size == MHD_SIZE_UNKNOWN && release == NULL);
    response->read = read;
    response->context = context;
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
    if (response->read == NULL) evbuffer_add_printf(out, "Content-Length: %zu\r\n", response->len);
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

/* ---- turns ----------------------------------------------------------------------------------- */

static void begin_turn(struct MHD_Connection *connection)
{
    struct MHD_Daemon *daemon = connection->daemon;

    if (daemon->listener >= 0) return;
    pthread_mutex_lock(&daemon->lock);
    connection->wants_turn = true;
    if (!connection->is_suspended) CHECK(eventfd_write(daemon->wakeup.epoll_fd, 1) == 0);
    while (!connection->has_turn && !daemon->is_stopping)
        pthread_cond_wait(&connection->got_turn, &daemon->lock);
    pthread_mutex_unlock(&daemon->lock);
}

static void end_turn(struct MHD_Connection *connection)
{
    struct MHD_Daemon *daemon = connection->daemon;

    pthread_mutex_lock(&daemon->lock);
    connection->wants_turn = connection->has_turn = false;
    pthread_cond_signal(&daemon->has_yielded);
    pthread_mutex_unlock(&daemon->lock);
}

/* A connection leaves the list only in its last turn. */
enum MHD_Result MHD_run(struct MHD_Daemon *daemon)
{
    eventfd_t count;

    (void)eventfd_read(daemon->wakeup.epoll_fd, &count);
    pthread_mutex_lock(&daemon->lock);
    for (struct MHD_Connection *one = LIST_FIRST(&daemon->connections), *next; one != NULL;
         one = next) {
        next = LIST_NEXT(one, entry);
        if (!one->wants_turn || one->is_suspended) continue;
        one->has_turn = true;
        pthread_cond_signal(&one->got_turn);
        pthread_cond_wait(&daemon->has_yielded, &daemon->lock);
    }
    pthread_mutex_unlock(&daemon->lock);
    return MHD_YES;
}

enum MHD_Result MHD_get_timeout(struct MHD_Daemon *daemon, MHD_UNSIGNED_LONG_LONG *timeout)
{
    (void)daemon;
    *timeout = 0;
    return MHD_NO;
}

void MHD_suspend_connection(struct MHD_Connection *connection)
{
    CHECK(connection->has_turn && !connection->is_suspended);
    connection->is_suspended = true;
}

void MHD_resume_connection(struct MHD_Connection *connection)
{
    CHECK(connection->is_suspended);
    connection->is_suspended = false;
    CHECK(eventfd_write(connection->daemon->wakeup.epoll_fd, 1) == 0);
}

/* ---- connections ----------------------------------------------------------------------------- */

/* A client sends nothing after its request, so input on its socket means that it has left. */
static bool read_stream(struct MHD_Connection *connection)
{
    const struct MHD_Response *response = connection->response;
    char data[STREAM_READ_BYTES];

    if (poll(&(struct pollfd){.fd = connection->link.fd, .events = POLLIN}, 1, 0) != 0)
        return false;
    begin_turn(connection);
    const ssize_t len = connection->daemon->is_stopping
                            ? MHD_CONTENT_READER_END_WITH_ERROR
                            : response->read(response->context, 0, data, sizeof data);
    end_turn(connection);
    return len >= 0 && evbuffer_add(connection->link.output, data, (size_t)len) == 0;
}

/* With `len` bytes of the body. At the end it calls again, until the handler replies or suspends the connection. */
static bool call_handler(struct MHD_Connection *connection, void **state, size_t len, bool is_end)
{
    const struct MHD_Daemon *daemon = connection->daemon;
    const char *data = (const char *)evbuffer_pullup(connection->link.input, -1);
    bool is_good = true;

    begin_turn(connection);
    do {
        is_good = !daemon->is_stopping &&
                  daemon->on_request(daemon->context, connection, connection->path,
                                     connection->method, "HTTP/1.1", data, &len, state) == MHD_YES;
    } while (is_end && is_good && connection->response == NULL && !connection->is_suspended);
    end_turn(connection);
    return is_good;
}

/* The handler is called with the head, with the body, and at the end, until it queues a reply. */
static void answer(struct MHD_Connection *connection, void **state)
{
    const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");
    const size_t len = length != NULL ? strtoull(length, NULL, 10) : 0;

    if (!call_handler(connection, state, 0, false)) return;
    while (evbuffer_get_length(connection->link.input) < len)
        if (!wait_for_client(connection)) return;
    for (size_t left = len; connection->response == NULL; left = 0)
        if (!call_handler(connection, state, left, true)) return;
    while (send_output(connection) && connection->response->read != NULL && read_stream(connection))
        continue;
}

static void *serve(void *context)
{
    struct MHD_Connection *connection = context;
    struct MHD_Daemon *daemon = connection->daemon;
    void *state = NULL;

    if (read_head(connection)) answer(connection, &state);
    begin_turn(connection);
    if (state != NULL)
        daemon->on_completed(daemon->context, connection, &state,
                             MHD_REQUEST_TERMINATED_COMPLETED_OK);
    daemon->on_connection(daemon->context, connection, &connection->state.socket_context,
                          MHD_CONNECTION_NOTIFY_CLOSED);
    pthread_mutex_lock(&daemon->lock);
    LIST_REMOVE(connection, entry);
    daemon->count.num_connections--;
    pthread_cond_signal(&daemon->has_yielded);
    pthread_mutex_unlock(&daemon->lock);
    link_socket_close(&connection->link);
    pthread_cond_destroy(&connection->got_turn);
    free(connection);
    return NULL;
}

enum MHD_Result MHD_add_connection(struct MHD_Daemon *daemon,
                                   MHD_socket fd,
                                   const struct sockaddr *peer,
                                   socklen_t len)
{
    struct MHD_Connection *connection = calloc(1, sizeof *connection);
    pthread_t thread;

    CHECK(connection != NULL && pthread_cond_init(&connection->got_turn, NULL) == 0);
    connection->daemon = daemon;
    memcpy(&connection->peer, peer, len);
    connection->fd.connect_fd = fd;
    connection->address.client_addr = (struct sockaddr *)&connection->peer;
    link_socket_open(&connection->link, fd);
    daemon->on_connection(daemon->context, connection, &connection->state.socket_context,
                          MHD_CONNECTION_NOTIFY_STARTED);
    pthread_mutex_lock(&daemon->lock);
    LIST_INSERT_HEAD(&daemon->connections, connection, entry);
    daemon->count.num_connections++;
    pthread_mutex_unlock(&daemon->lock);
    CHECK(pthread_create(&thread, NULL, serve, connection) == 0 && pthread_detach(thread) == 0);
    return MHD_YES;
}

static void *listen_for_clients(void *context)
{
    struct MHD_Daemon *daemon = context;
    struct pollfd watched[] = {{.fd = daemon->listener, .events = POLLIN},
                               {.fd = daemon->stop[0], .events = POLLIN}};

    while (poll(watched, 2, -1) < 0 || watched[1].revents == 0) {
        struct sockaddr_storage peer;
        socklen_t len = sizeof peer;
        const int fd = accept4(daemon->listener, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK);

        if (fd >= 0) (void)MHD_add_connection(daemon, fd, (struct sockaddr *)&peer, len);
    }
    return NULL;
}

static void read_option(struct MHD_Daemon *daemon, int option, va_list *options)
{
    if (option == MHD_OPTION_LISTEN_SOCKET) {
        daemon->listener = va_arg(*options, int);
    } else if (option == MHD_OPTION_CONNECTION_LIMIT) {
        (void)va_arg(*options, unsigned);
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
    va_list options;

    (void)port, (void)policy, (void)policy_context;
    CHECK(daemon != NULL && (flags & MHD_USE_TLS) == 0);
    daemon->listener = -1;
    daemon->on_request = on_request;
    daemon->context = context;
    va_start(options, context);
    for (int option; (option = va_arg(options, int)) != MHD_OPTION_END;)
        read_option(daemon, option, &options);
    va_end(options);
    CHECK(pthread_mutex_init(&daemon->lock, NULL) == 0);
    CHECK(pthread_cond_init(&daemon->has_yielded, NULL) == 0);
    if (daemon->listener < 0) {
        CHECK((daemon->wakeup.epoll_fd = eventfd(0, EFD_NONBLOCK)) >= 0);
    } else {
        CHECK(pipe2(daemon->stop, 0) == 0);
        CHECK(pthread_create(&daemon->thread, NULL, listen_for_clients, daemon) == 0);
    }
    return daemon;
}

const union MHD_DaemonInfo *MHD_get_daemon_info(struct MHD_Daemon *daemon,
                                                enum MHD_DaemonInfoType type,
                                                ...)
{
    CHECK(type == MHD_DAEMON_INFO_EPOLL_FD || type == MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
    return type == MHD_DAEMON_INFO_EPOLL_FD ? &daemon->wakeup : &daemon->count;
}

void MHD_stop_daemon(struct MHD_Daemon *daemon)
{
    if (daemon->listener >= 0) {
        (void)close(daemon->stop[1]);
        CHECK(pthread_join(daemon->thread, NULL) == 0);
        (void)close(daemon->stop[0]);
        (void)close(daemon->listener);
    }
    pthread_mutex_lock(&daemon->lock);
    daemon->is_stopping = true;
    for (struct MHD_Connection *one = LIST_FIRST(&daemon->connections); one != NULL;
         one = LIST_NEXT(one, entry)) {
        CHECK(!one->is_suspended);
        (void)shutdown(one->link.fd, SHUT_RDWR);
        pthread_cond_signal(&one->got_turn);
    }
    while (!LIST_EMPTY(&daemon->connections))
        pthread_cond_wait(&daemon->has_yielded, &daemon->lock);
    pthread_mutex_unlock(&daemon->lock);
    if (daemon->listener < 0) (void)close(daemon->wakeup.epoll_fd);
    pthread_cond_destroy(&daemon->has_yielded);
    pthread_mutex_destroy(&daemon->lock);
    free(daemon);
}
