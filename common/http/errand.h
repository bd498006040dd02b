/* An errand: what a thread has the thread of an event loop do, asleep until it is done.
 *
 *   a thread                       the loop's thread
 *   errand_send -----------------> errand->run(errand)
 *      asleep                      ... now, or many turns later
 *   OK <-------------------------- errand_done(errand)
 *
 * When the desk closes, an errand that was begun and is not done is left to whoever has it. */
#ifndef COMMON_HTTP_ERRAND_H
#define COMMON_HTTP_ERRAND_H

#include <semaphore.h>

#include "common/format/format.h"

struct event_base;
struct errand_desk;

/* Embedded in what it is about; zero but for `run`. */
struct errand {
    void (*run)(struct errand *errand);
    struct errand *next;
    struct errand *previous;
    sem_t over;
    bool is_left;
};

/* On the loop's thread. ERR_IO when no descriptor is to be had. */
enum status errand_desk_open(struct errand_desk **ret, struct event_base *base);

/* On the loop's thread: wakes all senders. No errand is taken any more. NULL is fine, here and below. */
void errand_desk_close(struct errand_desk *desk);

/* When nobody can send any more. */
void errand_desk_free(struct errand_desk *desk);

/* Without a desk (NULL) it is run right here. OK: done. ERR_STOPPING: the desk was closed before it was begun. ERR_MISSING: the desk was closed while somebody had
 * it, whose it is now. */
enum status errand_send(struct errand_desk *desk, struct errand *errand);

/* On the loop's thread, once; nothing happens to one that was not sent to a desk. False when nobody waits for it any more: it is the caller's. */
bool errand_done(struct errand *errand);

#endif
