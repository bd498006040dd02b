/* Requests that wait for the optimistic state or for finality. */
#ifndef SEQUENCER_API_WAITERS_H
#define SEQUENCER_API_WAITERS_H

#include "common/format/format.h"

struct event_base;
struct http_api;
struct waiters;

/* True when it has replied, which it must with `is_last`. */
typedef bool waiter_answer(struct http_api *api, void *context, bool is_last);

struct waiters *waiters_new(struct event_base *base, struct http_api *api); /* never NULL */

/* Each waiter gets its last call. */
void waiters_close(struct waiters *waiters);

void waiters_add(struct waiters *waiters,
                 waiter_answer *answer,
                 void *context,
                 uint32_t timeout_ms);
uint32_t waiters_count(const struct waiters *waiters);

/* Calls each `answer`, oldest first. */
void waiters_wake(struct waiters *waiters);

#endif
