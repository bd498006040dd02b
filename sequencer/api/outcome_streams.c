#include "sequencer/api/outcome_streams.h"

#include <event2/buffer.h>
#include <event2/event.h>
#include <stdlib.h>

#include "sequencer/api/cursors.h"
#include "sequencer/api/internal.h"
#include "sequencer/streams/streams.h"

/* It rests in the audience, or is in `restless`, or has a turn coming. */
struct stream {
    struct audience_member member; /* first */
    LIST_ENTRY(stream) link;       /* in `restless` */
    bool is_restless;
    struct outcome_streams *streams;
    struct sse_stream *sse;
    struct evbuffer *page; /* instead of `sse`, for one answer */
    size_t room;           /* bytes that it may still add in this turn */
    uint64_t gap_told;     /* the `complete_from` of the last event `gap` */
    struct outcome_reader reader;

    bool is_feed;
    json_t *head; /* of a feed: its last one, */
    struct outcome_cursor head_cursor;
};

struct outcome_streams {
    struct event_base *base;
    struct sequencer *sequencer;
    const struct ahead *ahead;
    struct audience *audience;
    LIST_HEAD(, stream) restless; /* each progress wakes these */
    uint64_t restless_wakes;

    /* It moves only while a stream rests. */
    struct outcome_reader scout;
    struct outcome_cursor passed;      /* the scout's, before the outcome that it has in hand */
    uint64_t complete_from, rows_from; /* at the scout's last gap */
    struct event *scouting;
    struct tags tags;
};

json_t *outcome_head_json(const struct ahead *ahead)
{
    const struct outcome_header *header = ahead_outcomes(ahead).header;

    return json_pack("{s:I, s:I, s:I}", "preblock",
                     (json_int_t)u64_max(ahead_figures(ahead).optimistic, header->finalized),
                     "finalized", (json_int_t)header->finalized, "complete_from",
                     (json_int_t)outcome_header_complete_from(header));
}

/* ---- events ---------------------------------------------------------------------------------- */

static struct relay_history history_of(const struct sequencer *sequencer)
{
    struct relay_history history = {.replays = sequencer_replays(sequencer),
                                    .chain = *chain_digest(sequencer_chain(sequencer), 0)};

    _Static_assert(sizeof history.rollup == DA_ADDRESS_BYTES, "an address");
    memcpy(history.rollup, sequencer_address(sequencer), sizeof history.rollup);
    return history;
}

/* `text` is taken over. */
static void add_text(struct stream *stream, char *text)
{
    const size_t len = strlen(text);

    if (stream->page != NULL)
        CHECK(evbuffer_add(stream->page, text, len) == 0);
    else
        sse_add(stream->sse, text, len);
    stream->room = u64_minus(stream->room, len);
    free(text);
}

/* `data` is taken over. */
static void add_event(struct stream *stream, const struct relay_event *event, json_t *data)
{
    char cursor[CURSOR_TEXT_MAX];

    if (stream->is_feed) add_text(stream, relay_about_line(event));
    cursor_text(cursor, stream->streams->sequencer, &stream->reader.cursor);
    add_text(stream, sse_format(relay_kind_name(event->kind), cursor, data));
}

static bool add_outcome(void *context, const struct outcome_row *row, enum outcome_news news)
{
    struct stream *stream = context;
    const struct outcomes_view view = ahead_outcomes(stream->streams->ahead);
    struct relay_event event = {.kind = (enum relay_kind)news, .place = row->place};

    if (stream->is_feed) {
        interest_tags_of_row(&stream->streams->tags, row, news);
        event.tags = tags_view(&stream->streams->tags);
        event.is_void = news == OUTCOME_NEWS_FINAL && outcomes_is_void(&stream->reader.filter, row);
    }
    add_event(stream, &event, rows_outcome_json(row, &view, stream->reader.filter.has_rows));
    return stream->room > 0;
}

static void add_gap(struct stream *stream)
{
    const struct outcomes_view view = ahead_outcomes(stream->streams->ahead);

    stream->gap_told = outcomes_complete_from(&stream->reader, &view);
    struct relay_event event = {
        .kind = RELAY_GAP, .complete_from = stream->gap_told, .place = view.header->floor};
    if (stream->is_feed && outcomes_must_wait(&stream->reader, &view))
        event = (struct relay_event){.kind = RELAY_GAP, .place = place_last(stream->gap_told - 1)};
    add_event(stream, &event, json_pack("{s:I}", "complete_from", (json_int_t)stream->gap_told));
}

static void add_head(struct stream *stream)
{
    const struct relay_event event = {.kind = RELAY_HEAD,
                                      .history = history_of(stream->streams->sequencer)};

    add_event(stream, &event, outcome_head_json(stream->streams->ahead));
}

static void add_head_if_new(struct stream *feed)
{
    json_t *head = outcome_head_json(feed->streams->ahead);

    if (!json_equal(head, feed->head) || !cursor_covers(&feed->head_cursor, &feed->reader.cursor))
        add_head(feed);
    json_decref(feed->head);
    feed->head = head;
    feed->head_cursor = feed->reader.cursor;
}

/* True if there may be more. A feed serves many, so it tells of a gap where a stream waits for a rebuild. */
static bool add_events(struct stream *stream)
{
    struct outcomes_view view = ahead_outcomes(stream->streams->ahead);

    if (stream->gap_told != outcomes_complete_from(&stream->reader, &view) &&
        (outcomes_has_gap(&stream->reader, &view) ||
         (stream->is_feed && outcomes_must_wait(&stream->reader, &view))))
        add_gap(stream);
    if (stream->is_feed) view.is_rebuild_expected = false;
    return outcomes_follow(&stream->reader, &view);
}

/* Of a reader that has no more. Its own `final` stops before the last forced items, if its filter leaves them out. One that waits
 * for a rebuild covers nothing, so that neither the scout nor a feed moves it. */
static struct outcome_cursor covered_by(const struct stream *stream)
{
    const struct outcomes_view view = ahead_outcomes(stream->streams->ahead);
    struct outcome_cursor cursor = stream->reader.cursor;

    if (!stream->is_feed && outcomes_must_wait(&stream->reader, &view))
        return (struct outcome_cursor){0};
    if (view.is_settled && cursor.forcings == view.forcings)
        cursor.final =
            place_max(cursor.final, place_min(cursor.seen, outcome_header_final(view.header)));
    return cursor;
}

/* ---- resting --------------------------------------------------------------------------------- */

static bool wake_concerned(void *context, const struct outcome_row *row, enum outcome_news news)
{
    struct outcome_streams *streams = context;

    interest_tags_of_row(&streams->tags, row, news);
    audience_wake(streams->audience, tags_view(&streams->tags));
    streams->passed = streams->scout.cursor;
    return true;
}

/* What a forcing changes depends on what a stream has seen, so each looks for itself. */
static void on_scouting(evutil_socket_t fd, short what, void *context)
{
    struct outcome_streams *streams = context;
    struct outcomes_view view = ahead_outcomes(streams->ahead);
    const bool has_gap =
        (outcomes_has_gap(&streams->scout, &view) || outcomes_must_wait(&streams->scout, &view)) &&
        (streams->complete_from != view.header->complete_from ||
         streams->rows_from != view.header->rows_from);

    (void)fd;
    (void)what;
    if (has_gap || view.forcings != streams->passed.forcings) audience_wake_all(streams->audience);
    if (has_gap) {
        streams->complete_from = view.header->complete_from;
        streams->rows_from = view.header->rows_from;
    }
    if (audience_figures(streams->audience).resting == 0) return;
    view.is_rebuild_expected = false; /* those that rest do not wait for it */
    if (outcomes_follow(&streams->scout, &view)) event_add(streams->scouting, &(struct timeval){0});
    streams->passed = streams->scout.cursor;
}

static void on_wake(struct audience_member *member)
{
    struct stream *stream = (struct stream *)member;

    cursor_join(&stream->reader.cursor, &stream->streams->passed);
    sse_wake(stream->sse);
}

static void rest(struct stream *stream)
{
    struct outcome_streams *streams = stream->streams;
    const struct outcomes_view view = ahead_outcomes(streams->ahead);
    const struct outcome_filter *filter = &stream->reader.filter;
    const struct outcome_cursor covered = covered_by(stream);

    if (audience_figures(streams->audience).resting == 0)
        streams->passed = streams->scout.cursor = outcomes_cursor_now(&view);
    stream->is_restless = (filter->count == 0 && !filter->has_kind) ||
                          outcomes_must_wait(&stream->reader, &view) ||
                          !cursor_covers(&covered, &streams->passed);
    if (stream->is_restless)
        LIST_INSERT_HEAD(&streams->restless, stream, link);
    else
        audience_set_resting(streams->audience, &stream->member, true);
}

static void end_rest(struct stream *stream)
{
    if (stream->member.is_resting) cursor_join(&stream->reader.cursor, &stream->streams->passed);
    audience_set_resting(stream->streams->audience, &stream->member, false);
    if (stream->is_restless) LIST_REMOVE(stream, link);
    stream->is_restless = false;
}

void outcome_streams_wake(struct outcome_streams *streams)
{
    for (struct stream *stream; (stream = LIST_FIRST(&streams->restless)) != NULL;) {
        end_rest(stream);
        sse_wake(stream->sse);
        streams->restless_wakes++;
    }
    if (audience_figures(streams->audience).resting > 0)
        event_active(streams->scouting, EV_TIMEOUT, 0);
}

/* ---- streams --------------------------------------------------------------------------------- */

static void close_stream(void *context)
{
    struct stream *stream = context;

    end_rest(stream);
    audience_remove(stream->streams->audience, &stream->member);
    sse_close(stream->sse);
    json_decref(stream->head);
    free(stream);
}

static void on_ready(void *context)
{
    struct stream *stream = context;

    end_rest(stream);
    stream->room = sse_room(stream->sse);
    const bool has_more = add_events(stream);
    if (stream->is_feed) add_head_if_new(stream);
    sse_flush(stream->sse);
    if (has_more)
        sse_wake(stream->sse);
    else
        rest(stream);
}

/* Why it ends its streams, so that their clients try another sequencer; NULL: it does not. */
static const char *staleness(struct sequencer *sequencer)
{
    return sequencer_lag_us(sequencer) > SEQUENCER_LAG_US_MAX ? SEQUENCER_LAG_TEXT
                                                              : sequencer_closed(sequencer);
}

/* Only a write shows that a client has left. */
static void on_beat(struct audience_member *member)
{
    struct stream *stream = (struct stream *)member;

    if (staleness(stream->streams->sequencer) != NULL) {
        close_stream(stream);
        return;
    }
    if (member->is_resting) cursor_join(&stream->reader.cursor, &stream->streams->passed);
    if (sse_room(stream->sse) == 0) return;
    add_head(stream);
    sse_flush(stream->sse);
}

static void reply_page(struct stream *stream, struct http_request *request, bool is_replayed)
{
    uint64_t bytes = RELAY_PAGE_BYTES_MAX;
    char cursor[CURSOR_TEXT_MAX];
    const char *text = http_query(request, "checked");
    struct outcome_cursor checked = {0};

    if (!request_number(&bytes, request, "bytes", 0, RELAY_PAGE_BYTES_MAX) ||
        !request_number(&stream->gap_told, request, "gap", 0, INT64_MAX))
        return;
    if (text != NULL && !outcome_cursor_parse(&checked, text)) {
        http_fail(request, 400, "bad_request", "checked: expected that field of a page");
        return;
    }
    stream->reader.checked = checked.seen;
    stream->reader.checked_forcings = checked.forcings;
    CHECK((stream->page = evbuffer_new()) != NULL);
    stream->room = bytes;
    if (http_query(request, "first") != NULL) add_head(stream);
    if (is_replayed) add_gap(stream);
    const bool has_more = add_events(stream);
    cursor_text(cursor, stream->streams->sequencer, &stream->reader.cursor);
    const struct relay_page page = {
        .events = {evbuffer_pullup(stream->page, -1), evbuffer_get_length(stream->page)},
        .cursor = cursor,
        .covers = has_more ? stream->reader.cursor : covered_by(stream),
        .checked = {stream->reader.checked, stream->reader.checked,
                    stream->reader.checked_forcings},
        .has_more = has_more,
        .gap = stream->gap_told,
        .interest = interest_of(&stream->reader.filter),
        .history = history_of(stream->streams->sequencer)};
    http_reply_json(request, 200, relay_page_json(&page));
    evbuffer_free(stream->page);
}

/* False if the request has another reply. The server limits the number of streams, and closes those beyond it. */
static bool open_stream(struct stream *stream, struct http_request *request, bool is_replayed)
{
    struct outcome_streams *streams = stream->streams;
    const struct interest interest = interest_of(&stream->reader.filter);
    const char *refusal = stream->is_feed ? staleness(streams->sequencer) : NULL;
    const struct sse_options options = {.base = streams->base,
                                        .stall_ms = STREAM_STALL_MS,
                                        .on_ready = on_ready,
                                        .on_end = close_stream,
                                        .context = stream};

    if (refusal != NULL) {
        http_fail(request, 503, "behind", "%s", refusal);
        return false;
    }
    if ((stream->sse = sse_open(request, &options)) == NULL) return false;
    audience_add(streams->audience, &stream->member, &interest);
    add_head(stream);
    if (is_replayed) add_gap(stream);
    sse_wake(stream->sse);
    return true;
}

void outcome_streams_add(struct outcome_streams *streams,
                         struct http_request *request,
                         const struct outcome_reader *reader,
                         bool is_replayed)
{
    struct stream *stream = malloc(sizeof *stream);

    CHECK(stream != NULL);
    *stream = (struct stream){
        .streams = streams, .reader = *reader, .is_feed = strcmp(request->path, RELAY_FEED) == 0};
    stream->reader.take = add_outcome;
    stream->reader.context = stream;
    stream->reader.takes_voids = stream->is_feed;
    if (strcmp(request->path, RELAY_PAGE) == 0)
        reply_page(stream, request, is_replayed);
    else if (open_stream(stream, request, is_replayed))
        return;
    free(stream);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct outcome_streams *outcome_streams_new(struct event_base *base, struct sequencer *sequencer)
{
    struct outcome_streams *streams = calloc(1, sizeof *streams);

    CHECK(streams != NULL);
    streams->base = base;
    streams->sequencer = sequencer;
    streams->ahead = sequencer_ahead(sequencer);
    streams->audience = audience_new(base, (struct audience_options){on_wake, on_beat});
    streams->scout = (struct outcome_reader){
        .filter.has_rows = true, .takes_voids = true, .take = wake_concerned, .context = streams};
    streams->scouting = evtimer_new(base, on_scouting, streams);
    CHECK(streams->scouting != NULL);
    return streams;
}

void outcome_streams_close(struct outcome_streams *streams)
{
    for (struct audience_member *member; (member = audience_any(streams->audience)) != NULL;)
        close_stream(member);
    audience_free(streams->audience);
    event_free(streams->scouting);
    free(streams);
}

uint32_t outcome_streams_count(const struct outcome_streams *streams)
{
    return audience_figures(streams->audience).members;
}

uint64_t outcome_streams_woken(const struct outcome_streams *streams)
{
    return audience_figures(streams->audience).wakes + streams->restless_wakes;
}
