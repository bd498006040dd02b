#include "consensus/node/bridge_watch.h"

#include <stdio.h>

#include "common/http/http.h"
#include "common/log.h"

static void on_done(void *context, const struct http_response *response)
{
    struct bridge_watch *watch = context;
    const uint64_t before = watch->count;
    json_t *json =
        json_loadb((const char *)response->body.data, response->body.len, JSON_DECODE_ANY, NULL);
    uint8_t bytes[8] = {0}; /* no value is an empty log */
    struct reader reader = reader_make(bytes, sizeof bytes);
    const bool good =
        response->code == 200 &&
        (json_is_null(json) ||
         hex_decode(bytes, sizeof bytes, json_string_value(json), json_string_length(json)));

    if (!good && !watch->is_silent)
        log_warn("bridge: the rollup node at %s:%u does not say what %s is; deposits wait for the "
                 "reports of other members",
                 watch->node.host, watch->node.port, watch->path);
    if (good && watch->is_silent) log_info("bridge: the rollup node answers");
    if (good) watch->count = reader_u64_be(&reader);
    watch->is_silent = !good;
    watch->call = NULL;
    json_decref(json);
    if (watch->count > before) watch->on_more(watch->context);
}

void bridge_watch_ask(struct bridge_watch *watch, struct event_base *base)
{
    char path[256];
    const struct http_call_options options = {
        .address = watch->node,
        .method = "GET",
        .path = path,
        .timeout_ms = 10000,
        .response_bytes_max = 4096,
        .on_done = on_done,
        .context = watch,
    };

    if (watch->path == NULL || watch->call != NULL) return;
    (void)snprintf(path, sizeof path, "/global/block/finalized/durable/wasm_2_0_0/value?key=%s",
                   watch->path);
    watch->call = http_call_start(base, &options);
}

void bridge_watch_close(struct bridge_watch *watch)
{
    http_call_cancel(watch->call);
}
