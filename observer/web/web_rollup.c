/* The routes that the sequencer answers, and the choice of a submission's path. */
#include <stdlib.h>

#include "common/rollup/rollup.h"
#include "common/served/served.h"
#include "common/tables/tables.h"
#include "common/wallet/wallet.h"
#include "observer/web/web_internal.h"

#define OUTCOME_ID_BYTES_MAX 80u

#define OUTCOME_PATH         "/v1/outcomes/"
#define TABLES_PATH          "/v1/tables"

static bool reads_optimistic_state(const struct http_request *request)
{
    const char *final = http_query(request, "final");

    if (strcmp(request->path, "/v1/state") == 0 ||
        strncmp(request->path, TABLES_PATH, strlen(TABLES_PATH)) == 0)
        return final == NULL || strcmp(final, "false") == 0;
    return strcmp(request->path, "/state/value") == 0 || served_reads_head(request->path) ||
           strcmp(request->path, "/state/subkeys") == 0 ||
           strcmp(request->path, "/v1/dry-run") == 0;
}

static void forward(const struct web *web, struct http_request *request, bool is_value)
{
    const bool waits = http_query(request, "wait") != NULL || http_query(request, "after") != NULL;
    const uint64_t seen = sessions_seen(web->sessions, request);
    const bool is_octez = served_is_node_path(request->path);
    const bool is_final = strstr(request->path, "/finalized/") != NULL; /* never a stream */
    const bool is_list =
        strcmp(request->path, "/state/subkeys") == 0 ||
        (is_octez && !is_final && strcmp(strrchr(request->path, '/'), "/subkeys") == 0);
    struct gateway_options options = {
        .is_value = is_value,
        .is_octez = is_octez,
        .is_list = is_list,
        .waits = waits,
        .reads_state = reads_optimistic_state(request),
        .finds_outcome = strncmp(request->path, OUTCOME_PATH, strlen(OUTCOME_PATH)) == 0,
        .need.needs_history = strcmp(request->path, "/v1/call-status") == 0};

    if (seen > 0 && options.reads_state) {
        if (!web_query_number(&options.after, request, "after", 0, INT64_MAX)) return;
        options.after = u64_max(options.after, seen);
        options.waits = true;
    }
    gateway_forward(web->gateway, request, options);
}

void web_forward(void *context, struct http_request *request)
{
    forward(context, request, false);
}

void web_forward_value(void *context, struct http_request *request)
{
    forward(context, request, true);
}

void web_forward_octez(void *context, struct http_request *request)
{
    if (served_check_path(request)) web_forward(context, request);
}

/* Only the sequencer knows the messages' ids, so this never goes straight to the members. */
void web_post_injection(void *context, struct http_request *request)
{
    const struct web *web = context;
    const uint32_t wrapper = watch_sequencer(observer_watch(web->observer))->wrapper;
    uint32_t commas = 0; /* one for each further message */

    for (size_t i = 0; i < request->body.len; i++)
        commas += request->body.data[i] == ',';
    if (commas < submission_messages_max(wrapper)) http_charge(request, commas);
    gateway_forward(web->gateway, request,
                    (struct gateway_options){.is_octez = true, .is_submission = true});
}

static void add_rollup_node(void *context, json_t *answer)
{
    const char *url = ((const struct web *)context)->options.rollup_node_url;

    json_object_set_new(answer, "rollup_node_url", url[0] != '\0' ? json_string(url) : json_null());
}

void web_get_rollup(void *context, struct http_request *request)
{
    struct web *web = context;

    gateway_forward(web->gateway, request,
                    (struct gateway_options){.amend = add_rollup_node, .context = web});
}

/* The id becomes part of the sequencer's URL, so it must not be a path such as "..". */
void web_get_outcome(void *context, struct http_request *request)
{
    const char *id = request->path + strlen(OUTCOME_PATH);

    if (id[0] == '\0' || strchr(id, '.') != NULL || strlen(id) > OUTCOME_ID_BYTES_MAX)
        http_fail(request, 400, "bad_request", "id: expected " OUTCOME_ID_FORMS);
    else
        web_forward(context, request);
}

/* The same holds for the name. */
void web_get_rows(void *context, struct http_request *request)
{
    const char *name = request->path + strlen(TABLES_PATH "/");

    if (table_is_name((struct bytes){(const uint8_t *)name, strlen(name)}))
        web_forward(context, request);
    else
        http_fail(request, 404, "no_table",
                  "expected a table's name, of 1 to %u letters, digits, _ and -; " TABLES_PATH
                  " lists them",
                  TABLE_NAME_BYTES_MAX);
}

/* A cursor begins with the number of a pre-block. A descending list shows the present first, and may go back to the beginning. */
static struct sequencers_need need_of_list(const struct http_request *request)
{
    const char *after = http_query(request, "after"), *only = http_query(request, "preblock");
    const char *order = http_query(request, "order");
    const bool is_descending = order != NULL && strcmp(order, "desc") == 0;
    struct sequencers_need need = {.needs_history = true, .takes_lag = !is_descending};

    if (after != NULL && !is_descending) need.after = strtoull(after, NULL, 10);
    if (only != NULL) need.after = u64_max(need.after, u64_minus(strtoull(only, NULL, 10), 1));
    return need;
}

void web_get_outcomes(void *context, struct http_request *request)
{
    const struct web *web = context;
    const char *accept = http_header(request, "Accept"), *rows = http_query(request, "rows");
    const bool has_rows = rows != NULL && strcmp(rows, "true") == 0;

    if (accept != NULL && strstr(accept, "text/event-stream") != NULL)
        subscribers_add(has_rows ? web->row_subscribers : web->subscribers, request);
    else
        gateway_forward(web->gateway, request,
                        (struct gateway_options){.need = need_of_list(request)});
}

/* A submission to the members, whose answer gets the token of its pre-block. */
struct stamped {
    const struct sessions
        *sessions; /* closed before the members, which then report only failures */
    struct http_request *request;
    struct submission answer;
};

static void on_stamped_done(void *context,
                            enum submitted result,
                            const struct receipt *receipt,
                            const char *text)
{
    struct stamped *stamped = context;

    if (result == SUBMITTED_OK) sessions_stamp(stamped->sessions, stamped->request, receipt->index);
    stamped->answer.done(stamped->answer.context, result, receipt, text);
    free(stamped);
}

static void on_stamped_busy(void *context, const char *text, uint32_t retry_ms)
{
    struct stamped *stamped = context;

    submission_end_busy(&stamped->answer, text, retry_ms);
    free(stamped);
}

static void add_stamp(struct submission *submission,
                      const struct sessions *sessions,
                      struct http_request *request)
{
    struct stamped *stamped = malloc(sizeof *stamped);

    CHECK(stamped != NULL);
    *stamped = (struct stamped){sessions, request, *submission};
    submission->done = on_stamped_done;
    submission->busy = on_stamped_busy;
    submission->context = stamped;
}

static void submit_to_members(void *context, struct http_request *request)
{
    const struct web *web = context;
    const uint32_t wrapper = watch_sequencer(observer_watch(web->observer))->wrapper;
    struct resends *resends = observer_parts(web->observer)->resends;
    struct submission submission;
    struct error_line error;

    if (!submission_of_post(&submission, request) ||
        resends_refuse_stale(resends, request, &submission.ticket))
        return;
    if (submission.sender.is_remote && web->options.requires_sequencer &&
        !web->options.has_tokens) {
        http_fail(
            request, 403, "permission_denied",
            "this observer takes no submissions from other machines; its operator can give it "
            "--sequencer-url, or --no-require-sequencer if the network has no rollup");
        return;
    }
    if (submission_check_for_guest(request->body, wrapper, &error) != OK) {
        submission_fail(request, SUBMITTED_REFUSED, error.text);
        return;
    }
    if (web->sessions != NULL) add_stamp(&submission, web->sessions, request);
    if (resends_attach_or_add(resends, request->body, &submission)) return;
    members_submit(observer_parts(web->observer)->members, request->body.data, request->body.len,
                   &submission);
}

/* A submission to the sequencer. If the answer is lost, only the observer knows that the client is uncertain. */
struct watched {
    struct submission answer, of_resends;
    const struct sessions *sessions; /* as in struct stamped; or NULL */
    bool is_answered;
};

static void on_watched_done(void *context,
                            enum submitted result,
                            const struct receipt *receipt,
                            const char *text)
{
    struct watched *watched = context;

    if (!watched->is_answered && result == SUBMITTED_OK && watched->sessions != NULL)
        sessions_stamp(watched->sessions, watched->answer.context, receipt->index);
    if (!watched->is_answered) watched->answer.done(watched->answer.context, result, receipt, text);
    free(watched);
}

static void on_watched_end(void *context,
                           enum submitted result,
                           uint64_t preblock,
                           const char *text)
{
    struct watched *watched = context;

    watched->is_answered = result != SUBMITTED_UNCERTAIN;
    watched->of_resends.done(watched->of_resends.context, result,
                             &(struct receipt){.index = preblock}, text);
}

static void forward_watched(const struct web *web,
                            struct http_request *request,
                            struct gateway_options options)
{
    struct submission submission;

    if (!submission_of_post(&submission, request)) return;
    struct watched *watched = malloc(sizeof *watched);
    CHECK(watched != NULL);
    *watched = (struct watched){
        submission, {.done = on_watched_done, .context = watched}, web->sessions, false};
    if (resends_attach_or_add(observer_parts(web->observer)->resends, request->body,
                              &watched->of_resends))
        return;
    options.on_end = on_watched_end;
    options.end_context = watched;
    gateway_forward(web->gateway, request, options);
}

/* Replicas share their sequencers but no memory. With a fall-back, either could get the submission. */
void web_issue_ticket(const struct web *web, struct http_request *request)
{
    const struct observer_options *parts = observer_parts(web->observer);
    const char *theirs = watch_rollup(observer_watch(web->observer))->ticket;
    char own[RESENDS_PREFIX_DIGITS + 1];

    resends_issue(parts->resends, own);
    if (parts->sequencers.count == 0 && !parts->is_replica)
        http_set_header(request, RESENDS_HEADER, own);
    else if (web->options.requires_sequencer && theirs[0] != '\0')
        http_set_header(request, RESENDS_HEADER, theirs);
}

/* With --no-require-sequencer, transactions for a kernel without outcomes do not depend on the sequencer. Those for a wrapped kernel
 * go there while it is up, because it answers only when the guest has run them. */
void web_post_transaction(void *context, struct http_request *request)
{
    struct web *web = context;
    const struct watch_sequencer *sequencer = watch_sequencer(observer_watch(web->observer));
    const uint32_t count = sequencers_count(web->sequencers);
    const char *ticket = http_query_flag(request, "ticket");
    const bool is_call = sequencer->outcomes != WATCH_OUTCOMES_NO && wallet_is_call(request->body);
    const bool is_required = (web->options.requires_sequencer && count > 0) ||
                             sequencer->has_other_namespace ||
                             sequencer->outcomes == WATCH_OUTCOMES_YES;
    const bool is_preferred =
        count > 0 && !sequencer->is_foreign &&
        (sequencer->outcomes == WATCH_OUTCOMES_UNKNOWN || sequencer->is_wrapped);
    struct gateway_options options = {
        .is_submission = true,
        .runs_once = is_call && sequencer->takes_calls,
        .need.ticket = is_call ? NULL : ticket,
        .amend =
            evidence_is_active(observer_parts(web->observer)->evidence) ? web_check_receipt : NULL,
        .fall_back = is_required ? NULL : submit_to_members,
        .context = web};

    http_charge(request, submission_messages(request->body, sequencer->wrapper) - 1);
    /* A ticket holds only at its issuer. If that is lost, the observer can still find the transaction in the pre-blocks. */
    const bool is_watched =
        is_required && !is_call && (ticket == NULL || (count > 1 && strcmp(ticket, "none") != 0));
    options.ends_uncertain = is_watched && count > 1 && ticket == NULL;
    if (is_watched)
        forward_watched(web, request, options);
    else if (is_required || is_preferred)
        gateway_forward(web->gateway, request, options);
    else
        submit_to_members(web, request);
}
