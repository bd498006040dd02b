/* Reads of the optimistic and the final state. Each answer names its pre-block. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/json_hex.h"
#include "sequencer/api/internal.h"

#define TOKENS_PATH       "/state/tokens"
#define TOKENS_LISTED_MAX 32u

static void name_preblock(struct http_request *request, uint64_t index)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, index);
    http_set_header(request, "DSN-Preblock", text);
}

/* `hex` is a string or null, and is taken over. */
static void reply_value(struct http_request *request, json_t *hex, uint64_t index, bool is_final)
{
    name_preblock(request, index);
    if (strcmp(request->path, "/v1/state") == 0) {
        http_reply_json(request, 200,
                        json_pack("{s:I, s:s, s:O}", "preblock", (json_int_t)index, "finality",
                                  is_final ? "final" : "optimistic", "value", hex));
    } else if (json_is_null(hex)) {
        http_fail(request, 404, "not_found",
                  is_final ? "the rollup has no such value" : "there is no value at this path");
    } else {
        http_reply_value(request, json_string_value(hex));
    }
    json_decref(hex);
}

/* ---- the optimistic state -------------------------------------------------------------------- */

/* False with the reply made. The root is "/". */
static bool read_path(struct bytes *ret_path, struct http_request *request)
{
    const char *path = http_query(request, "path");

    if (path == NULL) {
        http_fail(request, 400, "bad_request", "path: required, as in ?path=/a/b");
        return false;
    }
    *ret_path = durable_path(path);
    if (strcmp(path, "/") == 0) {
        ret_path->len = 0;
    } else if (durable_check_path(*ret_path) != 0) {
        http_fail(request, 400, "bad_path", "not a path of durable storage");
        return false;
    }
    return true;
}

/* The number of subkeys that sort before `last` or equal it. */
static size_t keys_until(const struct durable *view, struct bytes path, struct bytes last)
{
    size_t low = 0, high = durable_list_size(view, path);
    struct bytes name;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        CHECK(durable_nth_key(&name, view, path, middle));
        const size_t common = name.len < last.len ? name.len : last.len;
        const int order = common == 0 ? 0 : memcmp(name.data, last.data, common);
        if (order < 0 || (order == 0 && name.len <= last.len))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void reply_subkeys(struct http_request *request,
                          const struct durable *view,
                          struct bytes path,
                          uint32_t max)
{
    const char *after = http_query(request, "after_key");
    const size_t first = after == NULL ? 0 : keys_until(view, path, text_view(after));
    const size_t left = durable_list_size(view, path) - first;
    uint64_t limit = left;
    struct bytes name;

    if (!request_number(&limit, request, "limit", 1, max)) return;
    if (limit > max) { /* a list that was cut unasked would look complete */
        http_fail(request, 400, "too_many_keys",
                  "path: has %zu more subkeys; expected pages with limit and after_key, or at most "
                  "%u (--max-subkeys)",
                  left, max);
        return;
    }
    json_t *names = json_array();
    for (size_t i = 0; i < limit && durable_nth_key(&name, view, path, first + i); i++)
        json_array_append_new(names,
                              json_stringn(name.len == 0 ? "" : (const char *)name.data, name.len));
    http_reply_json(request, 200, names);
}

static bool answer_optimistic(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct http_request *request = context;
    struct bytes path, value;

    if (!read_path(&path, request)) return true;
    const enum request_progress progress = request_after(api, request, false, is_last);
    if (progress != REQUEST_READY) return progress == REQUEST_FAILED;
    const struct durable *view = request_state(api, request);
    if (view == NULL) return true;
    const uint64_t index = ahead_figures(api->ahead).optimistic;
    if (strcmp(request->path, "/state/subkeys") == 0) {
        name_preblock(request, index);
        reply_subkeys(request, view, path, api->max_subkeys);
    } else {
        const bool has_value = path.len > 0 && durable_value(&value, view, path);
        reply_value(request, has_value ? json_hex(value.data, value.len) : json_null(), index,
                    false);
    }
    return true;
}

void api_get_optimistic(void *context, struct http_request *request)
{
    request_wait(context, request, answer_optimistic);
}

/* ---- the final state ------------------------------------------------------------------------- */

/* Four requests to the rollup node: the finalized block's hash, the address, the block's index, and the value. The address is
 * asked again because another node may have taken the URL since the last head. */
struct final_read {
    struct rollup_client *client;
    struct http_request *request;
    const uint8_t *address;
    uint64_t after;
    uint64_t index;
    char block[ROLLUP_HASH_BYTES];
    char index_path[ROLLUP_PATH_BYTES];
    char path[ROLLUP_PATH_BYTES];
};

static void fail_final(struct final_read *read, const char *failure, const char *otherwise)
{
    http_fail(read->request, 502, "rollup_failed", "%s", failure != NULL ? failure : otherwise);
    free(read);
}

static bool is_hex(const json_t *json)
{
    const size_t len = json_string_length(json);

    return json_is_string(json) && len % 2 == 0 && len / 2 <= ROLLUP_BLOCK_BYTES_MAX &&
           strspn(json_string_value(json), "0123456789abcdefABCDEF") == len;
}

static void on_final_value(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;

    if (failure != NULL || (!json_is_null(json) && !is_hex(json))) {
        fail_final(read, failure, "the rollup's value is not bytes in hex");
        return;
    }
    reply_value(read->request, json_deep_copy(json), read->index, true);
    free(read);
}

static void on_final_index(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;
    uint8_t bytes[sizeof read->index] = {0};
    struct reader reader = reader_make(bytes, sizeof bytes);
    size_t len;

    if (failure != NULL ||
        (!json_is_null(json) && !rollup_read_hex(bytes, &len, sizeof bytes, json))) {
        fail_final(read, failure, "the rollup's index is no number");
        return;
    }
    read->index = reader_u64_be(&reader);
    if (read->index < read->after)
        fail_final(read, NULL, "the rollup node's finalized block went back");
    else
        rollup_get_value_for_guest(read->client, on_final_value, read, read->block, read->path);
}

static void on_final_address(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;
    uint8_t address[L1_HASH_BYTES];

    if (failure != NULL || read->address == NULL || !rollup_read_address(address, json) ||
        memcmp(address, read->address, sizeof address) != 0)
        fail_final(read, failure, "the rollup node is not known to serve this sequencer's rollup");
    else
        rollup_get_value_for_guest(read->client, on_final_index, read, read->block,
                                   read->index_path);
}

static void on_final_block(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;

    if (failure != NULL || !rollup_read_hash(read->block, json))
        fail_final(read, failure, "the rollup node does not name its finalized block");
    else
        rollup_get_for_guest(read->client, on_final_address, read, "/global/smart_rollup_address");
}

/* As L1 has it for good: nothing can be forced in before that. */
static bool answer_final(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct http_request *request = context;
    const char *path = http_query(request, "path");
    const struct rollup_state *head = sequencer_state(api->sequencer);

    if (path == NULL || durable_check_path(durable_path(path)) != 0) {
        http_fail(request, 400, "bad_path",
                  "path: expected one of durable storage, as in ?path=/a/b");
        return true;
    }
    /* The pre-block that an answer names would be one of another chain, or a number of the guest. */
    const char *closed = sequencer_closed(api->sequencer);
    if ((closed != NULL || sequencer_is_wrapped(api->sequencer)) &&
        (head == NULL || !head->is_final_ours)) {
        if (closed == NULL && !is_last) return false;
        http_fail(request, 503, "no_state", "%s", closed != NULL ? closed : AHEAD_NOT_FINAL_TEXT);
        return true;
    }
    const enum request_progress progress = request_after(api, request, true, is_last);
    if (progress != REQUEST_READY) return progress == REQUEST_FAILED;
    struct final_read *read = calloc(1, sizeof *read);
    CHECK(read != NULL);
    read->client = sequencer_rollup(api->sequencer);
    read->request = request;
    read->address = sequencer_address(api->sequencer);
    CHECK(request_number(&read->after, request, "after", 0, INT64_MAX));
    (void)snprintf(read->index_path, sizeof read->index_path, "%s/index",
                   sequencer_prefix(api->sequencer));
    (void)snprintf(read->path, sizeof read->path, "%s", path);
    rollup_get_for_guest(read->client, on_final_block, read, "/global/block/finalized/hash");
    return true;
}

void api_get_final(void *context, struct http_request *request)
{
    request_wait(context, request, answer_final);
}

void api_get_state(void *context, struct http_request *request)
{
    int is_final = 0;

    if (request_choice(&is_final, request, "final", "false", "true"))
        request_wait(context, request, is_final ? answer_final : answer_optimistic);
}

/* ---- the rollup ------------------------------------------------------------------------------ */

static struct bytes kernel_path(char ret[ROLLUP_PATH_BYTES],
                                const struct http_api *api,
                                const char *name)
{
    (void)snprintf(ret, ROLLUP_PATH_BYTES, "%s%s", sequencer_prefix(api->sequencer), name);
    return durable_path(ret);
}

/* Anyone can add a token, so the list has a limit. Null for a kernel that would lock the deposit of a token. */
static json_t *tokens_json(const struct http_api *api, const struct durable *view)
{
    static const char mark[] = "bridge_v3 token";
    char path[ROLLUP_PATH_BYTES], child[sizeof TOKENS_PATH + 2 * sizeof(struct dsn_token) + 1];
    struct bytes kernel, name, value;
    struct dsn_token token;

    if (!durable_value(&kernel, view, durable_path("/kernel/boot.wasm")) ||
        memmem(kernel.data, kernel.len, mark, sizeof mark - 1) == NULL)
        return json_null();
    json_t *tokens = json_array();
    for (size_t n = 0; n < TOKENS_LISTED_MAX &&
                       durable_nth_key(&name, view, kernel_path(path, api, TOKENS_PATH), n);
         n++) {
        if (!hex_decode((uint8_t *)&token, sizeof token, (const char *)name.data, name.len))
            continue;
        (void)snprintf(child, sizeof child, TOKENS_PATH "/%.*s", (int)name.len, name.data);
        (void)durable_value(&value, view, kernel_path(path, api, child));
        struct reader locked = reader_make(value.data, value.len);
        json_array_append_new(tokens, json_pack("{s:o, s:o}", "token", json_token(&token), "locked",
                                                json_amount(amount_read(&locked))));
    }
    return tokens;
}

static json_t *bridge_json(const struct http_api *api,
                           const struct durable *view,
                           const struct sequencer_status *status)
{
    char path[ROLLUP_PATH_BYTES], contract[BASE58_TEXT_MAX];
    struct bytes bridge, done;

    if (sequencer_is_wrapped(api->sequencer) || /* it has the bridge's log, but no contract */
        !durable_value(&bridge, view, kernel_path(path, api, "/bridge")) ||
        bridge.len < L1_HASH_BYTES)
        return json_null();
    base58_encode(contract, BASE58_CONTRACT, bridge.data);
    (void)durable_value(&done, view, kernel_path(path, api, "/state/bridge"));
    struct reader items = reader_make(done.data, done.len);
    const uint64_t locked = durable_number(view, kernel_path(path, api, "/state/locked"));
    const uint64_t withdrawals = durable_number(view, kernel_path(path, api, "/state/withdrawals"));
    const struct rollup_state *head = sequencer_state(api->sequencer);
    return json_pack("{s:s, s:i, s:I, s:I, s:I, s:o, s:I, s:o}", "contract", contract, "level",
                     status->level, "items", (json_int_t)status->bridge_items, "final_items",
                     (json_int_t)(head == NULL ? 0 : head->final_items), "applied",
                     (json_int_t)reader_u64(&items), "locked", json_amount(locked), "withdrawals",
                     (json_int_t)withdrawals, "tokens", tokens_json(api, view));
}

static json_t *level_json(uint64_t level)
{
    return level == 0 ? json_null() : json_integer((json_int_t)level);
}

/* `root` is NULL for settings. */
static json_t *announcement_json(const struct sequencer_status *status,
                                 const struct digest *root,
                                 uint64_t notice_ends,
                                 uint64_t lapses)
{
    const uint64_t levels_left = u64_minus(notice_ends, status->monitor.announcements.level);
    const char *state = notice_ends == 0 ? "ready" : levels_left > 0 ? "notice" : "exits";

    return json_pack("{s:s, s:o, s:s, s:o, s:I, s:o}", "kind", root == NULL ? "settings" : "kernel",
                     "kernel", root == NULL ? json_null() : json_hex(root->bytes, sizeof *root),
                     "state", state, "notice_ends", level_json(notice_ends), "seconds_left",
                     (json_int_t)((double)levels_left * status->level_seconds), "lapses",
                     level_json(lapses));
}

static json_t *announcements_json(const struct sequencer_status *status)
{
    const struct rollup_announcements *known = &status->monitor.announcements;

    if (!known->is_known) return json_null();
    json_t *list = json_array();
    if (!digest_is_zero(&known->upgrade.root))
        json_array_append_new(list, announcement_json(status, &known->upgrade.root,
                                                      known->upgrade.from, known->upgrade_lapses));
    if (known->settings_from > 0)
        json_array_append_new(list, announcement_json(status, NULL, known->settings_from, 0));
    return list;
}

static json_t *surcharges_json(const struct outcome_features *features)
{
    const struct dsn_surcharges all =
        features == NULL ? (struct dsn_surcharges){0} : features->surcharges;
    json_t *json = json_pack("{s:o}", "refund", json_amount(all.refund));

    for (enum wallet_scheme scheme = 0; scheme < WALLET_SCHEMES; scheme++)
        json_object_set_new(json, wallet_scheme_name(scheme), json_amount(all.scheme[scheme]));
    return json;
}

void api_get_rollup(void *context, struct http_request *request)
{
    const struct http_api *api = context;
    const struct durable *view = request_state(api, request);
    const struct outcome_features *features = ahead_features(api->ahead);
    const struct dsn_fees fees = features == NULL ? (struct dsn_fees){0} : features->fees;
    const struct outcome_header *header = ahead_outcomes(api->ahead).header;
    struct sequencer_status status;
    char address[BASE58_TEXT_MAX];

    if (view == NULL) return;
    sequencer_get_status(api->sequencer, &status);
    base58_encode(address, BASE58_ROLLUP, status.address);
    json_t *wallets = json_array();
    for (enum wallet_scheme scheme = 0; features != NULL && scheme < WALLET_SCHEMES; scheme++)
        if (features->schemes >> scheme & 1)
            json_array_append_new(wallets, json_string(wallet_scheme_name(scheme)));
    const bool is_wrapped = sequencer_is_wrapped(api->sequencer);
    const uint64_t finalized = is_wrapped ? status.ahead.verified : header->finalized;
    json_t *answer = json_pack(
        "{s:s, s:I, s:I, s:s?, s:I, s:b, s:o, s:o, s:{s:o, s:o, s:o}, s:o, s:o, s:o}", "address",
        address, "preblock", (json_int_t)status.ahead.optimistic, "finalized",
        (json_int_t)finalized, "final_check", status.ahead.final_check, "time_ms",
        (json_int_t)ahead_time_ms(api->ahead), "outcomes", features != NULL, "complete_from",
        features == NULL ? json_null()
                         : json_integer((json_int_t)outcome_header_complete_from(header)),
        "wallets", wallets, "fees", "call", json_amount(fees.call), "byte", json_amount(fees.byte),
        "million_steps", json_amount(fees.million_steps), "surcharges", surcharges_json(features),
        "announcements", announcements_json(&status), "bridge", bridge_json(api, view, &status));
    if (is_wrapped) json_object_set_new(answer, "wrapped", json_true());
    http_reply_json(request, 200, answer);
}
