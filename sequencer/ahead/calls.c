/* What the admission check and the API ask about wallet calls, answered on the served state. */
#include "sequencer/ahead/internal.h"

struct query *ahead_query(struct ahead *ahead,
                          enum ahead_purpose purpose,
                          uint32_t client,
                          struct bytes transaction)
{
    if (ahead_features(ahead) == NULL) return NULL;
    return query_open(&(struct query_options){
        .runner = purpose == AHEAD_FOR_READER ? ahead->readers : ahead->workers,
        .client = client,
        .verified = ahead->recording.verified,
        .model = ahead->recording.queries,
        .state = optimistic_view(ahead->optimistic),
        .index = optimistic_index(ahead->optimistic),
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

    return call_tracker_find(ret_row, ahead->recording.tracker, &view, call) &&
           !(view.header->has_gap && outcomes_may_lack(&view, ret_row));
}

bool ahead_find_outcome(struct outcome_row *ret_row,
                        const struct ahead *ahead,
                        const struct outcome_id *id)
{
    const struct outcomes_view view = ahead_outcomes(ahead);

    return call_tracker_find_id(ret_row, ahead->recording.tracker, &view, id);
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

    return call_tracker_judge(ahead->recording.tracker, &question);
}
