/* Outbox messages that wait, as a rollup node lists them; and operations that a client would send to Tezos itself. */
#include <inttypes.h>
#include <stdlib.h>

#include "rollup-kernel/host/host.h"
#include "rollup-kernel/node/rpc_state.h"

static json_t *pair_json(json_t *left, json_t *right)
{
    return json_pack("{s:s, s:[o, o]}", "prim", "Pair", "args", left, right);
}

static json_t *nat_json(uint64_t value)
{
    return json_pack("{s:o}", "int", json_sprintf("%" PRIu64, value));
}

static json_t *address_json(const uint8_t address[L1_ADDRESS_BYTES])
{
    char hex[2 * L1_ADDRESS_BYTES + 1];

    hex_encode(hex, address, L1_ADDRESS_BYTES);
    return json_pack("{s:s}", "bytes", hex);
}

static json_t *ticket_json(const struct ledger_withdrawal *call)
{
    json_t *contents = pair_json(nat_json(0), json_pack("{s:s}", "prim", "None"));
    uint8_t ticketer[L1_ADDRESS_BYTES];

    micheline_contract(ticketer, call->contract);
    if (call->is_pair)
        return pair_json(address_json(ticketer), pair_json(contents, nat_json(call->mutez)));
    json_t *type = json_pack("{s:s, s:[{s:s}, {s:s, s:[{s:s}]}]}", "prim", "pair", "args", "prim",
                             "nat", "prim", "option", "args", "prim", "bytes");
    return json_pack("{s:s, s:[o, o, o, o]}", "prim", "Ticket", "args", address_json(ticketer),
                     type, contents, nat_json(call->mutez));
}

/* Octez' summary of an outbox message. */
static json_t *withdrawal_json(const struct ledger_withdrawal *call)
{
    struct reader reader = reader_make(call->receivers.data, call->receivers.len);
    json_t *receivers = json_array();
    char contract[BASE58_TEXT_MAX];

    while (reader.left > 0) {
        micheline_expect(&reader, MICHELINE_PAIR);
        const struct bytes address = micheline_read_list(&reader, MICHELINE_BYTES);
        const uint64_t mutez = micheline_read_nat(&reader);
        if (reader.failed || address.len != L1_ADDRESS_BYTES) break;
        json_array_append_new(receivers, pair_json(address_json(address.data), nat_json(mutez)));
    }
    base58_encode(contract, BASE58_CONTRACT, call->contract);
    return json_pack("{s:[{s:s, s:s, s:o}]}", "transactions", "destination", contract, "entrypoint",
                     "withdraw", "parameters",
                     pair_json(ticket_json(call), pair_json(nat_json(call->first), receivers)));
}

struct listing {
    struct rollup_node *node;
    const char *status; /* NULL: all, each with its status */
    bool has_level;
    long level;
    json_t *levels;
};

static void add_pending(void *context, int32_t level, uint32_t index, const char *status)
{
    const struct listing *listing = context;
    json_t *last = json_array_get(listing->levels, json_array_size(listing->levels) - 1);
    struct ledger_withdrawal call;

    if (listing->has_level && level != listing->level) return;
    if (listing->status != NULL && strcmp(status, listing->status) != 0) return;
    if (json_integer_value(json_object_get(last, "outbox_level")) != level) {
        last = json_pack("{s:i, s:[], s:s*}", "outbox_level", level, "messages", "status",
                         listing->status == NULL ? status : NULL);
        json_array_append_new(listing->levels, last);
    }
    const bool found = ledger_find_withdrawal(&call, rollup_node_ledger(listing->node),
                                              rollup_node_head(listing->node), level, index);
    json_array_append_new(json_object_get(last, "messages"),
                          json_pack("{s:i, s:o*}", "message_index", (int)index, "message",
                                    found ? withdrawal_json(&call) : NULL));
}

void rpc_get_pending(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    const char *level = http_query(request, "outbox_level");
    struct listing listing = {.node = rpc->node, .has_level = level != NULL};
    char which[RPC_PART_BYTES], *end;

    if (level != NULL) {
        listing.level = strtol(level, &end, 10);
        if (end == level || *end != '\0' || listing.level != (int32_t)listing.level) {
            http_fail(request, 400, "refused", "outbox_level: expected a 32-bit number");
            return;
        }
    }
    rpc_part(which, request, 4);
    if (which[0] != '\0') listing.status = strcmp(which, "executable") == 0 ? which : "pending";
    listing.levels = json_array();
    ledger_pending(rollup_node_ledger(rpc->node), rollup_node_head(rpc->node), add_pending,
                   &listing);
    http_reply_json(request, 200, listing.levels);
}

/* Why it is refused, or NULL. */
static const char *operate(struct rollup_node *node,
                           uint64_t *ret_mutez,
                           const char *name,
                           json_t *body)
{
    struct ledger *ledger = rollup_node_ledger(node);
    uint8_t source[L1_ADDRESS_BYTES], refund[L1_ADDRESS_BYTES], memory[PVM_MESSAGE_BYTES_MAX];
    const char *account = "", *hex = "", *refund_text = NULL;
    json_int_t mutez = 0;
    int level = 0, index = 0;

    if (json_unpack(body, "{s?s, s?s, s?I, s?i, s?i, s?s !}", "source", &account, "data", &hex,
                    "mutez", &mutez, "outbox_level", &level, "message_index", &index, "refund",
                    &refund_text) != 0)
        return "expected an object of source, data, mutez, refund, outbox_level or message_index";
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
    if (strcmp(name, "deposit") == 0 && refund_text == NULL)
        return ledger_deposit(ledger, source + 1, data, (uint64_t)mutez);
    if (refund_text != NULL && pack_read_address(refund, refund_text) != OK)
        return "refund: expected an address";
    if (strcmp(name, "deposit") == 0)
        return ledger_deposit_with_refund(ledger, source + 1, data, (uint64_t)mutez, refund);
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
