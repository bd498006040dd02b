/* Outbox messages that wait, as a rollup node lists them; and operations that a client would send to Tezos itself. */
#include <stdlib.h>

#include "devnet/l1/outbox_message.h"
#include "devnet/l1/rpc_state.h"
#include "rollup-kernel/host/host.h"

static json_t *amount_json(dsn_amount amount)
{
    char text[AMOUNT_TEXT_MAX];

    amount_text(text, amount);
    return json_string(text);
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

    if (listing->has_level && level != listing->level) return;
    if (listing->status != NULL && strcmp(status, listing->status) != 0) return;
    if (json_integer_value(json_object_get(last, "outbox_level")) != level) {
        last = json_pack("{s:i, s:[], s:s*}", "outbox_level", level, "messages", "status",
                         listing->status == NULL ? status : NULL);
        json_array_append_new(listing->levels, last);
    }
    const struct bytes message = ledger_message(rollup_node_head(listing->node), level, index);
    json_array_append_new(json_object_get(last, "messages"),
                          json_pack("{s:i, s:o*}", "message_index", (int)index, "message",
                                    outbox_message_json(message)));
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

/* Why it is refused, or NULL. Either text may be NULL: without a token, the funds are tez. */
static const char *read_funds(struct funds *funds, const char *token, const char *amount)
{
    funds->is_token = token != NULL;
    if (token != NULL && !token_parse(&funds->token, text_view(token)))
        return "token: expected KT1...:ID with an ID below 2^120, or KT1...:ticket:HEX with 40 "
               "digits";
    if (amount != NULL && !amount_parse(&funds->amount, text_view(amount)))
        return "amount: expected a decimal string below 2^128";
    return NULL;
}

void rpc_get_credit(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    const char *text = http_query(request, "owner");
    uint8_t owner[L1_ADDRESS_BYTES];
    struct funds funds = {0};
    const char *refusal = text == NULL || pack_read_address(owner, text) != OK
                              ? "owner: expected an address"
                              : read_funds(&funds, http_query(request, "token"), NULL);

    if (refusal != NULL) {
        http_fail(request, 400, "refused", "%s", refusal);
        return;
    }
    contract_credit(rollup_node_head(rpc->node)->state, &funds, owner);
    http_reply_json(request, 200, json_pack("{s:o}", "amount", amount_json(funds.amount)));
}

struct order {
    const char *source;
    const char *refund; /* or NULL */
    const char *sender; /* or NULL */
    struct funds funds;
    int level, index;
    size_t len;
    uint8_t data[PVM_MESSAGE_BYTES_MAX];
};

/* Why it is refused, or NULL. The order has views into the body. */
static const char *read_order(struct order *order, json_t *body)
{
    const char *hex = "", *token = NULL, *amount = NULL;
    json_int_t mutez = 0;

    if (json_is_null(json_object_get(body, "token"))) json_object_del(body, "token");
    if (json_unpack(body, "{s?s, s?s, s?I, s?s, s?s, s?i, s?i, s?s, s?s !}", "source",
                    &order->source, "data", &hex, "mutez", &mutez, "token", &token, "amount",
                    &amount, "outbox_level", &order->level, "message_index", &order->index,
                    "refund", &order->refund, "sender", &order->sender) != 0)
        return "expected an object of source, sender, data, token, amount and refund (strings), or "
               "mutez, outbox_level and message_index (numbers)";
    order->len = strlen(hex) / 2;
    if (order->len > sizeof order->data || !hex_decode(order->data, order->len, hex, strlen(hex)))
        return "data: expected hex of at most 4096 bytes";
    if (mutez != 0 && (token != NULL || amount != NULL))
        return "mutez: expected neither token nor amount with it";
    order->funds.amount = (uint64_t)mutez;
    return read_funds(&order->funds, token, amount);
}

/* Without a sender, the data is the whole inbox message. */
static const char *transfer(struct ledger *ledger, const struct order *order)
{
    const struct bytes data = {order->data, order->len};
    uint8_t sender[L1_ADDRESS_BYTES], source[L1_ADDRESS_BYTES];

    if (order->sender == NULL) return ledger_transfer(ledger, data);
    if (pack_read_address(sender, order->sender) != OK || sender[0] != 1)
        return "sender: expected a KT1 address";
    if (pack_read_address(source, order->source) != OK || source[0] != 0)
        return "source: expected a tz address";
    return ledger_call(ledger, sender + 1, source + 1, data);
}

/* Why it is refused, or NULL. A claim puts what it got into the order's funds. */
static const char *operate(struct rollup_node *node, struct order *order, const char *name)
{
    struct ledger *ledger = rollup_node_ledger(node);
    const struct rollup_block *head = rollup_node_head(node);
    const struct bytes data = {order->data, order->len};
    uint8_t source[L1_ADDRESS_BYTES], refund[L1_ADDRESS_BYTES];

    if (strcmp(name, "transfer") == 0) return transfer(ledger, order);
    if (strcmp(name, "execute") == 0)
        return ledger_execute(ledger, head, order->level, (uint32_t)order->index);
    if (pack_read_address(source, order->source) != OK) return "source: expected an address";
    if (strcmp(name, "claim") == 0) return ledger_claim(ledger, &order->funds, head, source);
    if (source[0] != 0) return "source: expected a tz address";
    if (pack_read_address(refund, order->refund != NULL ? order->refund : order->source) != OK)
        return "refund: expected an address";
    if (strcmp(name, "deposit") == 0)
        return ledger_deposit(ledger, head,
                              &(struct contract_deposit){source + 1, refund, data, order->funds});
    if (strcmp(name, "force") == 0) return ledger_force(ledger, source + 1, data);
    return "expected deposit, force, execute, claim or transfer";
}

void rpc_post_operation(void *context, struct http_request *request)
{
    struct rpc *rpc = context;
    char name[RPC_PART_BYTES];
    struct order order = {.source = ""};

    if (!rpc_is_local(request)) return;
    struct error_line syntax;
    json_t *body = text_json_parse(request->body, 0, "body", &syntax);
    rpc_part(name, request, 2);
    const char *refusal = body == NULL ? syntax.text : read_order(&order, body);
    if (refusal == NULL) refusal = operate(rpc->node, &order, name);
    json_decref(body);
    const dsn_amount claimed = strcmp(name, "claim") == 0 ? order.funds.amount : 0;
    if (refusal != NULL)
        http_fail(request, 400, "refused", "%s", refusal);
    else
        http_reply_json(request, 200,
                        json_pack("{s:I, s:o}", "received",
                                  order.funds.is_token ? 0 : (json_int_t)claimed, "amount",
                                  amount_json(claimed)));
}
