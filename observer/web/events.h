/* Server-sent events, of two kinds:
 *
 *   /v1/events                      state, then each pre-block once, in order, from where the listener begins; news of the DAG,
 *                                   when asked for; and what is of the moment, to those who have all before it
 *   /v1/transactions/HASH/events    what is known of a transaction, again whenever that changes
 *
 * A listener is given as much as it takes, and the rest later, out of the archive: slow ones cost nothing but a descriptor.
 * Who takes nothing for EVENTS_SILENCE_S is cut. */
#ifndef OBSERVER_WEB_EVENTS_H
#define OBSERVER_WEB_EVENTS_H

#include "common/format/format.h"
#include "common/http/http.h"
#include "observer/archive/archive.h"

#define EVENTS_LISTENERS_MAX 192u /* half of them of one address, unless it is this machine */
#define EVENTS_SILENCE_S     60u

/* News that are kept for who comes, at the most, and of how many rounds. */
#define EVENTS_NEWS_MAX    1024u
#define EVENTS_NEWS_ROUNDS 200u

struct events;
struct event_base;

/* What is known of a transaction. */
struct story {
    struct digest hash;
    json_t *json;              /* NULL: nothing was looked up yet */
    struct archive_place next; /* where to look for more of its places */
};

/* What they tell, made when somebody is there to hear it; the events' then. */
struct events_options {
    struct event_base *base;
    json_t *(*preblock)(void *context,
                        uint64_t index); /* NULL: it is gone, and so is who waits for it */
    /* Adds new places and, if asked, how far the rollup is with the known ones. True: there is news. */
    bool (*learn)(void *context, struct story *story, bool with_stages);
    void *context;
    bool state_has_id; /* so that a stream that breaks before its first pre-block resumes too */
};

struct events *events_open(const struct events_options *options); /* never NULL */
void events_close(struct events *events);                         /* NULL is fine */

/* Answers with the stream: `state` (an object, taken over) first, then the pre-blocks after `from`, and news of the DAG if
 * they are wanted. */
void events_listen(struct events *events,
                   struct http_request *request,
                   json_t *state,
                   uint64_t from,
                   bool wants_news);

/* Answers with the stream of one transaction. */
void events_listen_to(struct events *events,
                      struct http_request *request,
                      const struct digest *hash);

/* There are pre-blocks up to `last`. */
void events_tip(struct events *events, uint64_t last);

/* News of the DAG (an object, taken over) up to `round`, under the name "dag". Those of another epoch are forgotten. */
void events_news(struct events *events, json_t *data, uint64_t epoch, uint64_t round);
bool events_are_news_wanted(const struct events *events);

/* Each second: `data` (an object, taken over) under the name "second". */
void events_second(struct events *events, json_t *data);

/* Ends the streams that have had every pre-block. */
void events_end_at_tip(struct events *events);

uint32_t events_listeners(const struct events *events);

#endif
