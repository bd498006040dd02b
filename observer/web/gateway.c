#include "observer/web/gateway.h"

#include <arpa/inet.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "common/http/forwarded.h"
#include "common/json_parse.h"
#include "common/wallet/wallet.h"
#include "observer/web/descriptors.h"
#include "observer/web/pins.h"
#include "observer/web/session.h"

/* A sequencer that states no limit allows 128 connections from one address, and the observer's polls need some. */
#define PLACES_UNSTATED 120u

/* Of a stated limit, for the same polls. */
#define POLL_PLACES 8u

/* Places that requests which wait or stream cannot have: a quarter, up to so many. */
#define SHORT_PLACES_MAX 512u

/* Of long lists. Each needs four descriptors. */
#define STREAMS_MAX 90u

/* The sequencer's default and greatest `timeout_ms`. The default also bounds any other request's time in the queue. */
#define TIMEOUT_MS_DEFAULT 10000u
#define TIMEOUT_MS_MAX     20000u

#define PREBLOCK_HEADER    "DSN-Preblock"

/* Longer than any wait of the sequencer, so that its own error comes first. */
#define ANSWER_S_MAX   60u
#define LIST_BYTES_MAX (1024u * 1024u)

/* A long list ends after this time without bytes from the sequencer, or without a read by the client. */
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
    uint64_t begun_us;
    bool is_late;             /* it has waited in the queue, or at another sequencer */
    bool is_stream;           /* a long list */
    uint32_t at;              /* its sequencer */
    struct answers_kept kept; /* of the earlier ones */
    bool was_lost;            /* by one of them, which may have ordered it */
    bool is_pinned;           /* to the one that knows an earlier copy */
    struct digest hash;       /* of such a submission's body */
    uint32_t age_s;           /* of a stream: since the sequencer last sent something */
    char preblock[HTTP_HEADER_BYTES_MAX + 1]; /* the answer's header; "": none */
};

struct gateway {
    struct event_base *base;
    struct sequencers *sequencers;
    struct answers_record *record;
    struct pins *pins;
    const struct sessions *sessions;
    struct http_group *calls;
    struct forwards requests, streams;       /* that are forwarded */
    struct forwards short_queue, long_queue; /* that are not yet */
    struct event *freed;                     /* a place */
    uint32_t count;                          /* of all */
    uint32_t forwarded;
    uint32_t forwarded_max;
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
    free(forward->kept.body);
    free(forward->client);
    free(forward);
}

/* ---- answers --------------------------------------------------------------------------------- */

/* With one sequencer, every resend reaches the one that knows it. */
static bool is_tracked(const struct forward *forward)
{
    return forward->options.is_submission && !forward->options.runs_once &&
           sequencers_count(forward->gateway->sequencers) > 1;
}

static void end_uncertain(struct forward *forward, const char *text)
{
    if (forward->options.on_end != NULL) {
        report_end(&forward->options, SUBMITTED_UNCERTAIN, 0, text);
        return;
    }
    if (is_tracked(forward)) pins_add(forward->gateway->pins, &forward->hash, forward->at);
    submission_fail(forward->request, SUBMITTED_UNCERTAIN, text);
}

static void fail(struct forward *forward, bool is_untaken, struct answers_failure failure)
{
    const struct gateway_options *options = &forward->options;

    answers_note_failure(forward->gateway->record, failure);
    if (is_untaken && forward->is_pinned)
        submission_fail(forward->request, SUBMITTED_UNCERTAIN,
                        "an earlier copy is at a sequencer that does not answer");
    else if (is_untaken && options->fall_back != NULL)
        options->fall_back(options->context, forward->request);
    else if (!is_untaken && options->is_submission)
        end_uncertain(forward, failure.text);
    else
        http_fail(forward->request, 503, "sequencer_down", "%s", failure.text);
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
    const struct gateway *gateway = forward->gateway;
    const struct gateway_options *options = &forward->options;
    const bool sets_floor =
        sequencers_count(gateway->sequencers) > 1 &&
        (options->is_submission || options->reads_state || options->finds_outcome);

    if (forward->preblock[0] != '\0')
        http_set_header(forward->request, PREBLOCK_HEADER, forward->preblock);
    if (response->code != 200 || (gateway->sessions == NULL && !sets_floor)) return;
    const uint64_t index = preblock_of(forward, response);
    sessions_stamp(gateway->sessions, forward->request, index);
    if (sets_floor) sequencers_note_shown(gateway->sequencers, forward->at, index);
}

/* False if the body does not have the route's form. */
static bool pass_on(const struct forward *forward, const struct http_response *response)
{
    const struct gateway_options *options = &forward->options;
    const struct bytes body = response->body;

    name_preblock(forward, response);
    if (options->is_octez) return answers_pass_octez(forward->request, response);
    if (options->is_value && response->code == 200)
        return answers_pass_value(forward->request, body);
    if (response->code != 200 || options->amend == NULL)
        return answers_pass_json(forward->request, response);
    json_t *json = json_parse(NULL, body, JSON_DENSE);
    if (json == NULL) return false;
    options->amend(options->context, json);
    http_reply_json(forward->request, 200, json);
    return true;
}

static void answer(struct forward *forward, const struct http_response *response)
{
    const struct gateway *gateway = forward->gateway;
    const struct gateway_options *options = &forward->options;
    const struct answers_failure failure = answers_failure_of(response);

    if (is_tracked(forward) && response->code == 200)
        pins_remove(gateway->pins, &forward->hash);
    else if (is_tracked(forward) && response->code == 504 && !options->ends_uncertain)
        pins_add(gateway->pins, &forward->hash, forward->at);
    /* A refusal would tell the client that nothing was ordered. */
    if (forward->was_lost && response->code != 200)
        end_uncertain(forward, "the observer got no answer from its sequencer");
    else if (failure.text != NULL)
        fail(forward, response->code != 0 || response->is_unsent, failure);
    else if (response->code == 504 && options->ends_uncertain)
        end_uncertain(forward, "the sequencer does not know yet whether it is ordered");
    else if (response->code == 404 && options->fall_back != NULL)
        options->fall_back(options->context, forward->request);
    else if (!pass_on(forward, response))
        fail(forward, false, ANSWERS_MALFORMED);
    else
        answers_note_success(gateway->record);
    if (response->code == 200 && options->on_end != NULL)
        report_end(&forward->options, SUBMITTED_OK, preblock_of(forward, response), "");
}

static void on_header(void *context, const char *name, const char *value)
{
    struct forward *forward = context;

    if (strcasecmp(name, PREBLOCK_HEADER) == 0 && value[strspn(value, "0123456789")] == '\0')
        (void)snprintf(forward->preblock, sizeof forward->preblock, "%s", value);
    else if (forward->request != NULL)
        answers_pass_header(forward->request, name, value);
}

/* ---- failover -------------------------------------------------------------------------------- */

static bool wants_another(struct forward *forward, const struct http_response *response)
{
    struct sequencers *sequencers = forward->gateway->sequencers;
    const struct gateway_options *options = &forward->options;

    if (sequencers_note_response(sequencers, forward->at, response)) return true;
    if (options->finds_outcome && response->code == 404) {
        const uint32_t next =
            sequencers_choose(sequencers, &(struct sequencers_need){.tried = options->need.tried,
                                                                    .needs_history = true});

        if (next == SEQUENCER_NONE || !sequencers_has_more(sequencers, next, forward->at))
            return false;
        return forward->options.need.needs_history = true;
    }
    if (!answers_is_poor(response)) return false;
    /* A sequencer's own 503 says that nothing was submitted. A proxy's does not. */
    if (!options->is_submission || (response->code == 503 && answers_is_json(response)))
        return true;
    forward->was_lost |= options->runs_once && sequencers_count(sequencers) > 1;
    return options->runs_once;
}

static void start(struct forward *forward);
static void stream_list(struct forward *forward);

/* The request's call has ended, or is cancelled. */
static void take_response(struct forward *forward, const struct http_response *response)
{
    struct gateway *gateway = forward->gateway;
    const bool is_poor = wants_another(forward, response);

    if (is_poor && answers_may_improve(&forward->kept, response, gateway->sequencers,
                                       &forward->options.need)) {
        forward->is_late = true;
        gateway->forwarded--; /* it keeps its place */
        start(forward);
        return;
    }
    answer(forward, is_poor ? answers_best(&forward->kept, response) : response);
    forward_free(forward);
}

static void on_done(void *context, const struct http_response *response)
{
    struct forward *forward = context;

    forward->call = NULL;
    /* The sequencer names a pre-block only with status 200, so such a failure is one of the body. */
    if (forward->options.is_list && !forward->is_stream && response->code == 0 &&
        forward->preblock[0] != '\0')
        stream_list(forward);
    else if (forward->request != NULL)
        take_response(forward, response);
    else if (sse_is_idle(forward->stream))
        forward_free(forward);
}

static void give_up_call(struct forward *forward)
{
    http_call_cancel(forward->call);
    forward->call = NULL;
    take_response(forward, &(struct http_response){.failure = "no reply in time"});
}

/* ---- long lists ------------------------------------------------------------------------------ */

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

    name_preblock(forward, &(struct http_response){.code = 200});
    forward->stream = sse_open_json(forward->request, &options, SSE_JSON_BYTES_PER_S_MIN);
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

/* 0: the query's own `after` stands, if it has one. */
static uint64_t after_of(const struct forward *forward)
{
    const struct gateway_options *options = &forward->options;

    if (!options->reads_state ||
        (options->after == 0 && http_query(forward->request, "after") != NULL))
        return options->after;
    return u64_max(options->after, sequencers_floor(forward->gateway->sequencers, forward->at));
}

/* The caller frees it. Of two parameters `after`, the sequencer reads the first. The time so far counts as waiting. */
static char *target_of(const struct forward *forward)
{
    char after[40] = "", timeout[40] = "", *target;
    const uint64_t index = after_of(forward);
    uint64_t timeout_ms;

    if (index > 0) (void)snprintf(after, sizeof after, "&after=%llu", (unsigned long long)index);
    if (forward->is_late && forward->options.waits && read_timeout(&timeout_ms, forward))
        (void)snprintf(
            timeout, sizeof timeout, "&timeout_ms=%llu",
            (unsigned long long)u64_minus(timeout_ms, (clock_now_us() - forward->begun_us) / 1000));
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
    if (!is_queued(forward)) {
        give_up_call(forward);
        return;
    }
    http_fail_busy(forward->request, ANSWERS_BUSY_TEXT, ANSWERS_RETRY_MS);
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

static void call(struct forward *forward)
{
    struct gateway *gateway = forward->gateway;
    const struct http_request *request = forward->request;
    char *target = target_of(forward);
    char forwarded[100];

    name_client(forwarded, sizeof forwarded, forward);
    const char *const headers[] = {forwarded, sequencers_chain_line(gateway->sequencers), NULL};
    struct http_call_options options = {
        .group = forward->is_stream ? NULL : gateway->calls,
        .method = request->method,
        .path = target,
        .body = request->body,
        .is_binary = true,
        .headers = headers,
        .connect_timeout_ms = ANSWERS_CONNECT_MS_MAX,
        .response_bytes_max = forward->options.is_list ? LIST_BYTES_MAX : ANSWERS_BYTES_MAX,
        .on_header = on_header,
        .on_chunk = forward->is_stream ? on_chunk : NULL,
        .on_open = forward->is_stream ? on_open : NULL,
        .on_done = on_done,
        .context = forward,
    };
    sequencers_address(gateway->sequencers, &options, forward->at);
    forward->preblock[0] = '\0';
    forward->call = http_call_start(gateway->base, &options);
    free(target);
}

static void find_pin(struct forward *forward)
{
    const char *ticket = http_query(forward->request, "ticket");

    crypto_hash(&forward->hash, &forward->request->body, 1);
    const uint32_t at = pins_find(forward->gateway->pins, &forward->hash);
    forward->is_pinned = at != SEQUENCER_NONE && (ticket == NULL || strcmp(ticket, "none") != 0);
    if (forward->is_pinned) forward->options.need.tried = ~(1U << at);
}

/* At the best sequencer that it has not tried. */
static void start(struct forward *forward)
{
    struct gateway *gateway = forward->gateway;
    struct sequencers_need *need = &forward->options.need;

    if (is_tracked(forward) && need->tried == 0) find_pin(forward);
    enter(forward, forward->is_stream ? &gateway->streams : &gateway->requests,
          ANSWER_S_MAX * 1000);
    gateway->forwarded++;
    forward->at = sequencers_choose(gateway->sequencers, need);
    if (forward->at == SEQUENCER_NONE) {
        answer(forward, &(struct http_response){.code = 421});
        forward_free(forward);
        return;
    }
    need->tried |= 1U << forward->at;
    call(forward);
}

/* Of the forwarded requests, as the descriptors and the sequencer allow. */
static uint32_t places(const struct gateway *gateway, bool is_long)
{
    const uint64_t stated = sequencers_rollup(gateway->sequencers)->waiting_max;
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

/* A long list does not queue. */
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
        http_fail_busy(forward->request, ANSWERS_BUSY_TEXT, ANSWERS_RETRY_MS);
        forward_free(forward);
        return;
    }
    forward->is_stream = true;
    forward->options.need.tried &= ~(1U << forward->at);
    forward->gateway->forwarded--; /* it keeps its place */
    start(forward);
}

/* A client of another machine may have half of the places, so that it cannot make others queue. */
static bool has_place(const struct gateway *gateway,
                      const struct http_request *request,
                      const struct gateway_options *options)
{
    const bool is_long = options->waits;
    const uint32_t own = http_client_requests(request) - http_client_streams(request);
    const bool is_brief =
        !is_long && !options->is_submission && gateway->forwarded < places(gateway, false);

    return (is_brief || http_may_wait(request)) &&
           (request->is_local || own <= places(gateway, is_long) / 2);
}

/* True with the reply made. */
static bool refuse(const struct gateway *gateway,
                   struct http_request *request,
                   const struct gateway_options *options)
{
    if (answers_refuse(gateway->sequencers, request)) return true;
    if (has_place(gateway, request, options)) return false;
    http_fail_busy(request, ANSWERS_BUSY_TEXT, ANSWERS_RETRY_MS);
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
    forward->begun_us = clock_now_us();
    if (TAILQ_EMPTY(queue) && gateway->forwarded < places(gateway, options.waits)) {
        start(forward);
        return;
    }
    forward->is_late = true;
    enter(forward, queue,
          options.waits && read_timeout(&timeout_ms, forward) ? timeout_ms : TIMEOUT_MS_DEFAULT);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct gateway *gateway_open(struct event_base *base,
                             struct sequencers *sequencers,
                             struct answers_record *record,
                             const struct sessions *sessions)
{
    struct gateway *gateway = calloc(1, sizeof *gateway);
    const struct descriptors descriptors = descriptors_share();

    CHECK(gateway != NULL);
    gateway->base = base;
    gateway->sequencers = sequencers;
    gateway->record = record;
    gateway->pins = pins_new();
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
    pins_free(gateway->pins);
    event_free(gateway->freed);
    free(gateway);
}

/* At a sequencer that lags, a wait would end with nothing. */
static bool should_move(const struct forward *forward)
{
    const struct sequencers *sequencers = forward->gateway->sequencers;
    const struct gateway_options *options = &forward->options;

    return sequencers_should_leave(sequencers, &options->need, forward->at) ||
           (options->waits && sequencers_have_better(sequencers, &options->need, forward->at));
}

/* One that moves goes to the end of its list, at a sequencer that answers. */
static void tend(struct forwards *list)
{
    for (struct forward *forward = TAILQ_FIRST(list), *next; forward != NULL; forward = next) {
        next = TAILQ_NEXT(forward, link);
        if (forward->stream != NULL) {
            if (sse_is_idle(forward->stream) && ++forward->age_s > SILENCE_S_MAX)
                forward_free(forward);
        } else if (should_move(forward)) {
            give_up_call(forward);
        }
    }
}

void gateway_second(struct gateway *gateway)
{
    on_freed(-1, 0, gateway); /* the sequencer may allow more now */
    if (sequencers_count(gateway->sequencers) > 1) tend(&gateway->requests);
    tend(&gateway->streams);
}

uint32_t gateway_pending(const struct gateway *gateway)
{
    return gateway->count;
}
