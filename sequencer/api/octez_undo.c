/* A read of an L1 block's storage in three requests: the block's hash, the journal of the undo there, and the key or its copy.
 * A failure also comes after the API is closed. */
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/api/octez.h"

struct storage_read {
    struct http_api *api;
    struct http_request *request;
    octez_amend *amend;
    char block[ROLLUP_HASH_BYTES];
    char path[ROLLUP_PATH_BYTES];
};

static void answer(const struct storage_read *read, struct bytes journal)
{
    struct http_request *request = read->request;
    const char *route = strrchr(request->path, '/') + 1;
    char path[ROLLUP_PATH_BYTES], target[TEZOS_PATH_BYTES];
    const bool is_list = strcmp(route, "subkeys") == 0 || strcmp(route, "values") == 0;
    const enum rollup_undo_place place = read->path[0] == '\0' && !is_list
                                             ? ROLLUP_UNDO_ABSENT
                                             : rollup_undo_find(path, journal, read->path);

    if (place == ROLLUP_UNDO_HIDDEN) {
        http_fail(request, 503, "no_state", ROLLUP_UNDO_TEXT);
    } else if (place == ROLLUP_UNDO_ABSENT) {
        json_t *none = is_list ? json_array() : json_null();

        http_reply_json(request, 200,
                        read->amend != NULL ? read->amend(read->api, request, none)
                                            : json_incref(none));
        json_decref(none);
    } else {
        (void)snprintf(target, sizeof target, SERVED_BLOCK "%s/durable/wasm_2_0_0/%s?key=%s",
                       read->block, route, path);
        octez_ask_node(read->api, request, target, read->amend);
    }
}

static void fail(const struct storage_read *read, const struct tezos_reply *reply)
{
    if (reply->code == 200)
        http_fail(read->request, 502, "rollup_failed", "the rollup node's answer is malformed");
    else
        octez_pass_on(read->request, reply);
}

static void on_journal(void *context, const struct tezos_reply *reply)
{
    struct storage_read *read = context;
    const size_t capacity = json_string_length(reply->json) / 2;
    uint8_t *journal = malloc(capacity + 1);
    size_t len = 0;

    CHECK(journal != NULL);
    if (json_is_null(reply->json) || rollup_read_hex(journal, &len, capacity, reply->json))
        answer(read, (struct bytes){journal, len});
    else
        fail(read, reply);
    free(journal);
    free(read);
}

static void on_hash(void *context, const struct tezos_reply *reply)
{
    struct storage_read *read = context;
    char target[TEZOS_PATH_BYTES];

    if (!rollup_read_hash(read->block, reply->json)) {
        fail(read, reply);
        free(read);
        return;
    }
    rollup_relay_for_guest(sequencer_rollup(read->api->sequencer), on_journal, read,
                           tezos_durable_path(target, TEZOS_VALUE, read->block, ROLLUP_UNDO_PATH));
}

void octez_ask_storage(struct http_api *api,
                       struct http_request *request,
                       const char *block,
                       const char *path,
                       octez_amend *amend)
{
    char target[TEZOS_PATH_BYTES];

    if (!octez_may_ask_node(api, request)) return;
    struct storage_read *read = malloc(sizeof *read);
    CHECK(read != NULL);
    *read = (struct storage_read){.api = api, .request = request, .amend = amend};
    (void)snprintf(read->path, sizeof read->path, "%s", path);
    (void)snprintf(target, sizeof target, SERVED_BLOCK "%s/hash", block);
    rollup_relay_for_guest(sequencer_rollup(api->sequencer), on_hash, read, target);
}
