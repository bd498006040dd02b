/* The state ahead of L1: its machine, its stream, and what happens when it is not what the rollup has. */
#include <inttypes.h>
#include <stdio.h>

#include "common/format/format.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/internal.h"

/* A place of forced items that the members' pre-blocks do not lead to: they are gone, or withhold. */
#define STUCK_HEADS_MAX 3u

static void drop_optimistic(struct sequencer *sequencer, const char *reason)
{
    snprintf(sequencer->copy_reason, sizeof sequencer->copy_reason, "%s", reason);
    consensus_close_stream(sequencer->options.consensus, sequencer->follow_stream);
    sequencer->follow_stream = NULL;
    optimistic_close(sequencer->optimistic);
    sequencer->optimistic = NULL;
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

    log_error("optimistic: %s; reading the rollup's state again in %u s", reason,
              RETRY_US / 1000000u);
    sequencer->divergences++;
    drop_optimistic(sequencer, reason);
    sequencer->copy_retry_us = sequencer_now_us() + RETRY_US;
}

static void on_follow_preblock(void *context, struct da_preblock *preblock)
{
    struct sequencer *sequencer = context;

    if (!sequencer_check_first(sequencer, preblock)) {
        da_preblock_free(preblock);
        return;
    }
    sequencer_remember(sequencer, preblock);
    optimistic_add(sequencer->optimistic, preblock);
    if (optimistic_is_full(sequencer->optimistic))
        consensus_pause(sequencer->options.consensus, sequencer->follow_stream, true);
}

static void on_follow_ended(void *context, const char *reason, uint64_t oldest)
{
    struct sequencer *sequencer = context;

    (void)oldest;
    drop_optimistic(sequencer, reason);
    sequencer->copy_retry_us = sequencer_now_us() + RETRY_US;
}

static void follow(struct sequencer *sequencer)
{
    const struct consensus_follow follow = {
        .from = optimistic_given(sequencer->optimistic),
        .on_preblock = on_follow_preblock,
        .on_ended = on_follow_ended,
        .context = sequencer,
    };

    consensus_close_stream(sequencer->options.consensus, sequencer->follow_stream);
    sequencer->follow_stream = consensus_open_stream(sequencer->options.consensus, &follow);
    sequencer->stuck_heads = 0;
}

/* A kernel is compiled at the start, and only from a file of the operator's. */
static bool has_kernel(struct sequencer *sequencer, const struct durable *durable)
{
    engine_entry *entry;
    const char *reason;
    struct bytes wasm;

    return durable_value(&wasm, durable, durable_path("/kernel/boot.wasm")) &&
           engine_find(&entry, &reason, sequencer->engine, wasm) == OK;
}

static void on_copied(void *context, struct durable *durable, const char *failure)
{
    struct sequencer *sequencer = context;
    struct optimistic_options options = {
        .base = sequencer->base,
        .engine = sequencer->engine,
        .prefix = sequencer->prefix,
        .on_applied = on_applied,
        .on_failed = on_optimistic_failed,
        .context = sequencer,
    };

    sequencer->copying = false;
    if (sequencer->stopped) durable_close(durable);
    if (sequencer->stopped) return;
    if (failure == NULL && !optimistic_is_installed(durable, options.prefix)) {
        durable_close(durable);
        failure = "the rollup's first block is not final yet";
    }
    if (failure == NULL && !has_kernel(sequencer, durable)) {
        durable_close(durable);
        failure =
            "the rollup runs another kernel than this program was given: --kernel, --next-kernel";
        log_warn("optimistic: %s", failure);
        sequencer->copy_retry_us = sequencer_now_us() + RETRY_US;
    }
    if (failure != NULL) {
        snprintf(sequencer->copy_reason, sizeof sequencer->copy_reason, "%s", failure);
        return;
    }
    memcpy(options.address, sequencer->address, sizeof options.address);
    sequencer->optimistic = optimistic_open(&options, durable);
    follow(sequencer);
    log_info("optimistic: running the kernel from pre-block %" PRIu64 " on",
             optimistic_given(sequencer->optimistic));
}

static void on_finalized(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    char hash[ROLLUP_HASH_BYTES];

    if (failure == NULL && rollup_read_hash(hash, json))
        rollup_copy(sequencer->rollup, on_copied, sequencer, hash,
                    &sequencer->options.kernel_state);
    else
        on_copied(sequencer, NULL, "the rollup node does not name its finalized block");
}

/* What came through the bridge may still be undone at the head. */
static void begin_copy(struct sequencer *sequencer)
{
    if (sequencer->copying || sequencer->reading_log ||
        sequencer_now_us() < sequencer->copy_retry_us)
        return;
    sequencer->copying = true;
    if (sequencer->state.items > 0)
        rollup_get(sequencer->rollup, on_finalized, sequencer, "/global/block/finalized/hash");
    else
        rollup_copy(sequencer->rollup, on_copied, sequencer, sequencer->state.hash,
                    &sequencer->options.kernel_state);
}

static void on_log(void *context, const struct durable *news, enum status status)
{
    struct sequencer *sequencer = context;

    sequencer->reading_log = false;
    if (sequencer->stopped || sequencer->optimistic == NULL || status == ERR_IO) return;
    if (status == ERR_MISSING) {
        drop_optimistic(sequencer, "too far behind the log of the bridge");
        return;
    }
    if (optimistic_add_log(sequencer->optimistic, news)) {
        log_warn("optimistic: L1 has forced what the committee did not bring in time; going back "
                 "to pre-block %" PRIu64,
                 optimistic_given(sequencer->optimistic));
        sequencer->rewinds++;
        follow(sequencer);
    }
    if (status == OK) optimistic_finalize(sequencer->optimistic, sequencer->log_finalized);
    consensus_report(sequencer->options.consensus, optimistic_log(sequencer->optimistic).items);
}

static void read_log(struct sequencer *sequencer)
{
    const struct rollup_log known = optimistic_log(sequencer->optimistic);

    if (sequencer->reading_log) return;
    if (sequencer->state.items == 0) {
        optimistic_finalize(sequencer->optimistic, sequencer->state.finalized);
        return;
    }
    sequencer->reading_log = true;
    sequencer->log_finalized = sequencer->state.finalized;
    rollup_log_read(sequencer->rollup, on_log, sequencer, sequencer->prefix, &known);
}

/* Forced items change what traps after them: cursors are compared when both sides know the same of them. */
static void check(struct sequencer *sequencer)
{
    const struct optimistic *optimistic = sequencer->optimistic;
    const uint64_t forcings = optimistic_log(optimistic).forcings;
    const bool waits = optimistic_is_redoing(optimistic);
    const uint64_t at = optimistic_progress(optimistic);
    const uint64_t border = optimistic_border(optimistic);

    sequencer->stuck_heads = waits && at == sequencer->stuck_at ? sequencer->stuck_heads + 1 : 0;
    sequencer->stuck_at = at;
    if (border > 0 && sequencer->state.finalized >= border) {
        log_info("optimistic: pre-block %" PRIu64
                 " names another kernel; reading the rollup's state again",
                 border);
        drop_optimistic(sequencer, "the rollup has another kernel");
    } else if (sequencer->stuck_heads == STUCK_HEADS_MAX) {
        log_warn("optimistic: the members do not give pre-blocks again; reading the rollup's state "
                 "again");
        drop_optimistic(sequencer, "L1 has forced items");
    } else if (forcings == sequencer->state.forcings &&
               optimistic_compare(optimistic, &sequencer->state) == OPTIMISTIC_DIFFERENT) {
        log_error("optimistic: diverged from the rollup at level %" PRId32 ", pre-block %" PRIu64
                  "; reading the rollup's state again",
                  sequencer->state.level, sequencer->state.applied);
        sequencer->divergences++;
        drop_optimistic(sequencer, "diverged from the rollup");
    }
}

void sequencer_keep_ahead(struct sequencer *sequencer)
{
    if (sequencer->optimistic != NULL) check(sequencer);
    if (sequencer->optimistic != NULL)
        read_log(sequencer);
    else
        begin_copy(sequencer);
}
