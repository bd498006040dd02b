#include "common/tezos/rpc.h"

#include <stdarg.h>
#include <stdio.h>

#include "common/http/http.h"
#include "common/json_parse.h"

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    const struct tezos_call *call = context;

    call->on_chunk(call->context, data, len);
}

static void on_header(void *context, const char *name, const char *value)
{
    const struct tezos_call *call = context;

    call->on_header(call->context, name, value);
}

static void on_response(void *context, const struct http_response *response)
{
    struct tezos_call *call = context;
    struct tezos_reply reply = {NULL, response->code, response->failure, response->body};

    if (reply.code == 200 && call->on_chunk == NULL)
        reply.json = json_parse(NULL, reply.body, JSON_DECODE_ANY | JSON_DENSE);
    call->http = NULL;
    call->done(call->context, &reply);
    json_decref(reply.json);
}

void tezos_call_start(struct tezos_call *call,
                      const struct tezos_client *client,
                      const struct tezos_request *request)
{
    const struct http_call_options options = {
        .url = client->url,
        .tls = client->tls,
        .token = client->token,
        .method = request->body.len == 0 ? "GET" : "POST",
        .path = request->path,
        .body = request->body,
        .is_binary = request->is_binary,
        .timeout_ms = client->timeout_ms,
        .response_bytes_max = client->reply_bytes_max,
        .on_chunk = request->on_chunk == NULL ? NULL : on_chunk,
        .on_header = request->on_header == NULL ? NULL : on_header,
        .on_done = on_response,
        .context = call,
    };

    CHECK(!tezos_call_is_active(call));
    *call = (struct tezos_call){NULL, request->on_chunk, request->done, request->context,
                                request->on_header};
    call->http = http_call_start(client->base, &options);
}

bool tezos_call_is_active(const struct tezos_call *call)
{
    return call->http != NULL;
}

void tezos_call_cancel(struct tezos_call *call)
{
    http_call_cancel(call->http);
    call->http = NULL;
}

void tezos_get(struct tezos_call *call,
               const struct tezos_client *client,
               const char *path,
               tezos_done *done,
               void *context)
{
    const struct tezos_request request = {.path = path, .done = done, .context = context};

    tezos_call_start(call, client, &request);
}

const char *tezos_durable_path(char ret[TEZOS_PATH_BYTES],
                               enum tezos_durable_query query,
                               const char *block,
                               const char *key_format,
                               ...)
{
    static const char *const routes[] = {
        [TEZOS_VALUE] = "value", [TEZOS_SUBKEYS] = "subkeys", [TEZOS_VALUES] = "values"};
    const int len =
        snprintf(ret, TEZOS_PATH_BYTES, "/global/block/%.100s/durable/wasm_2_0_0/%s?key=", block,
                 routes[query]);
    va_list arguments;

    /* A key that is cut here is still too long to be valid, so it cannot name another value. */
    va_start(arguments, key_format);
    (void)vsnprintf(ret + len, TEZOS_PATH_BYTES - (size_t)len, key_format, arguments);
    va_end(arguments);
    return ret;
}
