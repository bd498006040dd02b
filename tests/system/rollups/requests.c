/* Blocking requests to a rollup's servers, and the fields of their answers. */
#include <event2/event.h>
#include <stdlib.h>

#include "common/http/http.h"
#include "tests/system/rollups/rollups.h"

#define REPLY_MS_MAX    15000u
#define REPLY_BYTES_MAX (4u << 20)

static void on_reply(void *context, const struct http_response *response)
{
    struct reply *reply = context;

    reply->code = response->code;
    if (response->body.len > 0)
        reply->json = json_loadb((const char *)response->body.data, response->body.len, 0, NULL);
}

static struct reply request(const char *host, uint16_t port, const char *path, struct bytes body)
{
    struct event_base *base = event_base_new();
    struct reply reply = {0};
    struct http_call_options options = {.url.port = port,
                                        .method = body.data != NULL ? "POST" : "GET",
                                        .path = path,
                                        .body = body,
                                        .is_binary = strncmp(path, "/v1/", strlen("/v1/")) == 0,
                                        .timeout_ms = REPLY_MS_MAX,
                                        .response_bytes_max = REPLY_BYTES_MAX,
                                        .on_done = on_reply,
                                        .context = &reply};

    (void)snprintf(options.url.host, sizeof options.url.host, "%s", host);
    (void)http_call_start(base, &options);
    (void)event_base_dispatch(base);
    event_base_free(base);
    return reply;
}

struct reply request_get(const struct server *server, const char *path)
{
    return request_post(server, path, (struct bytes){NULL, 0});
}

struct reply request_post(const struct server *server, const char *path, struct bytes body)
{
    return request(sim_host_address(server->host), server->port, path, body);
}

struct local_request {
    const char *path, *body;
    int code;
};

static void run_local_request(void *argument)
{
    struct local_request *local = argument;
    const struct reply reply = request("127.0.0.1", L1_PORT, local->path, text_view(local->body));

    local->code = reply.code;
    json_decref(reply.json);
}

int request_l1(struct payments *rollup, const char *path, const char *body)
{
    struct local_request local = {path, body, 0};

    (void)sim_process_wait(sim_spawn_function(rollup->l1.host, "curl", run_local_request, &local),
                           SIM_NEVER);
    return local.code;
}

const char *field_text(const json_t *object, const char *name)
{
    const char *value = json_string_value(json_object_get(object, name));

    return value != NULL ? value : "";
}

bool field_is(const json_t *object, const char *name, const char *value)
{
    return strcmp(field_text(object, name), value) == 0;
}

uint64_t field_number(const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);

    return json_is_string(value) ? strtoull(json_string_value(value), NULL, 10)
                                 : (uint64_t)json_integer_value(value);
}

const char *hex_text(const void *data, size_t len)
{
    char *hex = sim_allocate(2 * len + 1);

    hex_encode(hex, data, len);
    return hex;
}

const char *address_text(const struct dsn_address *address)
{
    char *result = sim_allocate(WALLET_ADDRESS_TEXT_MAX);

    CHECK(wallet_address_text(result, address));
    return result;
}
