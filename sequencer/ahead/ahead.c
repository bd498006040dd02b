/* The state ahead of L1: its machine, its stream, and what happens when it is not what the rollup has. */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/internal.h"

/* A place of forced items that the members' pre-blocks do not lead to: they are gone, or withhold. */
#define STUCK_HEADS_MAX 3u

void sequencer_stop_machine(struct sequencer *sequencer, const char *reason)
{
    snprintf(sequencer->copy_reason, sizeof sequencer->copy_reason, "%s", reason);
    consensus_close_stream(sequencer->options.consensus, sequencer->follow_stream);
    sequencer->follow_stream = NULL;
    optimistic_close(sequencer->optimistic);
    sequencer->optimistic = NULL;
    resume_end(&sequencer->start.resume);
    rollup_copy_cancel(sequencer->start.query);
    sequencer->start.query = NULL;
    sequencer->log_is_stale = true;
}

/* The state is wrong or cannot be continued, and so is its copy on disk. */
static void drop_optimistic(struct sequencer *sequencer, const char *reason)
{
    sequencer_stop_machine(sequencer, reason);
    state_saver_discard(sequencer->start.saver);
}

/* A saved state that fails before it was served is no divergence. True when there was one. */
static bool reject_if_resuming(struct sequencer *sequencer, const char *reason)
{
    if (!resume_is_active(&sequencer->start.resume)) return false;
    sequencer_reject_saved(sequencer, reason);
    return true;
}

static void on_applied(void *context, uint64_t index)
{
    struct sequencer *sequencer = context;

    (void)index;
    if (!optimistic_is_full(sequencer->optimistic) && sequencer->follow_stream != NULL)
        consensus_pause(sequencer->options.consensus, sequencer->follow_stream, false);
}

static void on_optimistic_failed(void *context, const char *reason)
{
    struct sequencer *sequencer = context;

    if (reject_if_resuming(sequencer, reason)) return;
    log_error("optimistic: %s; reading the rollup's state again in %u s", reason,
              RETRY_US / 1000000u);
    sequencer->divergences++;
    drop_optimistic(sequencer, reason);
    sequencer->copy_retry_us = clock_now_us() + RETRY_US;
}

static void on_follow_preblock(void *context, struct da_preblock *preblock)
{
    struct sequencer *sequencer = context;
    const uint64_t index = preblock->header.index;

    if (!sequencer_check_first(sequencer, preblock) ||
        !sequencer_check_saved(sequencer, index - 1, &preblock->header.previous) ||
        !sequencer_check_saved(sequencer, index, &preblock->digest)) {
        da_preblock_free(preblock);
        return;
    }
    sequencer_remember(sequencer, preblock);
    if (index <= optimistic_given(sequencer->optimistic)) {
        da_preblock_free(preblock);
        return;
    }
    optimistic_add(sequencer->optimistic, preblock);
    if (optimistic_is_full(sequencer->optimistic))
        consensus_pause(sequencer->options.consensus, sequencer->follow_stream, true);
}

static void on_follow_ended(void *context, const char *reason, uint64_t oldest)
{
    struct sequencer *sequencer = context;

    (void)oldest;
    if (reject_if_resuming(sequencer, reason)) return;
    drop_optimistic(sequencer, reason);
    sequencer->copy_retry_us = clock_now_us() + RETRY_US;
}

void sequencer_follow(struct sequencer *sequencer)
{
    const struct resume *resume = &sequencer->start.resume;
    const uint64_t given = optimistic_given(sequencer->optimistic);
    /* Only the members can confirm a saved pre-block that the rollup has not applied. */
    const bool confirm =
        resume_is_active(resume) && given == resume->index && given > sequencer->state.applied;
    const struct consensus_follow follow = {
        .from = given - confirm,
        .on_preblock = on_follow_preblock,
        .on_ended = on_follow_ended,
        .context = sequencer,
    };

    consensus_close_stream(sequencer->options.consensus, sequencer->follow_stream);
    sequencer->follow_stream = consensus_open_stream(sequencer->options.consensus, &follow);
    sequencer->stuck_heads = 0;
}

void sequencer_start_machine(struct sequencer *sequencer,
                             struct durable *durable,
                             const struct durable *base)
{
    struct optimistic_options options = {
        .base = sequencer->base,
        .engine = sequencer->engine,
        .prefix = sequencer->prefix,
        .saved_base = base,
        .on_applied = on_applied,
        .on_failed = on_optimistic_failed,
        .context = sequencer,
    };

    memcpy(options.address, sequencer->address, sizeof options.address);
    sequencer->optimistic = optimistic_open(&options, durable);
}

/* The kernel of a finalized block after the handover that waits. */
static void on_next_kernel(void *context, struct durable *durable, const char *failure)
{
    struct sequencer *sequencer = context;
    const uint64_t border = optimistic_border(sequencer->optimistic);
    struct bytes wasm;

    sequencer->start.query = NULL;
    if (failure != NULL || border == 0) {
        /* asked again at a later head */
    } else if (!sequencer_has_kernel(sequencer, durable)) {
        /* The saved state stays, for a restart with --next-kernel. */
        sequencer_stop_machine(sequencer, "the rollup has another kernel");
    } else if (durable_value(&wasm, durable, durable_path(OPTIMISTIC_KERNEL_PATH)) &&
               optimistic_upgrade(sequencer->optimistic, wasm)) {
        log_info("optimistic: changing to the new kernel at pre-block %" PRIu64, border);
    } else {
        log_info("optimistic: cannot repeat the upgrade of pre-block %" PRIu64
                 "; reading the rollup's state again",
                 border);
        drop_optimistic(sequencer, "the rollup has another kernel");
    }
    durable_close(durable);
}

static void on_log(void *context, const struct durable *news, enum status status)
{
    struct sequencer *sequencer = context;

    sequencer->reading_log = false;
    if (sequencer->stopped || sequencer->log_is_stale || status == ERR_IO) return;
    if (status == ERR_MISSING) {
        const char *reason = "too far behind the log of the bridge";
        if (!reject_if_resuming(sequencer, reason)) drop_optimistic(sequencer, reason);
        return;
    }
    if (optimistic_add_log(sequencer->optimistic, news)) {
        log_warn("optimistic: L1 has forced what the committee did not bring in time; going back "
                 "to pre-block %" PRIu64,
                 optimistic_given(sequencer->optimistic));
        sequencer->rewinds++;
        sequencer_follow(sequencer);
    }
    if (status == OK) optimistic_finalize(sequencer->optimistic, sequencer->log_finalized);
    sequencer->start.resume.log_read = status == OK;
    if (sequencer_serves_state(sequencer))
        consensus_report(sequencer->options.consensus, optimistic_log(sequencer->optimistic).items);
}

static void read_log(struct sequencer *sequencer)
{
    const struct rollup_log known = optimistic_log(sequencer->optimistic);

    if (sequencer->reading_log) return;
    if (sequencer->state.items == 0) {
        optimistic_finalize(sequencer->optimistic, sequencer->state.finalized);
        sequencer->start.resume.log_read = true;
        return;
    }
    sequencer->reading_log = true;
    sequencer->log_is_stale = false;
    sequencer->log_finalized = sequencer->state.finalized;
    rollup_log_read(sequencer->rollup, on_log, sequencer, sequencer->prefix, &known);
}

/* Forced items change what traps after them: cursors are compared when both sides know the same of them. */
static void check(struct sequencer *sequencer)
{
    const struct optimistic *optimistic = sequencer->optimistic;
    const uint64_t forcings = optimistic_log(optimistic).forcings;
    const bool waits = sequencer_serves_state(sequencer) && optimistic_is_redoing(optimistic);
    const uint64_t at = optimistic_progress(optimistic);
    const uint64_t border = optimistic_border(optimistic);

    sequencer->stuck_heads = waits && at == sequencer->stuck_at ? sequencer->stuck_heads + 1 : 0;
    sequencer->stuck_at = at;
    if (border > 0 && sequencer->state.finalized >= border) {
        sequencer->stuck_heads = 0;
        if (sequencer->start.query == NULL)
            sequencer->start.query = sequencer_fetch_kernel(sequencer, on_next_kernel, "finalized");
    } else if (sequencer->stuck_heads == STUCK_HEADS_MAX) {
        log_warn("optimistic: the members do not give pre-blocks again; reading the rollup's state "
                 "again");
        drop_optimistic(sequencer, "L1 has forced items");
    } else if (forcings == sequencer->state.forcings &&
               optimistic_compare(optimistic, &sequencer->state) == OPTIMISTIC_DIFFERENT) {
        if (reject_if_resuming(sequencer, "its cursor is not the rollup's")) return;
        log_error("optimistic: diverged from the rollup at level %" PRId32 ", pre-block %" PRIu64
                  "; reading the rollup's state again",
                  sequencer->state.level, sequencer->state.applied);
        sequencer->divergences++;
        drop_optimistic(sequencer, "diverged from the rollup");
    }
}

void sequencer_keep_ahead(struct sequencer *sequencer)
{
    sequencer_find_state(sequencer);
    if (sequencer->optimistic != NULL) check(sequencer);
    if (sequencer->optimistic != NULL)
        read_log(sequencer);
    else
        sequencer_find_state(sequencer);
}
