#include "sequencer/calls/overload.h"

#include "common/base.h"

static bool is_overloaded(const struct backlog *backlog, uint64_t now_us)
{
    return now_us < backlog->until_us;
}

void backlog_note(struct backlog *backlog, uint64_t wait_us, uint64_t now_us)
{
    const bool was_late = backlog->is_late;

    backlog->is_late = wait_us > OVERLOAD_LATE_US;
    if (!backlog->is_late) return;
    const bool is_interval_over = was_late && now_us - backlog->since_us >= OVERLOAD_INTERVAL_US;
    if (is_overloaded(backlog, now_us) || (is_interval_over && wait_us >= backlog->first_wait_us))
        backlog->until_us = now_us + OVERLOAD_MEMORY_US;
    if (!was_late || is_interval_over) {
        backlog->since_us = now_us;
        backlog->first_wait_us = wait_us;
    }
}

/* Pacing removes the backlog, so it has to continue for as long as it delays submissions. */
static void end_measurement(struct overload *overload, const struct overload_view *view)
{
    const uint64_t finished = u64_minus(view->admitted, view->in_flight);

    if (finished > overload->finished_before)
        overload->call_us = overload->busy_us / (finished - overload->finished_before);
    if (overload->has_delayed && is_overloaded(&overload->execution, view->now_us))
        overload->execution.until_us = view->now_us + OVERLOAD_MEMORY_US;
    overload->measured_since_us = view->now_us;
    overload->finished_before = finished;
    overload->busy_us = 0;
    overload->has_delayed = false;
}

void overload_note_execution(struct overload *overload, const struct overload_view *view)
{
    const bool has_progressed = view->executed != overload->executed;

    if (has_progressed || view->next_wait_us == 0)
        backlog_note(&overload->execution, view->next_wait_us, view->now_us);
    if (!has_progressed) return;
    overload->busy_us += u64_min(view->executed_age_us, view->now_us - overload->executed_us);
    overload->executed = view->executed;
    overload->executed_us = view->now_us;
    if (view->now_us - overload->measured_since_us >= OVERLOAD_INTERVAL_US)
        end_measurement(overload, view);
}

/* Only admitted calls are booked, so invalid ones take nothing of the pace. A longer booking would outlast its measurement. */
static void book(struct overload *overload, const struct overload_view *view)
{
    const uint64_t work_us = (view->admitted - overload->admitted) * overload->call_us;

    overload->admitted = view->admitted;
    overload->booked_until_us = u64_min(u64_max(overload->booked_until_us, view->now_us) + work_us,
                                        view->now_us + OVERLOAD_INTERVAL_US);
}

bool overload_may_check(struct overload *overload, const struct overload_view *view)
{
    book(overload, view);
    /* The threads take jobs in order, so the checks keep two thirds of them however many queries wait. */
    if (view->open_checks >= OVERLOAD_BURST + 2 * view->queries) return false;
    /* Other sequencers' transactions can overload execution too. Refusing all of ours would not end that. */
    if (!is_overloaded(&overload->execution, view->now_us) ||
        view->open_checks + view->in_flight < OVERLOAD_BURST)
        return true;
    const uint64_t booked_us =
        overload->booked_until_us - view->now_us + view->open_checks * overload->call_us;
    const bool may_check = view->next_wait_us <= OVERLOAD_LATE_US && booked_us <= OVERLOAD_LATE_US;
    overload->has_delayed |= !may_check;
    return may_check;
}

bool overload_refuses(const struct overload *overload,
                      const struct overload_view *view,
                      struct overload_submission submission)
{
    return submission.wait_us > OVERLOAD_LATE_US &&
           submission.queued + view->open_checks + view->in_flight > OVERLOAD_BURST &&
           (is_overloaded(submission.lane, view->now_us) ||
            is_overloaded(&overload->execution, view->now_us));
}
