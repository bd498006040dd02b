/* Gives a route the optimistic state or that of one finalized block, and the pre-block that its answer must name. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/api/internal.h"

void state_read_name_preblock(const struct state_read *read)
{
    char text[24];

    (void)snprintf(text, sizeof text, "%" PRIu64, read->index);
    http_set_header(read->request, "DSN-Preblock", text);
}

void state_read_reply(const struct state_read *read, json_t *fields)
{
    json_t *answer = json_pack("{s:I, s:s}", "preblock", (json_int_t)read->index, "finality",
                               read->storage.whole == NULL ? "final" : "optimistic");

    json_object_update_new(answer, fields);
    state_read_name_preblock(read);
    http_reply_json(read->request, 200, answer);
}

void state_read_fail(const struct state_read *read, enum status status)
{
    http_fail(read->request, 500, "bad_table", "%s",
              status == ERR_VERSION
                  ? "the rollup's tables have a format that this sequencer does not know"
                  : "what the rollup stores for a table does not match its format or declaration");
}

static void close_read(struct state_read *read)
{
    rows_storage_close(&read->storage);
    json_decref(read->page.rows);
}

bool state_read_optimistic(struct http_api *api,
                           struct http_request *request,
                           state_answer *answer,
                           bool is_last)
{
    const enum request_progress progress = request_after(api, request, false, is_last);

    if (progress != REQUEST_READY) return progress == REQUEST_FAILED;
    const struct durable *view = request_state(api, request);
    if (view == NULL) return true;
    struct state_read read = {
        .api = api, .request = request, .index = ahead_figures(api->ahead).optimistic};
    rows_storage_open(&read.storage, view, sequencer_prefix(api->sequencer));
    CHECK(answer(&read));
    close_read(&read);
    return true;
}

/* ---- the final state ------------------------------------------------------------------------- */

/* Asks the rollup node for the finalized block's hash, the address, the block's index, and then for each part of the block that the
 * answer needs. The address is asked again because another node may have taken the URL since the last head.
 *
 * The API closes before the client does, whose requests then fail. So a callback with a failure must not use `state.api`. */
struct final_read {
    struct state_read state;
    state_answer *answer;
    struct rollup_client *client;
    const uint8_t *address;
    uint64_t after;
    char block[ROLLUP_HASH_BYTES];
    size_t lent_bytes;
};

static void end_final(struct final_read *read)
{
    close_read(&read->state);
    free(read);
}

static void fail_final(struct final_read *read, const char *failure, const char *otherwise)
{
    http_fail(read->state.request, 502, "rollup_failed", "%s",
              failure != NULL ? failure : otherwise);
    end_final(read);
}

static void on_part(void *context, const json_t *json, const char *failure);

/* Octez lists a directory all at once, and answers nobody meanwhile. So the sequencer asks only for one that is short in its own
 * state. Old values only ever go away, so the block has at least those that the sequencer has. False with the reply made. */
static bool ask_for_names(struct final_read *read)
{
    const struct http_api *api = read->state.api;
    const char *path = read->state.storage.needed;
    const struct durable *view = request_state(api, read->state.request);

    if (view == NULL) return false;
    const size_t count = durable_list_size(view, durable_path(path));
    if (count > api->max_subkeys) {
        http_fail(read->state.request, 400, "too_many_keys",
                  "final: %zu rows are still in %s, and a final range lists at most %u of them "
                  "(--max-subkeys); expected a whole key, or final=false",
                  count, path, api->max_subkeys);
        return false;
    }
    rollup_get_subkeys_for_guest(read->client, on_part, read, read->block, path);
    return true;
}

static bool give_own_name(struct state_read *read)
{
    const char *reason;
    const struct durable *view = ahead_state(read->api->ahead, &reason);

    return view != NULL && rows_storage_give_name(&read->storage, view);
}

static void advance(struct final_read *read)
{
    struct rows_storage *storage = &read->state.storage;

    do {
        if (read->answer(&read->state)) {
            if (read->state.page.has_more)
                rows_kept_replace(&read->state.api->final_rows, storage, read->block,
                                  read->lent_bytes);
            end_final(read);
            return;
        }
    } while (storage->need == ROWS_NEED_ANY_NAME && give_own_name(&read->state));
    if (storage->need == ROWS_NEED_VALUE)
        rollup_get_value_for_guest(read->client, on_part, read, read->block, storage->needed);
    else if (!ask_for_names(read))
        end_final(read);
}

static void on_part(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;
    const bool is_value = read->state.storage.need == ROWS_NEED_VALUE;

    if (failure == NULL && rows_storage_give(&read->state.storage, json))
        advance(read);
    else
        fail_final(read, failure,
                   is_value ? "the rollup's value is not bytes in hex"
                            : "the rollup's subkeys are not a list of names");
}

static void on_final_index(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;
    uint8_t bytes[sizeof read->state.index] = {0};
    struct reader reader = reader_make(bytes, sizeof bytes);
    size_t len;

    if (failure != NULL ||
        (!json_is_null(json) && !rollup_read_hex(bytes, &len, sizeof bytes, json))) {
        fail_final(read, failure, "the rollup's index is no number");
        return;
    }
    read->state.index = reader_u64_be(&reader);
    if (http_query(read->state.request, "cursor") != NULL)
        read->lent_bytes =
            rows_kept_lend(&read->state.api->final_rows, &read->state.storage, read->block);
    if (read->state.index < read->after)
        fail_final(read, NULL, "the rollup node's finalized block went back");
    else
        advance(read);
}

static void on_final_address(void *context, const json_t *json, const char *failure)
{
    struct final_read *read = context;
    uint8_t address[L1_HASH_BYTES];
    char path[ROLLUP_PATH_BYTES];

    if (failure != NULL || read->address == NULL || !rollup_read_address(address, json) ||
        memcmp(address, read->address, sizeof address) != 0) {
        fail_final(read, failure, "the rollup node is not known to serve this sequencer's rollup");
        return;
    }
    (void)snprintf(path, sizeof path, "%s/index", read->state.storage.prefix);
    rollup_get_value_for_guest(read->client, on_final_index, read, read->block, path);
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
bool state_read_final(struct http_api *api,
                      struct http_request *request,
                      state_answer *answer,
                      bool is_last)
{
    const struct rollup_state *head = sequencer_state(api->sequencer);
    struct rollup_client *client = sequencer_rollup(api->sequencer);

    /* The pre-block that an answer names would be one of another chain, or a number of the guest. */
    const char *closed = sequencer_closed(api->sequencer);
    if ((closed != NULL || sequencer_may_change_chain(api->sequencer)) &&
        (head == NULL || !head->is_final_ours)) {
        if (closed == NULL && !is_last) return false;
        http_fail(request, 503, "no_state", "%s", closed != NULL ? closed : AHEAD_NOT_FINAL_TEXT);
        return true;
    }
    const enum request_progress progress = request_after(api, request, true, is_last);
    if (progress != REQUEST_READY) return progress == REQUEST_FAILED;
    if (!request_may_ask_rollup(api, request)) return true;
    struct final_read *read = malloc(sizeof *read);
    CHECK(read != NULL);
    *read = (struct final_read){.state = {.api = api, .request = request},
                                .answer = answer,
                                .client = client,
                                .address = sequencer_address(api->sequencer)};
    rows_storage_open(&read->state.storage, NULL, sequencer_prefix(api->sequencer));
    CHECK(request_number(&read->after, request, "after", 0, INT64_MAX));
    rollup_get_for_guest(read->client, on_final_block, read, "/global/block/finalized/hash");
    return true;
}

bool state_read_either(struct http_api *api,
                       struct http_request *request,
                       state_answer *answer,
                       bool is_last)
{
    int is_final = 0;

    return !request_choice(&is_final, request, "final", "false", "true") ||
           (is_final ? state_read_final : state_read_optimistic)(api, request, answer, is_last);
}
