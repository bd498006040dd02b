/* The unexecuted own batches follow from the old log and the old order, and neither changes any more. The k-th of them
 * gets the number k in the successor, or none: if the successor knows that number, the batch was carried before a crash. */
#include "consensus/succession/succession.h"

enum carry_step carry_next(struct carry *carry, const struct carry_source *source)
{
    if (carry->is_done) return CARRY_DONE;
    if (carry->is_reading || source->is_appending) return CARRY_WAIT;
    if (source->count > 0 && source->executed == NULL) return CARRY_ASK;
    /* A store that replaces a lost one does not know what was carried into that. */
    if (!source->has_successor || source->is_successor_rejoined) return CARRY_GIVE_UP;
    for (; carry->place < source->count; carry->place++) {
        if (!executed_is_open(source->executed, source->number_at(source->log, carry->place)))
            continue;
        if (carry->number >= source->successor_number) return CARRY_READ;
        carry->number++;
    }
    carry->is_done = true;
    return CARRY_DONE;
}

uint64_t carry_advance(struct carry *carry)
{
    CHECK(carry->is_reading);
    carry->is_reading = false;
    carry->place++;
    return ++carry->number;
}
