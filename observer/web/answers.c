#include "observer/web/answers.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/dev_clock.h"
#include "common/json_parse.h"
#include "common/log.h"
#include "common/served/served.h"
#include "common/wallet/wallet.h"

#define FOREIGN_TEXT "the observer's sequencer belongs to another network or namespace"

static bool is_event_id(const char *text)
{
    for (size_t i = 0; text != NULL && text[i] != '\0'; i++)
        if (i == ANSWERS_ID_BYTES_MAX || text[i] <= ' ' || text[i] > '~') return false;
    return true;
}

bool answers_refuse(const struct sequencers *sequencers, struct http_request *request)
{
    if (sequencers_count(sequencers) == 0)
        http_fail(request, 501, "no_sequencer",
                  "this observer serves no rollup: it runs without --sequencer-url");
    else if (sequencers_facts(sequencers)->is_foreign)
        http_fail(request, 503, "sequencer_down", FOREIGN_TEXT);
    else if (!is_event_id(http_header(request, "Last-Event-ID")))
        http_fail(request, 400, "bad_request", "Last-Event-ID: expected the id of an event");
    else
        return false;
    return true;
}

const char *answers_resumed(char memory[ANSWERS_RESUMED_BYTES], const char *id)
{
    if (id == NULL) return NULL;
    (void)snprintf(memory, ANSWERS_RESUMED_BYTES, "Last-Event-ID: %s", id);
    return memory;
}

/* The observer does not know which rollup its clients want, so they get the sequencer's word to check. */
void answers_pass_header(struct http_request *request, const char *name, const char *value)
{
    uint8_t address[BASE58_TEXT_MAX];

    if (strcasecmp(name, HTTP_ROLLUP_HEADER) == 0 &&
        base58_decode(address, BASE58_ROLLUP, value) == OK)
        http_set_header(request, HTTP_ROLLUP_HEADER, value);
    else if (strcasecmp(name, HTTP_HISTORY_HEADER) == 0 &&
             value[strspn(value, "0123456789abcdef.")] == '\0')
        http_set_header(request, HTTP_HISTORY_HEADER, value);
    else if (strcasecmp(name, DEV_HTTP_HEADER) == 0)
        http_set_unexposed_header(request, DEV_HTTP_HEADER, "1");
}

bool answers_is_json(const struct http_response *response)
{
    return response->body.len > 0 &&
           (response->body.data[0] == '{' || response->body.data[0] == '[');
}

bool answers_pass_json(struct http_request *request, const struct http_response *response)
{
    const struct bytes body = response->body;

    if (!answers_is_json(response)) return false;
    if (response->code != 429) {
        char *text = strndup((const char *)body.data, body.len);
        CHECK(text != NULL);
        http_reply(request, response->code, "application/json", text);
        free(text);
        return true;
    }
    json_t *json = json_parse(NULL, body, JSON_DENSE);
    if (json == NULL) return false;
    const char *message = json_string_value(json_object_get(json, "message"));
    const json_int_t retry_ms = json_integer_value(json_object_get(json, "retry_after_ms"));
    http_fail_busy(request, message != NULL ? message : "the sequencer is busy",
                   retry_ms > 0 && retry_ms <= UINT32_MAX ? (uint32_t)retry_ms : ANSWERS_RETRY_MS);
    json_decref(json);
    return true;
}

bool answers_pass_value(struct http_request *request, struct bytes body)
{
    char *text = strndup(body.len > 0 ? (const char *)body.data : "", body.len);

    CHECK(text != NULL);
    const bool is_hex = strspn(text, "0123456789abcdef\n") == body.len;
    if (is_hex) http_reply_value(request, text);
    free(text);
    return is_hex;
}

bool answers_pass_octez(struct http_request *request, const struct http_response *response)
{
    if (response->code != 429) {
        served_pass_on(request, response->code, response->body);
        return true;
    }
    json_t *errors = json_parse(NULL, response->body, JSON_DENSE);
    const char *message = json_string_value(json_object_get(json_array_get(errors, 0), "msg"));
    http_fail_busy(request, message != NULL ? message : "the sequencer is busy",
                   (uint32_t)u64_max(response->retry_after_s, 1) * 1000);
    json_decref(errors);
    return true;
}

struct answers_failure answers_failure_of(const struct http_response *response)
{
    if (response->code == 0)
        return (struct answers_failure){response->is_unsent
                                            ? "the observer cannot reach its sequencer"
                                            : "the observer got no answer from its sequencer",
                                        response->failure};
    if (response->code == 401 || response->code == 403)
        return (struct answers_failure){
            "the sequencer refuses the observer; the observer's log says why",
            "status 401 or 403: --sequencer-token-file needs the rights read and submit, and a "
            "sequencer on loopback needs a loopback URL"};
    if (response->code == 421)
        return (struct answers_failure){FOREIGN_TEXT, "it belongs to another network or namespace"};
    return (struct answers_failure){0};
}

void answers_note_failure(struct answers_record *record, struct answers_failure failure)
{
    record->failures++;
    if (!record->is_failing)
        log_warn("observer: cannot forward to --sequencer-url: %s", failure.reason);
    record->is_failing = true;
}

void answers_note_success(struct answers_record *record)
{
    if (record->is_failing) log_info("observer: the sequencer answers");
    record->is_failing = false;
}

bool answers_is_poor(const struct http_response *response)
{
    return answers_failure_of(response).text != NULL || response->code == 502 ||
           response->code == 503 || (response->code >= 500 && !answers_is_json(response));
}

static void keep(struct answers_kept *kept, const struct http_response *response)
{
    if (answers_failure_of(response).text != NULL || !answers_is_json(response) ||
        answers_best(kept, response) != response)
        return;
    free(kept->body);
    CHECK((kept->body = malloc(response->body.len)) != NULL);
    memcpy(kept->body, response->body.data, response->body.len);
    kept->response = *response;
    kept->response.body.data = kept->body;
}

const struct http_response *answers_best(const struct answers_kept *kept,
                                         const struct http_response *last)
{
    return kept->response.code != 0 && answers_is_poor(last) ? &kept->response : last;
}

bool answers_may_improve(struct answers_kept *kept,
                         const struct http_response *response,
                         const struct sequencers *sequencers,
                         const struct sequencers_need *need)
{
    const uint32_t next = sequencers_choose(sequencers, need);

    if (next == SEQUENCER_NONE) return false;
    keep(kept, response);
    return kept->response.code == 0 || sequencers_is_up(sequencers, next);
}
