/* What a sequencer knows of the migration that a new kernel runs (common/wallet/layout.h). Its machine must make levels until
 * that has ended, also without a pre-block, because the kernel admits no transaction meanwhile. */
#ifndef SEQUENCER_AHEAD_MIGRATION_H
#define SEQUENCER_AHEAD_MIGRATION_H

#include <stdbool.h>
#include <stdint.h>

struct durable;

/* True for the kernel of an application. A copy from a rollup node lacks the progress, so only a run shows whether it migrates. */
bool migration_is_possible(const struct durable *state);

bool migration_is_running(const struct durable *state);

/* Rises with each call of `migrate`, including the last one. */
uint64_t migration_progress(const struct durable *state);

/* For the operator. Starts as zeros. */
struct migration_log {
    bool is_running;
    bool has_failed;
    uint32_t layout;
    uint64_t quiet_until_us;
};

/* For each new view of the state. */
void migration_log_note(struct migration_log *log, const struct durable *state);

#endif
