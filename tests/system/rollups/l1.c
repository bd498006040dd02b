/* What is true on L1. The world takes each level's state from dsn-rollup's engine, because over RPC a fault could hide a
 * level from the checkers. */
#include "tests/system/programs/engine.h"
#include "tests/system/rollups/checks.h"
#include "tests/system/world/record.h"

#define STATES (FINALITY + 1)

/* A level is final a little before dsn-rollup says so: no reorganization interrupts the second level after it. */
static void note_level(struct payments *rollup, uint32_t level, const struct durable *state)
{
    struct l1_chain *chain = &rollup->chain;

    durable_close(chain->states[level % STATES]);
    chain->states[level % STATES] = durable_snapshot(state);
    if (level <= chain->highest) return;
    chain->highest = level;
    const struct durable *final = chain->states[(level + STATES - FINALITY) % STATES];
    if (final == NULL) return;
    durable_close(chain->final);
    chain->final = durable_snapshot(final);
    world.namespaces[rollup->ns].rollup.finalized = l1_number(rollup, "/index");
    ledger_check_final(rollup);
}

static void note_run(struct server *sequencer, const struct durable *state)
{
    sequencer->highest_index =
        u64_max(sequencer->highest_index, durable_number(state, durable_path("/index")));
    if (sequencer->run_delay > 0) sim_sleep(sequencer->run_delay);
}

static void on_kernel_run(int32_t level, const struct durable *state)
{
    const struct sim_host *host = sim_process_host(sim_process_current());

    for (struct payments *rollup = rollups; rollup < rollups + rollups_count; rollup++) {
        if (host == rollup->l1.host) note_level(rollup, (uint32_t)level, state);
        for (uint32_t i = 0; i < SEQUENCERS_MAX; i++)
            if (host == rollup->sequencers[i].host) note_run(&rollup->sequencers[i], state);
    }
}

void l1_watch(void)
{
    sim_on_kernel_run(on_kernel_run);
}

uint64_t l1_field(const struct payments *rollup, const char *path, size_t n)
{
    struct bytes value;

    (void)durable_value(&value, rollup->chain.final, durable_path(path));
    struct reader reader = reader_make(value.data, value.len);
    (void)reader_view(&reader, n * sizeof(uint64_t));
    return reader_u64(&reader);
}

uint64_t l1_number(const struct payments *rollup, const char *path)
{
    return durable_number(rollup->chain.final, durable_path(path));
}

struct patience l1_patience(const struct payments *rollup)
{
    return (struct patience){rollup, record_tip(rollup->ns), .since = sim_now()};
}

uint64_t l1_last_progress(struct patience *patience)
{
    const struct payments *rollup = patience->rollup;
    uint64_t applied = u64_min(l1_number(rollup, "/index"), patience->backlog_end);

    for (uint32_t i = 0; i < SEQUENCERS_MAX; i++)
        applied += u64_min(rollup->sequencers[i].highest_index, patience->backlog_end);
    if (applied > patience->applied) patience->since = sim_now();
    patience->applied = applied;
    return patience->since;
}
