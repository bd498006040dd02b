/* Reads of the optimistic and the final state. Each answer names its pre-block. */
#include <stdio.h>

#include "common/dev_clock.h"
#include "common/json_hex.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/api/internal.h"

#define TOKENS_PATH       "/state/tokens"
#define TOKENS_LISTED_MAX 32u

/* ---- values and names ------------------------------------------------------------------------ */

/* The query's path, which is valid. The root is "". */
static const char *path_of(const struct http_request *request)
{
    const char *path = http_query(request, "path");

    return strcmp(path, "/") == 0 ? "" : path;
}

static bool answer_value(struct state_read *read)
{
    struct http_request *request = read->request;
    struct bytes value;
    const enum status status = path_of(request)[0] == '\0'
                                   ? ERR_MISSING
                                   : rows_path_value(&value, &read->storage, path_of(request));

    if (read->storage.need != ROWS_NEED_NOTHING) return false;
    if (status != OK && status != ERR_MISSING) {
        state_read_fail(read, status);
        return true;
    }
    json_t *hex = status == OK ? json_hex(value.data, value.len) : json_null();
    if (strcmp(request->path, "/v1/state") == 0) {
        state_read_reply(read, json_pack("{s:o}", "value", hex));
        return true;
    }
    state_read_name_preblock(read);
    if (status == OK)
        http_reply_value(request, json_string_value(hex));
    else
        http_fail(request, 404, "not_found",
                  read->storage.whole == NULL ? "the rollup has no such value"
                                              : "there is no value at this path");
    json_decref(hex);
    return true;
}

static bool answer_subkeys(struct state_read *read)
{
    name_lists_reply(read, path_of(read->request));
    return true;
}

static bool try_optimistic(void *api, void *context, bool is_last)
{
    struct http_request *request = context;
    const char *path = http_query(request, "path");

    if (path == NULL)
        http_fail(request, 400, "bad_request", "path: required, as in ?path=/a/b");
    else if (strcmp(path, "/") != 0 && durable_check_path(durable_path(path)) != 0)
        http_fail(request, 400, "bad_path", "not a path of durable storage");
    else
        return state_read_optimistic(
            api, request,
            strcmp(request->path, "/state/subkeys") == 0 ? answer_subkeys : answer_value, is_last);
    return true;
}

static bool try_final(void *api, void *context, bool is_last)
{
    struct http_request *request = context;
    const char *path = http_query(request, "path");

    if (path != NULL && durable_check_path(durable_path(path)) == 0)
        return state_read_final(api, request, answer_value, is_last);
    http_fail(request, 400, "bad_path", "path: expected one of durable storage, as in ?path=/a/b");
    return true;
}

void api_get_optimistic(void *context, struct http_request *request)
{
    request_wait(context, request, try_optimistic);
}

void api_get_final(void *context, struct http_request *request)
{
    request_wait(context, request, try_final);
}

void api_get_state(void *context, struct http_request *request)
{
    int is_final = 0;

    if (request_choice(&is_final, request, "final", "false", "true"))
        request_wait(context, request, is_final ? try_final : try_optimistic);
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
static json_t *tokens_json(const struct http_api *api,
                           const struct durable *view,
                           struct bytes kernel)
{
    char path[ROLLUP_PATH_BYTES], child[sizeof TOKENS_PATH + 2 * sizeof(struct dsn_token) + 1];
    struct bytes name, value;
    struct dsn_token token;

    if (pack_bridge_version(kernel) < 3) return json_null();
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
    struct bytes bridge, done, kernel;

    if (sequencer_is_wrapped(api->sequencer) || /* it has the bridge's log, but no contract */
        !durable_value(&bridge, view, kernel_path(path, api, "/bridge")) ||
        bridge.len < L1_HASH_BYTES)
        return json_null();
    base58_encode(contract, BASE58_CONTRACT, bridge.data);
    (void)durable_value(&done, view, kernel_path(path, api, "/state/bridge"));
    const bool has_kernel = durable_value(&kernel, view, durable_path(ROLLUP_KERNEL_PATH));
    struct reader items = reader_make(done.data, done.len);
    const uint64_t locked = durable_number(view, kernel_path(path, api, "/state/locked"));
    const uint64_t withdrawals = durable_number(view, kernel_path(path, api, "/state/withdrawals"));
    const struct rollup_state *head = sequencer_state(api->sequencer);
    return json_pack("{s:s, s:i, s:I, s:I, s:I, s:o, s:I, s:o, s:b}", "contract", contract, "level",
                     status->level, "items", (json_int_t)status->bridge_items, "final_items",
                     (json_int_t)(head == NULL ? 0 : head->final_items), "applied",
                     (json_int_t)reader_u64(&items), "locked", json_amount(locked), "withdrawals",
                     (json_int_t)withdrawals, "tokens",
                     has_kernel ? tokens_json(api, view, kernel) : json_null(),
                     "refunds_all_accounts", has_kernel && !pack_lacks_new_kinds(kernel));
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

json_t *governance_json(const struct http_api *api, const struct sequencer_status *status)
{
    const struct rollup_announcements *known = &status->monitor.announcements;
    const struct rollup_successor *next = &known->successor;
    char contract[BASE58_TEXT_MAX];

    if (known->governance == NULL) return json_null();
    base58_encode(contract, BASE58_CONTRACT, known->governance);
    json_t *replacement =
        next->due == 0
            ? NULL
            : json_pack("{s:o, s:o, s:I, s:b}", "chain",
                        json_hex(&next->chain_id, sizeof next->chain_id), "level",
                        level_json(next->due), "seconds_left",
                        (json_int_t)(status->monitor.replacement_wait * status->level_seconds),
                        "refuses_submissions", sequencer_is_retiring(api->sequencer));
    return json_pack("{s:s, s:o?}", "contract", contract, "replacement", replacement);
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

static json_t *unit_json(const struct outcome_features *features)
{
    if (features == NULL || features->unit.name[0] == '\0') return json_null();
    const struct dsn_unit *unit = &features->unit;
    const struct bytes name = {(const uint8_t *)unit->name, strnlen(unit->name, sizeof unit->name)};
    const uint8_t *words = (const uint8_t *)unit->fields;
    const size_t len = strnlen(unit->fields, sizeof unit->fields);
    json_t *fields = json_array();

    for (size_t start = 0, end = 0; end <= len; end++) {
        if (end < len && words[end] != ' ') continue;
        if (end > start)
            json_array_append_new(fields, json_text((struct bytes){words + start, end - start}));
        start = end + 1;
    }
    return json_pack("{s:o, s:i, s:o}", "name", json_text(name), "decimals", unit->decimals,
                     "fields", fields);
}

static json_t *call_versions_json(const struct outcome_features *features)
{
    json_t *json = json_array();

    for (enum wallet_version version = 0; features != NULL && version < WALLET_VERSIONS; version++)
        if (outcome_features_take(features, version))
            json_array_append_new(json, json_integer(version + 1));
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
    json_object_set_new(answer, "call_versions", call_versions_json(features));
    json_object_set_new(answer, "unit", unit_json(features));
    json_object_set_new(answer, "halt", halt_json(&status.halt));
    json_object_set_new(answer, "governance", governance_json(api, &status));
    if (dev_clock_is_used())
        json_object_set_new(answer, "rewinds", json_integer(sequencer_rewinds(api->sequencer)));
    if (is_wrapped) {
        json_object_set_new(answer, "wrapped", json_true());
        json_object_set_new(answer, "wrapper_version",
                            json_integer(sequencer_wrapper(api->sequencer)));
    }
    http_reply_json(request, 200, answer);
}
