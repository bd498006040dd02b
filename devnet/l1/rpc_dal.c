/* Content for slots, as octez-smart-rollup-node takes it, and what octez-dal-node says of slots. /local/dal is the
 * node that also posts messages. /publisher/N/local/dal, from 1 on, is a separate node with the key of the N-th publisher. */
#include <stdio.h>
#include <stdlib.h>

#include "common/json_hex.h"
#include "devnet/l1/rpc_state.h"

/* The publisher that the path names; false, with the reply made, when there is none. */
static bool publisher_of(uint32_t *ret_publisher, struct http_request *request)
{
    char part[RPC_PART_BYTES];
    char *end;

    *ret_publisher = DAL_BATCHER;
    if (strncmp(request->path, "/publisher/", strlen("/publisher/")) != 0) return true;
    rpc_part(part, request, 2);
    const unsigned long number = strtoul(part, &end, 10);
    if (*end == '\0' && number >= 1 && number <= SETTINGS_PUBLISHERS_MAX) {
        *ret_publisher = (uint32_t)number - 1;
        return true;
    }
    rpc_fail(request, "rollup.node.unknown_publisher", "no publisher %.20s", part);
    return false;
}

void rpc_post_slot_indexes(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    uint8_t indexes[DAL_SLOTS];
    uint32_t count = 0;
    uint32_t publisher;
    size_t at;
    const json_t *item;

    if (!publisher_of(&publisher, request)) return;
    struct error_line syntax;
    json_t *body = text_json_parse(request->body, 0, "body", &syntax);
    if (body == NULL) {
        rpc_fail(request, "rollup.node.invalid_body", "%s", syntax.text);
        return;
    }
    const json_t *list = json_object_get(body, "indices");
    bool good = json_is_array(list) && json_array_size(list) <= DAL_SLOTS;
    json_array_foreach(list, at, item)
    {
        const json_int_t index = json_integer_value(item);
        good = good && json_is_integer(item) && index >= 0 && index < DAL_SLOTS;
        if (good) indexes[count++] = (uint8_t)index;
    }
    json_decref(body);
    if (!good) {
        rpc_fail(request, "rollup.node.invalid_body",
                 "expected {\"indices\": [...]} with numbers below %u", DAL_SLOTS);
        return;
    }
    dal_set_indexes(rollup_node_dal(rpc->node), publisher, indexes, count);
    http_reply_json(request, 200, json_object());
}

static bool add_content(struct rpc *rpc,
                        struct http_request *request,
                        uint32_t publisher,
                        struct bytes content)
{
    const enum status status = dal_add(rollup_node_dal(rpc->node), publisher, content);

    if (status == OK) return true;
    rpc_fail(request, "rollup.node.dal", "%s",
             status == ERR_CONFIG
                 ? "POST /local/dal/slot/indices first: there are none to publish on"
             : status == ERR_FULL ? "too much content waits"
                                  : "content is empty or larger than a slot");
    return false;
}

/* As octet-stream: u32 of all that follows | u32 of the items | items, each u32 and its bytes; big-endian. Nothing here
 * sends the other form, a JSON list, which has bytes that are no text as lists of numbers. */
void rpc_post_slot_content(void *context, struct http_request *request)
{
    struct reader reader = reader_make(request->body.data, request->body.len);
    const uint32_t all = reader_u32_be(&reader);
    const uint32_t items = reader_u32_be(&reader);
    uint32_t publisher;

    if (!publisher_of(&publisher, request)) return;
    if (reader.failed || items != reader.left || all != reader.left + 4) {
        rpc_fail(request, "rollup.node.invalid_body", "expected an octet-stream of strings");
        return;
    }
    while (reader.left > 0) {
        const struct bytes content = reader_view(&reader, reader_u32_be(&reader));
        if (!add_content(context, request, publisher, content)) return;
    }
    http_reply_json(request, 200, json_object());
}

void rpc_get_slot_operations(void *context, struct http_request *request)
{
    static const char *const states[] = {"injected", "included", "failed"};
    struct rpc *rpc = context;
    const struct dal_operation *operations;
    const size_t count = dal_operations(&operations, rollup_node_dal(rpc->node));
    json_t *list = json_array();
    uint32_t publisher;

    if (!publisher_of(&publisher, request)) {
        json_decref(list);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const struct dal_operation *operation = &operations[i];
        if (operation->publisher != publisher) continue;
        json_t *status =
            json_pack("{s:s, s:{s:s, s:i}}", "status", states[operation->state], "operation",
                      "kind", "publish_dal_commitment", "slot_index", operation->index);
        if (operation->state == DAL_INCLUDED) {
            json_object_set_new(status, "layer1", json_pack("{s:i}", "level", operation->level));
            json_object_set_new(status, "finalized",
                                json_boolean(operation->level <= rollup_node_finalized(rpc->node)));
        }
        json_array_append_new(list, json_pack("{s:o, s:o}", "id",
                                              rpc_hash(BASE58_OPERATION, &operation->id), "status",
                                              status));
    }
    http_reply_json(request, 200, list);
}

/* ---- a DAL node ------------------------------------------------------------------------------ */

/* A number that is all of `text` and at most `max`; false otherwise. */
static bool read_number(uint32_t *ret, const char *text, uint32_t max)
{
    char *end;

    if (text == NULL || *text < '0' || *text > '9') return false;
    const unsigned long value = strtoul(text, &end, 10);
    *ret = (uint32_t)value;
    return *end == '\0' && value <= max;
}

/* u32 of what follows, big-endian | content, for an index of the publisher's choice. A real one makes a commitment that its
 * publisher puts into an operation; here the operation is made, too, in the name of the first publisher, and its id
 * stands for the commitment. */
void rpc_post_slot(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    struct reader reader = reader_make(request->body.data, request->body.len);
    const uint32_t len = reader_u32_be(&reader);
    uint32_t index;
    struct digest id;
    char hex[2 * sizeof id.bytes + 1];

    if (!read_number(&index, http_query(request, "slot_index"), DAL_SLOTS - 1)) {
        http_fail(request, 400, "bad_request", "slot_index: expected 0 to %u", DAL_SLOTS - 1);
        return;
    }
    const struct bytes content = reader_view(&reader, len);
    if (reader.failed || reader.left > 0) {
        http_fail(request, 400, "bad_request",
                  "expected the content's length in four bytes, and it");
        return;
    }
    const enum status status =
        dal_publish(&id, rollup_node_dal(rpc->node), DAL_BATCHER, (uint8_t)index, content);
    if (status == ERR_IO) {
        http_fail(request, 503, "busy", "the DAL node is away");
        return;
    }
    if (status != OK) {
        http_fail(request, 400, "bad_request", "expected 1 to %u bytes",
                  dal_slot_bytes(rollup_node_dal(rpc->node)));
        return;
    }
    hex_encode(hex, id.bytes, sizeof id.bytes);
    http_reply_json(request, 200,
                    json_pack("{s:s, s:s}", "commitment", hex, "commitment_proof", ""));
}

/* The slot that the path names; false, with the reply made, when it cannot be one. */
static bool slot_of(int32_t *ret_level, uint8_t *ret_slot, struct http_request *request)
{
    char level_part[RPC_PART_BYTES], slot_part[RPC_PART_BYTES];
    uint32_t level, slot;

    rpc_part(level_part, request, 2);
    rpc_part(slot_part, request, 4);
    if (read_number(&level, level_part, INT32_MAX) &&
        read_number(&slot, slot_part, DAL_SLOTS - 1)) {
        *ret_level = (int32_t)level;
        *ret_slot = (uint8_t)slot;
        return true;
    }
    http_fail(request, 400, "bad_request", "expected /levels/LEVEL/slots/0..%u/...", DAL_SLOTS - 1);
    return false;
}

void rpc_get_slot_status(void *context, struct http_request *request)
{
    static const char *const names[] = {
        [DAL_UNPUBLISHED] = "unpublished",
        [DAL_WAITING] = "waiting_attestation",
        [DAL_UNATTESTED] = "unattested",
    };
    struct rpc *rpc = context;
    const int32_t level = rollup_node_head(rpc->node)->level;
    int32_t published, lag;
    uint8_t slot;

    if (!slot_of(&published, &slot, request)) return;
    const enum dal_slot_state state =
        dal_slot_state(rollup_node_dal(rpc->node), level, published, slot, &lag);
    http_reply_json(request, 200,
                    state == DAL_ATTESTED
                        ? json_pack("{s:s, s:i}", "kind", "attested", "attestation_lag", lag)
                        : json_string(names[state]));
}

/* The slot, until the next call; empty, with the reply made, when there is none. */
static struct bytes read_slot(struct rpc *rpc, struct http_request *request)
{
    static uint8_t memory[DAL_SLOT_PAGES_MAX * DAL_PAGE_BYTES];
    const struct dal *dal = rollup_node_dal(rpc->node);
    int32_t published;
    uint8_t slot;

    if (!slot_of(&published, &slot, request)) return (struct bytes){memory, 0};
    if (dal_slot(dal, memory, published, slot)) return (struct bytes){memory, dal_slot_bytes(dal)};
    http_fail(request, 404, "not_found", "nobody published slot %u in level %d, or it is long ago",
              slot, published);
    return (struct bytes){memory, 0};
}

void rpc_get_slot_content(void *context, struct http_request *request)
{
    const struct bytes slot = read_slot(context, request);

    if (slot.len > 0) http_reply_json(request, 200, json_hex(slot.data, slot.len));
}

void rpc_get_slot_pages(void *context, struct http_request *request)
{
    const struct bytes slot = read_slot(context, request);

    if (slot.len == 0) return;
    json_t *pages = json_array();
    for (size_t at = 0; at < slot.len; at += DAL_PAGE_BYTES)
        json_array_append_new(pages, json_hex(slot.data + at, DAL_PAGE_BYTES));
    http_reply_json(request, 200, pages);
}
