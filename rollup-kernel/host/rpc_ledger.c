/* Outbox messages that wait, as a rollup node lists them; and operations that a client would send to Tezos itself. */
#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/pvm.h"
#include "rollup-kernel/host/rpc_state.h"

static void add_pending(void *levels, int32_t level, uint32_t index, const char *status)
{
    json_t *last = json_array_get(levels, json_array_size(levels) - 1);

    if (json_integer_value(json_object_get(last, "outbox_level")) != level) {
        last = json_pack("{s:i, s:[], s:s}", "outbox_level", level, "messages", "status", status);
        json_array_append_new(levels, last);
    }
    json_array_append_new(json_object_get(last, "messages"),
                          json_pack("{s:i}", "message_index", (int)index));
}

void rpc_get_pending(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    json_t *levels = json_array();

    ledger_pending(rollup_node_ledger(rpc->node), rollup_node_head(rpc->node), add_pending, levels);
    http_reply_json(request, 200, levels);
}

/* Why it is refused, or NULL. */
static const char *operate(struct rollup_node *node,
                           uint64_t *ret_mutez,
                           const char *name,
                           json_t *body)
{
    struct ledger *ledger = rollup_node_ledger(node);
    uint8_t source[L1_ADDRESS_BYTES], memory[PVM_MESSAGE_BYTES_MAX];
    const char *account = "", *hex = "";
    json_int_t mutez = 0;
    int level = 0, index = 0;

    if (json_unpack(body, "{s?s, s?s, s?I, s?i, s?i !}", "source", &account, "data", &hex, "mutez",
                    &mutez, "outbox_level", &level, "message_index", &index) != 0)
        return "expected an object of source, data, mutez, outbox_level or message_index";
    const struct bytes data = {memory, strlen(hex) / 2};
    if (data.len > sizeof memory || !hex_decode(memory, data.len, hex, strlen(hex)))
        return "data: expected hex of at most 4096 bytes";
    if (strcmp(name, "transfer") == 0) return ledger_transfer(ledger, data);
    if (strcmp(name, "execute") == 0)
        return ledger_execute(ledger, rollup_node_head(node), level, (uint32_t)index);
    if (pack_read_address(source, account) != OK) return "source: expected an address";
    if (strcmp(name, "claim") == 0)
        return ledger_claim(ledger, ret_mutez, rollup_node_head(node), source);
    if (source[0] != 0) return "source: expected a tz address";
    if (strcmp(name, "deposit") == 0)
        return ledger_deposit(ledger, source + 1, data, (uint64_t)mutez);
    if (strcmp(name, "force") == 0) return ledger_force(ledger, source + 1, data);
    return "expected deposit, force, execute, claim or transfer";
}

void rpc_post_operation(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    char name[RPC_PART_BYTES];
    uint64_t mutez = 0;

    if (!rpc_is_local(request)) return;
    json_t *body = json_loadb((const char *)request->body.data, request->body.len, 0, NULL);
    rpc_part(name, request, 2);
    const char *refusal = operate(rpc->node, &mutez, name, body);
    json_decref(body);
    if (refusal != NULL)
        http_fail(request, 400, "refused", "%s", refusal);
    else
        http_reply_json(request, 200, json_pack("{s:I}", "received", (json_int_t)mutez));
}
