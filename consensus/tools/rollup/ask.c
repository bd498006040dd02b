#include "consensus/tools/rollup/ask.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/access/access.h"
#include "common/tezos/tezos.h"

struct question {
    const struct server *server;
    struct event_base *base;
    struct error_line *error;
    struct answer *answer;
};

static void on_done(void *context, const struct tezos_reply *reply)
{
    struct question *question = context;
    json_t *json = reply->json != NULL ? json_incref(reply->json)
                                       : json_loadb((const char *)reply->body.data, reply->body.len,
                                                    JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    const char *refusal =
        reply->code == 0 ? reply->failure : json_string_value(json_object_get(json, "message"));

    *question->answer = (struct answer){reply->code, json};
    event_base_loopbreak(question->base);
    if (reply->code == 200 && json != NULL) return;
    if (refusal != NULL)
        (void)error_line_set(question->error, ERR_IO, "%s: %s", question->server->flag, refusal);
    else
        (void)error_line_set(question->error, ERR_IO, "%s: status %d, and no answer",
                             question->server->flag, reply->code);
}

static enum status exchange(struct answer *ret_answer,
                            const struct server *server,
                            struct tezos_request request,
                            struct error_line *error)
{
    struct question question = {server, event_base_new(), error, ret_answer};
    struct client_access access = {NULL, ""};
    struct tezos_call call = {0};
    struct tezos_client client = {
        .base = question.base,
        .timeout_ms = (uint32_t)(server->timeout_us / 1000),
        .reply_bytes_max = 64u << 20,
    };
    bool tls;

    CHECK(question.base != NULL);
    *ret_answer = (struct answer){0, NULL};
    request.done = on_done;
    request.context = &question;
    enum status status = address_read_flag(&client.address, &tls, server->flag, server->url, error);
    if (status == OK)
        status = client_access_load(&access, tls, server->tls_ca, "--token-file",
                                    server->token_file, error);
    client.tls = access.roots;
    client.token = access.token;
    if (status == OK) {
        tezos_call_start(&call, &client, &request);
        event_base_dispatch(question.base);
    }
    client_access_clear(&access);
    event_base_free(question.base);
    return status == OK ? OK : ERR_CONFIG;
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
