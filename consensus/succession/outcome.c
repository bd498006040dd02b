/* The executed numbers at the end of an epoch are equal at all honest members. Equal answers that reach the validity
 * threshold of one committee include an honest one. */
#include "consensus/succession/succession.h"

enum status outcome_add(struct epoch_outcome *outcome,
                        const struct committee *asked,
                        authority_t peer,
                        struct bytes answer)
{
    struct reader reader = reader_make(answer.data, answer.len);
    struct executed executed;
    stake_t stake = 0;

    CHECK(peer < asked->count);
    executed_decode(&executed, &reader);
    if (!reader_done(&reader)) return ERR_MALFORMED;
    if (outcome->is_known) return OK;
    if (outcome->asked_epoch != asked->epoch) memset(outcome->answers, 0, sizeof outcome->answers);
    outcome->asked_epoch = asked->epoch;
    crypto_hash(&outcome->answers[peer], &answer, 1);
    for (authority_t other = 0; other < asked->count; other++)
        if (digest_equal(&outcome->answers[other], &outcome->answers[peer]))
            stake += asked->members[other].stake;
    outcome->is_known = stake >= asked->validity;
    outcome->executed = executed;
    return OK;
}
