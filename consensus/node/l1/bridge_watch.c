#include "consensus/node/l1/bridge_watch.h"

#include <stdio.h>

#include "common/http/http.h"
#include "common/log.h"

static void ask_value(struct bridge_watch *watch,
                      void (*on_done)(void *, const struct http_response *),
                      const char *key)
{
    char path[512];
    const struct http_call_options options = {
        .address = watch->node,
        .method = "GET",
        .path = path,
        .timeout_ms = 10000,
        .response_bytes_max = 65536,
        .on_done = on_done,
        .context = watch,
    };

    (void)snprintf(path, sizeof path, "/global/block/finalized/durable/wasm_2_0_0/value?key=%s",
                   key);
    watch->call = http_call_start(watch->base, &options);
}

static json_t *take_answer(struct bridge_watch *watch, const struct http_response *response)
{
    watch->call = NULL;
    if (response->code != 200) return NULL;
    return json_loadb((const char *)response->body.data, response->body.len, JSON_DECODE_ANY, NULL);
}

static void note_problem(struct bridge_watch *watch, const struct error_line *problem)
{
    if (strcmp(problem->text, watch->problem.text) == 0) return;
    watch->problem = *problem;
    if (problem->text[0] == '\0')
        log_info("bridge: the rollup node answers");
    else
        log_warn("bridge: %s:%u: %s; deposits wait for the reports of other members",
                 watch->node.host, watch->node.port, problem->text);
}

static void on_committee(void *context, const struct http_response *response)
{
    struct bridge_watch *watch = context;
    const uint64_t before = watch->count;
    json_t *json = take_answer(watch, response);
    struct error_line problem = {""};

    if (network_check_rollup(json_string_value(json), watch->committee, &problem) == OK)
        watch->count = watch->claimed;
    json_decref(json);
    note_problem(watch, &problem);
    if (watch->count > before) watch->on_more(watch->context);
}

static void on_count(void *context, const struct http_response *response)
{
    struct bridge_watch *watch = context;
    json_t *json = take_answer(watch, response);
    uint8_t bytes[8] = {0}; /* no value is an empty log */
    struct reader reader = reader_make(bytes, sizeof bytes);
    const bool good = json_is_null(json) || hex_decode(bytes, sizeof bytes, json_string_value(json),
                                                       json_string_length(json));
    struct error_line problem = {""};
    char key[300];

    json_decref(json);
    watch->claimed = reader_u64_be(&reader);
    if (good && watch->claimed != watch->count) {
        (void)snprintf(key, sizeof key, "%.*s" ROLLUP_COMMITTEE_KEY, (int)watch->prefix.len,
                       (const char *)watch->prefix.data,
                       (unsigned long long)watch->committee->epoch);
        ask_value(watch, on_committee, key);
        return;
    }
    if (!good)
        (void)error_line_set(&problem, ERR_IO, "the rollup node does not say what %s is",
                             watch->path);
    note_problem(watch, &problem);
}

void bridge_watch_ask(struct bridge_watch *watch, struct event_base *base)
{
    watch->base = base;
    if (watch->path != NULL && watch->call == NULL) ask_value(watch, on_count, watch->path);
}

void bridge_watch_close(struct bridge_watch *watch)
{
    http_call_cancel(watch->call);
}
