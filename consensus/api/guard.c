/* What the door asks of calls and messages, in gRPC's terms. Only guard_network and guard_namespace run when the door is
 * open to everybody (api->door is NULL). */
#include <grpc/support/alloc.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "consensus/api/submit.h"

/* ---- calls ----------------------------------------------------------------------------------- */

/* Clients tell the refusal of a token from that of an envelope by the word "token" (client_is_not_admitted). */
#define UNKNOWN_TOKEN \
    "an admitted key, or a bearer token of this node, is needed (metadata: authorization)"
#define MISSING_RIGHT "this token does not carry the right that this method needs"

static void refuse_unknown_token(struct call *call)
{
    call->api->counters.refused_access[API_REFUSED_TOKEN]++;
    call_finish(call, GRPC_STATUS_UNAUTHENTICATED, UNKNOWN_TOKEN, NULL);
}

static void refuse_right(struct call *call)
{
    call->api->counters.refused_access[API_REFUSED_RIGHT]++;
    call_finish(call, GRPC_STATUS_PERMISSION_DENIED, MISSING_RIGHT, NULL);
}

static const struct method method_unauthenticated = {"", refuse_unknown_token, TOKEN_OPEN};
static const struct method method_forbidden = {"", refuse_right, TOKEN_OPEN};

static struct bytes find_metadata(const grpc_metadata_array *metadata, const char *key)
{
    for (size_t i = 0; i < metadata->count; i++) {
        const grpc_metadata *entry = &metadata->metadata[i];
        if (grpc_slice_str_cmp(entry->key, key) != 0) continue;
        return (struct bytes){GRPC_SLICE_START_PTR(entry->value), GRPC_SLICE_LENGTH(entry->value)};
    }
    return (struct bytes){NULL, 0};
}

const struct method *guard_method(const struct api_door *door,
                                  const struct method *method,
                                  const grpc_metadata_array *metadata)
{
    switch (api_door_judge_token(door, method->right, find_metadata(metadata, "authorization"))) {
    case TOKEN_GOOD:
        break;
    case TOKEN_UNKNOWN:
        return &method_unauthenticated;
    case TOKEN_FORBIDDEN:
        return &method_forbidden;
    }
    return method;
}

static bool uses_namespace(const struct method *method)
{
    return method->right == TOKEN_SUBMIT || method == exporter_methods;
}

grpc_slice guard_authorization(const grpc_metadata_array *metadata)
{
    const struct bytes text = find_metadata(metadata, "authorization");

    return grpc_slice_from_copied_buffer((const char *)text.data, text.len);
}

static enum token_answer judge_again(const struct call *call)
{
    const struct api_door *door = call->api->door;
    const struct bytes text = {GRPC_SLICE_START_PTR(call->authorization),
                               GRPC_SLICE_LENGTH(call->authorization)};
    const enum token_answer answer = api_door_judge_token(door, call->method->right, text);

    return answer == TOKEN_GOOD && uses_namespace(call->method) &&
                   !api_door_token_has_namespace(door, call->namespace, text)
               ? TOKEN_FORBIDDEN
               : answer;
}

static void review(struct port *port)
{
    if (!port_is_guarded(port)) return;
    for (struct link *link = port->calls.next; link != &port->calls; link = link->next) {
        struct call *call = LINK_ITEM(link, struct call, link);
        const enum token_answer answer = call->finished ? TOKEN_GOOD : judge_again(call);

        if (answer == TOKEN_GOOD) continue;
        /* A refusal would tell the client that nothing was taken, and it would go to another member. */
        if (call->method->right == TOKEN_SUBMIT)
            call_cut(call, GRPC_STATUS_UNAVAILABLE, "the credential was revoked during this call");
        else if (answer == TOKEN_UNKNOWN)
            call_cut(call, GRPC_STATUS_UNAUTHENTICATED, UNKNOWN_TOKEN);
        else
            call_cut(call, GRPC_STATUS_PERMISSION_DENIED, MISSING_RIGHT);
        link = &port->calls; /* the list may have changed */
    }
}

void guard_replace_door(struct api *api, struct api_door *door)
{
    api_door_inherit(door, api->door);
    api->door = door;
    review(&api->export_port);
    review(&api->transactions_port);
}

/* Clients take this code as a reason to try another server. */
static void refuse_foreign(struct call *call)
{
    call->api->counters.refused_access[API_REFUSED_NETWORK]++;
    call->is_foreign = true;
    call_finish(call, GRPC_STATUS_PERMISSION_DENIED, call->api->foreign.text, NULL);
}

static void refuse_unreadable_network(struct call *call)
{
    call_finish(call, GRPC_STATUS_INVALID_ARGUMENT,
                METADATA_NETWORK ": expected the 64 hex digits of \"network\" in committee.json",
                NULL);
}

const struct method *guard_network(struct api *api,
                                   const struct method *method,
                                   const grpc_metadata_array *metadata)
{
    static const struct method foreign = {"", refuse_foreign, TOKEN_OPEN};
    static const struct method unreadable = {"", refuse_unreadable_network, TOKEN_OPEN};
    const struct bytes text = find_metadata(metadata, METADATA_NETWORK);
    const struct network_name *own = &api->options.network;
    struct network_name wanted;

    /* Open methods, and the refusals above, tell a client without a token nothing. */
    if (text.len == 0 || method->right == TOKEN_OPEN || digest_is_zero(&own->id)) return method;
    if (!network_name_parse(&wanted, text)) return &unreadable;
    return network_name_check(own, &wanted, "the server", &api->foreign) == OK ? method : &foreign;
}

static void refuse_unreadable_namespace(struct call *call)
{
    call_finish(call, GRPC_STATUS_INVALID_ARGUMENT,
                METADATA_NAMESPACE ": expected a number of 1 to 9 decimal digits", NULL);
}

static void refuse_unserved(struct call *call)
{
    /* A server that is not ready may not know yet of the handover that added the namespace. */
    if (!call->api->ready && call->api->served.first == 0) {
        call->api->counters.refused_unavailable++;
        call_finish(call, GRPC_STATUS_UNAVAILABLE, ANSWER_NOT_READY, NULL);
        return;
    }
    call->api->counters.refused_access[API_REFUSED_NETWORK]++;
    call_finish(call, GRPC_STATUS_NOT_FOUND, call->api->foreign.text, NULL);
}

static void refuse_unbound(struct call *call)
{
    call->api->counters.refused_access[API_REFUSED_RIGHT]++;
    call_finish(call, GRPC_STATUS_PERMISSION_DENIED, "this token is bound to other namespaces",
                NULL);
}

static void refuse_over_share(struct call *call)
{
    call->api->counters.refused_exhausted++;
    call_finish(call, GRPC_STATUS_RESOURCE_EXHAUSTED, "too many calls of this namespace are open",
                NULL);
}

static bool parse_namespace(uint32_t *ret, struct bytes text)
{
    *ret = 0;
    if (text.len > 9 || (text.len == 0 && text.data != NULL)) return false;
    for (size_t at = 0; at < text.len; at++) {
        if (text.data[at] < '0' || text.data[at] > '9') return false;
        *ret = *ret * 10 + (uint32_t)(text.data[at] - '0');
    }
    return true;
}

const struct method *guard_namespace(struct port *port,
                                     namespace_t *ret_ns,
                                     const struct method *method,
                                     const grpc_metadata_array *metadata)
{
    static const struct method unreadable = {"", refuse_unreadable_namespace, TOKEN_OPEN};
    static const struct method unserved = {"", refuse_unserved, TOKEN_OPEN};
    static const struct method over_share = {"", refuse_over_share, TOKEN_OPEN};
    static const struct method unbound = {"", refuse_unbound, TOKEN_OPEN};
    const struct namespace_range served = port->api->served;
    uint32_t ns;

    *ret_ns = 0;
    if (!uses_namespace(method)) return method;
    if (!parse_namespace(&ns, find_metadata(metadata, METADATA_NAMESPACE))) return &unreadable;
    if (ns >= served.first && ns <= served.last) {
        *ret_ns = (namespace_t)ns;
        if (port_is_guarded(port) &&
            !api_door_token_has_namespace(port->api->door, *ret_ns,
                                          find_metadata(metadata, "authorization")))
            return &unbound;
        return share_allows(&port->calls_share, served, *ret_ns, 1, API_CALLS_MAX) ? method
                                                                                   : &over_share;
    }
    if (served.first == served.last)
        (void)error_line_set(&port->api->foreign, ERR_NOT_FOUND,
                             "unknown namespace %u: this server has only namespace %u", ns,
                             served.first);
    else
        (void)error_line_set(&port->api->foreign, ERR_NOT_FOUND,
                             "unknown namespace %u: this server has namespaces %u to %u", ns,
                             served.first, served.last);
    return &unserved;
}

static bool limits_addresses(const struct submit *submit)
{
    const struct api_door *door = submit->call->api->door;

    return door != NULL && api_door_limits_addresses(door);
}

void guard_submit(struct submit *submit)
{
    if (!limits_addresses(submit)) return;
    if (submit->call->api->proxy != NULL) {
        submit->address = submit->call->forwarded_for;
        return;
    }
    char *peer = grpc_call_get_peer(submit->call->grpc);
    submit->address = rate_address_parse(peer);
    gpr_free(peer);
}

/* ---- messages -------------------------------------------------------------------------------- */

static size_t count_entries(struct bytes canonical)
{
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;
    size_t count = 0;

    while (batch_next_entry(&transaction, &reader))
        count++;
    return count;
}

/* False, with the refusal, when one of the transactions is not an envelope. */
static bool open_envelopes(struct door_item *items, struct refusal *refusal, struct bytes canonical)
{
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;

    for (size_t i = 0; batch_next_entry(&transaction, &reader); i++) {
        struct reader envelope = reader_make(transaction.data, transaction.len);
        envelope_decode(&items[i].envelope, &envelope);
        if (!reader_done(&envelope))
            return door_refuse(refusal, GRPC_STATUS_INVALID_ARGUMENT, API_REFUSED_ENVELOPE,
                               "this node takes transactions in signed envelopes only, and this is "
                               "not one");
    }
    CHECK(reader_done(&reader));
    return true;
}

bool guard_peel(struct writer *ret_payloads,
                struct submit *submit,
                struct refusal *refusal,
                struct bytes canonical)
{
    struct api *api = submit->call->api;
    size_t count = count_entries(canonical);
    struct door_item *items = calloc(count, sizeof *items);

    CHECK(items != NULL);
    for (size_t i = 0; i < count; i++)
        items[i].chain_id = call_chain_id(submit->call);
    bool good =
        open_envelopes(items, refusal, canonical) &&
        api_door_admit(api->door, refusal, items, count, api->now_us * 1000u, clock_wall_ms());
    for (size_t i = 0; good && i < count; i++)
        batch_append(ret_payloads, items[i].envelope.payload.data, items[i].envelope.payload.len);
    CHECK(!ret_payloads->failed);
    free(items);
    return good;
}

bool guard_admit(struct guard_meter *ret_meter, struct submit *submit, struct refusal *refusal)
{
    const struct api *api = submit->call->api;

    if (!limits_addresses(submit)) return true;
    *ret_meter = (struct guard_meter){submit->accepted, api_door_verified(api->door)};
    return api_door_admit_address(api->door, refusal, &submit->address, api->now_us * 1000u);
}

void guard_charge(struct submit *submit, const struct guard_meter *meter, grpc_byte_buffer *message)
{
    const struct api *api = submit->call->api;

    if (!limits_addresses(submit)) return;
    struct rate_cost cost = {1, grpc_byte_buffer_length(message)};
    /* Refused messages cost as well: what they kept us busy with. */
    cost.transactions = u64_max(cost.transactions, submit->accepted - meter->accepted);
    cost.transactions = u64_max(cost.transactions, api_door_verified(api->door) - meter->verified);
    api_door_charge_address(api->door, &submit->address, &cost, api->now_us * 1000u);
}
