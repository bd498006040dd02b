#include "observer/web/web_internal.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/metrics.h"
#include "common/served/served.h"
#include "common/service/service.h"
#include "observer/embedded.h"
#include "observer/web/descriptors.h"
#include "observer/web/json.h"
#include "sequencer/streams/streams.h"

/* An outcome's rows can be large, and a stream whose client does not read holds one event. */
#define ROW_STREAMS_MAX 64u

/* ---- the network ----------------------------------------------------------------------------- */

static void get_status(void *context, struct http_request *request)
{
    const struct web *web = context;

    http_reply_json(request, 200, json_status(web->observer, OBSERVER_SECONDS));
}

static void get_election(void *context, struct http_request *request)
{
    const struct web *web = context;
    const struct network *network = observer_parts(web->observer)->network;

    http_reply_json(request, 200, election_view_json(observer_election(web->observer), network));
}

static void get_openapi(void *context, struct http_request *request)
{
    const struct web *web = context;
    const bool is_wrapped = watch_sequencer(observer_watch(web->observer))->is_wrapped;

    http_reply_json(request, 200, json_incref(is_wrapped ? web->wrapped_openapi : web->openapi));
}

static void reply_file(struct http_request *request, const char *name)
{
    const struct bytes file = embedded_page(name);
    const char *end = strrchr(name, '.');
    const char *type = end == NULL ? "" : end;

    if (file.data == NULL)
        http_fail(request, 404, "not_found", "the page has no such file");
    else
        http_reply(request, 200,
                   strcmp(type, ".js") == 0    ? "text/javascript; charset=utf-8"
                   : strcmp(type, ".css") == 0 ? "text/css; charset=utf-8"
                                               : "text/html; charset=utf-8",
                   (const char *)file.data);
}

static void get_page(void *context, struct http_request *request)
{
    (void)context;
    reply_file(request, "index.html");
}

static void get_api(void *context, struct http_request *request)
{
    (void)context;
    reply_file(request, "api.html");
}

static void get_file(void *context, struct http_request *request)
{
    (void)context;
    reply_file(request, request->path + strlen("/page/"));
}

/* The status ignores the sequencer, because the pre-blocks are served without it. A rollup's clients read the header. */
static void get_readyz(void *context, struct http_request *request)
{
    const struct web *web = context;
    struct observer_status status;

    observer_get_status(web->observer, &status);
    if (sequencers_count(web->sequencers) > 0)
        http_set_header(request, "DSN-Sequencer",
                        watch_rollup(observer_watch(web->observer))->is_ready ? "ready"
                                                                              : "unready");
    web_issue_ticket(web, request);
    if (watch_is_replaced(observer_watch(web->observer)))
        http_fail(request, 503, "not_ready", ANSWER_REPLACED);
    else if (archive_is_damaged(web->archive))
        http_fail(request, 503, "not_ready", "the archive is damaged; the log says where");
    else if (archive_failure(web->archive) != NULL)
        http_fail(request, 503, "not_ready", "the archive cannot be written; the log says why");
    else if (status.is_up && status.is_catching_up)
        http_fail(request, 503, "not_ready", "catching up with the members, at pre-block %llu",
                  (unsigned long long)status.last);
    else if (status.is_up)
        http_reply(request, 200, "text/plain", "ready");
    else /* The Helm chart's init container looks for "the archive is empty". */
        http_fail(request, 503, "not_ready", "no member gives pre-blocks; the log says why%s",
                  status.last == 0 ? "; the archive is empty" : "");
}

static void write_metrics(void *context, FILE *out)
{
    const struct web *web = context;
    const struct api_counters relay = relay_counters(observer_parts(web->observer)->relay);
    const struct subscribers_figures plain = subscribers_figures(web->subscribers);
    const struct subscribers_figures rows = subscribers_figures(web->row_subscribers);
    struct observer_status status;

    observer_get_status(web->observer, &status);
    const struct metric figures[] = {
        {"first_index", "gauge", (double)status.first, "Oldest pre-block in the archive."},
        {"last_index", "gauge", (double)status.last, "Newest pre-block in the archive."},
        {"archive_bytes", "gauge", (double)status.bytes, "Bytes of the sub-DAGs in it."},
        {"transactions_total", "counter", (double)status.transactions,
         "Transactions found and indexed."},
        {"members_up", "gauge", status.is_up, "1 while a member gives pre-blocks."},
        {"refusing_members", "gauge", members_refusing(observer_parts(web->observer)->members),
         "Members that do not admit its key or token."},
        {"accused_keys", "gauge",
         (double)json_array_size(evidence_list(observer_parts(web->observer)->evidence)),
         "Keys that signed two conflicting statements."},
        {"readers", "gauge", (double)relay.exports, "Streams of exporter.Exporter."},
        {"exported_total", "counter", (double)relay.exported, "Pre-blocks sent to them."},
        {"readers_cut_total", "counter", (double)relay.exports_cut,
         "Stalled export streams closed."},
        {"listeners", "gauge", events_listeners(web->events), "Streams of events."},
        {"reads_waited_total", "counter", (double)sessions_counters(web->sessions).waited,
         "Reads that waited for a pre-block that their client had seen."},
        {"reads_behind_total", "counter", (double)sessions_counters(web->sessions).refused,
         "Reads that were refused because this replica was behind their client."},
        {"forwarded", "gauge", gateway_pending(web->gateway),
         "Requests that wait for a sequencer."},
        {"ready_sequencers", "gauge", sequencers_ready(web->sequencers),
         "Sequencers that are ready and do not lag."},
        {"outcome_streams", "gauge", plain.streams + rows.streams, "Users' streams of outcomes."},
        {"stream_wakeups_total", "counter", (double)(plain.wakes + rows.wakes),
         "Times that an event woke one."},
        {"stream_pages_total", "counter", (double)(plain.pages + rows.pages),
         "Requests to a sequencer by which one began or caught up."},
        {"forward_failures_total", "counter", (double)web->record.failures,
         "Requests that the sequencer did not answer, or refused because of the observer's token."},
    };
    metrics_write(out, "dsn_observer_", figures, sizeof figures / sizeof figures[0]);
    publisher_write_metrics(observer_parts(web->observer)->publisher, out);
    metrics_write_process(out, archive_directory(web->archive));
}

static void get_metrics(void *context, struct http_request *request)
{
    service_reply_metrics(request, write_metrics, context);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Octez describes these. */
#define FORWARDED(path)                                                       \
    {                                                                         \
        {"GET", path, web_forward_octez, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL \
    }

static const struct openapi_route routes[] = {
    {{"GET", "/v1/status", get_status, 0, HTTP_ANY_QUERY},
     "The network, the archive, the rollup, and two minutes of metrics",
     "",
     "Status"},
    {{"GET", "/v1/preblocks", web_get_preblocks, 0, "before after time limit *"},
     "Pre-blocks, the newest first, or after one the oldest first",
     "before after time limit",
     "Preblocks"},
    {{"GET", "/v1/preblocks/*", web_get_preblock, 0, HTTP_ANY_QUERY},
     "A pre-block, with its vertices",
     "preblock",
     "Preblock"},
    {{"GET", "/v1/preblocks/*/transactions", web_get_preblock_transactions, 0,
      "position limit data *"},
     "Its transactions",
     "preblock position limit data",
     "Entries"},
    {{"GET", "/v1/transactions/*", web_get_transaction, 0, "after position *"},
     "All places of a transaction",
     "hash after position",
     "Transaction"},
    {{"GET", "/v1/transactions/*/proof", web_get_proof, 0, "after linked link_after known_epoch *"},
     "An inclusion proof: it links the transaction to a quorum's signatures",
     "hash after known_epoch",
     "Proof"},
    {{"GET", "/v1/transactions/*/events", web_get_transaction_events, 0, HTTP_ANY_QUERY},
     "The transaction as `transaction`, again whenever there is more to tell",
     "hash",
     NULL},
    {{"POST", "/v1/transactions", web_post_transaction, TRANSACTION_BYTES_MAX, HTTP_ANY_QUERY},
     "Submits the body; answers when it is ordered, with its outcome",
     "ticket",
     "Submitted"},
    {{"POST", "/v1/dry-run", web_forward, TRANSACTION_BYTES_MAX,
      "after timeout_ms * final preblock"},
     "The outcome that the body would have now; orders nothing",
     "after:state history timeout_ms",
     "DryRun"},
    {{"POST", "/v1/call-status", web_forward, TRANSACTION_BYTES_MAX, HTTP_ANY_QUERY},
     "Whether the wallet call in the body ran, can still run, or can never run",
     "",
     "CallStatus"},
    {{"GET", SERVED_GUEST_STATUS "*/*", web_forward, 0, "timeout_ms"},
     "Whether the guest has read an ordered transaction, or the wrapper has dropped it",
     "preblock:guest position:guest timeout_ms",
     "GuestStatus"},
    {{"GET", "/v1/rollup", web_get_rollup, 0, HTTP_ANY_QUERY},
     "The rollup's address, progress, wallets, fees and bridge",
     "",
     "Rollup"},
    {{"GET", "/v1/outcomes", web_get_outcomes, 0,
      "account token event kind preblock after order limit rows timeout_ms"},
     "A list of outcomes, or with `Accept: text/event-stream` a stream",
     "account token event kind preblock:filter after:cursor order limit:outcomes rows history",
     "Outcomes"},
    {{"GET", "/v1/outcomes/rows", web_get_outcome, 0, "part"},
     "More of the rows that an outcome has changed",
     "part",
     "Changes"},
    {{"GET", "/v1/outcomes/*", web_get_outcome, 0, "wait rows timeout_ms * final"},
     "The outcome of a transaction, deposit, forced transaction or withdrawal",
     "id wait rows timeout_ms",
     "Outcome"},
    {{"GET", "/v1/state", web_forward, 0, "path after final timeout_ms * preblock"},
     "A value of the rollup's state, with its pre-block",
     "path after:state history final timeout_ms",
     "State"},
    {{"GET", "/v1/tables", web_forward, 0, "after final timeout_ms"},
     "The application's tables, with their fields and numbers of rows",
     "after:state history final timeout_ms",
     "Tables"},
    {{"GET", "/v1/tables/*", web_get_rows, 0,
      "key prefix from to order limit cursor after final timeout_ms"},
     "A row or a range of a table, in the order of its keys",
     "table key prefix from to order:rows limit:rows cursor after:state history final timeout_ms",
     "Rows"},
    {{"GET", "/state/value", web_forward_value, 0, "path after timeout_ms * final preblock"},
     "A value of the optimistic state, as hex; the header `DSN-Preblock` names its pre-block",
     "path after:state history timeout_ms",
     "Value"},
    {{"GET", "/state/final", web_forward_value, 0, "path after timeout_ms * preblock"},
     "The same for the state of the finalized L1 block",
     "path after:state history timeout_ms",
     "Value"},
    {{"GET", "/state/subkeys", web_forward, 0,
      "path after_key limit after timeout_ms * final preblock"},
     "The names under a path of the optimistic state, with the same header",
     "path after_key limit:subkeys after:state history timeout_ms",
     "Subkeys"},
    {{"GET", "/v1/election", get_election, 0, HTTP_ANY_QUERY},
     "The election's seats, its candidates and the price of a seat",
     "",
     "Election"},
    {{"GET", "/v1/evidence", web_get_evidence, 0, "position *"},
     "Two conflicting statements of each accused key, for `dsn bond slash`",
     "position:evidence",
     "Evidence"},
    {{"POST", "/v1/evidence", web_post_evidence, EVIDENCE_BODY_BYTES_MAX, HTTP_ANY_QUERY},
     "Compares a JSON array of receipts and proofs with what the observer knows",
     "",
     "Compared"},
    {{"GET", "/v1/events", web_get_events, 0, "after digest dag *"},
     "`state`, then each pre-block as `preblock`, and each second's metrics as `second`",
     "after digest dag",
     NULL},
    {{"GET", "/openapi.json", get_openapi, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"GET", "/healthz", service_healthz, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"GET", "/readyz", get_readyz, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"GET", "/metrics", get_metrics, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"GET", "/", get_page, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"GET", "/api", get_api, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"GET", "/page/*", get_file, 0, HTTP_ANY_QUERY}, NULL, NULL, NULL},
    {{"POST", SERVED_INJECTION, web_post_injection, SERVED_INJECTION_BYTES_MAX, HTTP_ANY_QUERY},
     "Submits messages as one transaction; answers when the guest has run it",
     "drop_duplicate order:injection",
     "MessageIds"},
    {{"GET", SERVED_MESSAGE "*", web_forward_octez, 0, HTTP_ANY_QUERY},
     "The status of an injected message",
     "message",
     "MessageStatus"},
    {{"GET", SERVED_ADDRESS, web_forward_octez, 0, HTTP_ANY_QUERY},
     "The rollup's address",
     "",
     "RollupAddress"},
    {{"GET", SERVED_DURABLE "value", web_forward_octez, 0, HTTP_ANY_QUERY},
     "A value of the guest",
     "block key:durable",
     "DurableValue"},
    {{"GET", SERVED_DURABLE "length", web_forward_octez, 0, HTTP_ANY_QUERY},
     "Its length",
     "block key:durable",
     "DurableLength"},
    {{"GET", SERVED_DURABLE "subkeys", web_forward_octez, 0, HTTP_ANY_QUERY},
     "The names under a key of the guest",
     "block key:durable",
     "Subkeys"},
    {{"GET", SERVED_DURABLE "values", web_forward_octez, 0, HTTP_ANY_QUERY},
     "The values directly under it",
     "block key:durable",
     "DurableValues"},
    FORWARDED(SERVED_LEVEL),
    FORWARDED(SERVED_BLOCK "*/level"),
    FORWARDED(SERVED_BLOCK "*/state_current_level"),
    SERVED_FORWARDED(FORWARDED),
};

static enum token_right right_of(const char *method, const char *path)
{
    static const char *const open[] = {"/", "/api"};

    if (strcmp(method, "OPTIONS") == 0) return TOKEN_OPEN; /* a preflight never has a token */
    for (size_t i = 0; i < sizeof open / sizeof open[0]; i++)
        if (strcmp(path, open[i]) == 0) return TOKEN_OPEN;
    if (strncmp(path, "/page/", 6) == 0) return TOKEN_OPEN;
    return service_right_of(method, path);
}

/* Clients take an answer without this header for one of namespace 0. */
static void name_namespace(const struct web *web, struct http_request *request)
{
    const namespace_t ns = lineage_namespace(observer_parts(web->observer)->network->lineage);
    char text[sizeof "255"];

    if (ns == 0) return;
    (void)snprintf(text, sizeof text, "%u", ns);
    http_set_header(request, "DSN-Namespace", text);
}

static bool begin_request(void *context, struct http_request *request)
{
    const struct web *web = context;
    const struct watch *watch = observer_watch(web->observer);

    if (watch_rollup(watch)->has_replaced || watch_is_replaced(watch)) http_close_after(request);
    name_namespace(web, request);
    http_set_header(request, HTTP_CHAIN_HEADER, sequencers_chain(web->sequencers));
    archive_clear_read_error(web->archive);
    return sessions_intercept(web->sessions, request);
}

static void on_preblock(void *context, uint64_t index)
{
    const struct web *web = context;

    events_tip(web->events, index);
    sessions_wake(web->sessions);
}

static void on_second(void *context)
{
    struct web *web = context;

    waiters_wake(web->early);
    if (observer_has_ended(web->observer)) events_end_at_tip(web->events);
    events_second(web->events, json_status(web->observer, 1));
    gateway_second(web->gateway);
    subscribers_second(web->subscribers);
    subscribers_second(web->row_subscribers);
    graph_tend(web->graph, events_are_news_wanted(web->events));
}

static void on_news(void *context, json_t *news, uint64_t epoch, uint64_t round)
{
    const struct web *web = context;

    events_news(web->events, news, epoch, round);
}

static struct sessions *open_sessions(struct event_base *base, const struct observer_options *parts)
{
    if (!parts->is_replica) return NULL;
    const struct digest chain = namespace_chain_id(&parts->network->first.committee.digest,
                                                   lineage_namespace(parts->network->lineage));
    return sessions_open(base, parts->archive, &chain);
}

static void open_gateway(struct web *web, struct event_base *base)
{
    const struct descriptors descriptors = descriptors_share();
    struct subscribers_options options = {
        .base = base,
        .sequencers = watch_sequencers(observer_watch(web->observer)),
        .record = &web->record,
        .feed = RELAY_FEED,
        .streams_max = UINT32_MAX, /* the server's limit applies */
        .pages_max = descriptors.pages,
        .descriptor_min = descriptors.lowest};

    web->sequencers = options.sequencers;
    web->gateway = gateway_open(base, web->sequencers, &web->record, web->sessions);
    web->subscribers = subscribers_open(&options);
    options.feed = RELAY_FEED "?rows=true";
    options.streams_max = ROW_STREAMS_MAX;
    web->row_subscribers = subscribers_open(&options);
}

static json_t *describe(const struct web *web, bool is_wrapped)
{
    json_t *description = openapi_make(routes, sizeof routes / sizeof routes[0], is_wrapped);

    if (web->sessions != NULL) openapi_add_to_all(description, "seen");
    return description;
}

enum status web_open(struct web **ret,
                     struct event_base *base,
                     const struct address *address,
                     struct observer *observer,
                     const struct server_access *access,
                     struct web_options web_options,
                     struct error_line *error)
{
    struct web *web = calloc(1, sizeof *web);
    const size_t count = sizeof routes / sizeof routes[0];
    const struct descriptors descriptors = descriptors_share();
    const struct http_server_options options = {
        .routes = web->routes,
        .routes_count = count,
        .common_query = "seen history",
        .context = web,
        .base = base,
        .connections_max = descriptors.clients,
        .descriptor_min = descriptors.lowest,
        .cors = true,
        .any_host = web_options.any_host,
        .tls = access->tls,
        .guard = access->guard,
        .right_of = right_of,
        .intercept = begin_request,
        .has_octez_errors = served_is_node_path,
    };

    CHECK(web != NULL && count <= OPENAPI_ROUTES_MAX);
    web->options = web_options;
    web->observer = observer;
    web->early = waiters_new(base, web);
    web->sessions = open_sessions(base, observer_parts(observer));
    open_gateway(web, base);
    web->archive = observer_parts(observer)->archive;
    web->events = events_open(&(struct events_options){.base = base,
                                                       .preblock = web_preblock_event,
                                                       .learn = web_learn,
                                                       .state_has_id = web->sessions != NULL,
                                                       .context = web});
    events_tip(web->events, archive_last(web->archive));
    web->graph = graph_open(
        base, &(struct graph_options){.committee = &observer_parts(observer)->network->newest,
                                      .watch = observer_watch(observer),

                                      .on_news = on_news,
                                      .context = web});
    observer_tell(observer, &(struct observer_listener){on_preblock, on_second, web});
    for (size_t i = 0; i < count; i++)
        web->routes[i] = routes[i].http;
    web->openapi = describe(web, false);
    web->wrapped_openapi = describe(web, true);
    const enum status status = http_server_open(&web->server, address, &options, error);
    if (status != OK) {
        web_close(web);
        return status;
    }
    *ret = web;
    return OK;
}

void web_close(struct web *web)
{
    if (web == NULL) return;
    observer_tell(web->observer, &(struct observer_listener){NULL, NULL, NULL});
    web_events_close(web);
    graph_close(web->graph);
    events_close(web->events);
    subscribers_close(web->subscribers);
    subscribers_close(web->row_subscribers);
    gateway_close(web->gateway);
    sessions_close(web->sessions);
    http_server_close(web->server);
    json_decref(web->openapi);
    json_decref(web->wrapped_openapi);
    free(web);
}

uint16_t web_port(const struct web *web)
{
    return http_server_port(web->server);
}
