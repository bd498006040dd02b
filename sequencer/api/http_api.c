#include "sequencer/api/http_api.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/format/format.h"
#include "common/http/http.h"
#include "common/json_hex.h"
#include "common/metrics.h"
#include "common/service/service.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/api/internal.h"
#include "sequencer/api/json_rpc.h"
#include "sequencer/api/octez.h"
#include "sequencer/streams/streams.h"

/* {"data": hex} of the largest transaction, with some air. */
#define BODY_BYTES_MAX (2u * TRANSACTION_BYTES_MAX + 4096u)

/* For the stores, streams, members and the rollup node. With few descriptors, three quarters of them are. */
#define DESCRIPTORS_KEPT 2048u

/* ---- transactions ---------------------------------------------------------------------------- */

static void answer_data(struct submit *submit)
{
    if (submit->result != SUBMITTED_OK)
        api_fail_submit(submit);
    else if (strcmp(submit->request->path, "/broadcast") == 0)
        http_reply_json(submit->request, 200, json_string("OK"));
    else
        http_reply_value(submit->request, "Operation submitted");
}

/* The transaction of a body {"data": hex}. */
static bool read_data(struct submit *submit)
{
    const struct http_api *api = submit->context;
    struct http_request *request = submit->request;
    struct error_line syntax;
    json_t *body = text_json_parse(request->body, JSON_DECODE_ANY, "body", &syntax);
    size_t count;
    const char *digits = json_rpc_digits(&count, json_object_get(body, "data"));
    const size_t len = count / 2;
    uint8_t *transaction = submit->memory = malloc(len + 1);

    CHECK(transaction != NULL);
    if (body == NULL) {
        http_fail(request, 400, "malformed", "not JSON: %s", syntax.text);
    } else if (digits == NULL) {
        http_fail(request, 400, "bad_request", "expected {\"data\": \"<hex>\"}");
    } else if (!hex_decode(transaction, len, digits, count)) {
        http_fail(request, 400, "bad_hex", "data: expected hex digits, two for each byte");
    } else if (len == 0 || len > TRANSACTION_BYTES_MAX) {
        http_fail(request, len == 0 ? 400 : 413, "bad_transaction",
                  "data: %zu bytes, expected 1 to %u", len, TRANSACTION_BYTES_MAX);
    } else {
        submit->transaction = (struct bytes){transaction, len};
        submit->submission.sender = submission_sender(request);
        http_charge(request,
                    submission_messages(submit->transaction, sequencer_wrapper(api->sequencer)) -
                        1);
    }
    json_decref(body);
    return submit->transaction.len > 0;
}

static void post_data(void *context, struct http_request *request)
{
    static const struct submit_route route = {.read = read_data, .answer = answer_data};

    submit_request(((struct http_api *)context)->sequencer, &route, context, request);
}

/* Each of its transactions becomes a submission. */
static bool read_rpc(struct submit *submit)
{
    json_rpc_handle(((struct http_api *)submit->context)->rpc, submit->request, NULL);
    return false;
}

/* Overload refuses only the request's transactions, and not its reads. */
static void refuse_rpc(struct submit *submit)
{
    struct http_api *api = submit->context;

    if (submit->result == SUBMITTED_BUSY)
        json_rpc_handle(api->rpc, submit->request, &api->overload_refusals);
    else
        api_fail_submit(submit);
}

static void post_rpc(void *context, struct http_request *request)
{
    static const struct submit_route route = {.read = read_rpc, .answer = refuse_rpc};

    submit_request(((struct http_api *)context)->sequencer, &route, context, request);
}

/* ---- what the rollup has --------------------------------------------------------------------- */

/* The state at the last head; NULL with the reply made. */
static const struct rollup_state *need_state(struct http_api *api, struct http_request *request)
{
    const struct rollup_state *state = sequencer_state(api->sequencer);

    if (state == NULL)
        http_fail(request, 503, "rollup_down", "the rollup's state was not read yet");
    return state;
}

static void get_head(void *context, struct http_request *request)
{
    const struct rollup_state *state = need_state(context, request);

    if (state == NULL) return;
    http_reply_json(request, 200, json_integer(state->has_head ? (json_int_t)state->head + 1 : 0));
}

/* The path's last part as a number; false with the reply made. */
static bool last_number(uint64_t *ret, struct http_request *request)
{
    const char *text = strrchr(request->path, '/') + 1;
    char *end;

    *ret = strtoull(text, &end, 10);
    if (*text >= '0' && *text <= '9' && *end == '\0' && strlen(text) < 20) return true;
    http_fail(request, 400, "bad_request", "%.100s: expected a number at the end", request->path);
    return false;
}

/* Bytes of a value's answer; NULL with the reply made when there is none. The caller frees them. */
static uint8_t *value_bytes(size_t *ret_len,
                            struct http_request *request,
                            const json_t *json,
                            const char *failure,
                            const char *what)
{
    size_t capacity = json_string_length(json) / 2;
    uint8_t *data = NULL;

    if (failure != NULL) {
        http_fail(request, 502, "rollup_failed", "%s", failure);
    } else if (json_is_null(json)) {
        http_fail(request, 404, "not_found", "the rollup has no such %s", what);
    } else {
        data = malloc(capacity + 1);
        CHECK(data != NULL);
        if (capacity <= ROLLUP_BLOCK_BYTES_MAX && rollup_read_hex(data, ret_len, capacity, json))
            return data;
        free(data);
        http_fail(request, 502, "rollup_failed", "the rollup's %s is not bytes in hex", what);
    }
    return NULL;
}

static void on_block(void *context, const json_t *json, const char *failure)
{
    struct http_request *request = context;
    size_t len = 0;
    uint8_t *data = value_bytes(&len, request, json, failure, "block");

    if (data == NULL) return;
    json_t *list = rollup_block_digests((struct bytes){data, len});
    free(data);
    if (list != NULL)
        http_reply_json(request, 200, list);
    else
        http_fail(request, 502, "rollup_failed", "the rollup's block is not a list of digests");
}

static void on_authorities(void *context, const json_t *json, const char *failure)
{
    static struct committee committee;
    struct http_request *request = context;
    size_t len = 0;
    uint8_t *data = value_bytes(&len, request, json, failure, "epoch");

    if (data == NULL) return;
    struct reader reader = reader_make(data, len);
    enum status status = committee_decode(&committee, &reader);
    free(data);
    if (status != OK) {
        http_fail(request, 502, "rollup_failed", "the rollup's committee record: %s",
                  status_text(status));
        return;
    }
    json_t *list = json_array();
    for (uint32_t i = 0; i < committee.count; i++)
        json_array_append_new(
            list, json_hex(committee.members[i].key.bytes, sizeof committee.members[i].key.bytes));
    http_reply_json(request, 200, list);
}

static void read_rollup(struct http_api *api,
                        struct http_request *request,
                        const char *folder,
                        rollup_done *done)
{
    char path[64];
    uint64_t number;

    if (!last_number(&number, request)) return;
    const struct rollup_state *state = need_state(api, request);
    if (state == NULL || !request_may_ask_rollup(api, request)) return;
    snprintf(path, sizeof path, "%s%s/%" PRIu64, state->is_wrapped ? WRAPPED_PREFIX : "", folder,
             number);
    rollup_get_value_for_guest(sequencer_rollup(api->sequencer), done, request, state->hash, path);
}

static void get_block(void *context, struct http_request *request)
{
    read_rollup(context, request, "/blocks", on_block);
}

static void get_authorities(void *context, struct http_request *request)
{
    read_rollup(context, request, "/authorities", on_authorities);
}

/* ---- health and figures ---------------------------------------------------------------------- */

static void get_readyz(void *context, struct http_request *request)
{
    struct http_api *api = context;
    struct sequencer_status status;
    char ticket[RESENDS_PREFIX_DIGITS + 1];

    resends_issue(sequencer_resends(api->sequencer), ticket);
    http_set_header(request, RESENDS_HEADER, ticket);
    sequencer_get_status(api->sequencer, &status);
    if (status.unready != NULL) {
        http_fail(request, 503, "not_ready", "%s", status.unready);
    } else if (status.constants.unmet_count > 0) {
        char text[3 * TEZOS_TEXT_BYTES];
        (void)snprintf(text, sizeof text, "ready, but %s", status.constants.unmet[0]);
        http_reply(request, 200, "text/plain", text);
    } else {
        http_reply(request, 200, "text/plain", "ready");
    }
}

/* Every figure once: its metric is dsn_sequencer_NAME, its field in /status is NAME. */
#define FIGURES_MAX      80u
#define ROLLUP_FIGURES   24u
#define PROGRESS_FIGURES 22u

/* Backpressure, commitments and announced changes. */
static size_t collect_rollup_figures(struct metric *ret, const struct sequencer_status *status)
{
    const struct pressure_view *view = &status->backpressure.view;
    const struct metric figures[ROLLUP_FIGURES] = {
        {"backlog_bytes", "gauge", (double)view->backlog_bytes,
         "Ordered bytes that the rollup has not applied."},
        {"backlog_limit_bytes", "gauge", (double)view->limit_bytes,
         "Limit of the backlog; 0: none."},
        {"backlog_age_seconds", "gauge", (double)view->waited_us / 1e6,
         "How long its oldest pre-block has waited."},
        {"backlog_refusals_total", "counter", (double)status->backpressure.refused_backlog,
         "Submissions refused because of the backlog."},
        {"fee_budget_tez", "gauge", (double)view->budget_mutez / 1e6, "Daily fee budget; 0: none."},
        {"fee_spent_tez", "gauge", (double)view->spent_mutez / 1e6,
         "Estimated L1 fees of the last 24 hours."},
        {"fee_refusals_total", "counter", (double)status->backpressure.refused_budget,
         "Submissions refused because of the fee budget."},
        {"fee_share_refusals_total", "counter", (double)status->backpressure.refused_share,
         "Submissions refused because of their sender's share of the fee budget."},
        {"rollup_blocks_late", "gauge", status->health.blocks_late,
         "L1 blocks that the rollup node has not processed."},
        {"rollup_degraded", "gauge", status->health.is_degraded,
         "1 while the rollup node is in degraded mode."},
        {"rollup_halted", "gauge", status->halt.cause != HALT_NONE,
         "1 while the rollup runs no ordered transaction."},
        {"disputes", "gauge", status->health.disputes,
         "Refutation games that the rollup node plays."},
        {"published_age_levels", "gauge", status->monitor.published_age,
         "Age of the last commitment that the rollup node published; -1: none."},
        {"cemented_age_levels", "gauge", status->monitor.cemented_age,
         "Age of the last cemented commitment; -1: unknown."},
        {"settings_pending_levels", "gauge", status->monitor.settings_wait,
         "Levels until announced settings take effect; -1: none."},
        {"upgrade_pending_levels", "gauge", status->monitor.upgrade_wait,
         "Levels until an announced kernel can be activated; -1: none."},
        {"governed", "gauge", status->monitor.announcements.governance != NULL,
         "1 if the rollup has a governance."},
        {"replacement_pending_levels", "gauge", status->monitor.replacement_wait,
         "Levels until the governance replaces the committee; -1: none."},
        {"unmet_constants", "gauge", status->constants.unmet_count,
         "Constants of Tezos with a value that DSN cannot follow."},
        {"commitment_period_levels", "gauge", (double)status->constants.commitment_period,
         "Levels between two commitments."},
        {"challenge_window_levels", "gauge", (double)status->constants.challenge_window,
         "Levels until a published commitment can be cemented."},
        {"protocol_pending_levels", "gauge", status->protocol.levels,
         "Levels until a new protocol of Tezos begins; -1: none is known."},
        {"protocol_pending_seconds", "gauge", status->protocol.seconds, "The same in seconds."},
        {"protocol_upgrades_needed", "gauge", status->protocol.upgrades,
         "How many of DSN, the kernel, the L1 node and the rollup node are not ready; -1: "
         "unknown."},
    };

    memcpy(ret, figures, sizeof figures);
    return ROLLUP_FIGURES;
}

static size_t collect_progress_figures(struct metric *ret, const struct sequencer_status *status)
{
    const struct metric figures[PROGRESS_FIGURES] = {
        {"level", "gauge", status->level, "L1 level of the last head."},
        {"level_seconds", "gauge", status->level_seconds, "Measured time between levels."},
        {"accepted_index", "gauge", (double)status->accepted,
         "Newest pre-block that the kernel accepted at the head."},
        {"applied_index", "gauge", (double)status->applied,
         "Newest pre-block applied at the head."},
        {"finalized_index", "gauge", (double)status->finalized,
         "Newest pre-block applied at the finalized block."},
        {"optimistic_index", "gauge", (double)status->ahead.optimistic,
         "Last pre-block in the optimistic state."},
        {"early_preblocks_total", "counter", (double)status->ahead.early_preblocks,
         "Pre-blocks of --own-node-url that were executed before their certificates."},
        {"dropped_transactions_total", "counter", (double)status->ahead.dropped_transactions,
         "Ordered transactions that the wrapper dropped without any effect."},
        {"dropped_bridge_messages_total", "counter", (double)status->ahead.dropped_l1_messages,
         "Transfers and direct messages that it dropped."},
        {"saved_index", "gauge", status->ahead.saved_index,
         "Newest pre-block on disk; -1: no state."},
        {"state_copies_total", "counter", (double)status->ahead.state_copies, "Full state copies."},
        {"copy_keys", "gauge", (double)status->ahead.copy.keys,
         "Keys that an unfinished copy of the state has."},
        {"copy_keys_found", "gauge", (double)status->ahead.copy.keys_found,
         "Keys that it has found so far."},
        {"copy_keys_saved", "gauge", (double)status->ahead.copy_keys_saved,
         "Keys that it has on disk."},
        {"copy_bytes", "gauge", (double)status->ahead.copy.bytes, "Bytes that it has copied."},
        {"certified_index", "gauge", (double)status->tip,
         "Newest certified pre-block of the consensus nodes."},
        {"lag_preblocks", "gauge", (double)status->lag, "Pre-blocks certified and not applied."},
        {"lag_bytes", "gauge", (double)status->backlog_bytes, "Their bytes."},
        {"lag_levels", "gauge", (double)status->drain_levels,
         "Levels that the inbox needs to carry them."},
        {"lag_seconds", "gauge", status->drain_seconds, "The same in seconds."},
        {"inbox_bytes_per_second", "gauge", status->inbox_bytes_per_second,
         "Capacity of the batching keys."},
        {"consensus_bytes_per_second", "gauge", status->consensus_bytes_per_second,
         "Rate of ordered bytes."},
    };

    memcpy(ret, figures, sizeof figures);
    return PROGRESS_FIGURES;
}

static size_t collect_figures(struct metric *ret,
                              const struct sequencer_status *status,
                              const struct access_refusals *refusals)
{
    const struct posting_figures *posting = &status->posting;
    const struct metric figures[] = {
        {"window_bytes", "gauge", (double)posting->poster.window_bytes, "Pages held."},
        {"outstanding_bytes", "gauge", (double)posting->poster.outstanding_bytes,
         "Posted and not shown yet."},
        {"messages_posted_total", "counter", (double)posting->poster.messages_posted,
         "Inbox messages posted."},
        {"messages_posted_again_total", "counter", (double)posting->poster.messages_again,
         "Repeated posts."},
        {"posts_failed_total", "counter", (double)posting->posts_failed,
         "Requests to the batcher that failed."},
        {"fees_tez_total", "counter", posting->fees_tez,
         "Estimated L1 fees for messages and slots."},
        {"balance_tez", "gauge", status->balance_tez,
         "Lowest balance of --fee-accounts; -1: unknown."},
        {"payload_mode", "gauge", status->mode,
         "How payload reaches the rollup: 0 inbox, 1 reveal, 2 slots."},
        {"fed_index", "gauge", (double)posting->fed,
         "Newest pre-block whose pages can be revealed, in mode reveal."},
        {"slots_posted_total", "counter", (double)posting->slots.posted,
         "Slots given to the rollup node."},
        {"slots_posted_again_total", "counter", (double)posting->slots.again, "Repeated posts."},
        {"slots_under_way", "gauge", posting->slots.on_their_way,
         "Slots that the rollup was not told of yet."},
        {"slots_waiting", "gauge", posting->slots.named, "Slots that the kernel will read."},
        {"slots_levels", "gauge", posting->slots.delay,
         "Levels until the rollup was told of a slot, the last time."},
        {"divergences_total", "counter", (double)status->ahead.divergences,
         "Times that optimistic state was not what the rollup computed."},
        {"bridge_items", "gauge", (double)status->bridge_items,
         "Deposits and forced transactions that L1 has given the rollup."},
        {"bridge_waiting", "gauge", (double)status->ahead.bridge_waiting,
         "Bridge items not yet ordered or forced."},
        {"wakeups_total", "counter", (double)status->wakeups.sent,
         "Transactions that it submitted so that a due timer runs."},
        {"timer_overdue_seconds", "gauge", status->wakeups.overdue_seconds,
         "For how long the application's earliest timer has been due."},
        {"rewinds_total", "counter", (double)status->ahead.rewinds,
         "Times that forced bridge items rewound the optimistic state."},
        {"http_tokens_refused_total", "counter", (double)refusals->tokens,
         "Requests without the right token."},
        {"http_limited_total", "counter", (double)refusals->limits, "Requests over a limit."},
        {"rollup_up", "gauge", status->rollup_up, "1 while the rollup node answers."},
        {"consensus_up", "gauge", status->consensus_up, "1 while a consensus node answers."},
        {"refusing_members", "gauge", status->refusing_members,
         "Members that do not admit its key or token."},
        {"ready", "gauge", status->unready == NULL, "1 when /readyz says 200."},
    };

    _Static_assert(sizeof figures / sizeof figures[0] + ROLLUP_FIGURES + PROGRESS_FIGURES <=
                       FIGURES_MAX,
                   "all fit");
    size_t count = collect_rollup_figures(ret, status);
    count += collect_progress_figures(ret + count, status);
    memcpy(ret + count, figures, sizeof figures);
    return count + sizeof figures / sizeof figures[0];
}

static void write_ways(FILE *stream, const struct sequencer_way *ways)
{
    metrics_head(stream, "dsn_sequencer_way_bytes", "gauge", "Payload by mode and stage.");
    for (uint32_t way = 0; way < SEQUENCER_WAYS; way++)
        for (enum sequencer_stage stage = 0; stage < SEQUENCER_STAGES; stage++)
            fprintf(stream, "dsn_sequencer_way_bytes{way=\"%s\",stage=\"%s\"} %" PRIu64 "\n",
                    sequencer_way_name(way), sequencer_stage_name(stage), ways[way].bytes[stage]);
    metrics_head(stream, "dsn_sequencer_way_tez_total", "counter", "Estimated L1 fees by mode.");
    for (uint32_t way = 0; way < SEQUENCER_WAYS; way++)
        fprintf(stream, "dsn_sequencer_way_tez_total{way=\"%s\"} %f\n", sequencer_way_name(way),
                ways[way].fees_tez);
}

static json_t *ways_json(const struct sequencer_way *ways)
{
    json_t *all = json_object();

    for (uint32_t way = 0; way < SEQUENCER_WAYS; way++) {
        json_t *one = json_pack("{s:f}", "tez", ways[way].fees_tez);
        for (enum sequencer_stage stage = 0; stage < SEQUENCER_STAGES; stage++)
            json_object_set_new(one, sequencer_stage_name(stage),
                                json_integer((json_int_t)ways[way].bytes[stage]));
        json_object_set_new(all, sequencer_way_name(way), one);
    }
    return all;
}

static void write_outcomes(FILE *stream,
                           const struct http_api *api,
                           const struct sequencer_status *status)
{
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    const struct metric figures[] = {
        {"outcomes_stored", "gauge", (double)view.header->rows, "Outcomes in the store."},
        {"outcome_bytes", "gauge", (double)view.header->bytes, "Their size, with the index."},
        {"outcomes_complete_from", "gauge", (double)outcome_header_complete_from(view.header),
         "First pre-block from which no outcome is missing; 0: the kernel reports none."},
        {"outcomes_changed_total", "counter", (double)view.changed,
         "Optimistic outcomes that forced bridge items changed."},
        {"outcome_streams", "gauge", outcome_streams_count(api->streams),
         "Open streams of outcomes."},
        {"stream_wakeups_total", "counter", (double)outcome_streams_woken(api->streams),
         "Times that progress woke one."},
        {"waiting_requests", "gauge", waits_count(api->waits),
         "Requests that wait for an outcome or a pre-block."},
        {"waiting_wakeups_total", "counter", (double)waits_asked(api->waits),
         "Times that progress woke one."},
        {"queued_submissions", "gauge", submit_queue_count(sequencer_queue(api->sequencer)),
         "Submissions that wait for the admission check."},
        {"overload_refusals_total", "counter", (double)api->overload_refusals,
         "Submissions refused because the sequencer was overloaded."},
    };

    metrics_write(stream, "dsn_sequencer_", figures, sizeof figures / sizeof figures[0]);
    metrics_head(stream, "dsn_sequencer_admission_checks_total", "counter",
                 "Submissions by the result of the admission check.");
    for (enum check_result result = 0; result < CHECK_RESULTS; result++)
        fprintf(stream, "dsn_sequencer_admission_checks_total{result=\"%s\"} %" PRIu64 "\n",
                check_result_name(result), status->checks[result]);
}

static void write_metrics(void *context, FILE *stream)
{
    struct http_api *api = context;
    struct sequencer_status status;
    struct metric figures[FIGURES_MAX];

    const struct access_refusals refusals = access_guard_refusals(api->guard);
    sequencer_get_status(api->sequencer, &status);
    size_t count = collect_figures(figures, &status, &refusals);
    metrics_write(stream, "dsn_sequencer_", figures, count);
    metrics_head(stream, "dsn_sequencer_waits_for", "gauge",
                 "1 for what the next pre-block to be applied waits for.");
    for (uint32_t i = 0; i < SEQUENCER_WAITS; i++)
        fprintf(stream, "dsn_sequencer_waits_for{what=\"%s\"} %d\n",
                sequencer_wait_name((enum sequencer_wait)i), status.posting.waits_for == i);
    write_ways(stream, status.posting.ways);
    write_outcomes(stream, api, &status);
    metrics_write_process(stream, NULL);
}

static void get_metrics(void *context, struct http_request *request)
{
    service_reply_metrics(request, write_metrics, context);
}

static void get_status(void *context, struct http_request *request)
{
    struct http_api *api = context;
    struct sequencer_status status;
    struct metric figures[FIGURES_MAX];
    json_t *object = json_object();

    const struct access_refusals refusals = access_guard_refusals(api->guard);
    sequencer_get_status(api->sequencer, &status);
    size_t count = collect_figures(figures, &status, &refusals);
    for (size_t i = 0; i < count; i++) {
        double value = figures[i].value;
        json_object_set_new(object, figures[i].name,
                            value == (double)(json_int_t)value ? json_integer((json_int_t)value)
                                                               : json_real(value));
    }
    json_object_set_new(
        object, "finality",
        json_string("places are final when certified; values when L1 has them: /state/final"));
    json_object_set_new(object, "waiting_requests_limit",
                        json_integer(http_server_waiting_max(api->server)));
    json_object_set_new(
        object, "complete_from",
        json_integer((json_int_t)outcome_header_complete_from(ahead_outcomes(api->ahead).header)));
    char ticket[RESENDS_PREFIX_DIGITS + 1];
    resends_issue(sequencer_resends(api->sequencer), ticket);
    json_object_set_new(object, "ticket", json_string(ticket));
    json_object_set_new(object, "ways", ways_json(status.posting.ways));
    json_object_set_new(object, "waits_for",
                        json_string(sequencer_wait_name(status.posting.waits_for)));
    json_t *unmet = json_array();
    for (uint32_t i = 0; i < status.constants.unmet_count; i++)
        json_array_append_new(unmet, json_string(status.constants.unmet[i]));
    json_object_set_new(object, "constants", unmet);
    json_object_set_new(object, "halt", halt_json(&status.halt));
    json_object_set_new(object, "governance", governance_json(api, &status));
    json_object_set_new(object, "replaced", json_boolean(sequencer_is_replaced(api->sequencer)));
    json_object_set_new(object, "unready",
                        status.unready == NULL ? json_null() : json_string(status.unready));
    http_reply_json(request, 200, object);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Observers pass `seen` on, and for such a request put their own `after` before the client's (observer/web/gateway.c). */
static bool is_added_by_observer(const struct http_request *request, const char *name)
{
    return strcasecmp(name, "after") == 0 && http_query(request, "seen") != NULL;
}

#define FORWARDED(path)                               \
    {                                                 \
        "GET", path, octez_forward, 0, HTTP_ANY_QUERY \
    }

static const struct http_route routes[] = {
    {"POST", "/broadcast", post_data, BODY_BYTES_MAX, HTTP_ANY_QUERY},
    {"POST", "/operations", post_data, BODY_BYTES_MAX, HTTP_ANY_QUERY},
    {"POST", "/v1/transactions", api_post_transaction, TRANSACTION_BYTES_MAX, HTTP_ANY_QUERY},
    {"POST", "/v1/dry-run", api_post_dry_run, TRANSACTION_BYTES_MAX,
     "after timeout_ms * final preblock"},
    {"POST", "/v1/call-status", api_post_call_status, TRANSACTION_BYTES_MAX, HTTP_ANY_QUERY},
    {"GET", SERVED_GUEST_STATUS "*/*", api_get_guest_status, 0, "timeout_ms"},
    {"GET", "/v1/rollup", api_get_rollup, 0, HTTP_ANY_QUERY},
    {"GET", "/v1/outcomes", api_get_outcomes, 0,
     "account token event kind preblock after order limit rows timeout_ms"},
    {"GET", "/v1/outcomes/rows", api_get_outcome_rows, 0, "part"},
    {"GET", "/v1/outcomes/*", api_get_outcome, 0, "wait rows timeout_ms * final"},
    {"GET", "/v1/state", api_get_state, 0, "path after final timeout_ms * preblock"},
    {"GET", "/v1/tables", api_get_tables, 0, "after final timeout_ms"},
    {"GET", "/v1/tables/*", api_get_rows, 0,
     "key prefix from to order limit cursor after final timeout_ms"},
    {"GET", RELAY_FEED, api_get_outcomes, 0, HTTP_ANY_QUERY},
    {"GET", RELAY_PAGE, api_get_outcome_page, 0, HTTP_ANY_QUERY},
    {"POST", "/", post_rpc, BODY_BYTES_MAX, HTTP_ANY_QUERY},
    {"GET", "/head", get_head, 0, HTTP_ANY_QUERY},
    {"GET", "/blocks/*", get_block, 0, HTTP_ANY_QUERY},
    {"GET", "/authorities/*", get_authorities, 0, HTTP_ANY_QUERY},
    {"GET", "/state/value", api_get_optimistic, 0, "path after timeout_ms * final preblock"},
    {"GET", "/state/final", api_get_final, 0, "path after timeout_ms * preblock"},
    {"GET", "/state/subkeys", api_get_optimistic, 0,
     "path after_key limit after timeout_ms * final preblock"},
    {"GET", "/status", get_status, 0, HTTP_ANY_QUERY},
    {"GET", "/healthz", service_healthz, 0, HTTP_ANY_QUERY},
    {"GET", "/readyz", get_readyz, 0, HTTP_ANY_QUERY},
    {"GET", "/metrics", get_metrics, 0, HTTP_ANY_QUERY},
    {"POST", SERVED_INJECTION, octez_post_injection, SERVED_INJECTION_BYTES_MAX, HTTP_ANY_QUERY},
    {"GET", SERVED_MESSAGE "*", octez_get_message, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_ADDRESS, octez_get_address, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_DURABLE "value", octez_get_durable, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_DURABLE "length", octez_get_durable, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_DURABLE "subkeys", octez_get_durable, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_DURABLE "values", octez_get_durable, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_LEVEL, octez_get_level, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_BLOCK "*/level", octez_get_level, 0, HTTP_ANY_QUERY},
    {"GET", SERVED_BLOCK "*/state_current_level", octez_get_level, 0, HTTP_ANY_QUERY},
    SERVED_FORWARDED(FORWARDED),
};

static void on_progress(void *context)
{
    struct http_api *api = context;

    (void)sequencer_lag_us(api->sequencer); /* notices when a lag begins and ends */
    if (sequencer_is_wrapped(api->sequencer)) guest_levels_note(&api->levels, api->ahead);
    submit_queue_note_execution(sequencer_queue(api->sequencer));
    waits_note_progress(api->waits);
    outcome_streams_wake(api->streams);
}

enum status http_api_open(struct http_api **ret_api,
                          struct event_base *base,
                          const struct address *address,
                          struct sequencer *sequencer,
                          const struct server_access *access,
                          struct http_api_options api_options,
                          struct error_line *error)
{
    struct http_api *api = calloc(1, sizeof *api);
    const uint32_t descriptors = waiting_raise_descriptors();
    const struct http_server_options options = {
        .common_query = "seen history",
        .may_repeat = is_added_by_observer,
        .routes = routes,
        .routes_count = sizeof routes / sizeof routes[0],
        .context = api,
        .intercept = api_gate,
        .before_reply = api_name_rollup,
        .has_octez_errors = served_is_node_path,
        .base = base,
        .connections_max =
            (uint32_t)u64_max(descriptors / 4, u64_minus(descriptors, DESCRIPTORS_KEPT)),
        .cors = true,
        .any_host = api_options.any_host,
        .tls = access->tls,
        .guard = access->guard,
        /* Only the body shows what a JSON-RPC call does, so its reads need the right to submit too. */
        .right_of = service_right_of,
    };

    CHECK(api != NULL);
    api->base = base;
    api->sequencer = sequencer;
    api->guard = access->guard;
    api->max_subkeys = api_options.max_subkeys;
    const enum status status = http_server_open(&api->server, address, &options, error);
    if (status != OK) {
        free(api);
        return status;
    }
    api->rpc = json_rpc_open(base, sequencer);
    api->ahead = sequencer_ahead(sequencer);
    api->waits = waits_new(base, sequencer, api);
    api->injections = injections_new(INJECTIONS_BYTES_MAX);
    api->streams = outcome_streams_new(base, sequencer);
    ahead_watch(api->ahead, on_progress, api);
    *ret_api = api;
    return OK;
}

void http_api_close(struct http_api *api)
{
    if (api == NULL) return;
    ahead_watch(api->ahead, NULL, NULL);
    waits_close(api->waits);
    submit_refuse_queued(api->sequencer); /* after the waits, which add to them */
    outcome_streams_close(api->streams);
    name_lists_close(api);
    injections_close(api->injections);
    guest_levels_clear(&api->levels);
    rows_kept_clear(&api->final_rows);
    http_server_close(api->server);
    json_rpc_close(api->rpc);
    free(api);
}

uint16_t http_api_port(const struct http_api *api)
{
    return http_server_port(api->server);
}
