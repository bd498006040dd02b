/* Moves the outcomes of each run into the history, and answers queries. docs/operate/sequencer.md#the-data-directory. */
#include <inttypes.h>

#include "sequencer/ahead/internal.h"

#define FAULT_LINES_MAX 20u /* in a minute */

static uint64_t read_number(const struct durable *durable, const char *path)
{
    return durable_number(durable, durable_path(path));
}

/* Kernels that link libdsn_kernel.a have other paths, and report nothing. The request's path may be one of a guest. */
static bool may_ask(const struct ahead *ahead)
{
    return ahead->options.kernel_state.count == 0 && !ahead->rollup->is_wrapped;
}

static void start_history(struct ahead *ahead)
{
    const struct state_identity identity = ahead_identity(ahead);
    const struct durable *view = optimistic_view(ahead->optimistic);
    struct ahead_recording *recording = &ahead->recording;
    struct outcomes_start start = {.index = read_number(view, "/index"),
                                   .is_resumed = recording->is_resumed};

    /* A copy can be in the middle of the next pre-block. */
    if (!start.is_resumed && read_number(view, "/accepted") > start.index) start.index++;
    crypto_hash_one(&start.identity, &identity, sizeof identity);
    start.items = optimistic_log_done(ahead->optimistic).items;
    start.has_replay = ahead->replay.state != NULL;
    if (start.has_replay) start.replay_index = read_number(ahead->replay.state, "/index");
    ahead->replay.is_wanted = outcomes_start(recording->outcomes, &start);
    if (outcomes_is_closed(recording->outcomes)) return;
    if (!start.is_resumed && !recording->is_anchored && !ahead_check_anchor(ahead)) {
        outcomes_disown(recording->outcomes);
        ahead->replay.is_wanted = outcomes_start(recording->outcomes, &start);
    }
    recording->is_anchored |= !start.is_resumed;
    recording->is_started = !outcomes_is_closed(recording->outcomes);
}

static bool takes_calls(const struct ahead_recording *recording)
{
    return recording->is_reported && recording->features.schemes != 0;
}

static void start_tracker(struct ahead *ahead)
{
    const struct state_identity identity = ahead_identity(ahead);
    struct ahead_recording *recording = &ahead->recording;
    struct digest digest;

    crypto_hash_one(&digest, &identity, sizeof identity);
    call_tracker_start(recording->tracker, &digest,
                       takes_calls(recording) ? optimistic_view(ahead->optimistic) : NULL,
                       recording->is_resumed);
    /* On an idle rollup no pre-block would come to tell the time. */
    if (takes_calls(recording))
        committee_clock_note_preblock(&recording->clock,
                                      call_kernel_clock(optimistic_view(ahead->optimistic)) * 1000,
                                      local_time_now());
}

/* After a run of `recording.kernel`. */
static void note_kernel(struct ahead *ahead)
{
    struct ahead_recording *recording = &ahead->recording;

    verified_note_kernel(recording->verified, &recording->kernel,
                         recording->is_reported ? &recording->features : NULL,
                         ahead->rollup->address);
}

/* An idle machine may not run for a long time, so a query finds out what the kernel reports. It has no transaction, so it is short
 * enough for the loop. */
static void ask_for_features(struct ahead *ahead)
{
    const struct report_query query = {OUTCOME_MODE_ADMIT, ahead_time_ms(ahead), text_view(""),
                                       false};
    const struct durable *view = optimistic_view(ahead->optimistic);
    struct ahead_recording *recording = &ahead->recording;
    struct report report = {0};

    recording->is_reported =
        may_ask(ahead) && reports_query(&report, recording->queries, view, &query);
    recording->features = report.features;
    recording->kernel = verified_kernel_of(view);
    note_kernel(ahead);
}

void ahead_start_recording(struct ahead *ahead, bool is_resumed)
{
    struct ahead_recording *recording = &ahead->recording;
    struct pvm_options machine = {.slow_vm_fallback = true};

    memcpy(machine.address, ahead->rollup->address, sizeof machine.address);
    pvm_close(recording->queries);
    recording->queries = pvm_new(&machine, ahead->engine, durable_new());
    recording->is_resumed = is_resumed;
    recording->is_started = false;
    ask_for_features(ahead);
    start_tracker(ahead);
    if (!recording->is_reported) return;
    start_history(ahead);
}

void ahead_before_run(void *context, struct durable *durable)
{
    struct ahead *ahead = context;

    ahead->recording.is_asked = may_ask(ahead) && reports_ask(durable);
    if (ahead->recording.is_asked) optimistic_offer_calls(ahead->optimistic, durable);
    ahead->recording.kernel = verified_kernel_of(durable);
    ahead->recording.index_before = reports_index(durable);
    ahead->recording.timers_before = reports_timers(durable);
}

struct run {
    struct ahead_recording *recording;
    const struct da_preblock *preblock; /* or NULL */
    const struct durable *state;
};

static void add_call(const struct run *run, const struct outcome *outcome)
{
    struct ahead_recording *recording = run->recording;
    struct call_key key;

    if (!call_tracker_add(&key, recording->tracker, outcome, run->preblock, run->state)) return;
    const uint64_t admitted_ms =
        in_flight_note_ordered(recording->in_flight, &key, outcome->preblock, outcome->fee > 0);
    if (admitted_ms > 0 && outcome->kind == OUTCOME_TRANSACTION)
        committee_clock_note_ordered(&recording->clock, run->preblock->header.timestamp,
                                     admitted_ms);
}

/* For the application's author. Any user may be able to cause a fault, so the lines have a limit. */
static void log_fault(struct ahead_recording *recording, const struct outcome *outcome)
{
    struct bytes entries = outcome->entries, reason = text_view("");
    struct outcome_entry entry;

    if (outcome->status != OUTCOME_FAILED || outcome->cause < OUTCOME_CAUSE_TRAP ||
        outcome->cause > OUTCOME_CAUSE_STACK_LIMIT)
        return;
    if (log_changed(&recording->fault_minute, local_time_now().monotonic / 60000))
        recording->faults_logged = 0;
    if (recording->faults_logged == FAULT_LINES_MAX) return;
    while (outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_REASON) reason = entry.bytes;
    log_info("application: %s in pre-block %" PRIu64 " (%s)%s%.*s",
             outcome_cause_name(outcome->cause), outcome->preblock,
             outcome_kind_name(outcome->kind), reason.len > 0 ? ": " : "", (int)reason.len,
             reason.data);
    if (++recording->faults_logged == FAULT_LINES_MAX)
        log_info("application: further faults of this minute are only in their outcomes");
}

static void add_outcome(void *context, const struct outcome *outcome, bool is_forced)
{
    const struct run *run = context;
    struct ahead_recording *recording = run->recording;

    if (takes_calls(recording)) add_call(run, outcome);
    log_fault(recording, outcome);
    outcomes_add(recording->outcomes, outcome, is_forced);
}

void ahead_after_run(void *context, struct durable *durable)
{
    struct ahead *ahead = context;
    struct ahead_recording *recording = &ahead->recording;

    if (!recording->is_asked) {
        call_tracker_miss(recording->tracker);
        return;
    }
    recording->is_reported = reports_features(&recording->features, durable);
    note_kernel(ahead);
    if (!takes_calls(recording)) call_tracker_miss(recording->tracker);
    if (recording->is_reported && !recording->is_started &&
        !outcomes_is_closed(recording->outcomes))
        start_history(ahead); /* after an upgrade */
    if (!recording->is_reported || !recording->is_started) {
        (void)reports_drain(durable, NULL, NULL);
        return;
    }
    outcomes_begin_run(recording->outcomes, read_number(durable, "/forced"),
                       recording->index_before);
    outcomes_note_timers(recording->outcomes, &recording->timers_before);
    struct run run = {recording, optimistic_current(ahead->optimistic), durable};
    const uint32_t malformed = reports_drain(durable, add_outcome, &run);
    if (malformed > 0) call_tracker_miss(recording->tracker);
    if (takes_calls(recording)) call_tracker_end_run(recording->tracker, durable);
    outcomes_end_run(recording->outcomes, reports_index(durable));
    if (log_changed(&recording->malformed_logged, malformed > 0) && malformed > 0)
        log_error("outcomes: the kernel's records do not decode as version %u or %u, and are "
                  "dropped",
                  OUTCOME_VERSION, OUTCOME_VERSION_TIMERS);
}

bool ahead_has_applied(const struct ahead *ahead, uint64_t index)
{
    return ahead_serves_state(ahead) && optimistic_index(ahead->optimistic) >= index &&
           !optimistic_is_redoing(ahead->optimistic);
}

uint64_t ahead_executed(const struct ahead *ahead)
{
    return optimistic_index(ahead->optimistic);
}

bool ahead_waits_for_l1(const struct ahead *ahead)
{
    return optimistic_waits_for_l1(ahead->optimistic);
}

void ahead_announce(struct ahead *ahead)
{
    const struct marks_point *verified = &ahead->finality.verified;
    const struct outcomes_final final = {verified->index, verified->items, verified->digest};

    if (ahead_has_applied(ahead, 0))
        outcomes_settle(ahead->recording.outcomes, optimistic_index(ahead->optimistic),
                        verified->check == MARKS_CHECK_NONE ? NULL : &final);
    if (ahead_has_applied(ahead, 0))
        in_flight_settle(ahead->recording.in_flight, optimistic_index(ahead->optimistic));
    if (ahead->on_progress != NULL) ahead->on_progress(ahead->progress_context);
}

void ahead_watch(struct ahead *ahead, void (*on_progress)(void *context), void *context)
{
    ahead->on_progress = on_progress;
    ahead->progress_context = context;
}

const struct outcome_features *ahead_features(const struct ahead *ahead)
{
    return ahead_serves_state(ahead) && ahead->recording.is_reported ? &ahead->recording.features
                                                                     : NULL;
}

bool ahead_runs_timers(const struct ahead *ahead)
{
    const struct outcome_features *features = ahead_features(ahead);

    return features != NULL && (features->flags & OUTCOME_HAS_TIMERS) != 0;
}

/* An upgrade can leave timers to a kernel that runs none, and that would give a wake-up to its application. */
uint64_t ahead_earliest_timer(const struct ahead *ahead)
{
    return ahead_runs_timers(ahead) ? reports_timers(optimistic_view(ahead->optimistic)).earliest
                                    : 0;
}

struct outcomes_view ahead_outcomes(const struct ahead *ahead)
{
    struct outcomes_view view = outcomes_view(ahead->recording.outcomes);

    view.is_settled &= ahead_serves_state(ahead);
    return view;
}
