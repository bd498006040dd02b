/* The one stream that the observer has at a sequencer (sequencer/streams/relay.h), and its latest events, numbered.
 *
 * When the connection ends, or another sequencer is better, the feed resumes after its last event. It is lost if no sequencer
 * takes that cursor, or if the history has changed. */
#ifndef OBSERVER_WEB_FEED_H
#define OBSERVER_WEB_FEED_H

#include "observer/sequencers.h"
#include "sequencer/streams/streams.h"

struct feed;

struct feed_event {
    struct relay_event relay;
    bool is_revision; /* a forcing has changed or added an outcome before the cursor's `seen` */
    bool is_still;    /* its cursor is that of the event before */
    size_t bytes;
    char text[]; /* what `relay` points into */
};

struct feed_options {
    struct event_base *base;
    struct sequencers *sequencers;
    const char *target; /* RELAY_FEED, with a query */

    /* From the loop. Neither may stop the feed. */
    void (*on_event)(void *context, const struct feed_event *event); /* it is the newest */
    void (*on_lost)(void *context);                                  /* it has no events now */
    void *context;
};

struct feed *feed_new(const struct feed_options *options); /* never NULL */
void feed_free(struct feed *feed);

void feed_start(struct feed *feed); /* at the present, unless it runs */
void feed_stop(struct feed *feed);
void feed_second(struct feed *feed); /* call each second */

/* It has at least one event from its first `head` until it is lost or stopped. The next three need that. */
bool feed_is_live(const struct feed *feed);
uint64_t feed_newest(const struct feed *feed);
struct bytes feed_head(const struct feed *feed); /* the `rest` of the last one */
const struct relay_history *feed_history(const struct feed *feed);

const struct feed_event *feed_get(const struct feed *feed, uint64_t number); /* NULL: not kept */

/* The number of an event after which the feed has all that follows the page. False if it has none. A page of another history
 * shows that the feed's sequencer is no longer at its URL, so the feed is lost within a second. */
bool feed_find(uint64_t *ret_number, struct feed *feed, const struct relay_page *page);

#endif
