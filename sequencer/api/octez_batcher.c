/* An injection becomes one transaction, which takes the same path as any other. */
#include <stdlib.h>
#include <strings.h>

#include "common/json_hex.h"
#include "sequencer/api/octez.h"

/* For the guest, and before that for an earlier copy of a message. */
#define WAIT_MS   10000u
#define RETRY_MS  1000u

#define BAD_BODY  "Failed to parse the request body: "
#define BAD_QUERY "Failed to parse the query string: Failed to parse argument '%s' (\"%.40s\"): %s"

struct injecting {
    struct http_api *api;
    struct http_request *request;
    struct injection *injection; /* NULL: the table has taken it */
    json_t *ids;                 /* of the request's messages, with the duplicates */
    uint64_t index;              /* the last pre-block that has one of them */
};

static json_t *hash_json(enum base58_kind kind, const struct digest *digest)
{
    char text[BASE58_TEXT_MAX];

    base58_encode(text, kind, digest->bytes);
    return json_string(text);
}

static const struct injected *find_message(const struct injection *injection,
                                           const struct digest *id)
{
    for (uint32_t i = 0; i < injection->count; i++)
        if (digest_equal(&injection->messages[i].id, id)) return &injection->messages[i];
    return NULL;
}

/* ---- the request: each of these that fails has replied --------------------------------------- */

static bool is_one_of(const char *text, const char *const *words)
{
    while (*words != NULL && strcasecmp(text, *words) != 0)
        words++;
    return *words != NULL;
}

static bool is_integer(const char *text)
{
    const char *digits = text + (text[0] == '-');

    return digits[strspn(digits, "0123456789")] == '\0';
}

/* `order` sorts the messages that wait in Octez' queue. None waits here, so it has no effect. */
static bool read_query(bool *ret_drops, struct http_request *request)
{
    static const char *const yes[] = {"", "true", "t", "yes", "y", NULL};
    static const char *const no[] = {"false", "f", "no", "n", NULL};
    const char *drop = http_query_flag(request, "drop_duplicate"),
               *order = http_query(request, "order");

    *ret_drops = drop != NULL && is_one_of(drop, yes);
    if (drop != NULL && !*ret_drops && !is_one_of(drop, no))
        served_refuse(request, BAD_QUERY, "drop_duplicate", drop, "Cannot parse boolean value");
    else if (order != NULL && !is_integer(order))
        served_refuse(request, BAD_QUERY, "order", order, "expected an integer");
    else
        return true;
    return false;
}

static bool read_messages(struct injecting *injecting, const json_t *list, bool drops)
{
    struct http_request *request = injecting->request;
    const size_t count = json_array_size(list);
    const size_t bytes =
        sizeof(struct injection) + count * sizeof(struct injected) + request->body.len / 2;
    struct injection *injection = injecting->injection = calloc(1, bytes);

    CHECK(injection != NULL);
    injection->bytes = bytes;
    uint8_t *next = (uint8_t *)&injection->messages[count];
    for (size_t i = 0; i < count; i++) {
        const json_t *hex = json_array_get(list, i);
        const struct bytes content = {next, json_string_length(hex) / 2};

        if (!json_is_string(hex) ||
            !hex_decode(next, content.len, json_string_value(hex), json_string_length(hex))) {
            served_refuse(
                request, BAD_BODY "message %zu: expected a string of hex digits, two for each byte",
                i);
            return false;
        }
        if (content.len > WRAPPED_MESSAGE_BYTES_MAX) {
            http_fail(request, 500, "too_large", "Message %zu is too large (max size is %u)", i,
                      WRAPPED_MESSAGE_BYTES_MAX);
            return false;
        }
        const struct digest id = injections_make_id(injecting->api->injections, content, !drops);
        json_array_append_new(injecting->ids, hash_json(BASE58_MESSAGE, &id));
        if (!drops || find_message(injection, &id) == NULL)
            injection->messages[injection->count++] = (struct injected){id, content};
        next += content.len;
    }
    return true;
}

static bool read_request(struct injecting *injecting)
{
    struct http_request *request = injecting->request;
    const uint32_t most = submission_messages_max(sequencer_wrapper(injecting->api->sequencer));
    struct error_line syntax;
    bool drops, is_read = false;

    if (!read_query(&drops, request)) return false;
    json_t *list = text_json_parse(request->body, JSON_DECODE_ANY, "body", &syntax);
    if (!json_is_array(list))
        served_refuse(request, BAD_BODY "%s",
                      list == NULL ? syntax.text : "expected an array of messages in hex");
    else if (json_array_size(list) > most)
        http_fail(request, 500, "too_large", "a request of %zu messages; expected at most %u",
                  json_array_size(list), most);
    else
        is_read = read_messages(injecting, list, drops);
    json_decref(list);
    return is_read;
}

/* A single message is the transaction, unless it is empty or the wrapper would take it for a list. */
static bool write_transaction(struct writer *writer,
                              struct http_request *request,
                              const struct injection *injection)
{
    const struct bytes first = injection->messages[0].content;
    const struct wrapped_messages alone = wrapped_split(first, injection->wrapper);

    if (injection->count == 1 && first.len > 0 && alone.count == 1 && alone.list.len == 0) {
        writer_copy(writer, first.data, first.len);
        return true;
    }
    if (injection->wrapper > 1) writer_copy(writer, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    for (uint32_t i = 0; i < injection->count; i++) {
        const struct bytes content = injection->messages[i].content;

        writer_u16(writer, (uint16_t)content.len);
        writer_copy(writer, content.data, content.len);
    }
    if (writer->failed)
        http_fail(request, 500, "too_large",
                  "the messages do not fit one transaction; expected at most %u bytes, with their "
                  "lengths",
                  TRANSACTION_BYTES_MAX);
    else if (wrapped_split(writer_view(writer), injection->wrapper).list.len == 0)
        http_fail(
            request, 500, "bad_transaction",
            "version 1 of the wrapper takes no empty message, and several only above %u bytes; "
            "send one in each request, or upgrade the wrapper",
            WRAPPED_MESSAGE_BYTES_MAX);
    else
        return true;
    return false;
}

/* ---- the submission -------------------------------------------------------------------------- */

static void end(struct injecting *injecting)
{
    injection_free(injecting->injection);
    json_decref(injecting->ids);
    free(injecting);
}

static void reply_ids(struct injecting *injecting)
{
    state_read_name_preblock(
        &(struct state_read){.request = injecting->request, .index = injecting->index});
    http_reply_json(injecting->request, 200, json_incref(injecting->ids));
    end(injecting);
}

/* The answer waits for the guest, so that the client's next read at `head` has the effect. */
static bool waits_for_guest(const struct injecting *injecting)
{
    const struct http_api *api = injecting->api;

    waits_until(api->waits, WAIT_APPLIED, injecting->index);
    return injecting->index > 0 && !ahead_has_applied(api->ahead, injecting->index) &&
           sequencer_closed(api->sequencer) == NULL;
}

static bool answer_ordered(void *owner, void *context, bool is_last)
{
    const struct http_api *api = owner;
    struct injecting *injecting = context;

    if (!is_last && waits_for_guest(injecting)) return false;
    injection_check(injecting->injection, api->sequencer);
    injection_keep(injecting->injection);
    injecting->injection = NULL;
    reply_ids(injecting);
    return true;
}

static void wait_for(struct injecting *injecting, waiter_answer *answer)
{
    if (!waits_ask(injecting->api->waits, answer, injecting, false))
        waits_add(injecting->api->waits, injecting->request, answer, injecting, WAIT_MS);
}

static void on_answer(struct submit *submit)
{
    struct injecting *injecting = submit->context;

    if (submit->result != SUBMITTED_OK) {
        api_fail_submit(submit);
        end(injecting);
        return;
    }
    injecting->injection->receipt = submit->receipt;
    injecting->index = submit->receipt.index;
    wait_for(injecting, answer_ordered);
}

static void submit_injection(struct injecting *injecting)
{
    static const struct submit_route route = {.answer = on_answer};
    const struct http_api *api = injecting->api;
    const struct durable *state = request_state(api, injecting->request);
    struct injection *injection = injecting->injection;
    const size_t capacity = u64_min(injection->bytes, TRANSACTION_BYTES_MAX);
    uint8_t *transaction = malloc(capacity);

    CHECK(transaction != NULL);
    struct writer writer = writer_make(transaction, capacity);
    injection->wrapper = sequencer_wrapper(api->sequencer);
    if (state != NULL && write_transaction(&writer, injecting->request, injection)) {
        injection->traps = guest_progress(state).traps;
        crypto_hash_one(&injection->hash, transaction, writer.len);
        injections_add(api->injections, injection);
        submit_transaction(api->sequencer, &route, injecting, injecting->request,
                           writer_view(&writer));
    } else {
        end(injecting);
    }
    free(transaction);
}

/* Drops the messages that are ordered, whatever became of them, as message_already_batched does in Octez' batcher.ml. False if a copy
 * of another is under way, because that can still fail. */
static bool drop_duplicates(struct injecting *injecting)
{
    struct injection *injection = injecting->injection;
    uint32_t count = 0;
    bool is_settled = true;

    for (uint32_t i = 0; i < injection->count; i++) {
        const struct injection *earlier =
            injections_find(injecting->api->injections, &injection->messages[i].id);

        if (earlier != NULL && earlier->receipt.index > 0) {
            injecting->index = u64_max(injecting->index, earlier->receipt.index);
        } else {
            is_settled = is_settled && earlier == NULL;
            injection->messages[count++] = injection->messages[i];
        }
    }
    injection->count = count;
    return is_settled;
}

/* The last call also comes while the API closes, so it submits nothing. */
static bool try_submit(void *owner, void *context, bool is_last)
{
    struct injecting *injecting = context;
    const bool is_settled = drop_duplicates(injecting);

    (void)owner;
    if (injecting->injection->count == 0) {
        if (!is_last && waits_for_guest(injecting)) return false;
        reply_ids(injecting);
    } else if (is_last) {
        http_fail_busy(injecting->request, "an earlier copy of a message is not ordered yet",
                       RETRY_MS);
        end(injecting);
    } else if (is_settled) {
        submit_injection(injecting);
    }
    return is_settled || is_last;
}

/* Its transaction becomes a submission later, because it may have to wait for an earlier copy. */
static bool read_injection(struct submit *queued)
{
    struct injecting *injecting = malloc(sizeof *injecting);

    CHECK(injecting != NULL);
    *injecting =
        (struct injecting){.api = queued->context, .request = queued->request, .ids = json_array()};
    if (!read_request(injecting)) {
        end(injecting);
        return false;
    }
    http_charge(queued->request, (uint32_t)u64_minus(json_array_size(injecting->ids), 1));
    wait_for(injecting, try_submit);
    return false;
}

void octez_post_injection(void *context, struct http_request *request)
{
    static const struct submit_route route = {.read = read_injection, .answer = api_fail_submit};

    submit_request(((struct http_api *)context)->sequencer, &route, context, request);
}

/* ---- the status ------------------------------------------------------------------------------ */

/* No L1 operation has the messages, so DSN's transaction and batch stand for it and its block. */
static json_t *status_json(const struct http_api *api,
                           const struct injection *injection,
                           enum injection_stage stage)
{
    const struct receipt *receipt = &injection->receipt;

    if (stage == INJECTION_UNKNOWN || stage == INJECTION_SUBMITTED)
        return json_pack("{s:s}", "status",
                         stage == INJECTION_UNKNOWN ? "unknown" : "pending_batch");
    json_t *messages = json_array();
    for (uint32_t i = 0; i < injection->count; i++)
        json_array_append_new(messages, json_hex(injection->messages[i].content.data,
                                                 injection->messages[i].content.len));
    json_t *layer1 = json_pack("{s:o, s:i}", "operation_hash",
                               hash_json(BASE58_OPERATION, &injection->hash), "operation_index", 0);
    json_t *json = json_pack("{s:s, s:{s:s, s:o}, s:o}", "status",
                             stage == INJECTION_INCLUDED ? "included" : "injected", "operation",
                             "kind", "add_messages", "message", messages, "layer1", layer1);
    if (stage == INJECTION_ORDERED) return json;
    json_object_set_new(layer1, "block_hash", hash_json(BASE58_BLOCK, &receipt->digest));
    json_object_set_new(layer1, "level", json_integer(injection->level));
    json_object_set_new(json, "finalized",
                        json_boolean(ahead_figures(api->ahead).verified >= receipt->index));
    json_object_set_new(json, "cemented", json_false());
    return json;
}

void octez_get_message(void *context, struct http_request *request)
{
    const struct http_api *api = context;
    struct digest id;

    if (base58_decode(id.bytes, BASE58_MESSAGE, request->path + strlen(SERVED_MESSAGE)) != OK) {
        served_refuse(request, "Failed to parse an argument in path: expected a message's id, "
                               "which begins with scmsg");
        return;
    }
    struct injection *injection = injections_find(api->injections, &id);
    if (injection == NULL) {
        http_reply_json(request, 200, json_pack("{s:s}", "status", "unknown"));
        return;
    }
    const struct injected *message = find_message(injection, &id);
    CHECK(message != NULL);
    json_t *json =
        json_pack("{s:o}", "content", json_hex(message->content.data, message->content.len));
    injection_check(injection, api->sequencer);
    const enum injection_stage stage =
        injection_stage(injection, (uint32_t)(message - injection->messages),
                        sequencer_closed(api->sequencer) != NULL);
    json_object_update_new(json, status_json(api, injection, stage));
    http_reply_json(request, 200, json);
}
