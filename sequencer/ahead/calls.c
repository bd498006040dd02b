/* What the admission check and the API ask about the served state. */
#include "sequencer/ahead/internal.h"

#define USUAL_LAG_PREBLOCKS 32u
#define USUAL_LAG_US        2000000u

bool ahead_has_applied(const struct ahead *ahead, uint64_t index)
{
    return ahead_serves_state(ahead) && optimistic_index(ahead->shared.optimistic) >= index &&
           !optimistic_is_redoing(ahead->shared.optimistic);
}

uint64_t ahead_executed(const struct ahead *ahead)
{
    return optimistic_index(ahead->shared.optimistic);
}

bool ahead_is_catching_up(const struct ahead *ahead)
{
    const uint64_t executed = ahead_executed(ahead);

    return chain_tip(ahead->shared.options.chain) > executed + USUAL_LAG_PREBLOCKS ||
           ahead_age_us(ahead, executed + 1) > USUAL_LAG_US;
}

bool ahead_waits_for_l1(const struct ahead *ahead)
{
    return optimistic_waits_for_l1(ahead->shared.optimistic);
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
    return ahead_runs_timers(ahead)
               ? reports_timers(optimistic_view(ahead->shared.optimistic)).earliest
               : 0;
}

struct outcomes_view ahead_outcomes(const struct ahead *ahead)
{
    struct outcomes_view view = outcomes_view(ahead->shared.outcomes);

    view.is_settled &= ahead_serves_state(ahead);
    return view;
}

bool ahead_is_uncertified(const struct ahead *ahead)
{
    return early_is_uncertified(&ahead->early);
}

const struct digest *ahead_early_digest(const struct ahead *ahead, uint64_t index)
{
    return early_digest(&ahead->early, index);
}

uint64_t ahead_age_us(const struct ahead *ahead, uint64_t index)
{
    return early_age_us(&ahead->early, index);
}

struct query *ahead_query(struct ahead *ahead,
                          enum ahead_purpose purpose,
                          uint32_t client,
                          struct bytes transaction)
{
    if (ahead_features(ahead) == NULL) return NULL;
    return query_open(&(struct query_options){
        .runner = purpose == AHEAD_FOR_READER ? ahead->readers : ahead->workers,
        .client = client,
        .verified = ahead->shared.verified,
        .model = ahead->recording.queries,
        .state = optimistic_view(ahead->shared.optimistic),
        .index = optimistic_index(ahead->shared.optimistic),
        .timestamp_ms = ahead_time_ms(ahead),
        .transaction = transaction,
    });
}

void ahead_cancel_queries(struct ahead *ahead)
{
    runner_cancel(ahead->readers);
    runner_cancel(ahead->workers);
}

uint64_t ahead_time_ms(const struct ahead *ahead)
{
    return committee_clock_read(&ahead->recording.clock, local_time_now());
}

struct in_flight *ahead_in_flight(const struct ahead *ahead)
{
    return ahead->recording.in_flight;
}

bool ahead_find_call(struct outcome_row *ret_row, const struct ahead *ahead, struct bytes call)
{
    const struct outcomes_view view = ahead_outcomes(ahead);

    return call_tracker_find(ret_row, ahead->shared.tracker, &view, call) &&
           !(view.header->has_gap && outcomes_may_lack(&view, ret_row));
}

bool ahead_find_outcome(struct outcome_row *ret_row,
                        const struct ahead *ahead,
                        const struct outcome_id *id)
{
    const struct outcomes_view view = ahead_outcomes(ahead);

    return call_tracker_find_id(ret_row, ahead->shared.tracker, &view, id);
}

enum call_fate ahead_judge_call(struct ahead *ahead,
                                struct bytes call,
                                const struct call_probe *probe)
{
    const uint64_t finalized =
        u64_min(ahead->finality.verified.index, ahead_outcomes(ahead).header->finalized);
    const struct call_question question = {
        .transaction = call,
        .probe = *probe,
        .finalized = ahead_has_applied(ahead, finalized) ? finalized : 0,
        .wall_seconds = local_time_now().wall / 1000,
    };

    return call_tracker_judge(ahead->shared.tracker, &question);
}
