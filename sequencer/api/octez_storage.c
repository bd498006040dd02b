/* Durable storage and level numbers as the guest sees them. The sequencer has `head`, and the rollup node has L1's blocks. */
#include <inttypes.h>
#include <stdio.h>

#include "common/json_hex.h"
#include "sequencer/api/octez.h"

#define GUEST_ROOT WRAPPED_PREFIX "/guest"

/* Of the values in one answer, which is made at once on the loop. */
#define VALUE_BYTES_MAX (4u * 1024u * 1024u)

struct lookup {
    char block[SERVED_PATH_BYTES_MAX];
    const char *route;                                     /* the path's last segment */
    const char *key;                                       /* the guest's; the root is "" */
    char path[sizeof GUEST_ROOT + DURABLE_PATH_BYTES_MAX]; /* the rollup's */
};

static bool is(const char *text, const char *other)
{
    return strcmp(text, other) == 0;
}

static bool is_below(const char *key, const char *top)
{
    const size_t len = strlen(top);

    return strncmp(key, top, len) == 0 && (key[len] == '\0' || key[len] == '/');
}

static struct lookup lookup_of(const struct http_request *request)
{
    const char *block =
        is(request->path, SERVED_LEVEL) ? "head" : request->path + strlen(SERVED_BLOCK);
    const char *key = http_query(request, "key");
    struct lookup lookup = {.route = strrchr(request->path, '/') + 1,
                            .key = key != NULL ? key : ""};
    const bool is_moved =
        is_below(lookup.key, WRAPPED_PREFIX) ||
        (is_below(lookup.key, "/kernel") && !is_below(lookup.key, "/kernel/boot.wasm"));

    (void)snprintf(lookup.block, sizeof lookup.block, "%.*s", (int)strcspn(block, "/"), block);
    (void)snprintf(lookup.path, sizeof lookup.path, "%s%s", is_moved ? GUEST_ROOT : "", lookup.key);
    return lookup;
}

static bool is_list(const struct lookup *lookup)
{
    return is(lookup->route, "subkeys") || is(lookup->route, "values");
}

/* ---- names and values ------------------------------------------------------------------------ */

static bool has_other_names(const struct lookup *lookup)
{
    return is(lookup->route, "subkeys") && (is(lookup->key, "") || is(lookup->key, "/kernel"));
}

/* Hides the wrapper's directory, and adds the name that is stored elsewhere. `state` may be NULL. */
static json_t *guest_names(const struct durable *state,
                           const struct lookup *lookup,
                           const json_t *stored)
{
    const bool is_root = is(lookup->key, "");
    const bool hides =
        is_root &&
        (state == NULL || durable_has(state, durable_path(GUEST_ROOT WRAPPED_PREFIX)) == 0);
    const char *added = is_root ? "readonly" : "boot.wasm";
    json_t *names = json_array();

    for (size_t i = 0; i < json_array_size(stored); i++) {
        const char *name = json_string_value(json_array_get(stored, i));

        if (name != NULL && !is(name, added) && !(hides && is(name, &WRAPPED_PREFIX[1])))
            json_array_append_new(names, json_string(name));
    }
    json_array_append_new(names, json_string(added));
    return names;
}

static json_t *amend_names(const struct http_api *api,
                           const struct http_request *request,
                           json_t *answer)
{
    const struct lookup lookup = lookup_of(request);
    const char *reason;

    return guest_names(ahead_state(api->ahead, &reason), &lookup, answer);
}

static json_t *name_json(struct bytes name)
{
    return json_stringn(name.len == 0 ? "" : (const char *)name.data, name.len);
}

static bool child_value(struct bytes *ret,
                        const struct durable *state,
                        const char *path,
                        struct bytes name)
{
    char child[ROLLUP_PATH_BYTES];

    return name.len > 0 &&
           snprintf(child, sizeof child, "%s/%.*s", path, (int)name.len, name.data) <
               (int)sizeof child &&
           durable_value(ret, state, durable_path(child));
}

/* False, with the reply made, if the answer from this state would be too long. */
static bool is_bounded(const struct http_api *api,
                       struct http_request *request,
                       const struct durable *state,
                       const struct lookup *lookup)
{
    const struct bytes path = durable_path(lookup->path);
    const size_t count = is_list(lookup) ? durable_list_size(state, path) : 0;
    struct bytes name, value;
    size_t bytes = is(lookup->route, "value") && durable_value(&value, state, path) ? value.len : 0;

    if (count > api->max_subkeys) {
        http_fail(request, 500, "too_many_keys",
                  "key: it has %zu subkeys, expected at most %u (--max-subkeys)", count,
                  api->max_subkeys);
        return false;
    }
    for (size_t i = 0; is(lookup->route, "values") && durable_nth_key(&name, state, path, i); i++)
        if (child_value(&value, state, lookup->path, name)) bytes += value.len;
    if (bytes <= VALUE_BYTES_MAX) return true;
    http_fail(request, 500, "too_large", "key: it has %zu bytes, expected at most %u", bytes,
              VALUE_BYTES_MAX);
    return false;
}

static json_t *look_up(const struct durable *state, const struct lookup *lookup)
{
    const struct bytes path = durable_path(lookup->path);
    struct bytes name, value;

    if (!is_list(lookup)) {
        if (!durable_value(&value, state, path)) return json_null();
        return is(lookup->route, "value") ? json_hex(value.data, value.len)
                                          : json_sprintf("%zu", value.len);
    }
    json_t *list = json_array();
    for (size_t i = 0; durable_nth_key(&name, state, path, i); i++) {
        if (is(lookup->route, "subkeys"))
            json_array_append_new(list, name_json(name));
        else if (child_value(&value, state, lookup->path, name))
            json_array_append_new(list, json_pack("{s:o, s:o}", "key", name_json(name), "value",
                                                  json_hex(value.data, value.len)));
    }
    if (!has_other_names(lookup)) return list;
    json_t *names = guest_names(state, lookup, list);
    json_decref(list);
    return names;
}

/* ---- blocks ---------------------------------------------------------------------------------- */

static bool answer_from_state(struct state_read *read)
{
    const struct lookup lookup = lookup_of(read->request);

    if (is(lookup.route, "subkeys") && !has_other_names(&lookup)) {
        name_lists_reply(read, lookup.path);
    } else if (is_bounded(read->api, read->request, read->storage.whole, &lookup)) {
        state_read_name_preblock(read);
        http_reply_json(read->request, 200, look_up(read->storage.whole, &lookup));
    }
    return true;
}

static bool try_head(void *api, void *request, bool is_last)
{
    return state_read_optimistic(api, request, answer_from_state, is_last);
}

/* NULL with the reply made. */
static const struct guest_level *need_level(struct http_api *api,
                                            struct http_request *request,
                                            uint64_t number)
{
    guest_levels_note(&api->levels, api->ahead);
    const struct guest_level *level = guest_levels_find(&api->levels, number);
    if (level == NULL)
        http_fail(request, 500, "not_found",
                  "Cannot retrieve hash of level %" PRIu64
                  ": the sequencer keeps at most the guest's last %u levels",
                  number, GUEST_LEVELS_KEPT);
    return level;
}

static void read_level(struct http_api *api, struct http_request *request, uint64_t number)
{
    const struct guest_level *level = need_level(api, request, number);

    if (level == NULL) return;
    struct state_read read = {.api = api, .request = request, .index = level->index};
    rows_storage_open(&read.storage, level->state, WRAPPED_PREFIX);
    (void)answer_from_state(&read);
    rows_storage_close(&read.storage);
}

/* Octez answers nobody while it lists a directory. The sequencer's own state shows the size of one, but only for a recent block. */
static void read_l1(struct http_api *api,
                    struct http_request *request,
                    const struct durable *state,
                    const struct lookup *lookup)
{
    char target[TEZOS_PATH_BYTES];

    if (is_list(lookup) && !is(lookup->block, "finalized") && !is(lookup->block, "head")) {
        http_fail(request, 500, "bad_request", "%s: expected the block head or finalized",
                  lookup->route);
    } else if (is_bounded(api, request, state, lookup)) {
        (void)snprintf(target, sizeof target, "%s?key=%s", request->path, lookup->path);
        octez_ask_node(api, request, target, has_other_names(lookup) ? amend_names : NULL);
    }
}

static bool counts_levels(const struct durable *state)
{
    return guest_progress(state).options.level_seconds == 0;
}

void octez_get_durable(void *context, struct http_request *request)
{
    struct http_api *api = context;
    const struct lookup lookup = lookup_of(request);
    const struct durable *state = request_state(api, request);
    uint64_t number;

    if (state == NULL) return;
    if (lookup.key[0] != '\0' && durable_check_path(durable_path(lookup.key)) != 0)
        http_fail(request, 500, "bad_path", "Tezos_scoru_wasm.Durable.Invalid_key(\"%.300s\")",
                  lookup.key);
    else if (strlen(lookup.path) > DURABLE_PATH_BYTES_MAX) /* the guest cannot write there */
        http_reply_json(request, 200, is_list(&lookup) ? json_array() : json_null());
    else if (is(lookup.block, "head") &&
             !is_below(lookup.key, "/readonly")) /* which is not copied */
        request_wait(api, request, try_head);
    else if (counts_levels(state) && text_read_decimal(&number, text_view(lookup.block), 0))
        read_level(api, request, number);
    else
        read_l1(api, request, state, &lookup);
}

/* ---- level numbers --------------------------------------------------------------------------- */

static json_t *level_of_progress(const struct http_api *api,
                                 const struct http_request *request,
                                 json_t *answer)
{
    uint8_t value[DURABLE_IO_BYTES_MAX];
    struct wrapped_progress progress;
    size_t len;

    (void)api;
    (void)request;
    if (!rollup_read_hex(value, &len, sizeof value, answer) ||
        !wrapped_read_progress(&progress, (struct bytes){value, len}))
        return json_null();
    /* As for the storage, a level that can still be undone does not count. */
    return json_integer((progress.flags & WRAPPED_CAN_UNDO) != 0 ? progress.undo.level
                                                                 : progress.level);
}

void octez_get_level(void *context, struct http_request *request)
{
    struct http_api *api = context;
    const struct lookup lookup = lookup_of(request);
    const struct durable *state = request_state(api, request);
    char target[TEZOS_PATH_BYTES];
    uint64_t number;

    if (state == NULL) return;
    if (!counts_levels(state))
        octez_forward(api, request);
    else if (is(lookup.block, "head"))
        http_reply_json(request, 200, json_integer(guest_progress(state).level));
    else if (!text_read_decimal(&number, text_view(lookup.block), 0))
        octez_ask_node(api, request,
                       tezos_durable_path(target, TEZOS_VALUE, lookup.block, WRAPPED_PROGRESS_PATH),
                       level_of_progress);
    else if (need_level(api, request, number) != NULL)
        http_reply_json(request, 200, json_integer((json_int_t)number));
}
