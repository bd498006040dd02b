/* The queue of submissions before the admission check. Clients take turns, and under overload the late ones are refused
 * (sequencer/calls/overload.h). */
#ifndef SEQUENCER_API_SUBMISSIONS_H
#define SEQUENCER_API_SUBMISSIONS_H

#include "common/http/http.h"
#include "sequencer/ahead/ahead.h"

#define SUBMISSIONS_OVERLOAD_TEXT "the sequencer is overloaded"
#define SUBMISSIONS_RETRY_MS      1000u

struct submissions;

enum submissions_verdict { SUBMISSIONS_TAKEN, SUBMISSIONS_REFUSED, SUBMISSIONS_STOPPING };

struct submissions_options {
    struct event_base *base;
    struct overload_view (*view)(void *context, uint32_t client);
    /* Once for each request, which leaves the queue. It must not add one. */
    void (*end)(void *context, struct http_request *request, enum submissions_verdict verdict);
    void *context;
};

struct submissions *submissions_open(const struct submissions_options *options); /* never NULL */
void submissions_close(struct submissions *submissions);

/* `client` is as for turns_add. The wait counts from the request's arrival. */
void submissions_add(struct submissions *submissions,
                     struct http_request *request,
                     uint32_t client);

void submissions_note_execution(struct submissions *submissions); /* overload_note_execution */

uint32_t submissions_count(const struct submissions *submissions);

#endif
