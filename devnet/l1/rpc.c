#include "devnet/l1/rpc.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/format/format.h"
#include "common/json_hex.h"
#include "common/json_parse.h"
#include "common/version.h"
#include "devnet/l1/rpc_state.h"

/* A POST of 128 full messages is 1 MiB of hex; eight times that is far more than a block takes. */
#define INJECTION_BYTES_MAX (8u * 1024u * 1024u)

/* Some slots. */
#define SLOTS_BYTES_MAX (16u * 1024u * 1024u)

/* Messages listed by one GET of the queue. */
#define QUEUE_LISTED_MAX 1000u

static void get_address(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    char text[BASE58_TEXT_MAX];

    base58_encode(text, BASE58_ROLLUP, rollup_node_identity(rpc->node)->address);
    http_reply_json(request, 200, json_string(text));
}

static void get_tezos_head(void *context, struct http_request *request)
{
    struct rpc *rpc = context;

    http_reply_json(request, 200, rpc_hash(BASE58_BLOCK, &rollup_node_head(rpc->node)->hash));
}

/* As in Octez, this is the last processed level. /health has L1's. */
static void get_tezos_level(void *context, struct http_request *request)
{
    struct rpc *rpc = context;

    http_reply_json(request, 200, json_integer(rollup_node_head(rpc->node)->level));
}

static void monitor_end(struct rpc_monitor *monitor)
{
    (void)close(monitor->stream);
    monitor->stream = -1;
}

static void monitor_send(struct rpc_monitor *monitor)
{
    const struct rollup_node *node = monitor->rpc->node;
    const struct rollup_block *block =
        rollup_node_block(node, monitor->finalized ? "finalized" : "head");
    json_t *header = rpc_header(node, block);
    char *text = json_dumps(header, JSON_COMPACT);

    CHECK(text != NULL);
    json_decref(header);
    const int len = (int)strlen(text);
    text[len] = '\n';
    if (write(monitor->stream, text, (size_t)len + 1) != len + 1) monitor_end(monitor);
    free(text);
}

/* Streams the block of now, then every new one. */
static void monitor(struct rpc *rpc, struct http_request *request, bool finalized)
{
    for (size_t i = 0; i < RPC_MONITORS_MAX; i++) {
        struct rpc_monitor *slot = &rpc->monitors[i];
        if (slot->stream >= 0) continue;
        *slot = (struct rpc_monitor){.rpc = rpc, .finalized = finalized};
        slot->stream = http_reply_stream(request, "application/json");
        if (slot->stream >= 0) monitor_send(slot);
        return;
    }
    rpc_fail(request, "rollup.node.too_many_monitors", "more than %u streams are open",
             RPC_MONITORS_MAX);
}

static void get_monitor_blocks(void *context, struct http_request *request)
{
    monitor(context, request, false);
}

static void get_monitor_finalized(void *context, struct http_request *request)
{
    monitor(context, request, true);
}

void rpc_new_block(struct rpc *rpc)
{
    for (size_t i = 0; i < RPC_MONITORS_MAX; i++) {
        if (rpc->monitors[i].stream >= 0) monitor_send(&rpc->monitors[i]);
    }
}

/* One message of an injection; NULL, with the reply made, when it is refused. All are checked
 * before any is queued: a POST is taken whole or not at all. */
static bool check_message(const json_t *item, size_t at, struct http_request *request)
{
    uint8_t content[INBOX_MESSAGE_BYTES_MAX];
    size_t len = json_string_length(item);

    if (!json_is_string(item)) {
        rpc_fail(request, "rollup.node.invalid_message", "message %zu: expected a string of hex",
                 at);
        return false;
    }
    if (len / 2 > sizeof content) {
        rpc_fail(request, "rollup.node.message_too_large", "message %zu: %zu bytes, at most %u", at,
                 len / 2, INBOX_MESSAGE_BYTES_MAX);
        return false;
    }
    if (len == 0 || !hex_decode(content, len / 2, json_string_value(item), len)) {
        rpc_fail(request, "rollup.node.invalid_message", "message %zu: expected hex", at);
        return false;
    }
    return true;
}

/* The query's options into `ret`; false, with the reply made, when one is malformed. */
static bool injection_options(struct batcher_submission *ret, struct http_request *request)
{
    const char *order = http_query(request, "order");
    const char *drop = http_query(request, "drop_duplicate");
    char *end;

    *ret = (struct batcher_submission){.has_order = order != NULL};
    if (order != NULL) {
        ret->order = strtoll(order, &end, 10);
        if (end == order || *end != '\0') {
            rpc_fail(request, "rollup.node.invalid_order", "order: expected an integer");
            return false;
        }
    }
    if (drop != NULL) {
        ret->drop_duplicate = strcmp(drop, "true") == 0;
        if (!ret->drop_duplicate && strcmp(drop, "false") != 0) {
            rpc_fail(request, "rollup.node.invalid_flag", "drop_duplicate: expected true or false");
            return false;
        }
    }
    return true;
}

static void inject(struct rpc *rpc,
                   struct http_request *request,
                   const json_t *messages,
                   struct batcher_submission *submission)
{
    struct batcher *batcher = rollup_node_batcher(rpc->node);
    size_t at;
    const json_t *item;

    json_array_foreach(messages, at, item)
    {
        if (!check_message(item, at, request)) return;
    }
    if (batcher_messages_waiting(batcher) + json_array_size(messages) > BATCHER_QUEUE_MAX) {
        rpc_fail(request, "rollup.node.queue_full", "more than %u messages wait",
                 BATCHER_QUEUE_MAX);
        return;
    }
    struct ledger_request direct = {0};
    json_t *ids = json_array();
    json_array_foreach(messages, at, item)
    {
        uint8_t content[INBOX_MESSAGE_BYTES_MAX];
        struct digest id;
        size_t len = json_string_length(item) / 2;
        hex_decode(content, len, json_string_value(item), 2 * len);
        submission->content = (struct bytes){content, len};
        if (ledger_take_direct(rollup_node_ledger(rpc->node), &direct, submission->content))
            crypto_hash_one(&id, content, len);
        else
            CHECK(batcher_add(&id, batcher, submission) == OK);
        json_array_append_new(ids, rpc_hash(BASE58_MESSAGE, &id));
    }
    batcher_cut(batcher, BATCHER_AFTER_REQUEST);
    if (rpc_lost_answer(rpc, request)) {
        json_decref(ids);
    } else {
        http_reply_json(request, 200, ids);
    }
}

static void post_injection(void *context, struct http_request *request)
{
    struct batcher_submission submission;

    if (!injection_options(&submission, request)) return;
    struct error_line syntax;
    json_t *messages =
        text_json_parse(request->body, JSON_DECODE_ANY | JSON_DENSE, "body", &syntax);
    if (messages == NULL) {
        rpc_fail(request, "rollup.node.invalid_body", "%s", syntax.text);
    } else if (json_is_array(messages)) {
        inject(context, request, messages, &submission);
    } else {
        rpc_fail(request, "rollup.node.invalid_body", "expected an array of hex strings");
    }
    json_decref(messages);
}

static void get_queue(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    struct batched_message *const *queue;
    size_t count = batcher_queue(&queue, rollup_node_batcher(rpc->node));
    json_t *list = json_array();

    for (size_t i = 0; i < count && i < QUEUE_LISTED_MAX; i++) {
        json_t *item = json_object();
        if (queue[i]->has_order) json_object_set_new(item, "order", json_integer(queue[i]->order));
        json_object_set_new(item, "id", rpc_hash(BASE58_MESSAGE, &queue[i]->id));
        json_object_set_new(item, "message",
                            json_pack("{s:o, s:o}", "content",
                                      json_hex(queue[i]->content.data, queue[i]->content.len),
                                      "counter",
                                      json_sprintf("%llu", (unsigned long long)queue[i]->counter)));
        json_array_append_new(list, item);
    }
    http_reply_json(request, 200, list);
}

static json_t *layer1_json(const struct rpc *rpc, const struct batched_message *message)
{
    json_t *layer1 = json_object();

    json_object_set_new(layer1, "operation_hash", rpc_hash(BASE58_OPERATION, &message->operation));
    json_object_set_new(layer1, "operation_index", json_integer(message->operation_index));
    if (message->state == BATCHED_INCLUDED) {
        const struct rollup_block *block = rollup_node_level(rpc->node, message->level);
        json_object_set_new(layer1, "block_hash",
                            block == NULL ? json_null() : rpc_hash(BASE58_BLOCK, &block->hash));
        json_object_set_new(layer1, "level", json_integer(message->level));
    }
    return layer1;
}

static void get_message(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    char id[RPC_PART_BYTES];
    struct digest digest;

    rpc_part(id, request, 4);
    if (base58_decode(digest.bytes, BASE58_MESSAGE, id) != OK) {
        rpc_fail(request, "rollup.node.invalid_id", "not a message id: %.64s", id);
        return;
    }
    const struct batched_message *message = batcher_find(rollup_node_batcher(rpc->node), &digest);
    if (message == NULL) {
        http_reply_json(request, 200, json_pack("{s:s}", "status", "unknown"));
        return;
    }
    static const char *const names[] = {"pending_batch", "pending_injection", "injected",
                                        "included"};
    json_t *object = json_object();
    if (message->content.len > 0)
        json_object_set_new(object, "content",
                            json_hex(message->content.data, message->content.len));
    json_object_set_new(object, "status", json_string(names[message->state]));
    if (message->state >= BATCHED_INJECTED) {
        json_object_set_new(object, "layer1", layer1_json(rpc, message));
    }
    if (message->state == BATCHED_INCLUDED) {
        json_object_set_new(object, "finalized",
                            json_boolean(message->level <= rollup_node_finalized(rpc->node)));
        json_object_set_new(object, "cemented", json_false());
    }
    http_reply_json(request, 200, object);
}

static void get_version(void *context, struct http_request *request)
{
    (void)context;
    http_reply_json(request, 200,
                    json_pack("{s:s, s:s, s:s, s:s}", "version", "dsn-rollup " DSN_VERSION,
                              "commit", version_commit(), "store_version", "1", "context_version",
                              "1"));
}

static void get_ping(void *context, struct http_request *request)
{
    (void)context;
    http_reply_json(request, 200, json_object());
}

void rpc_set_seats(struct rpc *rpc, struct seats *seats)
{
    rpc->seats = seats;
}

void rpc_set_on_advance(struct rpc *rpc, void (*on_advance)(void *context), void *context)
{
    rpc->on_advance = on_advance;
    rpc->context = context;
}

static void serve_seats(void *context, struct http_request *request)
{
    struct rpc *rpc = context;

    if (rpc->seats == NULL)
        http_fail(request, 404, "not_found", "only the rollup node of dsn dev simulates bonds");
    else if (strcmp(request->path, "/l1/seat") != 0)
        seats_get(rpc->seats, request);
    else if (rpc_is_local(request))
        seats_post(rpc->seats, request);
}

#define L1_BLOCK  "/chains/main/blocks/*"
#define DAL       "/local/dal"
#define PUBLISHER "/publisher/*"
#define SLOT      "/levels/*/slots/*"
#define BLOCK     "/global/block/*"
#define DURABLE   BLOCK "/durable/wasm_2_0_0"
/* Octez ignores unknown parameters. */
static const struct http_route routes[] = {
    {"GET", "/global/smart_rollup_address", get_address, 0, HTTP_ANY_QUERY},
    {"GET", "/global/tezos_head", get_tezos_head, 0, HTTP_ANY_QUERY},
    {"GET", "/global/tezos_level", get_tezos_level, 0, HTTP_ANY_QUERY},
    {"GET", "/global/last_cemented_commitment", rpc_get_cemented, 0, HTTP_ANY_QUERY},
    {"GET", "/global/monitor_blocks", get_monitor_blocks, 0, HTTP_ANY_QUERY},
    {"GET", "/global/monitor_finalized_blocks", get_monitor_finalized, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK, rpc_get_block, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/hash", rpc_get_hash, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/level", rpc_get_level, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/state_current_level", rpc_get_level, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/num_messages", rpc_get_num_messages, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/state_hash", rpc_get_state_hash, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/status", rpc_get_status, 0, HTTP_ANY_QUERY},
    {"GET", DURABLE "/value", rpc_get_value, 0, HTTP_ANY_QUERY},
    {"GET", DURABLE "/length", rpc_get_length, 0, HTTP_ANY_QUERY},
    {"GET", DURABLE "/subkeys", rpc_get_subkeys, 0, HTTP_ANY_QUERY},
    {"GET", DURABLE "/values", rpc_get_values, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/outbox", rpc_get_outbox, 0, HTTP_ANY_QUERY},
    {"GET", BLOCK "/outbox/*/messages", rpc_get_outbox, 0, HTTP_ANY_QUERY},
    {"GET", "/local/last_published_commitment", rpc_get_published, 0, HTTP_ANY_QUERY},
    {"POST", "/local/batcher/injection", post_injection, INJECTION_BYTES_MAX, HTTP_ANY_QUERY},
    {"GET", "/local/batcher/queue", get_queue, 0, HTTP_ANY_QUERY},
    {"GET", "/local/batcher/queue/*", get_message, 0, HTTP_ANY_QUERY},
    {"POST", DAL "/slot/indices", rpc_post_slot_indexes, 4096, HTTP_ANY_QUERY},
    {"POST", DAL "/batcher/injection", rpc_post_slot_content, SLOTS_BYTES_MAX, HTTP_ANY_QUERY},
    {"GET", DAL "/injected/operations/statuses", rpc_get_slot_operations, 0, HTTP_ANY_QUERY},
    {"POST", PUBLISHER DAL "/slot/indices", rpc_post_slot_indexes, 4096, HTTP_ANY_QUERY},
    {"POST", PUBLISHER DAL "/batcher/injection", rpc_post_slot_content, SLOTS_BYTES_MAX,
     HTTP_ANY_QUERY},
    {"GET", PUBLISHER DAL "/injected/operations/statuses", rpc_get_slot_operations, 0,
     HTTP_ANY_QUERY},
    {"POST", "/slots", rpc_post_slot, DAL_SLOT_PAGES_MAX *DAL_PAGE_BYTES + 4, HTTP_ANY_QUERY},
    {"GET", SLOT "/status", rpc_get_slot_status, 0, HTTP_ANY_QUERY},
    {"GET", SLOT "/content", rpc_get_slot_content, 0, HTTP_ANY_QUERY},
    {"GET", SLOT "/pages", rpc_get_slot_pages, 0, HTTP_ANY_QUERY},
    {"GET", "/local/outbox/pending", rpc_get_pending, 0, HTTP_ANY_QUERY},
    {"GET", "/local/outbox/pending/executable", rpc_get_pending, 0, HTTP_ANY_QUERY},
    {"GET", "/local/outbox/pending/unexecutable", rpc_get_pending, 0, HTTP_ANY_QUERY},
    {"GET", "/l1/credit", rpc_get_credit, 0, "owner token *"},
    {"GET", L1_BLOCK "/header", serve_seats, 0, HTTP_ANY_QUERY},
    {"GET", L1_BLOCK "/context/contracts/*/storage", serve_seats, 0, HTTP_ANY_QUERY},
    {"GET", L1_BLOCK "/context/big_maps/0/*", serve_seats, 0, HTTP_ANY_QUERY},
    {"POST", "/l1/seat", serve_seats, 1024, HTTP_ANY_QUERY},
    {"POST", "/l1/*", rpc_post_operation, 4 * INBOX_MESSAGE_BYTES_MAX, HTTP_ANY_QUERY},
    {"GET", "/health", rpc_get_health, 0, HTTP_ANY_QUERY},
    {"GET", "/version", get_version, 0, HTTP_ANY_QUERY},
    {"GET", "/ping", get_ping, 0, HTTP_ANY_QUERY},
    {"GET", "/admin/faults", rpc_get_faults, 0, HTTP_ANY_QUERY},
    {"POST", "/admin/faults", rpc_post_faults, FAULTS_TEXT_BYTES_MAX + 1, HTTP_ANY_QUERY},
    {"POST", "/admin/reorg", rpc_post_reorg, 0, "levels *"},
    {"POST", "/admin/advance", rpc_post_advance, 16, "seconds *"},
    {"POST", "/admin/skip_timelock", rpc_post_skip_timelock, 16, HTTP_ANY_QUERY},
};

enum status rpc_open(struct rpc **ret_rpc,
                     struct event_base *base,
                     const struct address *address,
                     bool any_host,
                     struct rollup_node *node,
                     struct error_line *error)
{
    struct rpc *rpc = calloc(1, sizeof *rpc);
    struct http_server_options options = {.routes = routes,
                                          .routes_count = sizeof routes / sizeof routes[0],
                                          .context = rpc,
                                          .base = base,
                                          .cors = true,
                                          .any_host = any_host,
                                          .intercept = rpc_intercept};

    CHECK(rpc != NULL);
    rpc->base = base;
    rpc->node = node;
    for (size_t i = 0; i < RPC_MONITORS_MAX; i++)
        rpc->monitors[i].stream = -1;
    enum status status = http_server_open(&rpc->server, address, &options, error);
    if (status != OK) {
        free(rpc);
        return status;
    }
    *ret_rpc = rpc;
    return OK;
}

void rpc_close(struct rpc *rpc)
{
    if (rpc == NULL) return;
    for (size_t i = 0; i < RPC_MONITORS_MAX; i++) {
        if (rpc->monitors[i].stream >= 0) monitor_end(&rpc->monitors[i]);
    }
    http_server_close(rpc->server);
    rpc_drop_held(rpc);
    for (size_t i = 0; i < RPC_LISTED_MAX; i++)
        durable_close(rpc->listed[i].state);
    free(rpc);
}

uint16_t rpc_port(const struct rpc *rpc)
{
    return http_server_port(rpc->server);
}
