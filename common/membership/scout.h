/* Asks the newest members known, by turns, whether their epoch has ended: for who is not in their mesh, or was away. Each
 * question is a thread of its own, so neither a name nor a silent member holds up the loop. */
#ifndef COMMON_MEMBERSHIP_SCOUT_H
#define COMMON_MEMBERSHIP_SCOUT_H

#include "common/membership/knock_call.h"
#include "common/membership/network.h"

#define SCOUT_QUESTIONS_MAX 8u

/* Begins zero-filled. */
struct scout {
    struct knock_call *questions[SCOUT_QUESTIONS_MAX];
    uint32_t turn;
    uint64_t asked_us;
};

/* Asks the next member, unless one was asked within `period_us`. */
void scout_ask(struct scout *scout,
               const struct committee_file *file,
               uint64_t now_us,
               uint64_t period_us);

/* Adds what was answered meanwhile. */
void scout_collect(struct scout *scout, struct lineage *lineage);

/* Waits for nobody. */
void scout_close(struct scout *scout);

#endif
