#include "sequencer/api/outcome_streams.h"

#include <event2/event.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "sequencer/api/cursors.h"
#include "sequencer/rows/rows.h"

#define HEAD_SECONDS 5
#define STALL_MS     30000u /* for a client that takes nothing */

/* Text that a stream makes in one turn of the loop; it ends with the event that passes this. */
#define TURN_BYTES 32768u

struct stream {
    LIST_ENTRY(stream) link;
    struct outcome_streams *streams;
    struct sse_stream *sse;
    uint64_t gap_told; /* the `complete_from` of the last event `gap` */
    struct outcome_reader reader;
};

struct outcome_streams {
    struct event_base *base;
    struct sequencer *sequencer;
    const struct ahead *ahead;
    struct event *tick;
    LIST_HEAD(, stream) list;
    uint32_t count;
};

json_t *outcome_head_json(const struct ahead *ahead)
{
    const struct outcome_header *header = ahead_outcomes(ahead).header;

    return json_pack("{s:I, s:I, s:I}", "preblock",
                     (json_int_t)u64_max(ahead_figures(ahead).optimistic, header->finalized),
                     "finalized", (json_int_t)header->finalized, "complete_from",
                     (json_int_t)outcome_header_complete_from(header));
}

static void close_stream(void *context)
{
    struct stream *stream = context;

    LIST_REMOVE(stream, link);
    stream->streams->count--;
    sse_close(stream->sse);
    free(stream);
}

/* `data` is taken over. */
static void add_event(struct stream *stream, const char *name, json_t *data)
{
    char cursor[CURSOR_TEXT_MAX];

    cursor_text(cursor, stream->streams->sequencer, &stream->reader.cursor);
    char *text = sse_format(name, cursor, data);
    sse_add(stream->sse, text, strlen(text));
    free(text);
}

static bool add_outcome(void *context, const struct outcome_row *row, enum outcome_news news)
{
    static const char *const names[] = {[OUTCOME_NEWS_OPTIMISTIC] = "optimistic",
                                        [OUTCOME_NEWS_CHANGED] = "changed",
                                        [OUTCOME_NEWS_FINAL] = "final"};
    struct stream *stream = context;
    const struct outcomes_view view = ahead_outcomes(stream->streams->ahead);

    add_event(stream, names[news], rows_outcome_json(row, &view, stream->reader.filter.has_rows));
    return sse_backlog(stream->sse) < TURN_BYTES;
}

static void add_gap(struct stream *stream)
{
    const struct outcomes_view view = ahead_outcomes(stream->streams->ahead);

    stream->gap_told = outcomes_complete_from(&stream->reader, &view);
    add_event(stream, "gap", json_pack("{s:I}", "complete_from", (json_int_t)stream->gap_told));
}

/* True if there may be more. */
static bool add_events(struct stream *stream)
{
    const struct outcomes_view view = ahead_outcomes(stream->streams->ahead);

    if (stream->gap_told != outcomes_complete_from(&stream->reader, &view) &&
        outcomes_has_gap(&stream->reader, &view))
        add_gap(stream);
    return outcomes_follow(&stream->reader, &view);
}

static void on_ready(void *context)
{
    struct stream *stream = context;
    const bool has_more = add_events(stream);

    sse_flush(stream->sse);
    if (has_more) sse_wake(stream->sse);
}

/* Only a write shows that a client has left. A sequencer that lags or was replaced ends its streams, so that their clients
 * try another one. */
static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct outcome_streams *streams = context;
    const bool is_stale = sequencer_lag_us(streams->sequencer) > SEQUENCER_LAG_US_MAX ||
                          sequencer_closed(streams->sequencer) != NULL;

    (void)fd;
    (void)what;
    for (struct stream *stream = LIST_FIRST(&streams->list), *next; stream != NULL; stream = next) {
        next = LIST_NEXT(stream, link);
        if (is_stale) {
            close_stream(stream);
            continue;
        }
        add_event(stream, "head", outcome_head_json(streams->ahead));
        sse_wake(stream->sse);
    }
}

struct outcome_streams *outcome_streams_new(struct event_base *base, struct sequencer *sequencer)
{
    struct outcome_streams *streams = calloc(1, sizeof *streams);

    CHECK(streams != NULL);
    streams->base = base;
    streams->sequencer = sequencer;
    streams->ahead = sequencer_ahead(sequencer);
    streams->tick = event_new(base, -1, EV_PERSIST, on_tick, streams);
    CHECK(streams->tick != NULL);
    event_add(streams->tick, &(struct timeval){HEAD_SECONDS, 0});
    return streams;
}

void outcome_streams_close(struct outcome_streams *streams)
{
    for (struct stream *stream = LIST_FIRST(&streams->list), *next; stream != NULL; stream = next) {
        next = LIST_NEXT(stream, link);
        close_stream(stream);
    }
    event_free(streams->tick);
    free(streams);
}

/* The server limits the number of streams, and closes those beyond it. */
void outcome_streams_add(struct outcome_streams *streams,
                         struct http_request *request,
                         const struct outcome_reader *reader,
                         bool is_replayed)
{
    struct stream *stream = calloc(1, sizeof *stream);
    const struct sse_options options = {.base = streams->base,
                                        .stall_ms = STALL_MS,
                                        .on_ready = on_ready,
                                        .on_end = close_stream,
                                        .context = stream};

    CHECK(stream != NULL);
    *stream =
        (struct stream){.streams = streams, .sse = sse_open(request, &options), .reader = *reader};
    if (stream->sse == NULL) {
        free(stream);
        return;
    }
    stream->reader.take = add_outcome;
    stream->reader.context = stream;
    LIST_INSERT_HEAD(&streams->list, stream, link);
    streams->count++;
    add_event(stream, "head", outcome_head_json(streams->ahead));
    if (is_replayed) add_gap(stream);
    sse_wake(stream->sse);
}

uint32_t outcome_streams_count(const struct outcome_streams *streams)
{
    return streams->count;
}

void outcome_streams_wake(struct outcome_streams *streams)
{
    for (struct stream *stream = LIST_FIRST(&streams->list); stream != NULL;
         stream = LIST_NEXT(stream, link))
        sse_wake(stream->sse);
}
