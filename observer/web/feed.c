#include "observer/web/feed.h"

#include <event2/buffer.h>
#include <stdlib.h>

#include "common/log.h"
#include "observer/web/answers.h"

/* What is kept. The newest event always is. */
#define EVENTS_MAX 16384u
#define BYTES_MAX  (8u << 20)

/* Three of the sequencer's heartbeats. */
#define SILENCE_MS 15000u

/* For which a feed waits for a sequencer that answers, but is behind the one that it has left. */
#define PATIENCE_S 15u

struct feed {
    struct feed_options options;
    bool is_running;
    struct http_call *call; /* NULL: none */
    uint32_t at;            /* its sequencer */
    uint32_t tried;         /* since a connection last lasted */
    bool has_head;          /* the connection */
    uint32_t broken_s;      /* since then */
    bool is_doubted;
    struct evbuffer *input;
    size_t searched; /* bytes of it without the end of an event */

    struct relay_history history;
    char *head;
    struct feed_event *events[EVENTS_MAX]; /* at their number modulo that */
    uint64_t first, end;
    size_t bytes;
};

/* ---- events ---------------------------------------------------------------------------------- */

bool feed_is_live(const struct feed *feed)
{
    return feed->first < feed->end;
}

uint64_t feed_newest(const struct feed *feed)
{
    CHECK(feed_is_live(feed));
    return feed->end - 1;
}

struct bytes feed_head(const struct feed *feed)
{
    return text_view(feed->head);
}

const struct relay_history *feed_history(const struct feed *feed)
{
    return &feed->history;
}

const struct feed_event *feed_get(const struct feed *feed, uint64_t number)
{
    return number >= feed->first && number < feed->end ? feed->events[number % EVENTS_MAX] : NULL;
}

/* A cursor does not tell whether its reader has had the events that leave it as it is, so those come again. */
bool feed_find(uint64_t *ret_number, struct feed *feed, const struct relay_page *page)
{
    if (!feed_is_live(feed)) return false;
    feed->is_doubted |= !relay_history_equal(&page->history, &feed->history);
    for (uint64_t number = feed->end; !feed->is_doubted && number-- > feed->first;) {
        const struct feed_event *event = feed_get(feed, number);

        if (event->is_still || !cursor_covers(&page->covers, &event->relay.cursor)) continue;
        *ret_number = number;
        return true;
    }
    return false;
}

static void drop_oldest(struct feed *feed)
{
    struct feed_event *event = feed->events[feed->first++ % EVENTS_MAX];

    feed->bytes -= event->bytes;
    free(event);
}

static void note_head(struct feed *feed, const struct relay_event *head)
{
    feed->has_head = true;
    feed->history = head->history;
    free(feed->head);
    CHECK((feed->head = strndup((const char *)head->rest.data, head->rest.len)) != NULL);
}

/* Whether the event can follow what the feed has. */
static bool fits(const struct feed *feed, const struct relay_event *event)
{
    if (!feed->has_head && event->kind != RELAY_HEAD) return false;
    if (!feed_is_live(feed)) return true;
    struct outcome_cursor before = feed_get(feed, feed_newest(feed))->relay.cursor;
    before.forcings = u64_max(before.forcings, event->cursor.forcings);
    return cursor_covers(&event->cursor, &before) &&
           (event->kind != RELAY_HEAD || relay_history_equal(&event->history, &feed->history));
}

/* Takes the event over. */
static void add(struct feed *feed, struct feed_event *event)
{
    const struct relay_event *relay = &event->relay;

    if (relay->kind == RELAY_HEAD) note_head(feed, relay);
    if (feed_is_live(feed)) {
        const struct outcome_cursor *before = &feed_get(feed, feed_newest(feed))->relay.cursor;

        event->is_still = cursor_covers(before, &relay->cursor);
        event->is_revision =
            relay->kind < RELAY_FINAL && place_compare(relay->place, before->seen) <= 0;
    }
    if (relay->kind == RELAY_HEAD && event->is_still) {
        free(event);
        return;
    }
    if (relay->kind == RELAY_OPTIMISTIC && !event->is_revision)
        sequencers_note_shown(feed->options.sequencers, feed->at, place_preblock(relay->place));
    feed->events[feed->end++ % EVENTS_MAX] = event;
    feed->bytes += event->bytes;
    feed->options.on_event(feed->options.context, event);
    while (feed->end - feed->first == EVENTS_MAX ||
           (feed->bytes > BYTES_MAX && feed->end - feed->first > 1))
        drop_oldest(feed);
}

/* ---- the connection -------------------------------------------------------------------------- */

static void disconnect(struct feed *feed)
{
    http_call_cancel(feed->call);
    feed->call = NULL;
    feed->has_head = false;
    feed->searched = 0;
    CHECK(evbuffer_drain(feed->input, evbuffer_get_length(feed->input)) == 0);
}

void feed_stop(struct feed *feed)
{
    disconnect(feed);
    while (feed_is_live(feed))
        drop_oldest(feed);
    feed->is_running = feed->is_doubted = false;
    feed->tried = feed->broken_s = 0;
}

static void lose(struct feed *feed)
{
    const bool was_live = feed_is_live(feed);

    feed_stop(feed);
    if (!was_live) return;
    log_info("observer: ending the streams of outcomes, because no sequencer continues them");
    feed->options.on_lost(feed->options.context);
}

static struct sequencers_need need_of(const struct feed *feed)
{
    struct sequencers_need need = {.tried = feed->tried, .needs_history = feed_is_live(feed)};

    if (feed_is_live(feed))
        need.after = feed_get(feed, feed_newest(feed))->relay.cursor.final.preblock;
    return need;
}

static bool may_wait(const struct feed *feed)
{
    const struct sequencers *sequencers = feed->options.sequencers;

    return feed_is_live(feed) && feed->broken_s < PATIENCE_S && sequencers_count(sequencers) > 1 &&
           !sequencers_rollup(sequencers)->has_replaced &&
           sequencers_is_up(sequencers,
                            sequencers_choose(sequencers, &(struct sequencers_need){0}));
}

static void on_chunk(void *context, const uint8_t *data, size_t len);
static void on_done(void *context, const struct http_response *response);

static void connect_next(struct feed *feed)
{
    const struct sequencers_need need = need_of(feed);
    char resumed[ANSWERS_RESUMED_BYTES];

    disconnect(feed);
    feed->at = sequencers_choose(feed->options.sequencers, &need);
    if (feed->at == SEQUENCER_NONE) {
        if (!may_wait(feed)) lose(feed);
        return;
    }
    feed->tried |= 1U << feed->at;
    const char *const headers[] = {
        sequencers_chain_line(feed->options.sequencers),
        answers_resumed(resumed,
                        feed_is_live(feed) ? feed_get(feed, feed_newest(feed))->relay.id : NULL),
        NULL};
    struct http_call_options call = {.method = "GET",
                                     .path = feed->options.target,
                                     .headers = headers,
                                     .timeout_ms = SILENCE_MS,
                                     .connect_timeout_ms = ANSWERS_CONNECT_MS_MAX,
                                     .response_bytes_max = ANSWERS_BYTES_MAX,
                                     .on_chunk = on_chunk,
                                     .on_done = on_done,
                                     .context = feed};
    sequencers_address(feed->options.sequencers, &call, feed->at);
    feed->call = http_call_start(feed->options.base, &call);
}

/* The length of the first event in the input; 0: it is not whole yet. */
static size_t find_event(struct feed *feed)
{
    struct evbuffer_ptr from;

    CHECK(evbuffer_ptr_set(feed->input, &from, feed->searched, EVBUFFER_PTR_SET) == 0);
    const ev_ssize_t at = evbuffer_search(feed->input, "\n\n", 2, &from).pos;
    feed->searched = at < 0 ? u64_minus(evbuffer_get_length(feed->input), 1) : 0;
    return at < 0 ? 0 : (size_t)at + 2;
}

static void on_chunk(void *context, const uint8_t *data, size_t len)
{
    struct feed *feed = context;

    CHECK(evbuffer_add(feed->input, data, len) == 0);
    while ((len = find_event(feed)) > 0) {
        struct feed_event *event = malloc(sizeof *event + len);

        CHECK(event != NULL);
        *event = (struct feed_event){.bytes = sizeof *event + len};
        CHECK(evbuffer_remove(feed->input, event->text, len) == (int)len);
        if (!relay_read_event(&event->relay, event->text, len) || !fits(feed, &event->relay)) {
            free(event);
            connect_next(feed);
            return;
        }
        add(feed, event);
    }
    if (feed->searched > ANSWERS_BYTES_MAX) connect_next(feed);
}

static void on_done(void *context, const struct http_response *response)
{
    struct feed *feed = context;

    feed->call = NULL;
    (void)sequencers_note_response(feed->options.sequencers, feed->at, response);
    connect_next(feed);
}

void feed_start(struct feed *feed)
{
    if (feed->is_running) return;
    feed->is_running = true;
    connect_next(feed);
}

void feed_second(struct feed *feed)
{
    const struct sequencers *sequencers = feed->options.sequencers;

    if (!feed->is_running) return;
    if (feed->has_head || feed->call == NULL) feed->tried = 0;
    feed->broken_s = feed->has_head ? 0 : feed->broken_s + 1;
    const struct sequencers_need need = need_of(feed);
    if (feed->is_doubted)
        lose(feed);
    else if (feed->call == NULL ||
             (feed->has_head ? sequencers_have_better(sequencers, &need, feed->at)
                             : sequencers_should_leave(sequencers, &need, feed->at)))
        connect_next(feed);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct feed *feed_new(const struct feed_options *options)
{
    struct feed *feed = calloc(1, sizeof *feed);

    CHECK(feed != NULL);
    feed->options = *options;
    CHECK((feed->input = evbuffer_new()) != NULL);
    return feed;
}

void feed_free(struct feed *feed)
{
    feed_stop(feed);
    evbuffer_free(feed->input);
    free(feed->head);
    free(feed);
}
