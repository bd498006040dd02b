/* Checks that several handlers apply to a peer's message. Each counts its own refusals. */
#include "common/format/bucket.h"
#include "consensus/core/step/state.h"

bool core_round_is_useful(struct core *core, authority_t peer, round_t round)
{
    if (round <= dag_gc_round(core->dag)) {
        core_refuse(core, REFUSED_STALE, peer);
        return false;
    }
    if (round > core_highest_useful(core)) {
        core_refuse(core, REFUSED_AHEAD, peer);
        return false;
    }
    return true;
}

bool core_is_signed(struct core *core, struct certifier_header *known)
{
    if (known->state == SIGNATURE_UNCHECKED && !certifier_is_signed(&core->certifier, known))
        core_refuse_signature(core, known->header->author);
    return known->state == SIGNATURE_VALID;
}

/* Serving costs reads. What is asked beyond the budget is asked again, of others. */
bool core_may_read(struct core *core, authority_t peer, uint64_t cost_us)
{
    const uint64_t used_us = bucket_used(core->read_us[peer], core->now_us);

    if (used_us == 0) core->read_refusals[peer] = 0;
    if (used_us > CORE_READ_US_MAX) {
        core_refuse(core, REFUSED_FULL, peer);
        if (++core->read_refusals[peer] == CORE_READ_REFUSALS_MAX)
            core_cut(core, peer, "it asks for far more than it may");
        return false;
    }
    bucket_take(&core->read_us[peer], cost_us, core->now_us);
    return true;
}
