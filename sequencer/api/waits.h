/* The requests that wait for the sequencer to make progress, indexed by what each waits for.
 *
 * Progress wakes the requests whose condition it has met, so its cost does not depend on how many others wait. A condition is only
 * a hint, because a request's `answer` decides. A rewind, a forced item, a gap, and a state that comes or goes wake all requests,
 * because the index cannot foresee their effect. For anything else, such as the other signature of a tz3 call, each progress also
 * asks a few of the requests that were asked longest ago, and the deadline asks each for the last time. */
#ifndef SEQUENCER_API_WAITS_H
#define SEQUENCER_API_WAITS_H

#include "common/http/http.h"
#include "sequencer/sequencer.h"

struct waits;

enum wait_topic {
    WAIT_UNKNOWN,
    WAIT_CURRENT, /* the sequencer does not lag; the value is 0 */

    /* The value is a pre-block, which the optimistic state has, or the finalized block, or whose outcomes are final. */
    WAIT_APPLIED,
    WAIT_FINALIZED,
    WAIT_VERIFIED,

    /* A new outcome has the value. */
    WAIT_HASH, /* its first eight bytes */
    WAIT_ITEM,
    WAIT_WITHDRAWAL,
};

/* Answers get `owner`. Never NULL. */
struct waits *waits_new(struct event_base *base, struct sequencer *sequencer, void *owner);
void waits_close(struct waits *waits); /* each request gets the last call of its answer */

/* For an answer that is about to return false. */
void waits_until(struct waits *waits, enum wait_topic topic, uint64_t value);
void waits_until_outcome(struct waits *waits, const struct outcome_id *id);

/* The first call of an answer. If that returns false, waits_add may follow at once. */
bool waits_ask(struct waits *waits, waiter_answer *answer, void *context, bool is_last);
void waits_add(struct waits *waits,
               const struct http_request *request,
               waiter_answer *answer,
               void *context,
               uint32_t timeout_ms);

/* The answers are called from the loop afterwards, client by client (common/http/turns.h). */
void waits_note_progress(struct waits *waits);

uint32_t waits_count(const struct waits *waits);
uint64_t waits_asked(const struct waits *waits); /* calls of answers because of progress */

#endif
