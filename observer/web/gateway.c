#include "observer/web/gateway.h"

#include <arpa/inet.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "common/dev_clock.h"
#include "common/http/forwarded.h"
#include "common/json_parse.h"
#include "common/log.h"
#include "common/served/served.h"
#include "common/wallet/wallet.h"
#include "observer/web/session.h"

/* A sequencer that states no limit allows 128 connections from one address, and the observer's polls need some. */
#define PLACES_UNSTATED 120u

/* Of a stated limit, for the same polls. */
#define POLL_PLACES 8u

/* Places that requests which wait or stream cannot have: a quarter, up to so many. */
#define SHORT_PLACES_MAX 512u

/* A sequencer allows 96 from one address. Each needs six descriptors. */
#define STREAMS_MAX 90u

/* The descriptors of gRPC's clients (consensus/api/accept.h), and those for files, streams and members. */
#define GRPC_DESCRIPTORS_MAX  4096u
#define OTHER_DESCRIPTORS_MAX 1024u

/* The sequencer's default and greatest `timeout_ms`. The default also bounds any other request's time in the queue. */
#define TIMEOUT_MS_DEFAULT 10000u
#define TIMEOUT_MS_MAX     20000u

#define BUSY_TEXT          "too many requests are waiting for the sequencer"

#define PREBLOCK_HEADER    "DSN-Preblock"

#define FOREIGN_TEXT       "the observer's sequencer belongs to another network or namespace"

#define CONNECT_MS_MAX     3000u

/* Longer than any wait of the sequencer, so that its own error comes first. */
#define ANSWER_S_MAX       60u
#define ANSWER_BYTES_MAX   (16u * 1024u * 1024u)
#define LIST_BYTES_MAX     (1024u * 1024u)
#define EVENT_ID_BYTES_MAX 128u
#define RETRY_MS           1000u

/* A stream ends after this time without bytes from the sequencer, which sends `head` events while it has no others, or
 * without a read by the client. */
#define SILENCE_S_MAX 60u

TAILQ_HEAD(forwards, forward); /* oldest first */

struct forward {
    TAILQ_ENTRY(forward) link;
    struct forwards *list;
    struct gateway *gateway;
    struct gateway_options options;
    struct http_request *request; /* NULL: answered */
    struct http_call *call;       /* NULL: ended */
    struct sse_stream *stream;    /* NULL: not begun */
    char *client;                 /* its IP address */
    struct event *deadline;       /* of the queue, then of the answer */
    uint64_t queued_us;           /* 0: it went at once */
    uint32_t age_s;               /* of a stream: since the sequencer last sent something */
    char preblock[HTTP_HEADER_BYTES_MAX + 1]; /* the answer's header; "": none */
};

struct gateway {
    struct event_base *base;
    const struct observer *observer;
    const struct sessions *sessions;
    struct http_group *calls;
    struct forwards requests, streams;       /* that are forwarded */
    struct forwards short_queue, long_queue; /* that are not yet */
    struct event *freed;                     /* a place */
    uint32_t count;                          /* of all */
    uint32_t forwarded;
    uint32_t forwarded_max;
    uint64_t failures;
    struct log_change failing_logged;
    char chain[2 * HTTP_CHAIN_BYTES + 1];
};

static bool is_queued(const struct forward *forward)
{
    return forward->list == &forward->gateway->short_queue ||
           forward->list == &forward->gateway->long_queue;
}

static void report_end(struct gateway_options *options,
                       enum submitted result,
                       uint64_t preblock,
                       const char *text)
{
    if (options->on_end != NULL) options->on_end(options->end_context, result, preblock, text);
    options->on_end = NULL;
}

static void forward_free(struct forward *forward)
{
    struct gateway *gateway = forward->gateway;

    report_end(&forward->options, SUBMITTED_DOWN, 0, "");
    TAILQ_REMOVE(forward->list, forward, link);
    gateway->count--;
    gateway->forwarded -= !is_queued(forward);
    if (gateway->count > gateway->forwarded) event_active(gateway->freed, EV_TIMEOUT, 0);
    event_free(forward->deadline);
    http_call_cancel(forward->call);
    sse_close(forward->stream);
    free(forward->client);
    free(forward);
}

/* ---- answers --------------------------------------------------------------------------------- */

/* `reason` can name the sequencer's address, so only the log gets it. */
static void fail(struct forward *forward, bool is_untaken, const char *text, const char *reason)
{
    const struct gateway_options *options = &forward->options;

    forward->gateway->failures++;
    if (log_changed(&forward->gateway->failing_logged, true))
        log_warn("observer: cannot forward to --sequencer-url: %s", reason);
    if (is_untaken && options->fall_back != NULL)
        options->fall_back(options->context, forward->request);
    else if (!is_untaken && options->on_end != NULL)
        report_end(&forward->options, SUBMITTED_UNCERTAIN, 0, text);
    else if (!is_untaken && options->is_submission)
        submission_fail(forward->request, SUBMITTED_UNCERTAIN, text);
    else
        http_fail(forward->request, 503, "sequencer_down", "%s", text);
}

static bool pass_value(struct http_request *request, struct bytes body)
{
    char *text = strndup(body.len > 0 ? (const char *)body.data : "", body.len);

    CHECK(text != NULL);
    const bool is_hex = strspn(text, "0123456789abcdef\n") == body.len;
    if (is_hex) http_reply_value(request, text);
    free(text);
    return is_hex;
}

/* The pre-block that an answer reflects; 0: it names none. */
static uint64_t preblock_of(const struct forward *forward, const struct http_response *response)
{
    if (forward->preblock[0] != '\0') return strtoull(forward->preblock, NULL, 10);
    json_t *json = json_parse(NULL, response->body, JSON_DENSE);
    const json_int_t index = json_integer_value(json_object_get(json, "preblock"));
    json_decref(json);
    return index > 0 ? (uint64_t)index : 0;
}

static void name_preblock(const struct forward *forward, const struct http_response *response)
{
    if (forward->preblock[0] != '\0')
        http_set_header(forward->request, PREBLOCK_HEADER, forward->preblock);
    if (forward->gateway->sessions != NULL && response->code == 200)
        sessions_stamp(forward->gateway->sessions, forward->request,
                       preblock_of(forward, response));
}

static bool pass_octez(struct http_request *request, const struct http_response *response)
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

/* False if the body does not have the route's form. */
static bool pass_on(const struct forward *forward, const struct http_response *response)
{
    const struct gateway_options *options = &forward->options;
    const struct bytes body = response->body;

    name_preblock(forward, response);
    if (options->is_octez) return pass_octez(forward->request, response);
    if (options->is_value && response->code == 200) return pass_value(forward->request, body);
    if (body.len == 0 || (body.data[0] != '{' && body.data[0] != '[')) return false;
    if (response->code != 429 && (response->code != 200 || options->amend == NULL)) {
        char *text = strndup((const char *)body.data, body.len);
        CHECK(text != NULL);
        http_reply(forward->request, response->code, "application/json", text);
        free(text);
        return true;
    }
    json_t *json = json_parse(NULL, body, JSON_DENSE);
    if (json == NULL) return false;
    if (response->code == 200) {
        options->amend(options->context, json);
        http_reply_json(forward->request, 200, json);
        return true;
    }
    const char *message = json_string_value(json_object_get(json, "message"));
    const json_int_t retry_ms = json_integer_value(json_object_get(json, "retry_after_ms"));
    http_fail_busy(forward->request, message != NULL ? message : "the sequencer is busy",
                   retry_ms > 0 && retry_ms <= UINT32_MAX ? (uint32_t)retry_ms : RETRY_MS);
    json_decref(json);
    return true;
}

static void answer(struct forward *forward, const struct http_response *response)
{
    if (response->code == 0)
        fail(forward, response->is_unsent,
             response->is_unsent ? "the observer cannot reach its sequencer"
                                 : "the observer got no answer from its sequencer",
             response->failure);
    else if (response->code == 401 || response->code == 403)
        fail(forward, true, "the sequencer refuses the observer; the observer's log says why",
             "status 401 or 403: --sequencer-token-file needs the rights read and submit, and a "
             "sequencer on loopback needs a loopback URL");
    else if (response->code == 421)
        fail(forward, true, FOREIGN_TEXT, "it belongs to another network or namespace");
    else if (response->code == 404 && forward->options.fall_back != NULL)
        forward->options.fall_back(forward->options.context, forward->request);
    else if (!pass_on(forward, response))
        fail(forward, false, "the observer cannot read its sequencer's answer",
             "the answer is malformed; is this URL a sequencer?");
    else if (log_changed(&forward->gateway->failing_logged, false))
        log_info("observer: the sequencer answers");
    if (response->code == 200 && forward->options.on_end != NULL)
        report_end(&forward->options, SUBMITTED_OK, preblock_of(forward, response), "");
}

/* The observer does not know which rollup its clients want, so they get the sequencer's word to check. */
static void on_header(void *context, const char *name, const char *value)
{
    struct forward *forward = context;
    uint8_t address[BASE58_TEXT_MAX];

    if (strcasecmp(name, PREBLOCK_HEADER) == 0 && value[strspn(value, "0123456789")] == '\0')
        (void)snprintf(forward->preblock, sizeof forward->preblock, "%s", value);
    else if (strcasecmp(name, HTTP_ROLLUP_HEADER) == 0 && forward->request != NULL &&
             base58_decode(address, BASE58_ROLLUP, value) == OK)
        http_set_header(forward->request, HTTP_ROLLUP_HEADER, value);
    else if (strcasecmp(name, HTTP_HISTORY_HEADER) == 0 && forward->request != NULL &&
             value[strspn(value, "0123456789abcdef.")] == '\0')
        http_set_header(forward->request, HTTP_HISTORY_HEADER, value);
    else if (strcasecmp(name, DEV_HTTP_HEADER) == 0 && forward->request != NULL)
        http_set_unexposed_header(forward->request, DEV_HTTP_HEADER, "1");
}

static void stream_list(struct forward *forward);

static void on_done(void *context, const struct http_response *response)
{
    struct forward *forward = context;

    forward->call = NULL;
    /* The sequencer names a pre-block only with status 200, so such a failure is one of the body. */
    if (forward->options.is_list && !forward->options.is_stream && response->code == 0 &&
        forward->preblock[0] != '\0') {
        stream_list(forward);
        return;
    }
    if (forward->request != NULL) answer(forward, response);
    if (forward->stream == NULL || sse_is_idle(forward->stream)) forward_free(forward);
}

/* ---- streams --------------------------------------------------------------------------------- */

static void on_drained(void *context)
{
    struct forward *forward = context;

    if (forward->call != NULL)
        http_call_pause(forward->call, false);
    else
        forward_free(forward);
}

static void on_stream_end(void *forward)
{
    forward_free(forward);
}

static void on_open(void *context)
{
    struct forward *forward = context;
    const struct sse_options options = {.base = forward->gateway->base,
                                        .stall_ms = SILENCE_S_MAX * 1000,
                                        .on_ready = on_drained,
                                        .on_end = on_stream_end,
                                        .context = forward};

    if (forward->options.is_list) {
        name_preblock(forward, &(struct http_response){.code = 200});
        forward->stream = sse_open_json(forward->request, &options, SSE_JSON_BYTES_PER_S_MIN);
    } else {
        forward->stream = sse_open(forward->request, &options);
    }
    forward->request = NULL;
    event_del(forward->deadline);
    if (forward->stream == NULL) forward_free(forward);
}

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct forward *forward = context;

    if (forward->stream == NULL) return;
    forward->age_s = 0;
    sse_add(forward->stream, data, len);
    sse_flush(forward->stream);
    http_call_pause(forward->call, !sse_is_idle(forward->stream));
}

/* ---- requests -------------------------------------------------------------------------------- */

/* The time for which the request waits. False if its `timeout_ms` is one that the sequencer refuses. */
static bool read_timeout(uint64_t *ret_ms, const struct forward *forward)
{
    const char *text = http_query(forward->request, "timeout_ms");

    *ret_ms = TIMEOUT_MS_DEFAULT;
    return text == NULL ||
           (text_read_decimal(ret_ms, text_view(text), 0) && *ret_ms <= TIMEOUT_MS_MAX);
}

/* The caller frees it. Of two parameters `after`, the sequencer reads the first. The time in the queue counts as waiting. */
static char *target_of(const struct forward *forward)
{
    char after[40] = "", timeout[40] = "", *target;
    uint64_t timeout_ms;

    if (forward->options.after > 0)
        (void)snprintf(after, sizeof after, "&after=%llu",
                       (unsigned long long)forward->options.after);
    if (forward->queued_us > 0 && forward->options.waits && read_timeout(&timeout_ms, forward))
        (void)snprintf(timeout, sizeof timeout, "&timeout_ms=%llu",
                       (unsigned long long)u64_minus(timeout_ms,
                                                     (clock_now_us() - forward->queued_us) / 1000));
    char *given = http_target(forward->request, timeout[0] != '\0' ? "timeout_ms" : NULL);
    const int path_len = (int)strcspn(given, "?");
    if (given[path_len] == '?') given[path_len] = '&';
    CHECK(asprintf(&target, "%.*s%s%s%s", path_len, given, after, timeout, given + path_len) > 0);
    if (target[path_len] == '&') target[path_len] = '?';
    free(given);
    return target;
}

static void enter(struct forward *forward, struct forwards *list, uint64_t deadline_ms)
{
    if (forward->list != NULL) TAILQ_REMOVE(forward->list, forward, link);
    forward->list = list;
    TAILQ_INSERT_TAIL(list, forward, link);
    event_add(forward->deadline, &(struct timeval){(time_t)(deadline_ms / 1000),
                                                   (suseconds_t)(deadline_ms % 1000 * 1000)});
}

static void on_deadline(evutil_socket_t fd, short what, void *context)
{
    struct forward *forward = context;

    (void)fd;
    (void)what;
    if (is_queued(forward))
        http_fail_busy(forward->request, BUSY_TEXT, RETRY_MS);
    else
        answer(forward, &(struct http_response){.failure = "no reply in time"});
    forward_free(forward);
}

/* A remote sender must not pass for a local one at the sequencer, even behind a proxy that is not a trusted one. */
static void name_client(char *ret, size_t capacity, const struct forward *forward)
{
    struct sockaddr_in6 sender;
    char text[INET6_ADDRSTRLEN];
    const bool is_remote = forward->options.is_submission &&
                           forwarded_find_origin(&sender, forward->request) == FORWARDED_REMOTE;
    const char *client = forward->client;

    if (is_remote)
        client = forwarded_is_loopback(&sender.sin6_addr)
                     ? "unknown"
                     : inet_ntop(AF_INET6, &sender.sin6_addr, text, sizeof text);
    (void)snprintf(ret, capacity, "X-Forwarded-For: %s", client);
}

static void start(struct forward *forward)
{
    struct gateway *gateway = forward->gateway;
    const struct observer_options *parts = observer_parts(gateway->observer);
    const struct http_request *request = forward->request;
    const bool is_stream = forward->options.is_stream;
    const bool is_list = forward->options.is_list, has_events = is_stream && !is_list;
    const char *event_id = http_header(request, "Last-Event-ID");
    char *target = target_of(forward);
    char forwarded[100], chain[100], resumed[EVENT_ID_BYTES_MAX + 20];

    name_client(forwarded, sizeof forwarded, forward);
    (void)snprintf(chain, sizeof chain, HTTP_CHAIN_HEADER ": %s", forward->gateway->chain);
    (void)snprintf(resumed, sizeof resumed, "Last-Event-ID: %s", event_id != NULL ? event_id : "");
    const char *const headers[] = {forwarded, chain,
                                   has_events ? "Accept: text/event-stream" : NULL,
                                   event_id != NULL ? resumed : NULL, NULL};
    const struct http_call_options call = {
        .group = is_stream ? NULL : gateway->calls,
        .url = *parts->sequencer,
        .tls = parts->to_sequencer.tls,
        .token = parts->to_sequencer.token,
        .method = request->method,
        .path = target,
        .body = request->body,
        .is_binary = true,
        .headers = headers,
        .connect_timeout_ms = CONNECT_MS_MAX,
        .response_bytes_max = is_list ? LIST_BYTES_MAX : ANSWER_BYTES_MAX,
        .on_header = on_header,
        .on_chunk = is_stream ? on_chunk : NULL,
        .on_open = is_stream ? on_open : NULL,
        .on_done = on_done,
        .context = forward,
    };
    enter(forward, is_stream ? &gateway->streams : &gateway->requests, ANSWER_S_MAX * 1000);
    gateway->forwarded++;
    forward->call = http_call_start(gateway->base, &call);
    free(target);
}

static bool is_event_id(const char *text)
{
    for (size_t i = 0; text != NULL && text[i] != '\0'; i++)
        if (i == EVENT_ID_BYTES_MAX || text[i] <= ' ' || text[i] > '~') return false;
    return true;
}

/* Of the forwarded requests, as the descriptors and the sequencer allow. */
static uint32_t places(const struct gateway *gateway, bool is_long)
{
    const uint64_t stated = watch_rollup(observer_watch(gateway->observer))->waiting_max;
    const uint64_t all = u64_min(gateway->forwarded_max,
                                 stated > POLL_PLACES ? stated - POLL_PLACES : PLACES_UNSTATED);

    return (uint32_t)(is_long ? all - u64_min(all / 4, SHORT_PLACES_MAX) : all);
}

static void on_freed(evutil_socket_t fd, short what, void *context)
{
    struct gateway *gateway = context;

    (void)fd;
    (void)what;
    while (!TAILQ_EMPTY(&gateway->short_queue) && gateway->forwarded < places(gateway, false))
        start(TAILQ_FIRST(&gateway->short_queue));
    while (!TAILQ_EMPTY(&gateway->long_queue) && gateway->forwarded < places(gateway, true))
        start(TAILQ_FIRST(&gateway->long_queue));
}

/* A stream does not queue. */
static bool has_stream_place(const struct gateway *gateway, const struct http_request *request)
{
    const uint64_t most = u64_min(STREAMS_MAX, gateway->forwarded_max / 4 * 3);
    char *client = http_client(request);
    uint32_t all = 0, own = 0;

    for (const struct forward *stream = TAILQ_FIRST(&gateway->streams); stream != NULL;
         stream = TAILQ_NEXT(stream, link)) {
        all++;
        own += strcmp(stream->client, client) == 0;
    }
    free(client);
    return gateway->forwarded < places(gateway, true) && all < most &&
           (request->is_local || own < most / 2);
}

static void stream_list(struct forward *forward)
{
    if (!has_stream_place(forward->gateway, forward->request)) {
        http_fail_busy(forward->request, BUSY_TEXT, RETRY_MS);
        forward_free(forward);
        return;
    }
    forward->options.is_stream = true;
    forward->preblock[0] = '\0';
    forward->gateway->forwarded--; /* it keeps its place */
    start(forward);
}

/* A client of another machine may have half of the places, so that it cannot make others queue. */
static bool has_place(const struct gateway *gateway,
                      const struct http_request *request,
                      const struct gateway_options *options)
{
    const bool is_long = options->is_stream || options->waits;
    const bool is_brief =
        !is_long && !options->is_submission && gateway->forwarded < places(gateway, false);

    return (is_brief || http_may_wait(request)) &&
           (request->is_local || http_client_requests(request) <= places(gateway, is_long) / 2) &&
           (!options->is_stream || has_stream_place(gateway, request));
}

/* True with the reply made. */
static bool refuse(const struct gateway *gateway,
                   struct http_request *request,
                   const struct gateway_options *options)
{
    const struct watch_sequencer *sequencer = watch_sequencer(observer_watch(gateway->observer));

    if (observer_parts(gateway->observer)->sequencer == NULL)
        http_fail(request, 501, "no_sequencer",
                  "this observer serves no rollup: it runs without --sequencer-url");
    else if (sequencer->is_foreign)
        http_fail(request, 503, "sequencer_down", FOREIGN_TEXT);
    else if (!is_event_id(http_header(request, "Last-Event-ID")))
        http_fail(request, 400, "bad_request", "Last-Event-ID: expected the id of an event");
    else if (!has_place(gateway, request, options))
        http_fail_busy(request, BUSY_TEXT, RETRY_MS);
    else
        return false;
    return true;
}

void gateway_forward(struct gateway *gateway,
                     struct http_request *request,
                     struct gateway_options options)
{
    if (refuse(gateway, request, &options)) {
        report_end(&options, SUBMITTED_DOWN, 0, "");
        return;
    }
    struct forward *forward = calloc(1, sizeof *forward);
    CHECK(forward != NULL);
    *forward = (struct forward){.gateway = gateway, .options = options, .request = request};
    forward->client = http_client(request);
    forward->deadline = evtimer_new(gateway->base, on_deadline, forward);
    CHECK(forward->deadline != NULL);
    gateway->count++;
    struct forwards *queue = options.waits ? &gateway->long_queue : &gateway->short_queue;
    uint64_t timeout_ms;
    if (options.is_stream ||
        (TAILQ_EMPTY(queue) && gateway->forwarded < places(gateway, options.waits))) {
        start(forward);
        return;
    }
    forward->queued_us = clock_now_us();
    enter(forward, queue,
          options.waits && read_timeout(&timeout_ms, forward) ? timeout_ms : TIMEOUT_MS_DEFAULT);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Clients get five sixths of the spare ones, because a request can queue but a client that is refused cannot. */
struct gateway_descriptors gateway_descriptors(void)
{
    const uint32_t all = waiting_raise_descriptors();
    const uint32_t lowest = (uint32_t)u64_min(all / 2, GRPC_DESCRIPTORS_MAX);
    const uint32_t spare = all - lowest - (uint32_t)u64_min(all / 8, OTHER_DESCRIPTORS_MAX);
    const uint32_t clients = (uint32_t)u64_min(spare / 6 * 5, WAITING_CONNECTIONS_MAX);

    return (struct gateway_descriptors){(int)lowest, clients, spare - clients};
}

struct gateway *gateway_open(struct event_base *base,
                             const struct observer *observer,
                             const struct sessions *sessions)
{
    struct gateway *gateway = calloc(1, sizeof *gateway);
    const struct gateway_descriptors descriptors = gateway_descriptors();

    CHECK(gateway != NULL);
    const struct lineage *lineage = observer_parts(observer)->network->lineage;
    const struct digest chain =
        namespace_chain_id(&lineage_first(lineage)->digest, lineage_namespace(lineage));
    hex_encode(gateway->chain, chain.bytes, HTTP_CHAIN_BYTES);
    gateway->base = base;
    gateway->observer = observer;
    gateway->sessions = sessions;
    gateway->forwarded_max = descriptors.forwarded;
    gateway->calls = http_group_new(base, descriptors.lowest);
    gateway->freed = event_new(base, -1, 0, on_freed, gateway);
    CHECK(gateway->freed != NULL);
    TAILQ_INIT(&gateway->requests);
    TAILQ_INIT(&gateway->streams);
    TAILQ_INIT(&gateway->short_queue);
    TAILQ_INIT(&gateway->long_queue);
    return gateway;
}

static void close_all(struct forwards *list)
{
    for (struct forward *forward = TAILQ_FIRST(list), *next; forward != NULL; forward = next) {
        next = TAILQ_NEXT(forward, link);
        if (forward->request != NULL && forward->options.is_submission && !is_queued(forward))
            submission_fail(forward->request, SUBMITTED_UNCERTAIN, "the observer is stopping");
        else if (forward->request != NULL)
            http_fail(forward->request, 503, "unavailable", "the observer is stopping");
        forward_free(forward);
    }
}

void gateway_close(struct gateway *gateway)
{
    if (gateway == NULL) return;
    close_all(&gateway->short_queue);
    close_all(&gateway->long_queue);
    close_all(&gateway->requests);
    close_all(&gateway->streams);
    http_group_free(gateway->calls);
    event_free(gateway->freed);
    free(gateway);
}

void gateway_second(struct gateway *gateway)
{
    on_freed(-1, 0, gateway); /* the sequencer may allow more now */
    for (struct forward *forward = TAILQ_FIRST(&gateway->streams), *next; forward != NULL;
         forward = next) {
        next = TAILQ_NEXT(forward, link);
        if (forward->stream == NULL) continue;
        if (sse_is_idle(forward->stream) && ++forward->age_s > SILENCE_S_MAX)
            forward_free(forward);
        else
            sse_probe(forward->stream);
    }
}

const char *gateway_chain(const struct gateway *gateway)
{
    return gateway->chain;
}

uint32_t gateway_pending(const struct gateway *gateway)
{
    return gateway->count;
}

uint64_t gateway_failures(const struct gateway *gateway)
{
    return gateway->failures;
}
