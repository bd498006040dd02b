/* Where an epoch begins, and this member's part in its end (consensus/order/closing.h).
 *
 * Whoever promised that a batch is certified had not ordered the decision, so its header is of a round below
 * decided + PROMISE_ROUNDS. When these rounds are collected we vote for none of them any more, and what we owe then
 * holds all that was promised with a vote of ours. We are drained when that is executed. */
#include "consensus/core/state.h"

#define PROMISE_ROUNDS GC_DEPTH

/* Rounds ordered behind the handover: who comes late decides it from their certificates alone. */
#define ROUNDS_BEHIND_END 20u

void core_begin_epoch(struct core *core)
{
    const struct preblock *after = &core->options.after;

    core->chain = preblock_chain_start(core->committee);
    if (after->index == 0) return;
    CHECK(preblock_is_handover(after));
    CHECK(after->epoch + 1 == core->committee->epoch);
    core->chain = preblock_chain_after(after);
    core->chain.epoch = core->committee->epoch;
    core->attestor.made = core->attestor.certified = core->stored.preblock_last = after->index;
}

const struct closing *core_closing(const struct core *core)
{
    return orderer_closing(core->orderer);
}

bool core_may_promise(const struct core *core, round_t round)
{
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

void core_speak_of_end(struct core *core, struct header *header)
{
    const bool is_open = core_closing(core)->decided == 0;

    header->wish = is_open ? core->wish : (struct digest){{0}};
    header->drained = !is_open && is_drained(core);
}

bool core_is_ending(const struct core *core)
{
    return core_closing(core)->decided > 0 || !digest_is_zero(&core->wish);
}

bool core_is_over(const struct core *core)
{
    const round_t ended = core_closing(core)->ended;

    return ended > 0 && orderer_round(core->orderer) >= ended + ROUNDS_BEHIND_END;
}

bool core_get_handover(const struct core *core,
                       struct preblock *ret_last,
                       struct quorum *ret_quorum)
{
    const struct preblock_proof *newest = &core->attestor.newest;

    if (newest->index == 0 || !preblock_is_handover(&newest->header)) return false;
    CHECK(newest->header.round == core_closing(core)->ended);
    *ret_last = newest->header;
    *ret_quorum = newest->quorum;
    return true;
}
