#include "sequencer/rollup/client.h"

#include <event2/event.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"
#include "sequencer/rollup/heads.h"

/* A head's values are small; the largest value read is a kernel. */
#define RESPONSE_BYTES_MAX (32u * 1024u * 1024u)
#define CALL_TIMEOUT_MS    10000u

/* Without a new block for so long the stream is taken for dead: opened again, and the head is asked for. Above the time of
 * a block on L1, so that this is rare there. */
#define STREAM_TIMEOUT_MS 20000u

/* A rollup node may not answer while its DAL node computes a slot. It still publishes the slots of a call that timed out. */
#define PUBLISH_TIMEOUT_MS 60000u

#define RETRY_US_MIN       250000u
#define RETRY_US_MAX       5000000u

/* Each has a connection of its own, and a node that is busy with a level answers nobody: more would only pile up there. */
#define CALLS_MAX 8u

/* Of them for clients of the API: the others are left for heads and posts. */
#define GUEST_CALLS_MAX 2u

enum server { NODE, BATCHER, PUBLISHER };

struct call {
    struct rollup_client *client;
    struct tezos_call rpc; /* inactive: waits for its turn */
    rollup_done *done;
    tezos_done *relay; /* instead of `done`, or NULL */
    void *context;
    struct call *next;
    struct call *previous;
    enum server server;
    uint8_t *body; /* until it is sent; NULL: GET */
    size_t body_bytes;
    bool is_binary;
    bool is_guest;
    char path[TEZOS_PATH_BYTES];
};

struct rollup_client {
    struct event_base *base;
    struct rollup_client_options options;
    struct call calls; /* head of a ring, in the order in which they began */
    uint32_t calls_under_way;
    uint32_t guests_under_way;
    struct tezos_call stream;
    struct event *retry;
    uint64_t retry_us;
    struct rollup_heads heads;
    char head[ROLLUP_HASH_BYTES];
    bool up;
    struct log_change up_logged;
};

static void set_up(struct rollup_client *client, bool up, const char *what, const char *failure)
{
    char address[ADDRESS_TEXT_BYTES_MAX];

    client->up = up;
    if (!log_changed(&client->up_logged, up)) return;
    url_format_address(address, &client->options.node);
    if (up) {
        log_info("rollup: node %s answers", address);
    } else {
        log_warn("rollup: node %s: %s: %s; trying again", address, what, failure);
    }
}

bool rollup_client_is_up(const struct rollup_client *client)
{
    return client->up;
}

/* ---- calls ----------------------------------------------------------------------------------- */

static void call_unlink(struct call *call)
{
    call->next->previous = call->previous;
    call->previous->next = call->next;
}

static void start_waiting(struct rollup_client *client);

static void call_end(struct call *call, const struct tezos_reply *reply, const char *failure)
{
    if (call->relay != NULL)
        call->relay(call->context, reply);
    else
        call->done(call->context, reply->json, reply->json == NULL ? failure : NULL);
    free(call);
}

static void on_call_done(void *context, const struct tezos_reply *reply)
{
    struct call *call = context;
    char failure[256];

    call_unlink(call);
    call->client->calls_under_way--;
    call->client->guests_under_way -= call->is_guest;
    start_waiting(call->client);
    if (reply->code == 200) {
        snprintf(failure, sizeof failure, "%.100s: not JSON", call->path);
    } else if (reply->code == 0) {
        snprintf(failure, sizeof failure, "%.100s: %s", call->path, reply->failure);
    } else {
        snprintf(failure, sizeof failure, "%.100s: status %d: %.*s", call->path, reply->code,
                 (int)u64_min(reply->body.len, 100), (const char *)reply->body.data);
    }
    call_end(call, reply, failure);
}

static struct call *call_new(struct rollup_client *client, rollup_done *done, void *context)
{
    struct call *call = calloc(1, sizeof *call);

    CHECK(call != NULL);
    *call = (struct call){.client = client, .done = done, .context = context};
    call->next = &client->calls;
    call->previous = client->calls.previous;
    call->next->previous = call;
    call->previous->next = call;
    return call;
}

static void call_send(struct call *call)
{
    const struct rollup_client_options *client = &call->client->options;
    const struct url *const urls[] = {&client->node, &client->batcher, &client->publisher};
    const struct tls_roots *const tls[] = {client->node_tls, client->batcher_tls,
                                           client->publisher_tls};
    const struct tezos_client server = {
        .base = call->client->base,
        .url = *urls[call->server],
        .tls = tls[call->server],
        .timeout_ms = call->server == PUBLISHER ? PUBLISH_TIMEOUT_MS : CALL_TIMEOUT_MS,
        .reply_bytes_max = RESPONSE_BYTES_MAX,
    };
    const struct tezos_request request = {
        .path = call->path,
        .body = {call->body, call->body_bytes},
        .is_binary = call->is_binary,
        .done = on_call_done,
        .context = call,
    };

    tezos_call_start(&call->rpc, &server, &request);
    free(call->body);
    call->body = NULL;
}

static void start_waiting(struct rollup_client *client)
{
    struct call *call = client->calls.next;

    for (; call != &client->calls && client->calls_under_way < CALLS_MAX; call = call->next) {
        if (tezos_call_is_active(&call->rpc)) continue;
        if (call->is_guest && client->guests_under_way == GUEST_CALLS_MAX) continue;
        client->guests_under_way += call->is_guest;
        client->calls_under_way++;
        call_send(call);
    }
}

static void call_get(struct call *call, enum server server)
{
    call->server = server;
    start_waiting(call->client);
}

static void call_post(struct call *call, enum server server, const json_t *json)
{
    char *body = json_dumps(json, JSON_COMPACT);

    CHECK(body != NULL);
    call->server = server;
    call->body = (uint8_t *)body;
    call->body_bytes = strlen(body);
    start_waiting(call->client);
}

void rollup_get(struct rollup_client *client,
                rollup_done *done,
                void *context,
                const char *format,
                ...)
{
    struct call *call = call_new(client, done, context);
    va_list arguments;

    va_start(arguments, format);
    int len = vsnprintf(call->path, sizeof call->path, format, arguments);
    va_end(arguments);
    CHECK(len >= 0 && (size_t)len < sizeof call->path);
    call_get(call, NODE);
}

void rollup_get_value(struct rollup_client *client,
                      rollup_done *done,
                      void *context,
                      const char *block,
                      const char *path)
{
    struct call *call = call_new(client, done, context);

    tezos_durable_path(call->path, TEZOS_VALUE, block, "%s", path);
    call_get(call, NODE);
}

void rollup_get_value_for_guest(struct rollup_client *client,
                                rollup_done *done,
                                void *context,
                                const char *block,
                                const char *path)
{
    struct call *call = call_new(client, done, context);

    tezos_durable_path(call->path, TEZOS_VALUE, block, "%s", path);
    call->is_guest = true;
    call_get(call, NODE);
}

void rollup_get_subkeys_for_guest(struct rollup_client *client,
                                  rollup_done *done,
                                  void *context,
                                  const char *block,
                                  const char *path)
{
    struct call *call = call_new(client, done, context);

    tezos_durable_path(call->path, TEZOS_SUBKEYS, block, "%s", path);
    call->is_guest = true;
    call_get(call, NODE);
}

uint32_t rollup_client_guests(const struct rollup_client *client)
{
    uint32_t count = 0;

    for (const struct call *call = client->calls.next; call != &client->calls; call = call->next)
        count += call->is_guest;
    return count;
}

void rollup_get_for_guest(struct rollup_client *client,
                          rollup_done *done,
                          void *context,
                          const char *path)
{
    struct call *call = call_new(client, done, context);

    (void)snprintf(call->path, sizeof call->path, "%s", path);
    call->is_guest = true;
    call_get(call, NODE);
}

void rollup_relay_for_guest(struct rollup_client *client,
                            tezos_done *done,
                            void *context,
                            const char *path)
{
    struct call *call = call_new(client, NULL, context);

    (void)snprintf(call->path, sizeof call->path, "%s", path);
    call->relay = done;
    call->is_guest = true;
    call_get(call, NODE);
}

void rollup_get_subkeys(struct rollup_client *client,
                        rollup_done *done,
                        void *context,
                        const char *block,
                        const char *path)
{
    struct call *call = call_new(client, done, context);

    tezos_durable_path(call->path, TEZOS_SUBKEYS, block, "%s", path);
    call_get(call, NODE);
}

void rollup_inject(struct rollup_client *client,
                   rollup_done *done,
                   void *context,
                   const json_t *messages,
                   bool drop_duplicate)
{
    struct call *call = call_new(client, done, context);

    snprintf(call->path, sizeof call->path, "/local/batcher/injection?drop_duplicate=%s",
             drop_duplicate ? "true" : "false");
    call_post(call, BATCHER, messages);
}

void rollup_set_slots(struct rollup_client *client,
                      rollup_done *done,
                      void *context,
                      const uint8_t *indexes,
                      uint32_t count)
{
    struct call *call = call_new(client, done, context);
    json_t *list = json_array();

    for (uint32_t i = 0; i < count; i++)
        json_array_append_new(list, json_integer(indexes[i]));
    json_t *json = json_pack("{s:o}", "indices", list);
    snprintf(call->path, sizeof call->path, "/local/dal/slot/indices");
    call_post(call, PUBLISHER, json);
    json_decref(json);
}

void rollup_publish(struct rollup_client *client,
                    rollup_done *done,
                    void *context,
                    const uint8_t *slots,
                    uint32_t each,
                    uint32_t sent,
                    uint32_t count)
{
    struct call *call = call_new(client, done, context);
    const uint32_t items = count * (4 + sent);
    const uint32_t copied = each < sent ? each : sent;
    struct writer writer;

    call->server = PUBLISHER;
    call->is_binary = true;
    call->body_bytes = 8 + items;
    call->body = calloc(1, call->body_bytes);
    CHECK(call->body != NULL);
    writer = writer_make(call->body, call->body_bytes);
    writer_u32_be(&writer, 4 + items);
    writer_u32_be(&writer, items);
    for (uint32_t i = 0; i < count; i++) {
        writer_u32_be(&writer, sent);
        writer_copy(&writer, slots + (size_t)i * each, copied);
        writer.len += sent - copied;
    }
    CHECK(!writer.failed);
    snprintf(call->path, sizeof call->path, "/local/dal/batcher/injection");
    start_waiting(client);
}

void rollup_get_feeder(struct rollup_client *client, rollup_done *done, void *context)
{
    struct call *call = call_new(client, done, context);

    snprintf(call->path, sizeof call->path, "/status");
    call_get(call, PUBLISHER);
}

void rollup_get_message(struct rollup_client *client,
                        rollup_done *done,
                        void *context,
                        const char *id)
{
    struct call *call = call_new(client, done, context);

    snprintf(call->path, sizeof call->path, "/local/batcher/queue/%.100s", id);
    call_get(call, BATCHER);
}

/* ---- heads ----------------------------------------------------------------------------------- */

static void take_head(void *context, int32_t level, const char *hash)
{
    struct rollup_client *client = context;

    set_up(client, true, NULL, NULL);
    if (strcmp(hash, client->head) == 0) return;
    memcpy(client->head, hash, strlen(hash) + 1);
    client->options.on_head(client->options.context, level, client->head);
}

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct rollup_client *client = context;

    client->retry_us = RETRY_US_MIN;
    rollup_heads_add(&client->heads, data, len, take_head, client);
}

static void retry_later(struct rollup_client *client)
{
    const struct timeval wait = {(time_t)(client->retry_us / 1000000),
                                 (suseconds_t)(client->retry_us % 1000000)};

    event_add(client->retry, &wait);
    client->retry_us = u64_min(2 * client->retry_us, RETRY_US_MAX);
}

/* A head that was asked for, and whose level is. */
struct polled {
    struct rollup_client *client;
    char hash[ROLLUP_HASH_BYTES];
};

static void on_polled_level(void *context, const json_t *json, const char *failure)
{
    struct polled *polled = context;
    int32_t level;

    if (failure == NULL && rollup_read_level(&level, json))
        take_head(polled->client, level, polled->hash);
    free(polled);
}

static void on_polled_hash(void *context, const json_t *json, const char *failure)
{
    struct rollup_client *client = context;
    char hash[ROLLUP_HASH_BYTES];

    if (failure != NULL) {
        set_up(client, false, "head", failure);
        return;
    }
    if (!rollup_read_hash(hash, json)) return;
    set_up(client, true, NULL, NULL);
    if (strcmp(hash, client->head) == 0) return;
    struct polled *polled = malloc(sizeof *polled);
    CHECK(polled != NULL);
    polled->client = client;
    memcpy(polled->hash, hash, sizeof hash);
    rollup_get(client, on_polled_level, polled, "/global/block/%s/level", polled->hash);
}

static void on_stream_done(void *context, const struct tezos_reply *reply)
{
    struct rollup_client *client = context;

    (void)reply;
    rollup_get(client, on_polled_hash, client, "/global/block/head/hash");
    retry_later(client);
}

static void open_stream(struct rollup_client *client)
{
    const struct tezos_client node = {
        .base = client->base,
        .url = client->options.node,
        .tls = client->options.node_tls,
        .timeout_ms = STREAM_TIMEOUT_MS,
        .reply_bytes_max = ROLLUP_HEADS_BYTES_MAX,
    };
    const struct tezos_request request = {
        .path = "/global/monitor_blocks",
        .on_chunk = on_chunk,
        .done = on_stream_done,
        .context = client,
    };

    client->heads.len = 0;
    tezos_call_start(&client->stream, &node, &request);
}

static void on_retry(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    open_stream(context);
}

struct rollup_client *rollup_client_open(struct event_base *base,
                                         const struct rollup_client_options *options)
{
    struct rollup_client *client = calloc(1, sizeof *client);

    CHECK(client != NULL);
    client->base = base;
    client->options = *options;
    client->calls.next = client->calls.previous = &client->calls;
    client->retry_us = RETRY_US_MIN;
    client->retry = event_new(base, -1, 0, on_retry, client);
    CHECK(client->retry != NULL);
    open_stream(client);
    return client;
}

void rollup_client_close(struct rollup_client *client)
{
    if (client == NULL) return;
    client->up = false;
    while (client->calls.next != &client->calls) {
        struct call *call = client->calls.next;
        call_unlink(call);
        tezos_call_cancel(&call->rpc);
        free(call->body);
        call_end(call, &(struct tezos_reply){.failure = "closing"}, "closing");
    }
    tezos_call_cancel(&client->stream);
    event_free(client->retry);
    free(client);
}
