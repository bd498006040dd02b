#include "proto/submission/submission.h"

#include "common/http/forwarded.h"
#include "common/http/http.h"
#include "proto/json/json.h"

void submission_end_busy(const struct submission *submission, const char *text, uint32_t retry_ms)
{
    if (submission->busy != NULL)
        submission->busy(submission->context, text, retry_ms > 0 ? retry_ms : 1000);
    else
        submission->done(submission->context, SUBMITTED_BUSY, NULL, text);
}

void submission_fail(struct http_request *request, enum submitted result, const char *text)
{
    static const struct {
        int code;
        const char *name;
        const char *more;
    } failures[] = {
        [SUBMITTED_REFUSED] = {400, "bad_transaction", ""},
        [SUBMITTED_BUSY] = {429, "busy", ""},
        [SUBMITTED_DOWN] = {503, "consensus_down", ""},
        [SUBMITTED_UNCERTAIN] = {504, "uncertain", "; it may be executed all the same"},
    };

    CHECK(result != SUBMITTED_OK);
    http_fail(request, failures[result].code, failures[result].name, "%s%s", text,
              failures[result].more);
}

static void reply_busy(void *request, const char *text, uint32_t retry_ms)
{
    http_fail_busy(request, text, retry_ms);
}

static void on_submitted(void *context,
                         enum submitted result,
                         const struct receipt *receipt,
                         const char *text)
{
    struct http_request *request = context;

    if (result != SUBMITTED_OK) {
        submission_fail(request, result, text);
        return;
    }
    http_reply_json(request, 200, receipt_to_answer(request->body, receipt));
}

struct sender submission_sender(const struct http_request *request)
{
    struct sockaddr_in6 client;
    const enum forwarded_origin origin = forwarded_find_origin(&client, request);

    return (struct sender){origin != FORWARDED_LOCAL, origin == FORWARDED_REMOTE,
                           rate_address_of((const struct sockaddr *)&client)};
}

static bool read_ticket(struct ticket *ret, const char *text)
{
    ret->kind = text == NULL                ? TICKET_ABSENT
                : strcmp(text, "none") == 0 ? TICKET_NONE
                                            : TICKET_GIVEN;
    return ret->kind != TICKET_GIVEN ||
           hex_decode(ret->bytes, sizeof ret->bytes, text, strlen(text));
}

bool submission_of_post(struct submission *ret, struct http_request *request)
{
    *ret = (struct submission){.done = on_submitted,
                               .context = request,
                               .committed = true,
                               .busy = reply_busy,
                               .sender = submission_sender(request)};
    if (!read_ticket(&ret->ticket, http_query_flag(request, "ticket"))) {
        http_fail(
            request, 400, "bad_request",
            "ticket: expected the header DSN-Ticket of /readyz and 32 random hex digits, or none");
        return false;
    }
    if (request->body.len > 0 && request->body.len <= TRANSACTION_BYTES_MAX) return true;
    http_fail(request, 400, "bad_transaction", "expected a body of 1 to %u bytes",
              TRANSACTION_BYTES_MAX);
    return false;
}
