/* The queue of submissions before the admission check. Clients take turns, and under overload the late ones are refused
 * (sequencer/calls/overload.h). */
#ifndef SEQUENCER_SUBMIT_QUEUE_H
#define SEQUENCER_SUBMIT_QUEUE_H

#include "common/http/http.h"
#include "sequencer/ahead/ahead.h"

struct submit_queue;

struct queued {
    struct turn turn; /* first */
    uint32_t client;  /* as for turns_add */
    uint64_t arrived_us;
};

struct submit_queue_options {
    struct event_base *base;
    struct overload_view (*view)(void *context, uint32_t client);
    /* Once for each submission, which has left the queue. It must not add one. */
    void (*end)(struct queued *queued, const struct verdict *verdict);
    void *context;
};

struct submit_queue *submit_queue_open(const struct submit_queue_options *options); /* never NULL */
void submit_queue_close(struct submit_queue *queue); /* when it is empty */

void submit_queue_add(struct submit_queue *queue, struct queued *queued);
struct queued *submit_queue_take(struct submit_queue *queue); /* without `end`; NULL: it is empty */

void submit_queue_note_execution(struct submit_queue *queue); /* overload_note_execution */

uint32_t submit_queue_count(const struct submit_queue *queue);

#endif
