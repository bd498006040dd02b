#include "cli/bridge/origination.h"

#include <inttypes.h>
#include <sodium/crypto_hash_sha256.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/ask.h"
#include "cli/bridge/octez_client.h"

/* Copies of a big map that are followed: one for each contract that passed it on. */
#define COPIES_MAX    16

#define CODE_ATTEMPTS 3
#define CODE_PAUSE_US 200000u

static const struct {
    const char *fingerprint;
    struct contract_code code;
} known[] = {
    /* Written by scripts/fingerprints.py. */
    {"5fc0b3e11ee1569ecd7e6012f9274bde96d575c4256323b249336ae24f3151cf",
     {.kind = CONTRACT_BRIDGE, .version = 1}},
    {"36368f7eba657eadd4967404bfbf62edec8fb9e6435f48d3bba912e560d447c8",
     {.kind = CONTRACT_BRIDGE, .version = 2}},
    {"9b7372d9af80417a0326925b7aec9718c41f2e93f123ab55c36da78cdc4ab455",
     {.kind = CONTRACT_BRIDGE, .version = 3}},
    {"f05224708e23b624ea7eb4c6eb2088f03d8af411390c0192268c51065a003407",
     {.kind = CONTRACT_BRIDGE, .version = 4, .discards_storage = true}},
    {"4369c5b9c3ae1b920a7e396dd22de353c690bee6c95cfc1dea23e26d39e368fa",
     {.kind = CONTRACT_BONDS, .version = 1}},
    {"b8d457bc998bf7c3f13e0bf6f7a87e229278217daf85226d02eccf13dcbc54f8",
     {.kind = CONTRACT_BONDS, .version = 2, .discards_storage = true}},
    {"3caddb025252c2b6adc275dafc27100f83c15492a01d72b6523a69d55e41aab3",
     {.kind = CONTRACT_SEATS, .version = 1, .discards_storage = true}},
    {"e3e568bbfb7e6db163176dbde9f5b301b9577edb4ea79c8ca60545a645655749",
     {.kind = CONTRACT_SEATS, .version = 2, .discards_storage = true}},
    {"7429a4e90d603602c74ee2103696928b6c732c48950f792e84c0af49be2d20a4",
     {.kind = CONTRACT_EVM_BRIDGE, .version = 1, .discards_storage = true}},
    /* End of the fingerprints. */
};

static json_t *get(bool *ret_has_answer, const struct l1_node *l1, const char *path)
{
    struct error_line unused;
    int code;

    if (l1->octez_client != NULL) return octez_client_get(ret_has_answer, l1->octez_client, path);
    json_t *json = ask_with_code(&code, l1->server, path, NULL, &unused);
    *ret_has_answer = code == 200;
    return json;
}

json_t *l1_node_get(const struct l1_node *l1, const char *format, ...)
{
    char path[160] = "/chains/main/blocks/";
    const size_t len = strlen(path);
    bool has_answer;
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(path + len, sizeof path - len, format, arguments);
    va_end(arguments);
    return get(&has_answer, l1, path);
}

struct contract_code contract_code_of(const json_t *script)
{
    char *text = json_dumps(json_object_get(script, "code"), JSON_COMPACT);
    uint8_t hash[crypto_hash_sha256_BYTES];
    char fingerprint[2 * sizeof hash + 1];
    size_t len = 0;

    if (text == NULL) return (struct contract_code){.kind = CONTRACT_UNREAD};
    for (const char *at = text; *at != '\0'; at++)
        if (*at != ' ') text[len++] = *at;
    crypto_hash_sha256(hash, (const uint8_t *)text, len);
    free(text);
    hex_encode(fingerprint, hash, sizeof hash);
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
        if (strcmp(fingerprint, known[i].fingerprint) == 0) return known[i].code;
    return (struct contract_code){.kind = CONTRACT_OTHER};
}

struct contract_code contract_code_read(const struct l1_node *l1, const char *address)
{
    struct contract_code code = {.kind = CONTRACT_UNREAD};
    char path[160];

    (void)snprintf(path, sizeof path, "/chains/main/blocks/head/context/contracts/%s/script",
                   address);
    for (int attempt = 0; attempt < CODE_ATTEMPTS && code.kind == CONTRACT_UNREAD; attempt++) {
        bool has_answer;

        if (attempt > 0) (void)usleep(CODE_PAUSE_US);
        json_t *script = get(&has_answer, l1, path);
        code = contract_code_of(script);
        code.is_unanswered = !has_answer;
        json_decref(script);
    }
    return code;
}

static bool exists(const struct l1_node *l1, const char *address)
{
    json_t *balance = l1_node_get(l1, "head/context/contracts/%s/balance", address);
    const bool is_shown = json_is_string(balance);

    json_decref(balance);
    return is_shown;
}

/* The first level at which the node shows the contract. A pruned level or a failed request gives a level that is too high,
 * whose block then lacks the origination. */
static int64_t first_level(const struct l1_node *l1, const char *address)
{
    json_t *header = l1_node_get(l1, "head/header");
    int64_t absent = 0, present = json_integer_value(json_object_get(header, "level"));

    json_decref(header);
    while (present > absent + 1) {
        const int64_t level = absent + (present - absent) / 2;
        json_t *balance =
            l1_node_get(l1, "%" PRId64 "/context/contracts/%s/balance", level, address);

        *(json_is_string(balance) ? &present : &absent) = level;
        json_decref(balance);
    }
    return present;
}

static bool has_text(const json_t *value, const char *text)
{
    return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

/* Step 0 is the manager operation, and the others are its internal operations. NULL after the last. */
static const json_t *step_of(const json_t *content, size_t n)
{
    const json_t *metadata = json_object_get(content, "metadata");

    if (n == 0) return content;
    return json_array_get(json_object_get(metadata, "internal_operation_results"), n - 1);
}

static const json_t *result_member(const json_t *step, const char *name)
{
    const json_t *own = json_object_get(json_object_get(step, "metadata"), "operation_result");

    return json_object_get(own != NULL ? own : json_object_get(step, "result"), name);
}

/* How the manager operation made a temporary big map, or NULL. */
static const json_t *temporary_map(const json_t *content, const char *id)
{
    const json_t *step, *map;
    size_t i;

    if (id == NULL || id[0] != '-') return NULL;
    for (size_t n = 0; (step = step_of(content, n)) != NULL; n++)
        json_array_foreach(result_member(step, "lazy_storage_diff"), i, map)
        {
            if (has_text(json_object_get(map, "id"), id)) return map;
        }
    return NULL;
}

/* A factory makes a temporary map, and the origination copies it. */
static bool is_new_and_empty(const json_t *content, const json_t *map)
{
    for (int copies = 0; map != NULL && copies <= COPIES_MAX; copies++) {
        const json_t *diff = json_object_get(map, "diff");
        const json_t *updates = json_object_get(diff, "updates");

        if (!json_is_array(updates) || json_array_size(updates) > 0) return false;
        if (has_text(json_object_get(diff, "action"), "alloc")) return true;
        map = temporary_map(content, json_string_value(json_object_get(diff, "source")));
    }
    return false;
}

static enum origination_verdict judge_content(const json_t *content, const char *address)
{
    const json_t *step, *map;
    size_t i;

    for (size_t n = 0; (step = step_of(content, n)) != NULL; n++) {
        const json_t *maps = result_member(step, "lazy_storage_diff");

        if (!has_text(json_object_get(step, "kind"), "origination") ||
            !has_text(result_member(step, "status"), "applied") ||
            !has_text(json_array_get(result_member(step, "originated_contracts"), 0), address) ||
            json_array_size(maps) == 0)
            continue;
        json_array_foreach(maps, i, map)
        {
            if (!is_new_and_empty(content, map)) return ORIGINATION_PLANTED;
        }
        return ORIGINATION_EMPTY;
    }
    return ORIGINATION_UNKNOWN;
}

static enum origination_verdict judge_block(const json_t *operations, const char *address)
{
    const json_t *operation, *content;
    size_t i, j;

    json_array_foreach(operations, i, operation)
    {
        json_array_foreach(json_object_get(operation, "contents"), j, content)
        {
            const enum origination_verdict verdict = judge_content(content, address);

            if (verdict != ORIGINATION_UNKNOWN) return verdict;
        }
    }
    return ORIGINATION_UNKNOWN;
}

static enum origination_verdict unknown(struct error_line *ret_line,
                                        const char *address,
                                        const char *reason)
{
    (void)error_line_set(ret_line, OK, "could not check that %s started empty: %s", address,
                         reason);
    return ORIGINATION_UNKNOWN;
}

static enum origination_verdict judge_code(struct error_line *ret_line,
                                           const struct l1_node *l1,
                                           const char *address,
                                           struct contract_code code,
                                           enum contract_kind expected)
{
    if (code.kind == CONTRACT_UNREAD && !exists(l1, address))
        return unknown(ret_line, address, "the L1 node does not show its code");
    if (code.is_unanswered)
        return unknown(ret_line, address, "the request for its code failed; try again");
    /* An originator can write code that is too deep for a JSON parser. */
    if (code.kind != expected) {
        (void)error_line_set(ret_line, OK,
                             "%s has %s code, so its originator may be able to take deposits",
                             address, code.kind == CONTRACT_UNREAD ? "unreadable" : "foreign");
        return ORIGINATION_FOREIGN;
    }
    if (code.discards_storage) {
        (void)error_line_set(ret_line, OK, "%s is version %" PRIu32 ", which always starts empty",
                             address, code.version);
        return ORIGINATION_EMPTY;
    }
    (void)error_line_set(ret_line, OK,
                         "%s is version %" PRIu32 ", which counts as foreign code, because its "
                         "originator may be able to take deposits",
                         address, code.version);
    return ORIGINATION_FOREIGN;
}

enum origination_verdict origination_inspect_code(struct error_line *ret_line,
                                                  const struct l1_node *l1,
                                                  const char *address,
                                                  enum contract_kind expected)
{
    return judge_code(ret_line, l1, address, contract_code_read(l1, address), expected);
}

enum origination_verdict origination_inspect(struct error_line *ret_line,
                                             const struct l1_node *l1,
                                             const char *address,
                                             enum contract_kind expected)
{
    const struct contract_code code = contract_code_read(l1, address);

    if (code.kind != expected || code.discards_storage)
        return judge_code(ret_line, l1, address, code, expected);
    const int64_t level = first_level(l1, address);
    json_t *operations = l1_node_get(l1, "%" PRId64 "/operations/3", level);
    const enum origination_verdict verdict = judge_block(operations, address);

    json_decref(operations);
    if (verdict == ORIGINATION_UNKNOWN)
        return unknown(ret_line, address,
                       "the L1 node has no receipt of its origination; an archive node keeps it");
    (void)error_line_set(
        ret_line, OK, "%s is version %" PRIu32 ", and started at level %" PRId64 " %s", address,
        code.version, level,
        verdict == ORIGINATION_EMPTY
            ? "with empty big maps"
            : "with planted storage, so its originator may be able to take deposits");
    return verdict;
}

enum status origination_require(const char *octez_client,
                                const char *address,
                                enum contract_kind expected,
                                struct error_line *error)
{
    const struct l1_node l1 = {.octez_client = octez_client};
    struct error_line line;
    const enum origination_verdict verdict = origination_inspect(&line, &l1, address, expected);

    if (verdict == ORIGINATION_EMPTY) return OK;
    return error_line_set(error, verdict == ORIGINATION_UNKNOWN ? ERR_IO : ERR_CONFIG, "%s",
                          line.text);
}
