/* This node's progress through the rounds: what it may sign, what it lacks, and whom it waits for. */
#include "consensus/core/step/state.h"

/* A member that is further ahead of our round does not count as taking part. It may be any number behind, because neighbours
 * make more rounds than this in a distant member's round trip. But a header from so long before our start may be one that a
 * stalled member repeats. */
#define HEARD_ROUNDS 50u

round_t core_quorum_round(const struct core *core)
{
    return dag_quorum_round(core->dag);
}

round_t core_parents_round(const struct core *core)
{
    const round_t next = proposer_next_round(&core->proposer);

    return u64_min(dag_parents_round(core->dag, next), core_quorum_round(core));
}

round_t core_lowest_current(const struct core *core, round_t quorum_round)
{
    return u64_minus(quorum_round, core_lanes(core) - 1);
}

round_t core_highest_useful(const struct core *core)
{
    return core_quorum_round(core) + 2 * core_lanes(core);
}

const struct certifier_header *core_own_header(const struct core *core, round_t round)
{
    const struct certifier_slot *slot = certifier_slot(&core->certifier, round, core->self);

    return slot == NULL || slot->headers_count == 0 ? NULL : &slot->headers[0];
}

round_t core_passed_round(const struct core *core)
{
    return u64_minus(core->check.highest, 2 * core_lanes(core));
}

bool core_abstains(const struct core *core)
{
    return core->check.is_open || core->is_paused;
}

bool core_may_sign(const struct core *core, round_t round)
{
    if (!core->started || core->halted || core->rejoin.active) return false;
    if (round <= core_passed_round(core)) return false;
    return round > core->floor && round > dag_gc_round(core->dag);
}

void core_note_heard(struct core *core, authority_t peer, round_t round)
{
    if (round <= core_quorum_round(core) + HEARD_ROUNDS &&
        core->start_round <= round + HEARD_ROUNDS)
        core->heard_rounds[peer] = u64_max(core->heard_rounds[peer], round);
}

round_t core_heard_round(const struct core *core, authority_t member)
{
    CHECK(member < core->committee->count);
    return member == core->self ? core->own_header.round : core->heard_rounds[member];
}

struct authority_set core_awaited(const struct core *core)
{
    struct authority_set awaited = {{0, 0}};

    for (authority_t a = 0; a < core->committee->count; a++) {
        if (a == core->self ||
            (core->synchronizer.peers[a].up && !proposer_is_often_late(&core->proposer, a) &&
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

    return lowest == NULL ? round : u64_min(round, u64_minus(lowest->round, core_lanes(core)));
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
