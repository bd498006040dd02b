/* A handler's reply: made on the handler's thread, and sent by the connection's. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/http/exchange.h"

#define STREAM_BLOCK_BYTES 4096u

void exchange_add_header(struct exchange *exchange, const char *name, const char *value)
{
    CHECK(MHD_add_response_header(exchange->response, name, value) == MHD_YES);
}

static void set_header(struct exchange *exchange,
                       const char *name,
                       const char *value,
                       bool is_exposed)
{
    uint32_t at = 0;

    while (at < exchange->headers_count && strcmp(exchange->headers[at].name, name) != 0)
        at++;
    CHECK(at < SET_HEADERS_MAX);
    CHECK(strlen(value) < sizeof exchange->headers[at].value);
    if (at == exchange->headers_count) exchange->headers_count++;
    exchange->headers[at].name = name;
    exchange->headers[at].is_exposed = is_exposed;
    memcpy(exchange->headers[at].value, value, strlen(value) + 1);
}

void http_set_header(struct http_request *request, const char *name, const char *value)
{
    set_header(request->exchange, name, value, true);
}

void http_set_unexposed_header(struct http_request *request, const char *name, const char *value)
{
    set_header(request->exchange, name, value, false);
}

void http_close_after(struct http_request *request)
{
    set_header(request->exchange, "Connection", "close", false);
}

void exchange_free(struct exchange *exchange)
{
    if (exchange == NULL) return;
    if (exchange->response != NULL) MHD_destroy_response(exchange->response);
    if (exchange->pipe >= 0) (void)close(exchange->pipe);
    conduit_leave(exchange->conduit);
    free(exchange->body);
    free(exchange);
}

static void reply(struct exchange *exchange, const char *type, struct MHD_Response *response)
{
    CHECK(response != NULL && exchange->response == NULL);
    exchange->response = response;
    exchange_add_header(exchange, "Content-Type", type);
    if (exchange->is_left) {
        exchange_free(exchange);
    } else if (exchange->is_with_handler) {
        const struct http_server_options *options = &exchange->server->options;

        if (options->before_reply != NULL)
            options->before_reply(options->context, &exchange->request);
        exchange->is_with_handler = false;
        poller_resume(exchange->server->poller, &exchange->suspension);
    }
}

static void reply_text(struct http_request *request,
                       int code,
                       const char *type,
                       const char *text,
                       const char *end)
{
    struct exchange *exchange = request->exchange;
    const size_t text_len = strlen(text), len = text_len + strlen(end);
    char *copy = malloc(len + 1);

    CHECK(copy != NULL && len <= INT_MAX);
    memcpy(copy, text, text_len + 1);
    memcpy(copy + text_len, end, len - text_len + 1);
    exchange->code = code;
    exchange->len = (int)len;
    reply(exchange, type,
          MHD_create_response_from_buffer((size_t)exchange->len, copy, MHD_RESPMEM_MUST_FREE));
}

void http_reply(struct http_request *request, int code, const char *type, const char *text)
{
    const size_t len = strlen(text);

    reply_text(request, code, type, text, len > 0 && text[len - 1] == '\n' ? "" : "\n");
}

void http_reply_value(struct http_request *request, const char *text)
{
    reply_text(request, 200, "text/plain", text, "");
}

void http_reply_json(struct http_request *request, int code, json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(9));

    CHECK(text != NULL);
    http_reply(request, code, "application/json", text);
    free(text);
    json_decref(json);
}

json_t *exchange_error(const struct exchange *exchange, const char *name, json_t *message)
{
    if (exchange->has_octez_errors)
        return json_pack("[{s:s, s:s, s:o}]", "kind", "temporary", "id", "failure", "msg", message);
    return json_pack("{s:s, s:o}", "code", name, "message", message);
}

json_t *exchange_busy(const struct exchange *exchange, const char *text, uint32_t retry_ms)
{
    json_t *message = json_string(text); /* NULL: not UTF-8 */
    json_t *json =
        exchange_error(exchange, "busy", message != NULL ? message : json_string("busy"));

    if (json_is_object(json)) json_object_set_new(json, "retry_after_ms", json_integer(retry_ms));
    return json;
}

void http_fail(struct http_request *request, int code, const char *name, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    json_t *text = json_vsprintf(format, arguments);
    va_end(arguments);
    if (text == NULL) text = json_string("refused"); /* not UTF-8: the client's, not repeated */
    http_reply_json(request, code, exchange_error(request->exchange, name, text));
}

void http_fail_busy(struct http_request *request, const char *text, uint32_t retry_ms)
{
    struct exchange *exchange = request->exchange;

    (void)snprintf(exchange->retry_after, sizeof exchange->retry_after, "%u",
                   retry_ms / 1000 + (retry_ms % 1000 > 0));
    http_reply_json(request, 429, exchange_busy(exchange, text, retry_ms));
}

void exchange_reply_stream(struct exchange *exchange,
                           const char *type,
                           MHD_ContentReaderCallback read)
{
    exchange->code = 200;
    exchange->len = -1;
    reply(exchange, type,
          MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK_BYTES, read, exchange,
                                            NULL));
}

/* On the poller's thread the pipe does not block, and the connection is suspended while it is empty. */
static ssize_t read_stream(void *context, uint64_t position, char *buffer, size_t capacity)
{
    struct exchange *exchange = context;
    const ssize_t len = read(exchange->pipe, buffer, capacity);

    (void)position;
    if (len > 0) {
        exchange->has_newline = buffer[len - 1] == '\n';
        return len;
    }
    if (len == 0)
        return exchange->is_json && !exchange->has_newline ? MHD_CONTENT_READER_END_WITH_ERROR
                                                           : MHD_CONTENT_READER_END_OF_STREAM;
    if (errno == EINTR) return 0;
    if (errno != EAGAIN) return MHD_CONTENT_READER_END_WITH_ERROR;
    poller_await(exchange->server->poller, &exchange->suspension, exchange->connection,
                 exchange->pipe);
    return 0;
}

int http_reply_stream(struct http_request *request, const char *type)
{
    struct exchange *exchange = request->exchange;
    int ends[2]; /* read, write */

    if (pipe2(ends, O_CLOEXEC) != 0) {
        http_fail(request, 503, "unavailable", "no descriptor is left");
        return -1;
    }
    CHECK(fcntl(ends[1], F_SETFL, O_NONBLOCK) == 0);
    if (exchange->is_with_handler) CHECK(fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0);
    exchange->pipe = ends[0];
    exchange->is_json = strcmp(type, "application/json") == 0;
    exchange_reply_stream(exchange, type, read_stream);
    return ends[1];
}
