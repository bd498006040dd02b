/* Forwards requests to the observer's sequencers, so that a client needs one URL.
 *
 * The sequencer gets the method, path, query and body, the observer's token and the client's address. The client gets the
 * sequencer's status and JSON. docs/reference/http.md lists the errors of the gateway itself.
 *
 * A request that fails, or hangs at a sequencer that has stopped answering, goes to the next one. A submission does so only if the
 * first certainly did not take it, or if it runs once however often it is ordered.
 *
 * An answer is buffered. If a list is too long for that, the gateway asks again and passes it on as a stream.
 *
 * Each forwarded request has a connection to the sequencer. While no descriptor or place there is free, further requests
 * queue, and those that would wait at the sequencer come last. */
#ifndef OBSERVER_WEB_GATEWAY_H
#define OBSERVER_WEB_GATEWAY_H

#include "observer/observer.h"
#include "observer/web/answers.h"

struct gateway;
struct sessions;

struct gateway_options {
    bool is_value;      /* the answer is plain hex instead of JSON */
    bool is_octez;      /* the answer has the form of the rollup node's */
    bool is_list;       /* the answer may have any length */
    bool waits;         /* may take long, so it cannot have the last places */
    bool is_submission; /* has an effect even if its answer is lost */
    bool runs_once;     /* that submission */
    bool reads_state;   /* the optimistic one, so it takes `after` */
    bool finds_outcome; /* so status 404 may be for lack of history */
    uint64_t after;     /* overrides the query's `after`; 0: does not */
    struct sequencers_need need;

    /* Takes the request if the sequencer certainly did not. NULL: the client gets an error. */
    void (*fall_back)(void *context, struct http_request *request);

    /* Changes an answer with status 200. NULL: it is passed on as it is. */
    void (*amend)(void *context, json_t *answer);
    void *context;

    /* Called once, if it is not NULL. With SUBMITTED_UNCERTAIN the sequencer's answer is lost, and the callee answers the request.
     * Otherwise it is answered, with SUBMITTED_OK as ordered in that pre-block. */
    void (*on_end)(void *context, enum submitted result, uint64_t preblock, const char *text);
    void *end_context;
    bool ends_uncertain; /* a sequencer's own status 504 counts as a lost answer */
};

/* The sequencers, the record and the sessions (or NULL) outlive it. Never NULL. */
struct gateway *gateway_open(struct event_base *base,
                             struct sequencers *sequencers,
                             struct answers_record *record,
                             const struct sessions *sessions);
void gateway_close(struct gateway *gateway); /* answers what is pending; NULL is fine */

/* Answers the request, now or later. */
void gateway_forward(struct gateway *gateway,
                     struct http_request *request,
                     struct gateway_options options);

/* Call each second. Moves the requests whose sequencer is gone, and ends such lists. */
void gateway_second(struct gateway *gateway);

uint32_t gateway_pending(const struct gateway *gateway); /* forwarded or queued */

#endif
