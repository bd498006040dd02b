#include "cli/ask.h"

#include <event2/event.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "common/access/access.h"
#include "common/clock.h"
#include "common/http/http.h"
#include "common/json_parse.h"
#include "common/tezos/tezos.h"
#include "common/wallet/wallet.h"

#define INFO_PATH "/v1/rollup"
#define PAUSE_US  250000u

static bool checks_rollup;
static char expected_rollup[BASE58_TEXT_MAX]; /* "": not known yet */
static char last_history[HTTP_HEADER_BYTES_MAX + 1];

struct question {
    const struct server *server;
    struct event_base *base;
    struct error_line *error;
    struct answer *answer;
    char *rollup;
};

/* Retry-After has seconds or a date. */
static uint64_t read_retry_after_us(const char *value)
{
    struct tm date = {0};

    if (value[strspn(value, "0123456789")] == '\0')
        return u64_min(strtoull(value, NULL, 10), UINT32_MAX) * 1000000;
    if (strptime(value, "%a, %d %b %Y %T GMT", &date) == NULL || timegm(&date) < 0) return 0;
    return u64_minus((uint64_t)timegm(&date) * 1000000, clock_wall_us());
}

static void on_header(void *context, const char *name, const char *value)
{
    const struct question *question = context;

    if (strcasecmp(name, HTTP_ROLLUP_HEADER) == 0)
        (void)snprintf(question->rollup, HTTP_HEADER_BYTES_MAX + 1, "%s", value);
    if (strcasecmp(name, HTTP_HISTORY_HEADER) == 0)
        (void)snprintf(last_history, sizeof last_history, "%s", value);
    if (strcasecmp(name, "Retry-After") == 0)
        question->answer->retry_after_us = read_retry_after_us(value);
}

bool ask_is_passing(const struct answer *answer)
{
    const bool is_proxys = !json_is_string(json_object_get(answer->json, "code"));

    return answer->code == 429 || (is_proxys && answer->code >= 502 && answer->code <= 504);
}

bool ask_pause(const struct answer *answer, uint64_t deadline_us)
{
    const uint64_t pause_us = answer->retry_after_us > 0 ? answer->retry_after_us : PAUSE_US;

    if (clock_now_us() + pause_us >= deadline_us) return false;
    (void)nanosleep(
        &(struct timespec){(time_t)(pause_us / 1000000), (long)(pause_us % 1000000) * 1000}, NULL);
    return true;
}

const char *ask_history(void)
{
    return last_history;
}

static void on_done(void *context, const struct tezos_reply *reply)
{
    struct question *question = context;
    json_t *json = reply->json != NULL ? json_incref(reply->json)
                                       : json_parse(NULL, reply->body,
                                                    JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DENSE);
    const char *refusal =
        reply->code == 0 ? reply->failure : json_string_value(json_object_get(json, "message"));
    const json_int_t asked_ms = json_integer_value(json_object_get(json, "retry_after_ms"));

    question->answer->code = reply->code;
    question->answer->json = json;
    if (asked_ms > 0)
        question->answer->retry_after_us = u64_min((uint64_t)asked_ms, UINT32_MAX) * 1000;
    event_base_loopbreak(question->base);
    if (reply->code == 200 && json != NULL) return;
    if (refusal != NULL)
        (void)error_line_set(question->error, ERR_IO, "%s: %s", question->server->flag, refusal);
    else
        (void)error_line_set(question->error, ERR_IO, "%s: status %d, and no answer",
                             question->server->flag, reply->code);
}

/* A command asks many times, so it reads the authorities and the token again only when a server has other files. */
static enum status load_access(const struct client_access **ret,
                               const struct server *server,
                               bool is_https,
                               struct error_line *error)
{
    static struct client_access access;
    static char *loaded; /* the settings of `access`, or NULL */
    enum status status = OK;
    char *wanted;

    CHECK(asprintf(&wanted, "%d\n%s\n%s", is_https, server->tls_ca, server->token_file) > 0);
    if (loaded == NULL || strcmp(loaded, wanted) != 0) {
        client_access_clear(&access);
        status = client_access_load(&access, is_https, server->tls_ca, "--token-file",
                                    server->token_file, error);
    }
    free(loaded);
    loaded = status == OK ? wanted : NULL;
    if (status != OK) free(wanted);
    *ret = &access;
    return status;
}

/* `ret_rollup` gets the rollup that the answer names, or "". */
static enum status send_request(struct answer *ret_answer,
                                char ret_rollup[HTTP_HEADER_BYTES_MAX + 1],
                                const struct server *server,
                                struct tezos_request request,
                                struct error_line *error)
{
    struct question question = {server, event_base_new(), error, ret_answer, ret_rollup};
    const struct client_access *access = NULL;
    struct tezos_call call = {0};
    struct tezos_client client = {
        .base = question.base,
        .timeout_ms = (uint32_t)u64_min(server->timeout_us / 1000, UINT32_MAX),
        .reply_bytes_max = 64u << 20,
    };

    CHECK(question.base != NULL);
    *ret_answer = (struct answer){0};
    ret_rollup[0] = '\0';
    request.on_header = on_header;
    request.done = on_done;
    request.context = &question;
    enum status status = url_read_flag(&client.url, server->flag, server->url, error);
    if (status == OK) status = load_access(&access, server, client.url.is_https, error);
    if (status == OK) {
        client.tls = client.url.is_https ? access->roots : NULL;
        client.token = access->token;
        tezos_call_start(&call, &client, &request);
        event_base_dispatch(question.base);
    }
    event_base_free(question.base);
    return status == OK ? OK : ERR_CONFIG;
}

enum status ask_expect_rollup(const char *address, struct error_line *error)
{
    uint8_t hash[BASE58_TEXT_MAX];

    if (address[0] != '\0' && base58_decode(hash, BASE58_ROLLUP, address) != OK)
        return error_line_set(error, ERR_CONFIG, "--rollup: expected an address sr1...");
    (void)snprintf(expected_rollup, sizeof expected_rollup, "%s", address);
    checks_rollup = true;
    return OK;
}

/* The rollup that a body names; NULL: none. */
static const char *rollup_in(const char *path, const json_t *json)
{
    if (strcmp(path, INFO_PATH) == 0) return json_string_value(json_object_get(json, "address"));
    return strcmp(path, "/global/smart_rollup_address") == 0 ? json_string_value(json) : NULL;
}

static bool is_about_rollup(const char *path, int code)
{
    return strcmp(path, INFO_PATH) != 0 &&
           (strncmp(path, "/v1/", 4) == 0 || strcmp(path, "/") == 0) &&
           (code == 200 || code == 404 || code == 409 || code == 410 || code == 422);
}

static enum status exchange(struct answer *ret_answer,
                            const struct server *server,
                            struct tezos_request request,
                            struct error_line *error)
{
    char header[HTTP_HEADER_BYTES_MAX + 1];
    struct answer info = {0};
    struct error_line ignored;
    enum status status = send_request(ret_answer, header, server, request, error);
    const char *found = header[0] != '\0' ? header : rollup_in(request.path, ret_answer->json);
    const bool is_unnamed = found == NULL && expected_rollup[0] != '\0' &&
                            is_about_rollup(request.path, ret_answer->code);
    /* An observer names no rollup when it has submitted directly to the members. */
    const bool asks =
        is_unnamed && ret_answer->code == 200 && strcmp(request.path, "/v1/transactions") == 0;

    if (asks) {
        (void)send_request(&info, header, server, (struct tezos_request){.path = INFO_PATH},
                           &ignored);
        found = rollup_in(INFO_PATH, info.json);
    }
    if (checks_rollup && found != NULL && expected_rollup[0] == '\0')
        (void)ask_expect_rollup(found, &ignored);
    const bool is_foreign =
        found != NULL && expected_rollup[0] != '\0' && strcmp(found, expected_rollup) != 0;
    if (is_foreign)
        (void)error_line_set(error, ERR_CONFIG, "%s: serves the rollup %.40s; expected %s",
                             server->flag, found, expected_rollup);
    else if (is_unnamed && found == NULL)
        (void)error_line_set(error, ERR_IO, "%s: does not say which rollup it serves",
                             server->flag);
    /* The server may have changed between the two requests, so a submission that was taken may still run. */
    if (is_foreign && !asks) status = ERR_CONFIG;
    if (is_foreign || (is_unnamed && found == NULL)) {
        json_decref(ret_answer->json);
        *ret_answer = (struct answer){0};
    }
    json_decref(info.json);
    return status;
}

json_t *ask(const struct server *server, const char *path, json_t *body, struct error_line *error)
{
    int code;

    return ask_with_code(&code, server, path, body, error);
}

json_t *ask_with_code(int *ret_code,
                      const struct server *server,
                      const char *path,
                      json_t *body,
                      struct error_line *error)
{
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    const struct tezos_request request = {
        .path = path,
        .body = {(const uint8_t *)text, text == NULL ? 0 : strlen(text)},
    };
    struct answer answer;

    (void)exchange(&answer, server, request, error);
    json_decref(body);
    free(text);
    *ret_code = answer.code;
    if (answer.code == 200) return answer.json;
    json_decref(answer.json);
    return NULL;
}

enum status ask_bytes(struct answer *ret_answer,
                      const struct server *server,
                      const char *path,
                      struct bytes body,
                      struct error_line *error)
{
    const struct tezos_request request = {.path = path, .body = body, .is_binary = true};

    return exchange(ret_answer, server, request, error);
}

enum status ask_values(struct rollup_read *ret_read,
                       const struct server *node,
                       const struct rollup_source *source,
                       const char *block,
                       uint32_t keys)
{
    struct rollup_request request;

    rollup_read_start(ret_read, source, block, keys);
    while (rollup_read_next(ret_read, &request)) {
        struct error_line failure = {""};
        json_t *json = ask(node, request.path, NULL, &failure);

        rollup_read_take(ret_read, &request, json, failure.text);
        json_decref(json);
    }
    return ret_read->status;
}

enum status ask_stored(struct writer *value,
                       const struct server *node,
                       const char *block,
                       const char *prefix,
                       const char *key,
                       struct error_line *error)
{
    char path[TEZOS_PATH_BYTES];
    size_t len = 0;
    json_t *json = ask(node, tezos_durable_path(path, TEZOS_VALUE, block, "%.150s%s", prefix, key),
                       NULL, error);

    if (json == NULL) return ERR_IO;
    const bool exists = !json_is_null(json);
    const bool fits =
        rollup_read_hex(value->data + value->len, &len, value->capacity - value->len, json);
    json_decref(json);
    value->len += len;
    return fits ? OK : exists ? ERR_MALFORMED : ERR_MISSING;
}

enum status ask_address(uint8_t ret_rollup[L1_HASH_BYTES],
                        const struct server *node,
                        struct error_line *error)
{
    json_t *json = ask(node, "/global/smart_rollup_address", NULL, error);

    if (json == NULL) return ERR_IO;
    const bool is_address = rollup_read_address(ret_rollup, json);
    json_decref(json);
    return is_address ? OK : error_line_set(error, ERR_IO, "%s: names no rollup", node->flag);
}

enum status ask_is_node_of(const struct server *node,
                           const uint8_t *rollup,
                           struct error_line *error)
{
    char address[BASE58_TEXT_MAX];
    json_t *json = ask(node, "/global/smart_rollup_address", NULL, error);

    if (json == NULL) return ERR_IO;
    base58_encode(address, BASE58_ROLLUP, rollup);
    const bool is_its_node = json_is_string(json) && strcmp(json_string_value(json), address) == 0;
    json_decref(json);
    if (is_its_node) return OK;
    return error_line_set(error, ERR_CONFIG, "%s: expected a node of %s", node->flag, address);
}

enum status ask_kernel(bool *ret_passes,
                       bool (*test)(struct bytes wasm),
                       const struct server *node,
                       const char *block,
                       struct error_line *error)
{
    char path[TEZOS_PATH_BYTES];
    size_t len;

    *ret_passes = false;
    tezos_durable_path(path, TEZOS_VALUE, block, ROLLUP_KERNEL_PATH);
    json_t *json = ask(node, path, NULL, error);
    if (json == NULL) return ERR_IO;
    const size_t capacity = json_string_length(json) / 2;
    uint8_t *wasm = malloc(capacity + 1);
    CHECK(wasm != NULL);
    const bool is_hex = rollup_read_hex(wasm, &len, capacity, json);
    json_decref(json);
    *ret_passes = is_hex && test((struct bytes){wasm, len});
    free(wasm);
    if (is_hex) return OK;
    return error_line_set(error, ERR_NOT_FOUND, "%s: the rollup has no kernel", node->flag);
}
