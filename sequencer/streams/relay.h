/* How a sequencer serves the streams of an observer's users, with one stream of its own. Only observers use these routes.
 *
 * GET RELAY_PAGE takes the query and the Last-Event-ID of a user's stream, and refuses what /v1/outcomes refuses. Otherwise it
 * answers with the next events of that stream. So the sequencer alone reads filters and judges cursors. It never waits: status 202
 * says that it would. Further parameters are
 *
 *   bytes   of events, after which the page ends       gap    the field `gap` of the page before
 *   first   begins with the event `head`               last   refuses instead of status 202
 *   checked the field `checked` of the page before, because a cursor stands still during the changes of a forcing
 *
 * GET RELAY_FEED is the stream without a filter, but with a `head` after each progress. Each event begins with a line "about: HEX",
 * which has what the observer needs to give it to the right users:
 *
 *   head   replays u32 | the chain's id | the rollup's address; this is the history that cursors are named after
 *   gap    complete_from u64 | the place up to which outcomes are pruned; or 0 | the place up to which they are being rebuilt
 *   other  the outcome's place | 01, only for a void `final` | its tags (interest_tags_of_row) */
#ifndef SEQUENCER_STREAMS_RELAY_H
#define SEQUENCER_STREAMS_RELAY_H

#include <jansson.h>

#include "sequencer/streams/audience.h"

#define RELAY_PAGE           "/v1/relay/page"
#define RELAY_FEED           "/v1/relay/feed"

#define RELAY_PAGE_BYTES_MAX 65536u
#define RELAY_ROLLUP_BYTES   20u

struct relay_history {
    uint32_t replays;
    struct digest chain;
    uint8_t rollup[RELAY_ROLLUP_BYTES];
};
bool relay_history_equal(const struct relay_history *a, const struct relay_history *b);

/* The first three are those of enum outcome_news. */
enum relay_kind { RELAY_OPTIMISTIC, RELAY_CHANGED, RELAY_FINAL, RELAY_GAP, RELAY_HEAD };
const char *relay_kind_name(enum relay_kind kind);

/* The bytes are views. */
struct relay_event {
    enum relay_kind kind;
    struct relay_history history; /* of a head */
    uint64_t complete_from;       /* of a gap */
    struct place place;           /* of a gap or an outcome */
    struct bytes tags;            /* of an outcome */
    bool is_void;                 /* a `final` only for those that have seen its place */

    /* Only from relay_read_event. */
    struct outcome_cursor cursor;
    const char *id;
    struct bytes rest; /* of the event, after the line of its id */
};

char *relay_about_line(const struct relay_event *event); /* the caller frees it */

/* `text` is one event with its empty line. It is changed, and the result points into it. */
bool relay_read_event(struct relay_event *ret_event, char *text, size_t len);

struct relay_page {
    struct bytes events;
    const char *cursor;            /* behind them */
    struct outcome_cursor covers;  /* the same, and beyond what the filter has left out */
    struct outcome_cursor checked; /* a reader's `checked` as both places, and `checked_forcings` */
    bool has_more;
    uint64_t gap; /* the `complete_from` of the stream's last event `gap` */
    struct interest interest;
    struct relay_history history;
};

json_t *relay_page_json(const struct relay_page *page);
bool relay_read_page(struct relay_page *ret_page, const json_t *json); /* points into `json` */

#endif
