/* Where an epoch begins, and this member's part in its end (consensus/order/closing.h).
 *
 * Whoever promised that a batch is certified had not ordered the decision, so its header is of a round below
 * decided + PROMISE_ROUNDS. When these rounds are collected we vote for none of them any more, and what we owe then
 * holds all that was promised with a vote of ours. We are drained when that is executed. */
#include "consensus/core/step/state.h"

#define PROMISE_ROUNDS GC_DEPTH

/* Rounds of each lane ordered behind the handover: who comes late decides it from their certificates alone. */
#define ROUNDS_BEHIND_END 20u

/* Rounds after the decision by which the members that keep up have usually reported `drained`. */
#define OVERDUE_ROUNDS (2u * GC_DEPTH + 16u)

/* From then on, the first two of so many rounds in one lane wait for the other members, at most so many doublings long. */
#define STRAGGLER_PERIOD    16u
#define STRAGGLER_DOUBLINGS 6u

/* After so many more, each round makes the pause between idle rounds longer by a step. */
#define FULL_SPEED_ROUNDS 256u
#define PAUSE_STEP_US     1000u

static void begin_chain(struct core *core, namespace_t ns)
{
    const struct preblock *after = &core->options.after[ns];
    struct chain *chain = &core->chains[ns];

    chain->head = preblock_chain_start(core->committee);
    chain->head.namespace = ns;
    if (ns > 0) chain->head.digest = namespace_chain_id(&core->options.network, ns);
    if (after->index == 0) return;
    CHECK(after->namespace == ns);
    CHECK(preblock_is_handover(after) == (core->options.genesis_round == 0));
    CHECK(after->epoch + preblock_is_handover(after) == core->committee->epoch);
    chain->head = preblock_chain_after(after);
    chain->head.epoch = core->committee->epoch;
    chain->attestor.made = chain->attestor.certified = chain->stored_made = after->index;
}

void core_begin_epoch(struct core *core)
{
    core->cut = core->stored.ordering_last = core->options.genesis_round;
    for (namespace_t ns = 0; ns <= core->options.last_namespace; ns++)
        begin_chain(core, ns);
}

const struct closing *core_closing(const struct core *core)
{
    return orderer_closing(core->orderer);
}

bool core_may_promise(const struct core *core, round_t round)
{
    if (batch_table_is_capped(&core->batches, core->self)) return false;
    return core_closing(core)->decided == 0 &&
           round <= orderer_round(core->orderer) + PROMISE_ROUNDS;
}

static bool is_drained(struct core *core)
{
    CHECK(core_closing(core)->decided > 0);
    if (dag_gc_round(core->dag) < core_closing(core)->decided + PROMISE_ROUNDS) return false;
    if (!core->knows_debts) batch_table_mark_debts(&core->batches);
    core->knows_debts = true;
    return !batch_table_has_debts(&core->batches, core->orderer);
}

bool core_approves(const struct core *core)
{
    return core_closing(core)->decided > 0 &&
           digest_equal(&core->approved, &core_closing(core)->change);
}

void core_speak_of_end(struct core *core, struct header *header)
{
    const bool is_open = core_closing(core)->decided == 0;

    header->wish = is_open ? core->wish : (struct digest){{0}};
    header->drained = !is_open && is_drained(core) && core_approves(core);
}

/* 0 unless the epoch still lacks reports of `drained`. */
static round_t overdue_rounds(const struct core *core)
{
    const struct closing *closing = core_closing(core);

    if (closing->decided == 0 || closing_is_drained(closing, core->committee)) return 0;
    return u64_minus(core_parents_round(core), closing->decided + OVERDUE_ROUNDS);
}

uint64_t core_ending_due_us(const struct core *core)
{
    if (core_closing(core)->decided == 0 && digest_is_zero(&core->wish)) return UINT64_MAX;
    const uint64_t pause_us = u64_minus(overdue_rounds(core), FULL_SPEED_ROUNDS) * PAUSE_STEP_US;

    return core->proposer.proposed_us + u64_min(pause_us, core->options.parameters.idle_delay_us);
}

/* A member that is not counted itself must not wait: the others would pass it by again. The first of the two rounds
 * lets it catch up. Period p doubles the timeout once for each factor 2 of p, so long ones recur but are rare. */
uint64_t core_straggler_wait_us(const struct core *core)
{
    const struct authority_set *drained = &core_closing(core)->drained;
    const round_t overdue = overdue_rounds(core);
    const uint64_t period = overdue / STRAGGLER_PERIOD, place = overdue % STRAGGLER_PERIOD;

    if (period == 0 || !authority_set_has(drained, core->self)) return 0;
    if (place != 0 && place != core_lanes(core)) return 0;
    const int doublings = __builtin_ctzll(period | 1u << STRAGGLER_DOUBLINGS);
    for (authority_t a = 0; a < core->committee->count; a++) {
        if (core->synchronizer.peers[a].up && !authority_set_has(drained, a) &&
            dag_get(core->dag, core_parents_round(core), a) == NULL)
            return u64_min(core->options.parameters.header_delay_us_max << doublings,
                           PROPOSER_DELAY_US_MAX);
    }
    return 0;
}

bool core_is_over(const struct core *core)
{
    const round_t ended = core_closing(core)->ended;

    return ended > 0 &&
           orderer_round(core->orderer) >= ended + ROUNDS_BEHIND_END * core_lanes(core);
}

bool core_get_handover(const struct core *core,
                       namespace_t ns,
                       struct preblock *ret_last,
                       struct quorum *ret_quorum)
{
    const struct preblock_proof *newest = &core->chains[ns].attestor.newest;

    if (newest->index == 0 || !preblock_is_handover(&newest->header)) return false;
    CHECK(newest->header.round == core_closing(core)->ended);
    *ret_last = newest->header;
    *ret_quorum = newest->quorum;
    return true;
}
