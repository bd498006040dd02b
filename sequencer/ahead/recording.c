#include "sequencer/ahead/recording.h"

#include <inttypes.h>

#define FAULT_LINES_MAX 20u /* in a minute */

static uint64_t read_number(const struct durable *durable, const char *path)
{
    return durable_number(durable, durable_path(path));
}

/* Kernels that link libdsn_kernel.a have other paths, and report nothing. The request's path may be one of a guest. */
static bool may_ask(const struct recording *recording)
{
    return recording->shared->options.kernel_state.count == 0 &&
           !recording->shared->rollup->is_wrapped;
}

static void start_history(struct recording *recording)
{
    const struct state_identity identity = shared_identity(recording->shared);
    const struct durable *view = optimistic_view(recording->shared->optimistic);
    struct outcomes_start start = {.index = read_number(view, "/index"),
                                   .forcings = read_number(view, "/forced"),
                                   .is_resumed = recording->origin == RECORDING_RESUMED,
                                   .begins_chain = recording->origin == RECORDING_TAKEOVER};

    /* A copy can be in the middle of the next pre-block. */
    if (!start.is_resumed && read_number(view, "/accepted") > start.index) start.index++;
    crypto_hash_one(&start.identity, &identity, sizeof identity);
    start.items = optimistic_log_done(recording->shared->optimistic).items;
    replay_start_outcomes(recording->replay, start);
    if (outcomes_is_closed(recording->shared->outcomes)) return;
    if (!start.is_resumed && !anchor_check(recording->anchor)) {
        outcomes_disown(recording->shared->outcomes);
        replay_start_outcomes(recording->replay, start);
    }
    recording->is_started = !outcomes_is_closed(recording->shared->outcomes);
}

static bool takes_calls(const struct recording *recording)
{
    return recording->is_reported && recording->features.schemes != 0;
}

static void start_tracker(struct recording *recording)
{
    const struct state_identity identity = shared_identity(recording->shared);
    struct digest digest;

    crypto_hash_one(&digest, &identity, sizeof identity);
    call_tracker_start(recording->shared->tracker, &digest,
                       takes_calls(recording) ? optimistic_view(recording->shared->optimistic)
                                              : NULL,
                       recording->origin == RECORDING_RESUMED);
    /* On an idle rollup no pre-block would come to tell the time. */
    if (takes_calls(recording))
        committee_clock_note_preblock(
            &recording->clock,
            call_kernel_clock(optimistic_view(recording->shared->optimistic)) * 1000,
            local_time_now());
}

/* After a run of `recording.kernel`. */
static void note_kernel(struct recording *recording)
{
    verified_note_kernel(recording->shared->verified, &recording->kernel,
                         recording->is_reported ? &recording->features : NULL,
                         recording->shared->rollup->address);
}

/* An idle machine may not run for a long time, so a query finds out what the kernel reports. It has no transaction, so it is short
 * enough for the loop. */
static void ask_for_features(struct recording *recording)
{
    const struct report_query query = {OUTCOME_MODE_ADMIT,
                                       committee_clock_read(&recording->clock, local_time_now()),
                                       text_view(""), false};
    const struct durable *view = optimistic_view(recording->shared->optimistic);
    struct report report = {0};

    recording->is_reported =
        may_ask(recording) && reports_query(&report, recording->queries, view, &query);
    recording->features = report.features;
    recording->kernel = verified_kernel_of(view);
    note_kernel(recording);
}

void recording_start(struct recording *recording, enum recording_origin origin)
{
    struct pvm_options machine = {.slow_vm_fallback = true};

    memcpy(machine.address, recording->shared->rollup->address, sizeof machine.address);
    pvm_close(recording->queries);
    recording->queries = pvm_new(&machine, recording->shared->engine, durable_new());
    recording->origin = origin;
    recording->is_started = false;
    ask_for_features(recording);
    start_tracker(recording);
    if (!recording->is_reported) return;
    start_history(recording);
}

bool recording_before_run(struct recording *recording, struct durable *durable)
{
    recording->is_asked = may_ask(recording) && reports_ask(durable);
    if (recording->is_asked) optimistic_offer_calls(recording->shared->optimistic, durable);
    recording->kernel = verified_kernel_of(durable);
    recording->index_before = reports_index(durable);
    recording->timers_before = reports_timers(durable);
    return recording->is_asked;
}

struct run {
    struct recording *recording;
    const struct da_preblock *preblock; /* or NULL */
    const struct durable *state;
};

static void add_call(const struct run *run, const struct outcome *outcome)
{
    struct recording *recording = run->recording;
    struct call_key key;

    if (!call_tracker_add(&key, recording->shared->tracker, outcome, run->preblock, run->state))
        return;
    const uint64_t admitted_ms =
        in_flight_note_ordered(recording->in_flight, &key, outcome->preblock, outcome->fee > 0);
    if (admitted_ms > 0 && outcome->kind == OUTCOME_TRANSACTION)
        committee_clock_note_ordered(&recording->clock, run->preblock->header.timestamp,
                                     admitted_ms);
}

/* For the application's author. Any user may be able to cause a fault, so the lines have a limit. */
static void log_fault(struct recording *recording, const struct outcome *outcome)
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

static void add_outcome(void *context, const struct outcome_report *report)
{
    const struct run *run = context;
    const struct outcome *outcome = &report->outcome;
    struct recording *recording = run->recording;

    if (takes_calls(recording)) add_call(run, outcome);
    log_fault(recording, outcome);
    outcomes_add(recording->shared->outcomes, report);
}

void recording_after_run(struct recording *recording, struct durable *durable)
{
    if (!recording->is_asked) {
        call_tracker_miss(recording->shared->tracker);
        return;
    }
    recording->is_reported = reports_features(&recording->features, durable);
    note_kernel(recording);
    if (!takes_calls(recording)) call_tracker_miss(recording->shared->tracker);
    if (recording->is_reported && !recording->is_started &&
        !outcomes_is_closed(recording->shared->outcomes))
        start_history(recording); /* after an upgrade */
    if (!recording->is_reported || !recording->is_started) {
        (void)reports_drain(durable, NULL, NULL);
        return;
    }
    outcomes_begin_run(recording->shared->outcomes, read_number(durable, "/forced"),
                       recording->index_before);
    outcomes_note_timers(recording->shared->outcomes, &recording->timers_before);
    struct run run = {recording, optimistic_current(recording->shared->optimistic), durable};
    const uint32_t malformed = reports_drain(durable, add_outcome, &run);
    if (malformed > 0) call_tracker_miss(recording->shared->tracker);
    if (takes_calls(recording)) call_tracker_end_run(recording->shared->tracker, durable);
    outcomes_end_run(recording->shared->outcomes, reports_index(durable));
    if (log_changed(&recording->malformed_logged, malformed > 0) && malformed > 0)
        log_error("outcomes: the kernel's records do not decode as version %u or %u, and are "
                  "dropped",
                  OUTCOME_VERSION, OUTCOME_VERSION_TIMERS);
}

void recording_open(struct recording *ret,
                    const struct ahead_shared *shared,
                    struct anchor *anchor,
                    struct replay *replay)
{
    *ret = (struct recording){
        .shared = shared, .anchor = anchor, .replay = replay, .in_flight = in_flight_new()};
}

void recording_close(struct recording *recording)
{
    in_flight_free(recording->in_flight);
    pvm_close(recording->queries);
}
