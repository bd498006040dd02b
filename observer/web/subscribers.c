#include "observer/web/subscribers.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/json_parse.h"
#include "observer/web/feed.h"

#define QUERY_BYTES_MAX 4096u

/* Until a client has shown that it reads. */
#define FIRST_PAGE_BYTES 8192u

/* Longer than a sequencer holds a request because it lags. */
#define PAGE_MS_MAX 15000u

/* A request leaves the queue with a refusal if it has waited so long, and no page at all has come in that time. */
#define OPENING_US_MAX 30000000u

/* For a sequencer to reach a cursor. It waits as long for a stream of its own. */
#define CURSOR_WAIT_US 2000000u
#define CURSOR_ASK_MS  100u

/* Between pages that do not reach the feed. The pause doubles. */
#define PAUSE_MS_MIN 50u
#define PAUSE_MS_MAX 5000u

enum stage {
    STAGE_BEHIND, /* it needs a page when its client has room, */
    STAGE_PAUSED, /* or when its timer ends */
    STAGE_QUEUED,
    STAGE_ASKING,
    STAGE_FED,
};

struct subscriber {
    struct audience_member member; /* first; in the audience while it has `sse` */
    struct turn turn;
    LIST_ENTRY(subscriber) link;
    LIST_ENTRY(subscriber) in_asking;
    struct subscribers *all;
    enum stage stage;
    struct http_request *request; /* until the first page, */
    struct sse_stream *sse;       /* and from then on */
    char *query;                  /* of its request, with the separator of a further parameter */
    char *client;                 /* the header that names it */
    uint32_t client_number;

    struct interest interest;
    struct outcome_cursor cursor;
    struct outcome_cursor checked; /* of the last page */
    char id[CURSOR_TEXT_MAX];      /* of a cursor with the same `seen`, */
    bool is_named;                 /* and if so, of this one */
    uint64_t gap_told;             /* the `complete_from` of the last event `gap` */
    uint64_t fed;                  /* the last event that it has passed, unless it rests */

    struct event *timer;
    uint32_t pause_ms;
    uint64_t waiting_us; /* since when no sequencer has reached its cursor; 0: it does not wait */
    struct http_call *call;
    uint32_t at, tried; /* of this page */
    struct answers_kept kept;
};

struct subscribers {
    struct subscribers_options options;
    struct feed *feed;
    struct audience *audience;
    struct http_group *calls;
    struct turns *queue;
    LIST_HEAD(, subscriber) list, asking;
    uint32_t count, asking_count;
    uint64_t pages;
    uint64_t paged_us; /* when the last one came */
};

static void leave_stage(struct subscriber *subscriber)
{
    if (subscriber->stage == STAGE_QUEUED) turns_remove(subscriber->all->queue, &subscriber->turn);
    if (subscriber->stage == STAGE_PAUSED) event_del(subscriber->timer);
    if (subscriber->stage == STAGE_ASKING) {
        http_call_cancel(subscriber->call);
        subscriber->call = NULL;
        LIST_REMOVE(subscriber, in_asking);
        subscriber->all->asking_count--;
    }
    subscriber->stage = STAGE_BEHIND;
}

/* Its request, if it still has one, is answered. */
static void end(void *context)
{
    struct subscriber *subscriber = context;

    leave_stage(subscriber);
    if (subscriber->sse != NULL) audience_remove(subscriber->all->audience, &subscriber->member);
    sse_close(subscriber->sse);
    LIST_REMOVE(subscriber, link);
    subscriber->all->count--;
    event_free(subscriber->timer);
    free(subscriber->kept.body);
    free(subscriber->query);
    free(subscriber->client);
    free(subscriber);
}

static void enqueue(struct subscriber *subscriber)
{
    subscriber->stage = STAGE_QUEUED;
    turns_add(subscriber->all->queue, &subscriber->turn, subscriber->client_number);
}

static void pause_for(struct subscriber *subscriber, uint32_t ms)
{
    subscriber->stage = STAGE_PAUSED;
    event_add(subscriber->timer, &(struct timeval){ms / 1000, ms % 1000 * 1000L});
}

/* The feed cannot serve it now. */
static void fall_behind(struct subscriber *subscriber)
{
    pause_for(subscriber, subscriber->pause_ms);
    subscriber->pause_ms =
        (uint32_t)u64_min(u64_max(2 * (uint64_t)subscriber->pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct subscriber *subscriber = context;

    (void)fd;
    (void)what;
    subscriber->stage = STAGE_BEHIND;
    if (subscriber->sse != NULL)
        sse_wake(subscriber->sse);
    else
        enqueue(subscriber);
}

/* ---- the feed's events ----------------------------------------------------------------------- */

static void join(struct subscriber *subscriber, const struct relay_event *event)
{
    struct outcome_cursor *cursor = &subscriber->cursor;

    if (cursor_covers(cursor, &event->cursor)) return;
    if (place_compare(event->cursor.seen, cursor->seen) >= 0)
        memcpy(subscriber->id, event->id, strlen(event->id) + 1);
    cursor_join(cursor, &event->cursor);
    subscriber->is_named = cursor_covers(&event->cursor, cursor);
}

/* Only a subscriber that is fed can have a cursor without a name. */
static void name_cursor(struct subscriber *subscriber)
{
    const struct relay_history *history = feed_history(subscriber->all->feed);
    const struct cursor_history named = {.chain = &history->chain,
                                         .rollup = {history->rollup, sizeof history->rollup},
                                         .replays = history->replays};

    if (!subscriber->is_named)
        cursor_name_write_like(subscriber->id, &named, &subscriber->cursor, subscriber->id);
    subscriber->is_named = true;
}

/* Returns the bytes. */
static size_t add_event(struct subscriber *subscriber, struct bytes rest)
{
    char line[sizeof "id: \n" + CURSOR_TEXT_MAX];

    name_cursor(subscriber);
    const size_t len = (size_t)snprintf(line, sizeof line, "id: %s\n", subscriber->id);
    sse_add(subscriber->sse, line, len);
    sse_add(subscriber->sse, rest.data, rest.len);
    return len + rest.len;
}

/* As outcomes_follow and outcomes_has_gap decide, for a subscriber that has passed the event before. */
static bool is_news(const struct subscriber *subscriber, const struct feed_event *event)
{
    const struct outcome_cursor *cursor = &subscriber->cursor;
    const struct relay_event *relay = &event->relay;

    if (relay->kind == RELAY_HEAD) return false;
    if (relay->kind == RELAY_GAP)
        return subscriber->gap_told != relay->complete_from &&
               (place_compare(cursor->final, relay->place) < 0 ||
                cursor->final.preblock < u64_minus(relay->complete_from, 1));
    if (relay->is_void && place_compare(relay->place, cursor->seen) > 0) return false;
    const bool is_first = relay->kind == RELAY_OPTIMISTIC && !event->is_revision;
    return place_compare(relay->place, is_first ? cursor->seen : cursor->final) > 0 &&
           interest_is_met(&subscriber->interest, relay->tags);
}

/* The feed tells of the changes up to its own `seen`. */
static bool misses_changes(const struct subscriber *subscriber,
                           const struct feed_event *before,
                           const struct feed_event *event)
{
    return (event->is_revision || event->relay.cursor.forcings != before->relay.cursor.forcings) &&
           place_compare(subscriber->cursor.seen, before->relay.cursor.seen) > 0;
}

/* The sequencer is rebuilding what the feed passes, so a page decides. */
static bool may_wait_for(const struct subscriber *subscriber, const struct relay_event *event)
{
    return event->kind == RELAY_GAP && event->complete_from == 0 &&
           subscriber->cursor.final.preblock <= event->place.preblock;
}

static void give_events(struct subscriber *subscriber)
{
    const struct feed *feed = subscriber->all->feed;
    size_t room = sse_room(subscriber->sse);

    while (subscriber->fed < feed_newest(feed) && room > 0) {
        const struct feed_event *before = feed_get(feed, subscriber->fed);
        const struct feed_event *event = feed_get(feed, subscriber->fed + 1);

        if (before == NULL || misses_changes(subscriber, before, event) ||
            may_wait_for(subscriber, &event->relay)) {
            name_cursor(subscriber);
            fall_behind(subscriber);
            break;
        }
        const bool is_given = is_news(subscriber, event);
        join(subscriber, &event->relay);
        subscriber->fed++;
        if (!is_given) continue;
        if (event->relay.kind == RELAY_GAP) subscriber->gap_told = event->relay.complete_from;
        room = u64_minus(room, add_event(subscriber, event->relay.rest));
    }
    sse_flush(subscriber->sse);
    if (subscriber->stage != STAGE_FED) return;
    if (subscriber->fed < feed_newest(feed)) {
        sse_wake(subscriber->sse);
    } else {
        subscriber->pause_ms = 0;
        audience_set_resting(subscriber->all->audience, &subscriber->member, true);
    }
}

static void on_ready(void *context)
{
    struct subscriber *subscriber = context;

    if (subscriber->stage == STAGE_BEHIND)
        enqueue(subscriber);
    else if (subscriber->stage == STAGE_FED && !subscriber->member.is_resting)
        give_events(subscriber);
}

static void on_wake(struct audience_member *member)
{
    struct subscriber *subscriber = (struct subscriber *)member;
    const struct feed *feed = subscriber->all->feed;

    subscriber->fed = feed_newest(feed) - 1;
    join(subscriber, &feed_get(feed, subscriber->fed)->relay);
    sse_wake(subscriber->sse);
}

static void on_event(void *context, const struct feed_event *event)
{
    struct subscribers *all = context;
    const struct feed_event *before = feed_get(all->feed, feed_newest(all->feed) - 1);

    if (before == NULL) return; /* nobody rests before the first */
    if (event->relay.kind == RELAY_GAP ||
        event->relay.cursor.forcings != before->relay.cursor.forcings)
        audience_wake_all(all->audience);
    else if (event->relay.kind != RELAY_HEAD)
        audience_wake(all->audience, event->relay.tags);
}

static void on_lost(void *context)
{
    struct subscribers *all = context;

    for (struct audience_member *member; (member = audience_any(all->audience)) != NULL;)
        end(member);
}

/* Only a write shows that a client has left. */
static void on_beat(struct audience_member *member)
{
    struct subscriber *subscriber = (struct subscriber *)member;
    const struct feed *feed = subscriber->all->feed;

    if (!feed_is_live(feed)) {
        end(subscriber);
        return;
    }
    if (member->is_resting) join(subscriber, &feed_get(feed, feed_newest(feed))->relay);
    if (sse_room(subscriber->sse) == 0) return;
    (void)add_event(subscriber, feed_head(feed));
    sse_flush(subscriber->sse);
}

/* ---- pages ----------------------------------------------------------------------------------- */

/* False if the server has closed. */
static bool open_stream(struct subscriber *subscriber, const struct relay_page *page)
{
    const struct sse_options options = {.base = subscriber->all->options.base,
                                        .stall_ms = STREAM_STALL_MS,
                                        .on_ready = on_ready,
                                        .on_end = end,
                                        .context = subscriber};

    subscriber->sse = sse_open(subscriber->request, &options);
    subscriber->request = NULL;
    subscriber->interest = page->interest;
    if (subscriber->sse != NULL)
        audience_add(subscriber->all->audience, &subscriber->member, &page->interest);
    return subscriber->sse != NULL;
}

static void take_page(struct subscriber *subscriber, const struct relay_page *page)
{
    struct feed *feed = subscriber->all->feed;

    if (subscriber->sse == NULL && !open_stream(subscriber, page)) {
        end(subscriber);
        return;
    }
    sse_add(subscriber->sse, page->events.data, page->events.len);
    sse_flush(subscriber->sse);
    memcpy(subscriber->id, page->cursor, strlen(page->cursor) + 1);
    CHECK(outcome_cursor_parse(&subscriber->cursor, subscriber->id));
    subscriber->is_named = true;
    subscriber->gap_told = page->gap;
    subscriber->checked = page->checked;
    subscriber->waiting_us = 0;
    feed_start(feed);
    if (page->has_more) {
        sse_wake(subscriber->sse);
    } else if (feed_find(&subscriber->fed, feed, page)) {
        subscriber->stage = STAGE_FED;
        join(subscriber, &feed_get(feed, subscriber->fed)->relay);
        sse_wake(subscriber->sse);
    } else {
        fall_behind(subscriber);
    }
}

/* A client whose stream ends resumes it, and then gets the reason. */
static void fail(struct subscriber *subscriber, const struct http_response *response)
{
    struct answers_failure failure = answers_failure_of(response);
    struct http_request *request = subscriber->request;

    if (failure.text == NULL && response->code == 404)
        failure = (struct answers_failure){ANSWERS_MALFORMED.text,
                                           "it has no route " RELAY_PAGE "; upgrade it"};
    if (failure.text == NULL &&
        (response->code < 400 || (request != NULL && !answers_pass_json(request, response))))
        failure = ANSWERS_MALFORMED;
    if (failure.text != NULL) {
        answers_note_failure(subscriber->all->options.record, failure);
        if (request != NULL) http_fail(request, 503, "sequencer_down", "%s", failure.text);
    }
    end(subscriber);
}

/* The cursor or the index that its request names, or NULL. */
static const char *start_of(const struct subscriber *subscriber)
{
    if (subscriber->request == NULL) return subscriber->id;
    const char *id = http_header(subscriber->request, "Last-Event-ID");
    return id != NULL && id[0] != '\0' ? id : http_query(subscriber->request, "after");
}

static struct sequencers_need need_of(const struct subscriber *subscriber)
{
    const char *start = start_of(subscriber);

    return (struct sequencers_need){.tried = subscriber->tried,
                                    .needs_history = start != NULL,
                                    .after = start != NULL ? strtoull(start, NULL, 10) : 0,
                                    .takes_lag = start != NULL};
}

static void on_response(struct subscriber *subscriber, const struct http_response *response)
{
    struct subscribers *all = subscriber->all;
    const struct sequencers_need need = need_of(subscriber);
    json_t *json = response->code != 200 ? NULL : json_parse(NULL, response->body, JSON_DENSE);
    struct relay_page page;
    const bool is_page = json != NULL && relay_read_page(&page, json);

    leave_stage(subscriber);
    (void)sequencers_note_response(all->options.sequencers, subscriber->at, response);
    const uint32_t next = sequencers_choose(all->options.sequencers, &need);
    if ((response->code == 202 && sequencers_is_up(all->options.sequencers, next)) ||
        ((answers_is_poor(response) || response->code == 404) &&
         answers_may_improve(&subscriber->kept, response, all->options.sequencers, &need))) {
        enqueue(subscriber);
    } else if (response->code == 202) {
        if (subscriber->waiting_us == 0) subscriber->waiting_us = clock_now_us();
        subscriber->tried = 0;
        pause_for(subscriber, CURSOR_ASK_MS);
    } else if (is_page) {
        answers_note_success(all->options.record);
        all->paged_us = clock_now_us();
        subscriber->tried = 0;
        subscriber->kept.response.code = 0;
        take_page(subscriber, &page);
    } else {
        fail(subscriber, answers_best(&subscriber->kept, response));
    }
    json_decref(json);
}

static void on_done(void *context, const struct http_response *response)
{
    ((struct subscriber *)context)->call = NULL;
    on_response(context, response);
}

static void on_header(void *context, const char *name, const char *value)
{
    const struct subscriber *subscriber = context;

    if (subscriber->request != NULL) answers_pass_header(subscriber->request, name, value);
}

static char *target_of(const struct subscriber *subscriber)
{
    const bool is_first = subscriber->sse == NULL;
    const bool is_last =
        subscriber->waiting_us > 0 && clock_now_us() - subscriber->waiting_us >= CURSOR_WAIT_US;
    char checked[OUTCOME_CURSOR_TEXT_MAX], *target;

    outcome_cursor_text(checked, &subscriber->checked);
    CHECK(asprintf(&target, RELAY_PAGE "%sbytes=%" PRIu64 "&gap=%" PRIu64 "&checked=%s%s%s",
                   subscriber->query,
                   is_first ? FIRST_PAGE_BYTES
                            : u64_min(sse_room(subscriber->sse), RELAY_PAGE_BYTES_MAX),
                   subscriber->gap_told, checked, is_first ? "&first=1" : "",
                   is_last ? "&last=1" : "") > 0);
    return target;
}

static void ask(void *context, struct turn *turn)
{
    struct subscribers *all = context;
    struct subscriber *subscriber = (void *)((char *)turn - offsetof(struct subscriber, turn));
    const struct sequencers_need need = need_of(subscriber);
    char resumed[ANSWERS_RESUMED_BYTES];

    subscriber->stage = STAGE_BEHIND;
    subscriber->at = sequencers_choose(all->options.sequencers, &need);
    if (subscriber->at == SEQUENCER_NONE) {
        fail(subscriber, answers_best(&subscriber->kept, &(struct http_response){.code = 421}));
        return;
    }
    if (subscriber->request != NULL &&
        clock_now_us() - u64_max(subscriber->request->arrived_us, all->paged_us) > OPENING_US_MAX) {
        http_fail_busy(subscriber->request, ANSWERS_BUSY_TEXT, ANSWERS_RETRY_MS);
        end(subscriber);
        return;
    }
    const char *id = subscriber->request == NULL
                         ? subscriber->id
                         : http_header(subscriber->request, "Last-Event-ID");
    const char *const headers[] = {subscriber->client,
                                   sequencers_chain_line(all->options.sequencers),
                                   answers_resumed(resumed, id), NULL};
    char *target = target_of(subscriber);
    struct http_call_options call = {.group = all->calls,
                                     .method = "GET",
                                     .path = target,
                                     .headers = headers,
                                     .timeout_ms = PAGE_MS_MAX,
                                     .connect_timeout_ms = ANSWERS_CONNECT_MS_MAX,
                                     .response_bytes_max = ANSWERS_BYTES_MAX,
                                     .on_header = on_header,
                                     .on_done = on_done,
                                     .context = subscriber};
    sequencers_address(all->options.sequencers, &call, subscriber->at);
    subscriber->call = http_call_start(all->options.base, &call);
    free(target);
    subscriber->stage = STAGE_ASKING;
    subscriber->tried |= 1U << subscriber->at;
    LIST_INSERT_HEAD(&all->asking, subscriber, in_asking);
    all->asking_count++;
    all->pages++;
}

static bool may_ask(void *context, const struct turn *turn)
{
    const struct subscribers *all = context;

    (void)turn;
    return all->asking_count < all->options.pages_max;
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Why there is no place for the request; NULL: there is one. */
static const char *find_crowding(const struct subscribers *all, const struct http_request *request)
{
    if (!request->is_local && http_client_streams(request) >= all->options.streams_max / 2)
        return "too many streams from this address";
    if (all->count >= all->options.streams_max) return "too many streams of this kind";
    const char *refusal = http_stream_refusal(request);
    return refusal != NULL || http_may_wait(request) ? refusal : ANSWERS_BUSY_TEXT;
}

/* True with the reply made. */
static bool refuse(const struct subscribers *all, struct http_request *request, const char *query)
{
    if (answers_refuse(all->options.sequencers, request)) return true;
    const char *crowding = find_crowding(all, request);
    if (strlen(query) > QUERY_BYTES_MAX)
        http_fail(request, 400, "bad_request", "expected a query of at most %u bytes",
                  QUERY_BYTES_MAX);
    else if (crowding != NULL)
        http_fail_busy(request, crowding, ANSWERS_RETRY_MS);
    else
        return false;
    return true;
}

void subscribers_add(struct subscribers *all, struct http_request *request)
{
    char *target = http_target(request, NULL), *client = http_client(request);
    const char *query = target + strcspn(target, "?");

    if (!refuse(all, request, query)) {
        struct subscriber *subscriber = malloc(sizeof *subscriber);

        CHECK(subscriber != NULL);
        *subscriber =
            (struct subscriber){.all = all,
                                .request = request,
                                .client_number = http_client_number(request),
                                .timer = evtimer_new(all->options.base, on_timer, subscriber)};
        CHECK(subscriber->timer != NULL);
        CHECK(asprintf(&subscriber->query, "%s%c", query, query[0] == '?' ? '&' : '?') > 0);
        CHECK(asprintf(&subscriber->client, "X-Forwarded-For: %s", client) > 0);
        LIST_INSERT_HEAD(&all->list, subscriber, link);
        all->count++;
        feed_start(all->feed);
        enqueue(subscriber);
    }
    free(target);
    free(client);
}

void subscribers_second(struct subscribers *all)
{
    if (all->count == 0) feed_stop(all->feed);
    feed_second(all->feed);
    for (struct subscriber *one = LIST_FIRST(&all->asking), *next; one != NULL; one = next) {
        const struct sequencers_need need = need_of(one);

        next = LIST_NEXT(one, in_asking);
        if (!sequencers_should_leave(all->options.sequencers, &need, one->at)) continue;
        leave_stage(one);
        enqueue(one);
    }
}

struct subscribers *subscribers_open(const struct subscribers_options *options)
{
    struct subscribers *all = calloc(1, sizeof *all);

    CHECK(all != NULL);
    all->options = *options;
    all->feed = feed_new(&(struct feed_options){options->base, options->sequencers, options->feed,
                                                on_event, on_lost, all});
    all->audience = audience_new(options->base, (struct audience_options){on_wake, on_beat});
    all->calls = http_group_new(options->base, options->descriptor_min);
    all->queue = turns_new(options->base, ask, all);
    turns_run_only_if(all->queue, may_ask);
    return all;
}

void subscribers_close(struct subscribers *all)
{
    for (struct subscriber *one = LIST_FIRST(&all->list), *next; one != NULL; one = next) {
        next = LIST_NEXT(one, link);
        if (one->request != NULL)
            http_fail(one->request, 503, "unavailable", "the observer is stopping");
        end(one);
    }
    feed_free(all->feed);
    audience_free(all->audience);
    http_group_free(all->calls);
    turns_free(all->queue);
    free(all);
}

struct subscribers_figures subscribers_figures(const struct subscribers *all)
{
    const struct audience_figures audience = audience_figures(all->audience);

    return (struct subscribers_figures){audience.members, audience.wakes, all->pages};
}
