#include "sequencer/ahead/ahead.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/ahead/border.h"
#include "sequencer/ahead/internal.h"

/* A place of forced items that the members' pre-blocks do not lead to: they are gone, or withhold. */
#define STUCK_HEADS_MAX 3u

/* Giving up leaves a gap in the outcomes, so short levels must not shorten the wait. */
#define STUCK_US_MIN UINT64_C(18000000)

#define CLOSED_TEXT  "the sequencer cannot open its outcomes; the log says why"

void ahead_stop_machine(struct ahead *ahead, const char *reason)
{
    ahead_search_again(ahead, reason);
    consensus_close_stream(ahead->shared.options.consensus, ahead->follow_stream);
    ahead->follow_stream = NULL;
    early_stop(&ahead->early);
    optimistic_close(ahead->shared.optimistic);
    ahead->shared.optimistic = NULL;
    ahead->log_is_stale = true;
    finality_reset(&ahead->finality);
    replay_stop(&ahead->replay);
    rebuild_reset(ahead->rebuild);
}

void ahead_keep_for_replay(struct ahead *ahead)
{
    if (ahead->replay.state != NULL || ahead->shared.optimistic == NULL ||
        !ahead->recording.is_started)
        return;
    struct saved_state state = early_certified_snapshot(&ahead->early);

    replay_keep(&ahead->replay, &state);
    saved_state_clear(&state);
}

void ahead_announce(struct ahead *ahead)
{
    const struct marks_point *verified = &ahead->finality.verified;
    const struct outcomes_final final = finality_of_outcomes(&ahead->finality);

    if (ahead_has_applied(ahead, 0))
        outcomes_settle(ahead->shared.outcomes, optimistic_index(ahead->shared.optimistic),
                        verified->check == MARKS_CHECK_NONE ? NULL : &final);
    if (ahead_has_applied(ahead, 0))
        in_flight_settle(ahead->recording.in_flight, optimistic_index(ahead->shared.optimistic));
    if (ahead->shared.rollup->is_wrapped && ahead->shared.optimistic != NULL)
        drops_note(&ahead->drops, optimistic_view(ahead->shared.optimistic), clock_now_us());
    if (ahead->on_progress != NULL) ahead->on_progress(ahead->progress_context);
}

void ahead_watch(struct ahead *ahead, void (*on_progress)(void *context), void *context)
{
    ahead->on_progress = on_progress;
    ahead->progress_context = context;
}

bool ahead_note_certified(struct ahead *ahead,
                          const struct da_preblock *preblock,
                          struct error_line *error)
{
    return early_note_certified(&ahead->early, preblock, error);
}

/* The state cannot be continued now. Its copy on disk stays until a later state has all outcomes before it. */
static void drop_optimistic(struct ahead *ahead, const char *reason)
{
    ahead_keep_for_replay(ahead);
    ahead_stop_machine(ahead, reason);
}

/* A saved state that fails before it was served is no divergence. True when there was one. */
static bool reject_if_resuming(struct ahead *ahead, const char *reason)
{
    if (!ahead_is_resuming(ahead)) return false;
    ahead_reject_saved(ahead, reason);
    return true;
}

void ahead_diverge(struct ahead *ahead, const char *reason)
{
    if (reject_if_resuming(ahead, reason)) return;
    log_error("optimistic: diverged from the rollup at level %" PRId32
              ": %s; reading the rollup's state again",
              ahead->shared.rollup->state.level, reason);
    finality_note_divergence(&ahead->finality, reason);
    ahead_stop_machine(ahead, "diverged from the rollup");
    if (ahead->replay.state == NULL) state_saver_discard(ahead->start.saver);
}

/* The members keep what the machine has no room for, or what the outcomes have none for. The certificates of pre-blocks that it
 * has already need no room, and a false pre-block could keep it full for ever. */
static void pace_stream(struct ahead *ahead)
{
    if (ahead->follow_stream == NULL) return;
    const bool needs_certificate =
        ahead_is_uncertified(ahead) && ahead->followed < optimistic_given(ahead->shared.optimistic);

    consensus_pause(ahead->shared.options.consensus, ahead->follow_stream,
                    !needs_certificate && (optimistic_is_full(ahead->shared.optimistic) ||
                                           outcomes_is_full(ahead->shared.outcomes)));
}

static bool before_run(void *ahead, struct durable *durable)
{
    return recording_before_run(&((struct ahead *)ahead)->recording, durable);
}

static void after_run(void *ahead, struct durable *durable)
{
    recording_after_run(&((struct ahead *)ahead)->recording, durable);
}

static void on_applied(void *context, uint64_t index)
{
    struct ahead *ahead = context;

    (void)index;
    pace_stream(ahead);
    early_wake(&ahead->early);
}

static void on_view(void *context)
{
    struct ahead *ahead = context;

    if (ahead->recording.is_reported)
        migration_log_note(&ahead->migration, optimistic_view(ahead->shared.optimistic));
    finality_wake(&ahead->finality);
    ahead_announce(ahead);
}

/* As reject_if_resuming, for a cause that may pass: the saved state stays for a replay. */
static bool drop_if_resuming(struct ahead *ahead, const char *reason)
{
    if (!ahead_is_resuming(ahead)) return false;
    log_warn("optimistic: the saved state is not used: %s", reason);
    drop_optimistic(ahead, reason);
    return true;
}

static void on_optimistic_failed(void *context, const char *reason)
{
    struct ahead *ahead = context;

    if (drop_if_resuming(ahead, reason)) return;
    log_error("optimistic: %s; reading the rollup's state again in %u s", reason,
              RETRY_US / 1000000u);
    finality_note_divergence(&ahead->finality, reason);
    drop_optimistic(ahead, reason);
    ahead->start.retry_us = clock_now_us() + RETRY_US;
}

/* Clients date their forced calls by this clock, so a date counts only once L1 would take it. */
static void note_time(struct ahead *ahead, uint64_t timestamp_ms)
{
    if (!rollup_view_is_early(ahead->shared.rollup, timestamp_ms))
        committee_clock_note_preblock(&ahead->recording.clock, timestamp_ms, local_time_now());
}

static void on_follow_preblock(void *context, struct da_preblock *preblock)
{
    struct ahead *ahead = context;
    const uint64_t index = preblock->header.index;

    if (!chain_check_preblock(ahead->shared.options.chain, preblock) ||
        !ahead_check_saved(ahead, index - 1, &preblock->header.previous) ||
        !ahead_check_saved(ahead, index, &preblock->digest)) {
        da_preblock_free(preblock);
        return;
    }
    chain_add(ahead->shared.options.chain, preblock);
    note_time(ahead, preblock->header.timestamp);
    ahead->followed = index;
    if (index <= optimistic_given(ahead->shared.optimistic)) {
        da_preblock_free(preblock);
        return;
    }
    optimistic_add(ahead->shared.optimistic, preblock);
    if (optimistic_is_full(ahead->shared.optimistic)) pace_stream(ahead);
}

static void on_follow_ended(void *context, const struct stream_end *end)
{
    struct ahead *ahead = context;

    if (drop_if_resuming(ahead, end->reason)) return;
    drop_optimistic(ahead, end->reason);
    ahead->start.retry_us = clock_now_us() + RETRY_US;
}

void ahead_follow(struct ahead *ahead)
{
    const struct resume *resume = &ahead->start.resume;
    const uint64_t given = optimistic_given(ahead->shared.optimistic);
    /* Only the members can confirm a saved pre-block that the rollup has not applied. */
    const bool confirm = ahead_is_resuming(ahead) && given == resume->index &&
                         given > ahead->shared.rollup->state.applied;
    const struct consensus_follow follow = {
        .from = u64_min(given - confirm, early_certified_limit(&ahead->early)),
        .on_preblock = on_follow_preblock,
        .on_ended = on_follow_ended,
        .context = ahead,
    };

    consensus_close_stream(ahead->shared.options.consensus, ahead->follow_stream);
    ahead->follow_stream = consensus_open_stream(ahead->shared.options.consensus, &follow);
    ahead->followed = follow.from;
    ahead->stuck_heads = 0;
}

void ahead_start_machine(struct ahead *ahead, struct durable *durable, const struct durable *base)
{
    struct optimistic_options options = {
        .base = ahead->shared.options.base,
        .engine = ahead->shared.engine,
        .rollup = ahead->shared.rollup,
        .prefix = ahead->shared.rollup->prefix,
        .saved_base = base,
        .runner = ahead->shared.runner,
        .verified = ahead->shared.verified,
        .is_wrapped = ahead->shared.rollup->is_wrapped,
        .preimages = ahead->shared.options.preimages,
        .on_applied = on_applied,
        .on_failed = on_optimistic_failed,
        .before_run = before_run,
        .after_run = after_run,
        .on_view = on_view,
        .context = ahead,
    };

    memcpy(options.address, ahead->shared.rollup->address, sizeof options.address);
    if (options.is_wrapped) drops_note(&ahead->drops, durable, clock_now_us());
    ahead->shared.optimistic = optimistic_open(&options, durable);
    ahead->start.stage = SEARCH_FOUND; /* unless the caller begins to resume */
}

/* The kernel of a finalized block after the handover that waits. */
static void on_next_kernel(void *context, struct durable *durable, const char *failure)
{
    struct ahead *ahead = context;
    const uint64_t border = optimistic_border(ahead->shared.optimistic);

    ahead->start.query = NULL;
    const bool is_wanted = failure == NULL && border > 0 && !border_is_undecided(durable);
    const enum status status = is_wanted ? ahead_load_kernel(&failure, ahead, durable) : OK;
    if (!is_wanted || status == ENGINE_COMPILING) {
        /* asked again at a later head */
    } else if (status != OK) {
        /* The saved state stays, for a replay or a restart with --next-kernel. */
        drop_optimistic(ahead, "the rollup has another kernel");
    } else if (optimistic_upgrade(ahead->shared.optimistic, durable)) {
        log_info("optimistic: following L1 through the upgrade at pre-block %" PRIu64, border);
    } else {
        log_info("optimistic: cannot repeat the upgrade of pre-block %" PRIu64
                 "; reading the rollup's state again",
                 border);
        drop_optimistic(ahead, "the rollup has another kernel");
    }
    durable_close(durable);
}

static void on_log(void *context, const struct durable *news, enum status status)
{
    struct ahead *ahead = context;

    ahead->reading_log = false;
    if (ahead->shared.rollup->stopped || ahead->log_is_stale || status == ERR_IO) return;
    if (status == ERR_MISSING) {
        const char *reason = "too far behind the log of the bridge";
        if (!reject_if_resuming(ahead, reason)) drop_optimistic(ahead, reason);
        return;
    }
    if (optimistic_add_log(ahead->shared.optimistic, news)) {
        log_warn("optimistic: L1 has forced overdue bridge items; going back to pre-block %" PRIu64,
                 optimistic_given(ahead->shared.optimistic));
        ahead->rewinds++;
        ahead_follow(ahead);
    }
    if (status == OK) optimistic_finalize(ahead->shared.optimistic, ahead->log_finalized);
    ahead->start.resume.log_read = status == OK;
    if (ahead_serves_state(ahead))
        consensus_report(ahead->shared.options.consensus,
                         optimistic_log(ahead->shared.optimistic).items);
}

static void read_log(struct ahead *ahead)
{
    const struct rollup_log known = optimistic_log(ahead->shared.optimistic);

    if (ahead->reading_log) return;
    if (ahead->shared.rollup->state.items == 0) {
        optimistic_finalize(ahead->shared.optimistic, ahead->shared.rollup->state.finalized);
        ahead->start.resume.log_read = true;
        return;
    }
    ahead->reading_log = true;
    ahead->log_is_stale = false;
    ahead->log_finalized = ahead->shared.rollup->state.finalized;
    rollup_log_read(ahead->shared.rollup->client, on_log, ahead, ahead->shared.rollup->prefix,
                    &known);
}

/* Forced items change what traps after them: cursors are compared when both sides know the same of them. */
static void check(struct ahead *ahead)
{
    const struct optimistic *optimistic = ahead->shared.optimistic;
    const uint64_t forcings = optimistic_log(optimistic).forcings;
    const bool waits = ahead_serves_state(ahead) && optimistic_is_redoing(optimistic) &&
                       !optimistic_is_in_kernel(optimistic);
    const uint64_t at = optimistic_progress(optimistic);
    const uint64_t border = optimistic_border(optimistic);

    ahead->stuck_heads = waits && at == ahead->stuck_at ? ahead->stuck_heads + 1 : 0;
    ahead->stuck_at = at;
    if (ahead->stuck_heads <= 1) ahead->stuck_since_us = clock_now_us();
    if (border > 0 && ahead->shared.rollup->state.finalized >= border) {
        ahead->stuck_heads = 0;
        if (ahead->start.query == NULL && !engine_is_compiling(ahead->shared.engine))
            ahead->start.query = ahead_fetch_kernel(ahead, on_next_kernel, "finalized");
    } else if (ahead->stuck_heads >= STUCK_HEADS_MAX &&
               clock_now_us() - ahead->stuck_since_us >= STUCK_US_MIN) {
        log_warn("optimistic: the members do not give pre-blocks again; reading the rollup's state "
                 "again");
        drop_optimistic(ahead, "L1 has forced items");
    } else if (ahead->shared.rollup->state.applied > early_certified_limit(&ahead->early)) {
        /* the certificate decides whether a difference is an alarm */
    } else if (optimistic_guest(optimistic)->is_closed &&
               ahead->shared.rollup->state.finalized > optimistic_given(optimistic)) {
        ahead_diverge(ahead, "the guest has ended the chain here, but not on L1");
    } else if (forcings == ahead->shared.rollup->state.forcings &&
               optimistic_compare(optimistic, &ahead->shared.rollup->state) ==
                   OPTIMISTIC_DIFFERENT) {
        ahead_diverge(ahead, "its cursor is not the rollup's");
    }
}

/* What the machine has computed is in no store. No state was saved meanwhile, so the next machine computes it again. */
static void wait_for_outcomes(struct ahead *ahead)
{
    ahead_stop_machine(ahead, CLOSED_TEXT);
    ahead_retry_saved(ahead);
    outcomes_probe(ahead->shared.outcomes);
}

void ahead_take_head(struct ahead *ahead)
{
    if (outcomes_is_closed(ahead->shared.outcomes)) wait_for_outcomes(ahead);
    outcomes_retry(ahead->shared.outcomes);
    anchor_take_head(&ahead->anchor);
    ahead_search(ahead);
    note_time(ahead, chain_latest_time_ms(ahead->shared.options.chain));
    if (ahead->shared.optimistic != NULL) optimistic_take_head(ahead->shared.optimistic);
    if (ahead->shared.optimistic != NULL) check(ahead);
    finality_take_head(&ahead->finality);
    pace_stream(ahead);
    replay_take_head(&ahead->replay);
    rebuild_take_head(ahead->rebuild);
    early_take_head(&ahead->early);
    if (ahead->shared.optimistic != NULL)
        read_log(ahead);
    else
        ahead_search(ahead);
    ahead_announce(ahead);
}

static const char *obstacle(const struct ahead *ahead)
{
    const char *line = ahead->shared.optimistic == NULL
                           ? ""
                           : optimistic_guest(ahead->shared.optimistic)->obstacle;

    return line[0] != '\0' ? line : NULL;
}

const char *ahead_closed(const struct ahead *ahead)
{
    const char *line = obstacle(ahead);

    return line != NULL && optimistic_guest(ahead->shared.optimistic)->is_closed ? line : NULL;
}

uint64_t ahead_guest_delay_us(const struct ahead *ahead)
{
    if (!ahead->shared.rollup->is_wrapped || ahead->shared.optimistic == NULL) return 0;
    return ahead_age_us(ahead, optimistic_index(ahead->shared.optimistic) + 1);
}

/* Why no state is served. */
static const char *lack(const struct ahead *ahead)
{
    if (ahead->shared.rollup->closed[0] != '\0') return ahead->shared.rollup->closed;
    if (ahead->early.is_contradicted) return "the sequencer is stopping with an alarm";
    if (outcomes_is_closed(ahead->shared.outcomes)) return CLOSED_TEXT;
    if (obstacle(ahead) != NULL) return obstacle(ahead);
    if (ahead->shared.optimistic != NULL && !optimistic_has_view(ahead->shared.optimistic))
        return "the guest is finishing the pre-block at which its state was copied";
    const char *progress = copier_progress_text(ahead->start.copier);
    if (progress != NULL) return progress;
    return ahead->shared.optimistic != NULL && anchor_is_waiting(&ahead->anchor)
               ? "asking the members whether the stored outcomes belong to their chain"
               : ahead->start.reason;
}

const struct durable *ahead_state(const struct ahead *ahead, const char **ret_reason)
{
    if (ahead_serves_state(ahead)) return optimistic_view(ahead->shared.optimistic);
    *ret_reason = lack(ahead);
    return NULL;
}

static const char *unready(const struct ahead *ahead)
{
    if (ahead->finality.divergence[0] != '\0') return ahead->finality.divergence;
    if (outcomes_is_closed(ahead->shared.outcomes)) return CLOSED_TEXT;
    const char *unloaded = state_saver_obstacle(ahead->start.saver);
    if (unloaded != NULL) return unloaded;
    if (obstacle(ahead) != NULL) return obstacle(ahead);
    if (early_is_overdue(&ahead->early))
        return "no certificate has come for a pre-block of --own-node-url that it has executed";
    /* Without a state, an answer to a submission could not wait for the guest. */
    if (ahead->shared.rollup->is_wrapped && !ahead_serves_state(ahead)) return lack(ahead);
    return outcomes_failure(ahead->shared.outcomes) != NULL
               ? "the disk does not take its outcomes; the log says why"
               : NULL;
}

struct ahead_figures ahead_figures(const struct ahead *ahead)
{
    const struct marks_point *verified = &ahead->finality.verified;
    struct ahead_figures figures = {
        .final_check =
            verified->index + verified->items > 0 ? marks_check_name(verified->check) : NULL,
        .verified = verified->index,
        .unready = unready(ahead),
        .divergences = ahead->finality.divergences,
        .rewinds = ahead->rewinds,
        .dropped_transactions = ahead->drops.transactions.count,
        .dropped_l1_messages = ahead->drops.from_l1.count,
        .early_preblocks = ahead->early.gate.needed,
        .state_copies = ahead->start.copies,
        .copy = copier_progress(ahead->start.copier),
        .copy_keys_saved = copier_saved_keys(ahead->start.copier),
        .saved_index = ahead_saved_index(ahead),
    };

    if (ahead_serves_state(ahead)) {
        figures.optimistic = optimistic_index(ahead->shared.optimistic);
        figures.bridge_waiting = u64_minus(ahead->shared.rollup->state.items,
                                           optimistic_log_done(ahead->shared.optimistic).items);
    }
    return figures;
}
