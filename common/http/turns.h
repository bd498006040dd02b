/* Work for an event loop, done in a fair order and in short turns.
 *
 * Each client has a lane, and the lanes take turns, one job each. So a client with thousands of jobs delays another's job by one
 * of its own. Clients share a lane if there are more than TURNS_LANES. Only for the loop's thread. */
#ifndef COMMON_HTTP_TURNS_H
#define COMMON_HTTP_TURNS_H

#include <sys/queue.h>

#include "common/format/format.h"

#define TURNS_LANES 64u

struct event_base;
struct turns;

/* Embedded in its job. It may be added again once it runs. */
struct turn {
    TAILQ_ENTRY(turn) link;
    uint32_t lane;
};

typedef void turn_run(void *context, struct turn *turn);

struct turns *turns_new(struct event_base *base, turn_run *run, void *context); /* never NULL */
void turns_free(struct turns *turns); /* drops the jobs without touching them; NULL is fine */

/* A lane loses its turn while this returns false for its oldest job. It is asked again each millisecond. */
typedef bool turn_may_run(void *context, const struct turn *turn);
void turns_run_only_if(struct turns *turns, turn_may_run *may_run);

/* The oldest job in the lane of this client; NULL if there is none. */
struct turn *turns_first(const struct turns *turns, uint32_t client);

/* Takes out the job whose turn it is, even if it may not run; NULL if there is none. */
struct turn *turns_take(struct turns *turns);

/* The job runs from the loop, after the present callback. `client` is any number that stands for one. */
void turns_add(struct turns *turns, struct turn *turn, uint32_t client);
void turns_remove(struct turns *turns, struct turn *turn); /* one that has not run */

#endif
