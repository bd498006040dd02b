/* Fills the gap that a copy of the state leaves in the outcomes. docs/operate/sequencer.md#the-data-directory.
 *
 * The state of the machine that the copy replaced is kept. When a finalized block at or after the gap's end is verified, a second
 * machine runs from that state up to the block. Its outcomes count only if it arrives at the block's results.
 *
 * Giving the gap up loses its outcomes. So the replay does that only if another attempt must fail too, or after a long wait. */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "sequencer/ahead/internal.h"

/* A member that is down may be the only one with the pre-blocks. It may also never return, and no state is saved during a gap. */
#define HOLDER_WAIT_MINUTES 60u

static uint64_t read_number(const struct durable *durable, const char *path)
{
    return durable_number(durable, durable_path(path));
}

void ahead_keep_for_replay(struct ahead *ahead)
{
    if (ahead->replay.state != NULL || ahead->optimistic == NULL || !ahead->recording.is_started)
        return;
    struct saved_state state = ahead_certified_snapshot(ahead);

    ahead_keep_saved_for_replay(ahead, &state);
    saved_state_clear(&state);
}

void ahead_keep_saved_for_replay(struct ahead *ahead, const struct saved_state *saved)
{
    if (ahead->replay.state == NULL)
        ahead->replay.state = durable_snapshot(saved->base != NULL ? saved->base : saved->view);
}

static void close_stream(struct ahead *ahead)
{
    consensus_close_stream(ahead->options.consensus, ahead->replay.stream);
    ahead->replay.stream = NULL;
}

static void close_machine(struct ahead *ahead)
{
    struct ahead_replay *replay = &ahead->replay;

    close_stream(ahead);
    optimistic_close(replay->machine);
    if (replay->step != NULL) event_free(replay->step);
    replay->machine = NULL;
    replay->step = NULL;
}

void ahead_stop_replay(struct ahead *ahead)
{
    struct ahead_replay *replay = &ahead->replay;

    close_machine(ahead);
    durable_close(replay->target);
    durable_close(replay->sample);
    durable_close(replay->news);
    *replay = (struct ahead_replay){.state = replay->state};
}

void ahead_drop_replay(struct ahead *ahead)
{
    ahead_stop_replay(ahead);
    durable_close(ahead->replay.state);
    ahead->replay.state = NULL;
}

/* `failure` NULL: the gap is filled. */
static void end_replay(struct ahead *ahead, const char *failure)
{
    if (failure == NULL)
        log_info("outcomes: the replay has filled the gap up to pre-block %" PRIu64,
                 outcomes_view(ahead->recording.outcomes).header->gap_until);
    else
        log_warn("outcomes: the replay cannot fill the gap: %s", failure);
    ahead_drop_replay(ahead);
    outcomes_end_replay(ahead->recording.outcomes, failure == NULL);
    ahead->reports.on_news(ahead);
}

static void note_interruption(struct ahead *ahead, const char *reason)
{
    if (!ahead->replay.is_interrupted)
        log_warn("outcomes: the replay is interrupted: %s; trying again at each L1 level", reason);
    ahead->replay.is_interrupted = true;
}

/* ---- the second machine ---------------------------------------------------------------------- */

static void before_run(void *context, struct durable *durable)
{
    struct ahead_replay *replay = &((struct ahead *)context)->replay;

    replay->is_asked = reports_ask(durable);
    if (replay->is_asked) optimistic_offer_calls(replay->machine, durable);
    replay->index_before = reports_index(durable);
    replay->timers_before = reports_timers(durable);
}

struct run {
    struct ahead *ahead;
    const struct durable *state;
};

static void add_outcome(void *context, const struct outcome *outcome, bool is_forced)
{
    const struct run *run = context;
    const struct ahead *ahead = run->ahead;

    call_tracker_add_replayed(ahead->recording.tracker, outcome,
                              optimistic_current(ahead->replay.machine), run->state);
    outcomes_add(ahead->recording.outcomes, outcome, is_forced);
}

static void after_run(void *context, struct durable *durable)
{
    struct ahead *ahead = context;
    struct outcomes *outcomes = ahead->recording.outcomes;

    if (!ahead->replay.is_asked) return;
    outcomes_begin_replay_run(outcomes, ahead->replay.index_before);
    outcomes_note_timers(outcomes, &ahead->replay.timers_before);
    (void)reports_drain(durable, add_outcome, &(struct run){ahead, durable});
    outcomes_end_run(outcomes, reports_index(durable));
}

static void pace(struct ahead *ahead)
{
    const struct ahead_replay *replay = &ahead->replay;

    if (replay->stream != NULL)
        consensus_pause(ahead->options.consensus, replay->stream,
                        optimistic_is_full(replay->machine) ||
                            outcomes_is_full(ahead->recording.outcomes));
}

static void on_applied(void *ahead, uint64_t index)
{
    (void)index;
    pace(ahead);
}

static void on_failed(void *context, const char *reason)
{
    struct ahead *ahead = context;

    if (!optimistic_is_broken(ahead->replay.machine)) {
        end_replay(ahead, reason);
        return;
    }
    note_interruption(ahead, reason);
    close_machine(ahead);
}

/* Only members that have pruned the range name their oldest pre-block. Others refuse a token, for example. */
static void on_ended(void *context, const struct stream_end *end)
{
    struct ahead *ahead = context;
    struct ahead_replay *replay = &ahead->replay;

    if (end->oldest > 0 && replay->give_up_us == 0) {
        replay->give_up_us = clock_now_us() + HOLDER_WAIT_MINUTES * UINT64_C(60000000);
        if (!end->is_pruned_by_all)
            log_warn("outcomes: members have pruned pre-block %" PRIu64
                     "; waiting %u minutes for those that do not answer",
                     optimistic_given(replay->machine) + 1, HOLDER_WAIT_MINUTES);
    }
    if (end->is_pruned_by_all || (end->oldest > 0 && clock_now_us() >= replay->give_up_us)) {
        end_replay(ahead, end->reason);
        return;
    }
    note_interruption(ahead, end->reason);
    close_stream(ahead);
}

/* The machine is in the middle of its step here, so it cannot be closed. */
static void on_view(void *ahead)
{
    event_active(((struct ahead *)ahead)->replay.step, 0, 0);
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct ahead *ahead = context;
    struct ahead_replay *replay = &ahead->replay;

    replay->give_up_us = 0;
    optimistic_add(replay->machine, preblock);
    if (optimistic_given(replay->machine) == replay->until) close_stream(ahead);
    pace(ahead);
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
    struct ahead *ahead = context;
    struct ahead_replay *replay = &ahead->replay;
    struct comparison comparison = {optimistic_view(replay->machine), false};
    struct marks_point point;

    (void)fd;
    (void)what;
    if (optimistic_border(replay->machine) > 0) {
        if (!optimistic_upgrade(replay->machine, optimistic_view(ahead->optimistic)))
            end_replay(ahead, "it lacks a kernel that ran within the gap");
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
    end_replay(ahead, is_equal ? NULL : "its results are not L1's");
}

/* Adds the entries of a list of the bridge that the kept state lacks. False if the first machine has deleted one. */
static bool add_list(struct durable *news,
                     const struct ahead *ahead,
                     const char *list,
                     uint64_t last)
{
    const uint64_t known = read_number(ahead->replay.state, list);
    struct bytes value;
    char path[64];

    for (uint64_t number = known + 1; number <= last; number++) {
        (void)snprintf(path, sizeof path, "%s/%" PRIu64, list, number);
        if (!durable_value(&value, optimistic_view(ahead->optimistic), durable_path(path)))
            return false;
        durable_set(news, durable_path(path), value);
    }
    if (last > known) durable_set_number(news, durable_path(list), last);
    return true;
}

static void start_machine(struct ahead *ahead)
{
    struct ahead_replay *replay = &ahead->replay;
    struct optimistic_options options = {
        .base = ahead->options.base,
        .engine = ahead->engine,
        .prefix = ahead->rollup->prefix,
        .runner = ahead->runner,
        .verified = ahead->recording.verified,
        .on_applied = on_applied,
        .on_failed = on_failed,
        .before_run = before_run,
        .after_run = after_run,
        .on_view = on_view,
        .context = ahead,
    };

    memcpy(options.address, ahead->rollup->address, sizeof options.address);
    replay->step = event_new(ahead->options.base, -1, 0, on_step, ahead);
    CHECK(replay->step != NULL);
    replay->machine = optimistic_open(&options, durable_snapshot(replay->state));
    (void)optimistic_add_log(replay->machine, replay->news);
    on_view(ahead);
}

void ahead_tend_replay(struct ahead *ahead)
{
    struct ahead_replay *replay = &ahead->replay;

    if (replay->target == NULL) return;
    if (replay->machine == NULL) start_machine(ahead);
    const struct consensus_follow follow = {optimistic_given(replay->machine), on_preblock,
                                            on_ended, ahead, false};
    if (replay->stream == NULL && follow.from < replay->until)
        replay->stream = consensus_open_stream(ahead->options.consensus, &follow);
    pace(ahead);
}

void ahead_aim_replay(struct ahead *ahead,
                      const struct marks_point *point,
                      const struct durable *block,
                      const struct durable *sample)
{
    struct ahead_replay *replay = &ahead->replay;

    if (!replay->is_wanted || replay->target != NULL ||
        point->index < outcomes_view(ahead->recording.outcomes).header->gap_until ||
        point->index < read_number(replay->state, "/index"))
        return;
    const uint64_t items = read_number(optimistic_view(ahead->optimistic), "/log");
    replay->news = durable_new();
    if (!add_list(replay->news, ahead, "/log", items) ||
        !add_list(replay->news, ahead, "/forced", point->forcings)) {
        end_replay(ahead, "the rollup has deleted items of the bridge's log");
        return;
    }
    replay->until = point->index;
    replay->target = durable_snapshot(block);
    replay->sample = sample == NULL ? NULL : durable_snapshot(sample);
    log_info("outcomes: replaying the pre-blocks after %" PRIu64 " up to %" PRIu64,
             read_number(replay->state, "/index"), replay->until);
    ahead_tend_replay(ahead);
}
