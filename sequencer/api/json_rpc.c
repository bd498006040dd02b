#include "sequencer/api/json_rpc.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"
#include "common/http/http.h"
#include "common/json_hex.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/api/long_ids.h"

/* Reads under way at once; each holds a stream of pre-blocks. */
#define READS_MAX 8u

/* With those that wait for their turn. */
#define READS_HELD_MAX (2 * JSON_RPC_BATCH_MAX)

/* After so many bytes, each further read of a batch ends with its first pre-block. */
#define EXCHANGE_BYTES_MAX (READS_MAX * JSON_RPC_READ_BYTES_MAX)

/* For the next pre-block of a read. */
#define READ_SECONDS 5

enum rpc_error {
    RPC_NOT_JSON = -32700,
    RPC_NOT_A_REQUEST = -32600,
    RPC_NO_METHOD = -32601,
    RPC_PARAMETERS = -32602,
    RPC_REFUSED = -32001,
    RPC_BUSY = -32002,
    RPC_DOWN = -32003,
    RPC_UNCERTAIN = -32004,
};

struct read;

struct json_rpc {
    struct event_base *base;
    struct sequencer *sequencer;
    struct read *reads[READS_HELD_MAX]; /* the oldest first; the first READS_MAX are under way */
    uint32_t reads_count;
};

/* One HTTP request: its calls' answers. */
struct exchange {
    struct http_request *request;
    json_t *answers;
    size_t left;    /* calls without an end */
    uint64_t bytes; /* that its reads have got */
    bool batch;
    bool has_appended;
    bool has_long_ids;
    uint64_t *refusals; /* of json_rpc_handle */
};

struct call {
    struct exchange *exchange;
    json_t *id; /* NULL: a notification */
};

/* A sequencer_read. */
struct read {
    struct json_rpc *rpc;
    struct call *call;
    struct consensus_stream *stream; /* NULL while it waits */
    struct event *timer;
    uint64_t from;
    uint64_t to;
    uint64_t bytes;
    json_t *preblocks;
    bool has_places;
    bool ended;
};

/* ---- answers --------------------------------------------------------------------------------- */

static void exchange_end(struct exchange *exchange)
{
    size_t count = json_array_size(exchange->answers);
    json_t *reply = exchange->batch ? exchange->answers : json_array_get(exchange->answers, 0);

    if (count == 0) {
        http_reply(exchange->request, 204, "application/json", "");
    } else if (exchange->has_long_ids) {
        char *text = long_ids_dump(reply);

        http_reply(exchange->request, 200, "application/json", text);
        free(text);
    } else {
        http_reply_json(exchange->request, 200, json_incref(reply));
    }
    json_decref(exchange->answers);
    free(exchange);
}

static void call_done(struct call *call, const char *field, json_t *value)
{
    struct exchange *exchange = call->exchange;

    if (call->id != NULL) {
        json_t *answer = json_object();
        json_object_set_new(answer, "jsonrpc", json_string("2.0"));
        json_object_set_new(answer, field, value);
        json_object_set_new(answer, "id", call->id);
        json_array_append_new(exchange->answers, answer);
    } else {
        json_decref(value);
    }
    free(call);
    if (--exchange->left == 0) exchange_end(exchange);
}

static void call_result(struct call *call, json_t *result)
{
    call_done(call, "result", result);
}

static void call_fail(struct call *call, enum rpc_error code, const char *message)
{
    call_done(call, "error", json_pack("{s:i, s:s}", "code", (int)code, "message", message));
}

/* A parameter by position, or by name. */
static const json_t *parameter(const json_t *parameters, size_t at, const char *name)
{
    if (json_is_array(parameters)) return json_array_get(parameters, at);
    return json_object_get(parameters, name);
}

/* ---- sequencer_append ------------------------------------------------------------------------ */

static void call_busy(struct call *call, const char *text, uint32_t retry_ms)
{
    call_done(call, "error",
              json_pack("{s:i, s:s, s:{s:I}}", "code", (int)RPC_BUSY, "message", text, "data",
                        "retry_after_ms", (json_int_t)retry_ms));
}

static void answer_append(struct submit *submit)
{
    static const enum rpc_error codes[] = {[SUBMITTED_REFUSED] = RPC_REFUSED,
                                           [SUBMITTED_BUSY] = RPC_BUSY,
                                           [SUBMITTED_DOWN] = RPC_DOWN,
                                           [SUBMITTED_UNCERTAIN] = RPC_UNCERTAIN};

    if (submit->result == SUBMITTED_OK)
        call_result(submit->context, json_integer((json_int_t)submit->receipt.index));
    else if (submit->retry_ms > 0)
        call_busy(submit->context, submit->text, submit->retry_ms);
    else
        call_fail(submit->context, codes[submit->result], submit->text);
}

const char *json_rpc_digits(size_t *ret_count, const json_t *data)
{
    const char *text = json_string_value(data);
    const size_t prefix =
        text != NULL && text[0] == '0' && (text[1] == 'x' || text[1] == 'X') ? 2 : 0;

    *ret_count = json_string_length(data) - prefix;
    return text == NULL ? NULL : text + prefix;
}

/* The request itself has counted as one message. */
static void charge_for_guest(const struct json_rpc *rpc,
                             struct exchange *exchange,
                             struct bytes transaction)
{
    const uint32_t wrapper = sequencer_wrapper(rpc->sequencer);

    if (wrapper == 0) return;
    http_charge(exchange->request,
                submission_messages(transaction, wrapper) - !exchange->has_appended);
    exchange->has_appended = true;
}

static void append(struct json_rpc *rpc, struct call *call, const json_t *parameters)
{
    size_t count;
    const char *digits = json_rpc_digits(&count, parameter(parameters, 0, "data"));
    const size_t len = count / 2;
    static const struct submit_route route = {.answer = answer_append};
    uint8_t *transaction = malloc(len + 1);

    CHECK(transaction != NULL);
    if (digits == NULL) {
        call_fail(call, RPC_PARAMETERS, "expected a string of hex");
    } else if (!hex_decode(transaction, len, digits, count)) {
        call_fail(call, RPC_PARAMETERS, "expected hex digits, two for each byte");
    } else if (len == 0 || len > TRANSACTION_BYTES_MAX) {
        call_fail(call, RPC_REFUSED, "a transaction has 1 to 262144 bytes");
    } else if (ahead_features(sequencer_ahead(rpc->sequencer)) != NULL &&
               sequencer_lag_us(rpc->sequencer) > SEQUENCER_LAG_US_MAX) {
        call_fail(call, RPC_DOWN, SEQUENCER_LAG_TEXT);
    } else if (call->exchange->refusals != NULL) {
        ++*call->exchange->refusals;
        call_busy(call, OVERLOAD_TEXT, OVERLOAD_RETRY_MS);
    } else {
        charge_for_guest(rpc, call->exchange, (struct bytes){transaction, len});
        submit_transaction(rpc->sequencer, &route, call, call->exchange->request,
                           (struct bytes){transaction, len});
    }
    free(transaction);
}

/* ---- sequencer_read -------------------------------------------------------------------------- */

static void read_free(struct read *read)
{
    struct json_rpc *rpc = read->rpc;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < rpc->reads_count; i++)
        if (rpc->reads[i] != read) rpc->reads[kept++] = rpc->reads[i];
    rpc->reads_count = kept;
    if (read->stream != NULL)
        consensus_close_stream(sequencer_consensus(rpc->sequencer), read->stream);
    event_free(read->timer);
    json_decref(read->preblocks);
    free(read);
}

static void read_end(struct read *read)
{
    if (read->ended) return;
    read->ended = true;
    call_result(read->call, json_incref(read->preblocks));
    event_active(read->timer, 0, 0); /* frees it, outside the stream's callback */
}

/* The transactions of one batch, as hex; its bytes go to `read->bytes`. */
static void add_transactions(json_t *list, struct read *read, const uint8_t *batch, size_t len)
{
    struct reader reader = reader_make(batch, len);
    struct bytes transaction;

    while (batch_next(&transaction, &reader)) {
        json_array_append_new(list, json_hex(transaction.data, transaction.len));
        read->bytes += transaction.len;
        read->call->exchange->bytes += transaction.len;
    }
}

static json_t *preblock_json(struct read *read, const struct da_preblock *preblock)
{
    static uint8_t manifest[PREBLOCK_BATCHES_MAX * sizeof(struct digest)];
    static uint8_t batch[BATCH_BYTES_MAX];
    const struct preblock *header = &preblock->header;
    char hex[2 * sizeof(struct digest) + 1];
    json_t *list = json_array();
    json_t *starts = json_array();
    size_t manifest_len = 0;
    size_t len;

    /* Both were built from these pages, so both are there. */
    if (header->batches > 0)
        CHECK(da_tree_read(manifest, &manifest_len, sizeof manifest, preblock, &header->payload) ==
              OK);
    for (size_t at = 0; at < manifest_len; at += sizeof(struct digest)) {
        struct digest digest;
        memcpy(digest.bytes, manifest + at, sizeof digest.bytes);
        CHECK(da_tree_read(batch, &len, sizeof batch, preblock, &digest) == OK);
        json_array_append_new(starts, json_integer((json_int_t)json_array_size(list)));
        add_transactions(list, read, batch, len);
    }
    hex_encode(hex, preblock->digest.bytes, sizeof preblock->digest.bytes);
    json_t *json = json_pack("{s:I, s:s, s:I, s:I, s:o}", "index", (json_int_t)header->index,
                             "digest", hex, "round", (json_int_t)header->round, "timestamp",
                             (json_int_t)header->timestamp, "transactions", list);
    if (read->has_places) {
        json_object_set_new(json, "delayed", json_integer((json_int_t)header->delayed));
        json_object_set(json, "batch_starts", starts);
    }
    json_decref(starts);
    return json;
}

static void on_read_preblock(void *context, struct da_preblock *preblock)
{
    struct read *read = context;

    if (!read->ended) {
        json_array_append_new(read->preblocks, preblock_json(read, preblock));
        if (preblock->header.index >= read->to || read->bytes >= JSON_RPC_READ_BYTES_MAX ||
            read->call->exchange->bytes >= EXCHANGE_BYTES_MAX ||
            json_array_size(read->preblocks) >= JSON_RPC_READ_MAX)
            read_end(read);
    }
    da_preblock_free(preblock);
}

static void on_read_ended(void *context, const struct stream_end *end)
{
    struct read *read = context;

    if (read->ended) return;
    read->ended = true;
    call_fail(read->call, RPC_DOWN, end->reason);
    event_active(read->timer, 0, 0);
}

static void read_open(struct read *read)
{
    const struct timeval wait = {.tv_sec = READ_SECONDS};
    const struct consensus_follow follow = {
        .from = read->from - 1,
        .on_preblock = on_read_preblock,
        .on_ended = on_read_ended,
        .context = read,
        .is_for_client = true,
    };

    event_add(read->timer, &wait);
    read->stream = consensus_open_stream(sequencer_consensus(read->rpc->sequencer), &follow);
}

static void on_read_timer(evutil_socket_t fd, short what, void *context)
{
    struct read *read = context;
    struct json_rpc *rpc = read->rpc;

    (void)fd;
    (void)what;
    if (!read->ended)
        call_fail(read->call, RPC_DOWN,
                  "no consensus node answered in time, or retired keys signed these pre-blocks");
    read_free(read);
    if (rpc->reads_count >= READS_MAX) read_open(rpc->reads[READS_MAX - 1]);
}

static void read_start(struct json_rpc *rpc,
                       struct call *call,
                       uint64_t from,
                       uint64_t to,
                       bool has_places)
{
    if (rpc->reads_count == READS_HELD_MAX) {
        call_fail(call, RPC_BUSY, "64 reads are under way or waiting; repeat this one later");
        return;
    }
    struct read *read = calloc(1, sizeof *read);
    CHECK(read != NULL);
    *read =
        (struct read){.rpc = rpc, .call = call, .from = from, .to = to, .has_places = has_places};
    read->preblocks = json_array();
    read->timer = event_new(rpc->base, -1, 0, on_read_timer, read);
    CHECK(read->timer != NULL);
    rpc->reads[rpc->reads_count++] = read;
    if (rpc->reads_count <= READS_MAX) read_open(read);
}

static void read_preblocks(struct json_rpc *rpc, struct call *call, const json_t *parameters)
{
    const json_t *from = parameter(parameters, 0, "from");
    const json_t *to = parameter(parameters, 1, "to");
    struct sequencer_status status;

    if (!json_is_integer(from) || !json_is_integer(to) || json_integer_value(from) < 1 ||
        json_integer_value(to) < json_integer_value(from)) {
        call_fail(call, RPC_PARAMETERS, "expected from and to with 1 <= from <= to");
        return;
    }
    sequencer_get_status(rpc->sequencer, &status);
    if ((uint64_t)json_integer_value(from) > status.tip) {
        if (status.unready != NULL)
            call_fail(call, RPC_DOWN, status.unready); /* the newest one is not known */
        else
            call_result(call, json_array());
        return;
    }
    read_start(rpc, call, (uint64_t)json_integer_value(from),
               u64_min((uint64_t)json_integer_value(to), status.tip),
               json_is_true(json_object_get(parameters, "places")));
}

/* ---- sequencer_info -------------------------------------------------------------------------- */

static void info(struct json_rpc *rpc, struct call *call)
{
    const struct committee *committee = sequencer_committee(rpc->sequencer);
    const namespace_t ns = sequencer_namespace(rpc->sequencer);
    const struct digest id = namespace_chain_id(&committee->digest, ns);
    char chain_id[2 * sizeof id + 1];
    struct sequencer_status status;
    char network[2 * sizeof committee->network + 1];
    char digest[2 * sizeof(struct digest) + 1];
    char rollup[BASE58_TEXT_MAX] = "";

    sequencer_get_status(rpc->sequencer, &status);
    if (status.address != NULL) base58_encode(rollup, BASE58_ROLLUP, status.address);
    hex_encode(network, committee->network, sizeof committee->network);
    hex_encode(digest, committee->digest.bytes, sizeof committee->digest.bytes);
    hex_encode(chain_id, id.bytes, sizeof id.bytes);
    call_result(call,
                json_pack("{s:I, s:I, s:I, s:I, s:i, s:s, s:I, s:s, s:s, s:i, s:s}", "count",
                          (json_int_t)status.tip, "accepted", (json_int_t)status.accepted,
                          "applied", (json_int_t)status.applied, "optimistic",
                          (json_int_t)status.ahead.optimistic, "level", (int)status.level,
                          "network", network, "epoch", (json_int_t)status.epoch, "committee",
                          digest, "rollup", rollup, "namespace", (int)ns, "chain_id", chain_id));
}

/* ---- requests -------------------------------------------------------------------------------- */

/* Whatever `request` is, it becomes a call of the exchange that ends once. */
static void dispatch(struct json_rpc *rpc, struct exchange *exchange, const json_t *request)
{
    struct call *call = calloc(1, sizeof *call);
    json_t *id = json_object_get(request, "id");
    const json_t *parameters = json_object_get(request, "params");
    const char *version = json_string_value(json_object_get(request, "jsonrpc"));
    const char *method = json_string_value(json_object_get(request, "method"));

    CHECK(call != NULL);
    call->exchange = exchange;
    bool good_id = id == NULL || json_is_string(id) || json_is_number(id) || json_is_null(id);
    bool good = json_is_object(request) && version != NULL && strcmp(version, "2.0") == 0 &&
                method != NULL && good_id &&
                (parameters == NULL || json_is_array(parameters) || json_is_object(parameters));
    call->id = good ? json_incref(id) : good_id && id != NULL ? json_incref(id) : json_null();
    if (!good) {
        call_fail(call, RPC_NOT_A_REQUEST, "not a JSON-RPC 2.0 request");
    } else if (strcmp(method, "sequencer_append") == 0) {
        append(rpc, call, parameters);
    } else if (strcmp(method, "sequencer_read") == 0 || strcmp(method, "sequencer_get") == 0) {
        read_preblocks(rpc, call, parameters);
    } else if (strcmp(method, "sequencer_info") == 0) {
        info(rpc, call);
    } else {
        call_fail(call, RPC_NO_METHOD,
                  "no such method; expected sequencer_append, sequencer_read or sequencer_info");
    }
}

void json_rpc_handle(struct json_rpc *rpc, struct http_request *request, uint64_t *refusals)
{
    struct error_line syntax;
    json_t *json = text_json_parse(request->body, JSON_DECODE_ANY, "not JSON: body", &syntax);
    const bool has_long_ids =
        json == NULL && (json = long_ids_parse(request->body, &syntax)) != NULL;
    struct exchange *exchange = calloc(1, sizeof *exchange);
    size_t count = json_is_array(json) ? json_array_size(json) : 1;

    CHECK(exchange != NULL);
    *exchange = (struct exchange){.request = request,
                                  .answers = json_array(),
                                  .left = 1,
                                  .has_long_ids = has_long_ids,
                                  .refusals = refusals};
    if (json == NULL || count == 0 || count > JSON_RPC_BATCH_MAX) {
        struct call *call = calloc(1, sizeof *call);
        CHECK(call != NULL);
        *call = (struct call){exchange, json_null()};
        if (json == NULL)
            call_fail(call, RPC_NOT_JSON, syntax.text);
        else
            call_fail(call, RPC_NOT_A_REQUEST, "a batch has 1 to 32 requests");
        json_decref(json);
        return;
    }
    exchange->batch = json_is_array(json);
    exchange->left = count;
    for (size_t i = 0; i < count; i++)
        dispatch(rpc, exchange, exchange->batch ? json_array_get(json, i) : json);
    json_decref(json);
}

struct json_rpc *json_rpc_open(struct event_base *base, struct sequencer *sequencer)
{
    struct json_rpc *rpc = calloc(1, sizeof *rpc);

    CHECK(rpc != NULL);
    rpc->base = base;
    rpc->sequencer = sequencer;
    return rpc;
}

void json_rpc_close(struct json_rpc *rpc)
{
    if (rpc == NULL) return;
    while (rpc->reads_count > 0) {
        struct read *read = rpc->reads[0];
        if (!read->ended) call_fail(read->call, RPC_DOWN, "stopping");
        read_free(read);
    }
    free(rpc);
}
