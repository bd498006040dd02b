#include "consensus/tools/rollup/ask.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/access/access.h"
#include "common/tezos/tezos.h"

struct question {
    const struct server *server;
    struct event_base *base;
    struct error_line *error;
    json_t *answer;
    int code;
};

static void on_done(void *context, const struct tezos_reply *reply)
{
    struct question *question = context;
    json_t *json = reply->code == 200 ? NULL
                                      : json_loadb((const char *)reply->body.data, reply->body.len,
                                                   JSON_DECODE_ANY, NULL);
    const char *refusal =
        reply->code == 0 ? reply->failure : json_string_value(json_object_get(json, "message"));

    question->code = reply->code;
    if (reply->json != NULL)
        question->answer = json_incref(reply->json);
    else if (refusal != NULL)
        (void)error_line_set(question->error, ERR_IO, "%s: %s", question->server->flag, refusal);
    else
        (void)error_line_set(question->error, ERR_IO, "%s: status %d, and no answer",
                             question->server->flag, reply->code);
    json_decref(json);
    event_base_loopbreak(question->base);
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
    struct question question = {.server = server, .base = event_base_new(), .error = error};
    char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    struct client_access access = {NULL, ""};
    struct tezos_call call = {0};
    struct tezos_client client = {
        .base = question.base,
        .timeout_ms = (uint32_t)(server->timeout_us / 1000),
        .reply_bytes_max = 64u << 20,
    };
    const struct tezos_request request = {
        .path = path,
        .body = {(const uint8_t *)text, text == NULL ? 0 : strlen(text)},
        .done = on_done,
        .context = &question,
    };
    bool tls;

    CHECK(question.base != NULL);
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
    json_decref(body);
    free(text);
    *ret_code = question.code;
    return question.answer;
}
