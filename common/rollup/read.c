#include "common/rollup/read.h"

#include <stdio.h>

#include "common/format/governance.h"

/* One write of a kernel. A later wrapper may append fields to its progress. */
#define PROGRESS_BYTES_MAX 2048u

static void begin_wrapper(struct rollup_read *read)
{
    read->stage = READ_WRAPPER;
    read->unsent = 1;
}

static void begin_identity(struct rollup_read *read)
{
    read->stage = READ_IDENTITY;
    read->unsent = 1;
}

static void begin_values(struct rollup_read *read)
{
    read->error = (struct error_line){""};
    read->stage = READ_VALUES;
    read->unsent = read->keys;
}

void rollup_read_start(struct rollup_read *read,
                       const struct rollup_source *source,
                       const char *block,
                       uint32_t keys)
{
    CHECK(strlen(block) < sizeof read->block);
    *read = (struct rollup_read){.source = *source, .stage = READ_HASH, .keys = keys, .unsent = 1};
    memcpy(read->block, block, strlen(block) + 1);
    if (source->committee == NULL ||
        (strcmp(block, "head") != 0 && strcmp(block, "finalized") != 0))
        begin_wrapper(read);
}

static void value_path(struct rollup_request *request,
                       const struct rollup_read *read,
                       const char *key)
{
    const struct bytes prefix = read->source.prefix;

    if (request->key == ROLLUP_ITEMS && read->source.log != NULL)
        tezos_durable_path(request->path, TEZOS_VALUE, read->block, "%s", read->source.log);
    else
        tezos_durable_path(request->path, TEZOS_VALUE, read->block, "%.*s%s", (int)prefix.len,
                           prefix.len > 0 ? (const char *)prefix.data : "", key);
}

static void chain_path(struct rollup_request *request, const struct rollup_read *read)
{
    const struct rollup_source *source = &read->source;
    const struct digest id = namespace_chain_id(&source->committee->digest, source->namespace);
    const struct digest name = successor_chain_key(&id, source->namespace);
    char key[sizeof CHAINS_PATH "/" + 2 * sizeof name] = CHAINS_PATH "/";

    hex_encode(key + strlen(key), &name, sizeof name);
    value_path(request, read, key);
}

bool rollup_read_next(struct rollup_read *read, struct rollup_request *ret_request)
{
    const uint32_t lowest = read->unsent & (~read->unsent + 1);
    char identity[ROLLUP_IDENTITY_KEY_BYTES];

    if (lowest == 0) return false;
    read->unsent -= lowest;
    read->open++;
    ret_request->key = read->stage == READ_OWNER || read->stage == READ_VALUES ? lowest : 0;
    if (read->stage == READ_HASH) {
        (void)snprintf(ret_request->path, sizeof ret_request->path, "/global/block/%s/hash",
                       read->block);
    } else if (read->stage == READ_WRAPPER) {
        tezos_durable_path(ret_request->path, TEZOS_VALUE, read->block, WRAPPED_PROGRESS_PATH);
    } else if (read->stage == READ_IDENTITY) {
        network_rollup_key(identity, read->source.committee, read->source.namespace);
        value_path(ret_request, read, identity);
    } else if (read->stage == READ_CHAINS) {
        chain_path(ret_request, read);
    } else {
        value_path(ret_request, read, rollup_key_path(lowest));
    }
    return true;
}

static enum status take_hash(struct rollup_read *read, const json_t *json)
{
    if (!rollup_read_hash(read->block, json))
        return error_line_set(&read->error, ERR_IO, "the rollup node names no block");
    begin_wrapper(read);
    return OK;
}

/* Any other kernel may have a value of its own at this path, so no answer is malformed. */
static bool decode_progress(struct wrapped_progress *ret_progress, const json_t *json)
{
    uint8_t data[PROGRESS_BYTES_MAX];
    size_t len = 0;

    return rollup_read_hex(data, &len, sizeof data, json) &&
           wrapped_read_progress(ret_progress, (struct bytes){data, len});
}

static enum status take_wrapper(struct rollup_read *read, const json_t *json)
{
    struct rollup_source *source = &read->source;

    read->is_wrapped = decode_progress(&read->progress, json);
    if (read->is_wrapped) {
        source->prefix = (struct bytes){(const uint8_t *)WRAPPED_PREFIX, sizeof WRAPPED_PREFIX - 1};
        source->or_no_prefix = false;
        source->log = NULL;
    }
    if (source->committee == NULL)
        begin_values(read);
    else if (read->is_wrapped && (read->progress.flags & WRAPPED_HAS_COMMITTEE) == 0)
        return error_line_set(&read->error, ERR_NOT_FOUND,
                              "the rollup's wrapped kernel has no committee");
    else
        begin_identity(read);
    return OK;
}

static enum status take_identity(struct rollup_read *read, const json_t *json)
{
    const enum status status = network_check_rollup_of(
        json_string_value(json), read->source.committee, read->source.namespace, &read->error);

    if (status == OK) begin_values(read);
    if (status != ERR_NOT_FOUND) return status;
    read->stage = READ_OWNER;
    read->unsent = ROLLUP_ACCEPTED | ROLLUP_NAMESPACE;
    return OK;
}

/* The rollup lacks the key that would name our chain. Either no kernel has run, or one of another chain has. */
static enum status judge_owner(struct rollup_read *read)
{
    struct rollup_source *source = &read->source;

    if (read->values.present != 0 && read->values.namespace != source->namespace)
        return error_line_set(&read->error, ERR_CONFIG,
                              "the rollup belongs to namespace %u; expected namespace %u",
                              read->values.namespace, source->namespace);
    if (read->values.present != 0)
        return error_line_set(&read->error, ERR_CONFIG,
                              "the rollup's kernel was packed for another committee");
    if (!source->or_no_prefix || source->prefix.len == 0) return ERR_NOT_FOUND;
    source->prefix.len = 0;
    begin_identity(read);
    return OK;
}

static enum status take_value(struct rollup_read *read, enum rollup_key key, const json_t *json)
{
    if (!rollup_values_take(&read->values, key, json))
        return error_line_set(&read->error, ERR_MALFORMED, "%s: not what a kernel writes there",
                              rollup_key_path(key));
    /* A kernel with /mode never has a prefix. */
    if (key == ROLLUP_SETTINGS && json_is_null(json) && read->source.prefix.len == 0)
        read->unsent |= ROLLUP_MODE;
    const bool is_last = read->open == 0 && read->unsent == 0;
    return read->stage == READ_OWNER && is_last ? judge_owner(read) : OK;
}

/* The line of the identity's check stays. */
static enum status take_chain(struct rollup_read *read, const json_t *json)
{
    read->has_replaced = json_is_string(json) && json_string_length(json) == 0;
    return ERR_CONFIG;
}

void rollup_read_take(struct rollup_read *read,
                      const struct rollup_request *request,
                      const json_t *json,
                      const char *failure)
{
    CHECK(read->open > 0);
    read->open--;
    if (read->stage == READ_ENDED) return; /* the first failure stands */
    if (json == NULL)
        read->status = error_line_set(&read->error, ERR_IO, "%s", failure);
    else if (read->stage == READ_HASH)
        read->status = take_hash(read, json);
    else if (read->stage == READ_WRAPPER)
        read->status = take_wrapper(read, json);
    else if (read->stage == READ_IDENTITY)
        read->status = take_identity(read, json);
    else if (read->stage == READ_CHAINS)
        read->status = take_chain(read, json);
    else
        read->status = take_value(read, request->key, json);
    if (read->status == OK) return;
    if (read->status == ERR_CONFIG && read->source.asks_if_replaced && read->stage != READ_CHAINS) {
        read->stage = READ_CHAINS;
        read->unsent = 1;
        return;
    }
    read->stage = READ_ENDED;
    read->unsent = 0;
    read->values = (struct rollup_values){0};
}
