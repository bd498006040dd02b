/* This node's progress through the rounds: what it may sign, what it lacks, and whom it waits for. */
#include "consensus/core/step/state.h"

round_t core_quorum_round(const struct core *core)
{
    return dag_quorum_round(core->dag);
}

bool core_may_sign(const struct core *core, round_t round)
{
    if (!core->started || core->halted || core->rejoin.active) return false;
    return round > core->floor && round > dag_gc_round(core->dag);
}

struct authority_set core_awaited(const struct core *core)
{
    struct authority_set awaited = {{0, 0}};

    for (authority_t a = 0; a < core->committee->count; a++) {
        if (a == core->self || (core->synchronizer.peers[a].up &&
                                !schedule_excludes(orderer_schedule(core->orderer), a)))
            authority_set_add(&awaited, a);
    }
    return awaited;
}

/* First round that something may be missing of. A suspended certificate of the quorum round or the next misses
 * a parent below: peers that collected it know it no more by its name alone, but they have its round. */
static round_t range_begin(const struct core *core)
{
    const struct suspended *lowest = synchronizer_lowest(&core->synchronizer);
    round_t round = core_quorum_round(core);

    return lowest == NULL ? round : u64_min(round, u64_minus(lowest->round, 1));
}

round_t core_range_after(const struct core *core)
{
    return u64_max(u64_minus(range_begin(core), 1), dag_gc_round(core->dag));
}

void core_restart_retry(struct core *core)
{
    core->retry_delay_us = proposer_retry_us(&core->proposer);
    core->retry_at_us = core->now_us + core->retry_delay_us;
}
