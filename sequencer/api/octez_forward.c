/* The reads that the rollup node answers. Its keys pay for what it injects, so it gets only GET requests that are made here. */
#include <stdio.h>
#include <stdlib.h>

#include "sequencer/api/octez.h"

/* Below what an observer takes. */
#define ANSWER_BYTES_MAX    (12u * 1024u * 1024u)

#define PARAMETER_BYTES_MAX 20u

struct asked {
    struct http_api *api;
    struct http_request *request;
    octez_amend *amend;
};

/* The explorer asks this of any rollup, to follow a withdrawal. Octez checks out a state for each level that it lists, so the
 * request must name one. */
static bool asks_for_one_outbox(const struct http_request *request)
{
    const char *level = http_query_flag(request, "outbox_level");

    return strcmp(request->path, "/local/outbox/pending") == 0 && level != NULL && level[0] != '\0';
}

bool octez_may_serve(const struct http_api *api, struct http_request *request)
{
    const struct rollup_state *head = sequencer_state(api->sequencer);

    if (sequencer_is_wrapped(api->sequencer) || asks_for_one_outbox(request))
        return served_check_path(request);
    if (head == NULL || !head->installed)
        http_fail(request, 503, "no_state", "the rollup's kernel is not known yet");
    else
        http_fail(request, 404, "not_found",
                  "the rollup node's routes are served only for a wrapped rollup");
    return false;
}

/* A failure also comes after the API is closed. An observer would take 401 and 403 for a refusal of its own token. */
static void on_answer(void *context, const struct tezos_reply *reply)
{
    struct asked *asked = context;
    struct http_request *request = asked->request;

    if (reply->code == 0)
        http_fail(request, 502, "rollup_failed", "the rollup node gave no complete answer");
    else if (reply->code == 401 || reply->code == 403)
        http_fail(request, 502, "rollup_failed", "the rollup node's ACL refuses this route");
    else if (reply->body.len > ANSWER_BYTES_MAX)
        http_fail(request, 500, "too_large", "the answer has %zu bytes, expected at most %u",
                  reply->body.len, ANSWER_BYTES_MAX);
    else if (reply->json != NULL && asked->amend != NULL)
        http_reply_json(request, 200, asked->amend(asked->api, request, reply->json));
    else
        served_pass_on(request, reply->code, reply->body);
    free(asked);
}

void octez_ask_node(struct http_api *api,
                    struct http_request *request,
                    const char *target,
                    octez_amend *amend)
{
    if (sequencer_state(api->sequencer) == NULL) {
        http_fail(request, 503, "rollup_down",
                  "the rollup node is not known to serve this sequencer's rollup");
        return;
    }
    if (!request_may_ask_rollup(api, request)) return;
    struct asked *asked = malloc(sizeof *asked);
    CHECK(asked != NULL);
    *asked = (struct asked){api, request, amend};
    rollup_relay_for_guest(sequencer_rollup(api->sequencer), on_answer, asked, target);
}

void octez_forward(void *context, struct http_request *request)
{
    static const char *const names[] = {"outbox", "outbox_level", "index"};
    char target[TEZOS_PATH_BYTES], separator = '?';
    size_t len = (size_t)snprintf(target, sizeof target, "%s", request->path);

    CHECK(len <= SERVED_PATH_BYTES_MAX);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *value = http_query_flag(request, names[i]);

        if (value == NULL) continue;
        if (strlen(value) > PARAMETER_BYTES_MAX || !served_is_plain(value)) {
            served_refuse(request,
                          "Failed to parse the query string: %s: expected a number or a boolean",
                          names[i]);
            return;
        }
        len += (size_t)snprintf(target + len, sizeof target - len, "%c%s=%s", separator, names[i],
                                value);
        separator = '&';
    }
    octez_ask_node(context, request, target, NULL);
}

void octez_get_address(void *context, struct http_request *request)
{
    const uint8_t *address = sequencer_address(((const struct http_api *)context)->sequencer);
    char text[BASE58_TEXT_MAX];

    if (address == NULL) {
        http_fail(request, 503, "rollup_down", "the rollup's address is not known yet");
        return;
    }
    base58_encode(text, BASE58_ROLLUP, address);
    http_reply_json(request, 200, json_string(text));
}
