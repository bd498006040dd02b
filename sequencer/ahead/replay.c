#include "sequencer/ahead/replay.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"

/* Only the operator can end the wait for a member that never returns, and no state is saved during a gap. */
#define REMINDER_US (3600 * UINT64_C(1000000))

static uint64_t read_number(const struct durable *durable, const char *path)
{
    return durable_number(durable, durable_path(path));
}

void replay_keep(struct replay *replay, const struct saved_state *saved)
{
    if (replay->state == NULL)
        replay->state = durable_snapshot(saved->base != NULL ? saved->base : saved->view);
}

void replay_start_outcomes(struct replay *replay, struct outcomes_start start)
{
    start.has_replay = replay->state != NULL;
    if (start.has_replay) start.replay_index = read_number(replay->state, "/index");
    replay->is_wanted = outcomes_start(replay->shared->outcomes, &start);
}

static void close_stream(struct replay *replay)
{
    consensus_close_stream(replay->shared->options.consensus, replay->stream);
    replay->stream = NULL;
}

static void close_machine(struct replay *replay)
{
    close_stream(replay);
    optimistic_close(replay->machine);
    if (replay->step != NULL) event_free(replay->step);
    replay->machine = NULL;
    replay->step = NULL;
}

void replay_stop(struct replay *replay)
{
    close_machine(replay);
    durable_close(replay->target);
    durable_close(replay->sample);
    durable_close(replay->news);
    *replay = (struct replay){.shared = replay->shared, .state = replay->state};
}

void replay_drop(struct replay *replay)
{
    replay_stop(replay);
    durable_close(replay->state);
    replay->state = NULL;
}

/* `failure` NULL: the gap is filled. */
static void end_replay(struct replay *replay, const char *failure)
{
    if (failure == NULL)
        log_info("outcomes: the replay has filled the gap up to pre-block %" PRIu64,
                 outcomes_view(replay->shared->outcomes).header->gap_until);
    else
        log_warn("outcomes: the replay cannot fill the gap: %s", failure);
    replay_drop(replay);
    outcomes_end_replay(replay->shared->outcomes, failure == NULL);
    shared_announce(replay->shared);
}

static void note_interruption(struct replay *replay, const char *reason, bool is_pruned_by_some)
{
    if (clock_now_us() < replay->reminder_us && (!is_pruned_by_some || replay->is_pruned_by_some))
        return;
    replay->reminder_us = clock_now_us() + REMINDER_US;
    replay->is_pruned_by_some = is_pruned_by_some;
    if (is_pruned_by_some)
        log_warn("outcomes: members have pruned pre-block %" PRIu64
                 "; waiting for those that do not answer",
                 optimistic_given(replay->machine) + 1);
    log_warn("outcomes: the replay is interrupted: %s; trying again at each L1 level; to abandon "
             "it and lose the gap's outcomes, stop the sequencer and delete the folder optimistic "
             "in its data directory, and start it with --no-rebuild-outcomes",
             reason);
}

/* ---- the second machine ---------------------------------------------------------------------- */

static bool before_run(void *context, struct durable *durable)
{
    struct replay *replay = context;

    replay->is_asked = reports_ask(durable);
    if (replay->is_asked) optimistic_offer_calls(replay->machine, durable);
    replay->index_before = reports_index(durable);
    replay->timers_before = reports_timers(durable);
    return replay->is_asked;
}

struct run {
    struct replay *replay;
    const struct durable *state;
};

static void add_outcome(void *context, const struct outcome_report *report)
{
    const struct run *run = context;
    const struct replay *replay = run->replay;

    call_tracker_add_replayed(replay->shared->tracker, &report->outcome,
                              optimistic_current(replay->machine), run->state);
    outcomes_add(replay->shared->outcomes, report);
}

static void after_run(void *context, struct durable *durable)
{
    struct replay *replay = context;
    struct outcomes *outcomes = replay->shared->outcomes;

    if (!replay->is_asked) return;
    outcomes_begin_replay_run(outcomes, replay->index_before);
    outcomes_note_timers(outcomes, &replay->timers_before);
    (void)reports_drain(durable, add_outcome, &(struct run){replay, durable});
    outcomes_end_run(outcomes, reports_index(durable));
}

static void pace(struct replay *replay)
{
    if (replay->stream != NULL)
        consensus_pause(replay->shared->options.consensus, replay->stream,
                        optimistic_is_full(replay->machine) ||
                            outcomes_is_full(replay->shared->outcomes));
}

static void on_applied(void *replay, uint64_t index)
{
    (void)index;
    pace(replay);
}

static void on_failed(void *context, const char *reason)
{
    struct replay *replay = context;

    if (!optimistic_is_broken(replay->machine)) {
        end_replay(replay, reason);
        return;
    }
    note_interruption(replay, reason, false);
    close_machine(replay);
}

/* Only members that have pruned the range name their oldest pre-block. Others refuse a token, for example. */
static void on_ended(void *context, const struct stream_end *end)
{
    struct replay *replay = context;

    if (end->is_pruned_by_all) {
        end_replay(replay, end->reason);
        return;
    }
    note_interruption(replay, end->reason, end->oldest > 0);
    close_stream(replay);
}

/* The machine is in the middle of its step here, so it cannot be closed. */
static void on_view(void *replay)
{
    event_active(((struct replay *)replay)->step, 0, 0);
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct replay *replay = context;

    optimistic_add(replay->machine, preblock);
    if (optimistic_given(replay->machine) == replay->until) close_stream(replay);
    pace(replay);
}

struct comparison {
    const struct durable *state;
    bool differs;
};

static void compare_value(void *context, struct bytes path, struct bytes value)
{
    struct comparison *comparison = context;
    struct bytes own;

    comparison->differs |= !durable_value(&own, comparison->state, path) || own.len != value.len ||
                           (own.len > 0 && memcmp(own.data, value.data, own.len) != 0);
}

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct replay *replay = context;
    struct comparison comparison = {optimistic_view(replay->machine), false};
    struct marks_point point;

    (void)fd;
    (void)what;
    if (optimistic_border(replay->machine) > 0) {
        if (!optimistic_upgrade(replay->machine, optimistic_view(replay->shared->optimistic)))
            end_replay(replay, "it lacks a kernel that ran within the gap");
        return;
    }
    const enum marks_verdict verdict =
        marks_compare(&point, optimistic_marks(replay->machine), replay->target);
    if (verdict == MARKS_NOT_YET || !optimistic_is_idle(replay->machine)) return;
    if (replay->sample != NULL)
        durable_compare(NULL, replay->sample,
                        &(struct durable_diff){.set = compare_value, .context = &comparison});
    const bool is_equal =
        (verdict == MARKS_EQUAL || verdict == MARKS_INCOMPARABLE) && !comparison.differs;
    end_replay(replay, is_equal ? NULL : "its results are not L1's");
}

/* Adds the entries of a list of the bridge that the kept state lacks. False if the first machine has deleted one. */
static bool add_list(struct durable *news,
                     const struct replay *replay,
                     const char *list,
                     uint64_t last)
{
    const uint64_t known = read_number(replay->state, list);
    struct bytes value;
    char path[64];

    for (uint64_t number = known + 1; number <= last; number++) {
        (void)snprintf(path, sizeof path, "%s/%" PRIu64, list, number);
        if (!durable_value(&value, optimistic_view(replay->shared->optimistic), durable_path(path)))
            return false;
        durable_set(news, durable_path(path), value);
    }
    if (last > known) durable_set_number(news, durable_path(list), last);
    return true;
}

static void start_machine(struct replay *replay)
{
    struct optimistic_options options = {
        .base = replay->shared->options.base,
        .engine = replay->shared->engine,
        .prefix = replay->shared->rollup->prefix,
        .runner = replay->shared->runner,
        .verified = replay->shared->verified,
        .on_applied = on_applied,
        .on_failed = on_failed,
        .before_run = before_run,
        .after_run = after_run,
        .on_view = on_view,
        .context = replay,
    };

    memcpy(options.address, replay->shared->rollup->address, sizeof options.address);
    replay->step = event_new(replay->shared->options.base, -1, 0, on_step, replay);
    CHECK(replay->step != NULL);
    replay->machine = optimistic_open(&options, durable_snapshot(replay->state));
    (void)optimistic_add_log(replay->machine, replay->news);
    on_view(replay);
}

void replay_take_head(struct replay *replay)
{
    if (replay->target == NULL) return;
    if (replay->machine == NULL) start_machine(replay);
    const struct consensus_follow follow = {optimistic_given(replay->machine), on_preblock,
                                            on_ended, replay, false};
    if (replay->stream == NULL && follow.from < replay->until)
        replay->stream = consensus_open_stream(replay->shared->options.consensus, &follow);
    pace(replay);
}

void replay_aim(struct replay *replay,
                const struct marks_point *point,
                const struct durable *block,
                const struct durable *sample)
{
    if (!replay->is_wanted || replay->target != NULL ||
        point->index < outcomes_view(replay->shared->outcomes).header->gap_until ||
        point->index < read_number(replay->state, "/index"))
        return;
    const uint64_t items = read_number(optimistic_view(replay->shared->optimistic), "/log");
    replay->news = durable_new();
    if (!add_list(replay->news, replay, "/log", items) ||
        !add_list(replay->news, replay, "/forced", point->forcings)) {
        end_replay(replay, "the rollup has deleted items of the bridge's log");
        return;
    }
    replay->until = point->index;
    replay->target = durable_snapshot(block);
    replay->sample = sample == NULL ? NULL : durable_snapshot(sample);
    log_info("outcomes: replaying the pre-blocks after %" PRIu64 " up to %" PRIu64,
             read_number(replay->state, "/index"), replay->until);
    replay_take_head(replay);
}
