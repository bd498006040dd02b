/* The users' streams of outcomes. Each gets what a stream at the sequencer would, but they share one feed.
 *
 *   a request --> pages from a sequencer, until there is no more --> the feed's events that concern it
 *                   ^-- if it is slower than the feed, or a forcing finds it ahead of the feed --/
 *
 * A page is a short request, and few are under way at once. A stream holds only its cursor while its client does not read. When
 * the feed is lost, all streams end, and their clients learn why when they resume. */
#ifndef OBSERVER_WEB_SUBSCRIBERS_H
#define OBSERVER_WEB_SUBSCRIBERS_H

#include "observer/web/answers.h"

struct subscribers;

struct subscribers_options {
    struct event_base *base;
    struct sequencers *sequencers; /* outlives the result, as does the record */
    struct answers_record *record;
    const char
        *feed; /* the target that gives the outcomes in the form that these streams ask for */
    uint32_t streams_max;
    uint32_t pages_max; /* at once */
    int descriptor_min; /* for them */
};

struct subscribers *subscribers_open(const struct subscribers_options *options); /* never NULL */
void subscribers_close(struct subscribers *all);

/* Answers a request for the stream of /v1/outcomes, now or later. */
void subscribers_add(struct subscribers *all, struct http_request *request);

void subscribers_second(struct subscribers *all); /* call each second */

struct subscribers_figures {
    uint32_t streams;
    uint64_t wakes;
    uint64_t pages;
};
struct subscribers_figures subscribers_figures(const struct subscribers *all);

#endif
