#include "observer/web/events.h"

#include <stdio.h>
#include <stdlib.h>

/* Events for one listener in a turn of the loop: who reads history fast holds nobody up. */
#define TURN_EVENTS 16u

#define NO_ID       UINT64_MAX

struct listener {
    struct events *events;
    uint32_t client;
    struct sse_stream *stream;
    uint64_t next;      /* pre-block; 0: it listens to a transaction */
    uint64_t news;      /* the next ones; 0: it wants none */
    struct story story; /* of that transaction */
};

struct events {
    struct events_options options;
    struct listener *listeners[EVENTS_LISTENERS_MAX];
    uint32_t count;
    uint64_t last;
    char *newest; /* the text of `newest_index`, for all who live in the present */
    uint64_t newest_index;
    uint64_t news_first, news_end; /* numbers of the news kept */
    uint64_t news_epoch;
    struct news {
        char *text;
        uint64_t round;
    } news[EVENTS_NEWS_MAX]; /* at number modulo their number */
};

struct events *events_open(const struct events_options *options)
{
    struct events *events = calloc(1, sizeof *events);

    CHECK(events != NULL);
    events->options = *options;
    events->news_first = events->news_end = 1;
    return events;
}

static void cut(void *context)
{
    struct listener *listener = context;
    struct events *events = listener->events;
    uint32_t at = 0;

    while (events->listeners[at] != listener)
        at++;
    events->listeners[at] = events->listeners[--events->count];
    sse_close(listener->stream);
    json_decref(listener->story.json);
    free(listener);
}

static struct news *news_at(struct events *events, uint64_t number)
{
    return &events->news[number % EVENTS_NEWS_MAX];
}

static void forget_news(struct events *events)
{
    free(news_at(events, events->news_first++)->text);
}

void events_close(struct events *events)
{
    if (events == NULL) return;
    while (events->count > 0)
        cut(events->listeners[0]);
    while (events->news_first < events->news_end)
        forget_news(events);
    free(events->newest);
    free(events);
}

/* An event as it goes out. `data` is taken over. */
static char *make_text(const char *name, uint64_t id, json_t *data)
{
    char number[24];

    snprintf(number, sizeof number, "%llu", (unsigned long long)id);
    return sse_format(name, id != NO_ID ? number : NULL, data);
}

/* The text of a pre-block, valid until the next call; NULL: it is gone. */
static const char *preblock_text(struct events *events, uint64_t index)
{
    if (index != events->newest_index) {
        json_t *data = events->options.preblock(events->options.context, index);
        if (data == NULL) return NULL;
        free(events->newest);
        events->newest = make_text("preblock", index, data);
        events->newest_index = index;
    }
    return events->newest;
}

/* The next news for a listener; NULL: none. Who is too late goes on with the oldest kept. */
static const char *news_text(struct events *events, struct listener *listener)
{
    if (listener->news == 0 || listener->news == events->news_end) return NULL;
    listener->news = u64_max(listener->news, events->news_first);
    return news_at(events, listener->news++)->text;
}

static void send_text(struct listener *listener, const char *text)
{
    sse_add(listener->stream, text, strlen(text));
    sse_flush(listener->stream);
}

/* Gives a listener what there is for it, until it takes no more. */
static void serve(void *context)
{
    struct listener *listener = context;
    struct events *events = listener->events;

    for (uint32_t sent = 1; sse_is_idle(listener->stream); sent++) {
        const bool is_behind = listener->next > 0 && listener->next <= events->last;
        const char *text =
            is_behind ? preblock_text(events, listener->next++) : news_text(events, listener);
        if (text == NULL) {
            if (is_behind) cut(listener);
            return;
        }
        send_text(listener, text);
        if (sent == TURN_EVENTS) sse_wake(listener->stream);
    }
}

/* NULL with the reply made: there are too many. */
static struct listener *listen_to(struct events *events, struct http_request *request)
{
    uint32_t own = 0;

    for (uint32_t i = 0; i < events->count; i++)
        own += events->listeners[i]->client == http_client_number(request);
    if (own >= EVENTS_LISTENERS_MAX / 2 && !request->is_local) {
        http_fail_busy(request, "too many streams from this address", 1000);
        return NULL;
    }
    if (events->count == EVENTS_LISTENERS_MAX) {
        http_fail(request, 503, "busy", "%u listen already", EVENTS_LISTENERS_MAX);
        return NULL;
    }
    struct listener *listener = calloc(1, sizeof *listener);
    CHECK(listener != NULL);
    listener->events = events;
    listener->client = http_client_number(request);
    listener->stream = sse_open(request, &(struct sse_options){.base = events->options.base,
                                                               .stall_ms = EVENTS_SILENCE_S * 1000,
                                                               .on_ready = serve,
                                                               .on_end = cut,
                                                               .context = listener});
    if (listener->stream == NULL) {
        free(listener);
        return NULL;
    }
    events->listeners[events->count++] = listener;
    return listener;
}

void events_listen(struct events *events,
                   struct http_request *request,
                   json_t *state,
                   uint64_t from,
                   bool wants_news)
{
    char *text = make_text("state", events->options.state_has_id ? from : NO_ID, state);
    struct listener *listener = listen_to(events, request);

    if (listener == NULL) {
        free(text);
        return;
    }
    listener->next = from + 1;
    listener->news = wants_news ? events->news_first : 0;
    send_text(listener, text);
    free(text);
    serve(listener);
}

/* Tells of the transaction when there is something new to tell; false when there is not. */
static bool tell_transaction(struct listener *listener, bool with_stages)
{
    const struct events_options *options = &listener->events->options;

    if (!sse_is_idle(listener->stream) ||
        !options->learn(options->context, &listener->story, with_stages))
        return false;
    char *text = make_text("transaction", NO_ID, json_incref(listener->story.json));
    send_text(listener, text);
    free(text);
    return true;
}

void events_listen_to(struct events *events,
                      struct http_request *request,
                      const struct digest *hash)
{
    struct listener *listener = listen_to(events, request);

    if (listener == NULL) return;
    listener->story.hash = *hash;
    (void)tell_transaction(listener, false);
}

void events_tip(struct events *events, uint64_t last)
{
    events->last = last;
    for (uint32_t i = events->count; i-- > 0;) {
        struct listener *listener = events->listeners[i];
        if (listener->next == 0)
            (void)tell_transaction(listener, false);
        else
            serve(listener);
    }
}

void events_news(struct events *events, json_t *data, uint64_t epoch, uint64_t round)
{
    while (epoch != events->news_epoch && events->news_first < events->news_end)
        forget_news(events);
    events->news_epoch = epoch;
    if (events->news_end - events->news_first == EVENTS_NEWS_MAX) forget_news(events);
    *news_at(events, events->news_end++) = (struct news){make_text("dag", NO_ID, data), round};
    while (news_at(events, events->news_first)->round < u64_minus(round, EVENTS_NEWS_ROUNDS))
        forget_news(events);
    for (uint32_t i = events->count; i-- > 0;)
        serve(events->listeners[i]);
}

bool events_are_news_wanted(const struct events *events)
{
    for (uint32_t i = 0; i < events->count; i++)
        if (events->listeners[i]->news > 0) return true;
    return false;
}

void events_second(struct events *events, json_t *data)
{
    char *second = make_text("second", NO_ID, data);

    for (uint32_t i = events->count; i-- > 0;) {
        struct listener *listener = events->listeners[i];
        if (listener->next == 0) {
            if (!tell_transaction(listener, true)) sse_probe(listener->stream);
        } else if (sse_is_idle(listener->stream)) {
            send_text(listener, second);
        }
    }
    free(second);
}

void events_end_at_tip(struct events *events)
{
    for (uint32_t i = events->count; i-- > 0;) {
        struct listener *listener = events->listeners[i];
        if (listener->next > events->last && sse_is_idle(listener->stream)) cut(listener);
    }
}

uint32_t events_listeners(const struct events *events)
{
    return events->count;
}
