#include "sequencer/calls/overload.h"

#include "common/format/bucket.h"

static bool is_overloaded(const struct backlog *backlog, uint64_t now_us)
{
    return now_us < backlog->until_us;
}

struct limits {
    uint64_t late_us;
    uint64_t memory_us;
};

static const struct limits client_limits = {OVERLOAD_LATE_US, OVERLOAD_INTERVAL_US};
static const struct limits execution_limits = {OVERLOAD_EXECUTION_LATE_US,
                                               OVERLOAD_EXECUTION_MEMORY_US};

static void note(struct backlog *backlog, struct limits limits, uint64_t wait_us, uint64_t now_us)
{
    const bool was_late = backlog->is_late;

    backlog->is_late = wait_us > limits.late_us;
    if (!backlog->is_late) return;
    const bool is_interval_over = was_late && now_us - backlog->since_us >= OVERLOAD_INTERVAL_US;
    if (is_overloaded(backlog, now_us) || (is_interval_over && wait_us >= backlog->first_wait_us))
        backlog->until_us = now_us + limits.memory_us;
    if (!was_late || is_interval_over) {
        backlog->since_us = now_us;
        backlog->first_wait_us = wait_us;
    }
}

void overload_note_client(struct backlog *client, uint64_t wait_us, uint64_t now_us)
{
    note(client, client_limits, wait_us, now_us);
}

/* Pacing removes the backlog, so it has to continue for as long as it delays submissions. */
static void end_measurement(struct overload *overload, const struct overload_view *view)
{
    const uint64_t finished = u64_minus(view->admitted, view->in_flight);

    if (finished > overload->finished_before)
        overload->call_us = overload->busy_us / (finished - overload->finished_before);
    if (overload->has_delayed && is_overloaded(&overload->execution, view->now_us))
        overload->execution.until_us = view->now_us + OVERLOAD_EXECUTION_MEMORY_US;
    overload->measured_since_us = view->now_us;
    overload->finished_before = finished;
    overload->busy_us = 0;
    overload->has_delayed = false;
}

void overload_note_execution(struct overload *overload, const struct overload_view *view)
{
    const bool has_progressed = view->executed != overload->executed;

    if (has_progressed || view->next_wait_us == 0)
        note(&overload->execution, execution_limits, view->next_wait_us, view->now_us);
    if (!has_progressed) return;
    overload->busy_us += u64_min(view->executed_age_us, view->now_us - overload->executed_us);
    overload->executed = view->executed;
    overload->executed_us = view->now_us;
    if (view->now_us - overload->measured_since_us >= OVERLOAD_INTERVAL_US)
        end_measurement(overload, view);
}

/* The time between two calls. Much of execution's time is for each pre-block, so it can be always busy and still take more calls. The
 * pace is therefore an eighth above the measured one if no pre-block waits, and falls with the wait. */
static uint64_t spacing_us(const struct overload *overload, const struct overload_view *view)
{
    const uint64_t wait_us = u64_min(view->next_wait_us, OVERLOAD_INTERVAL_US);

    return overload->call_us * (7 + 3 * wait_us / OVERLOAD_EXECUTION_LATE_US) / 8;
}

/* Only admitted calls are booked, so invalid ones take nothing of the pace. A longer booking would outlast its measurement. */
static void book(struct overload *overload, const struct overload_view *view)
{
    const uint64_t work_us = (view->admitted - overload->admitted) * spacing_us(overload, view);

    overload->admitted = view->admitted;
    bucket_take(&overload->booked_until_us, work_us, view->now_us);
    overload->booked_until_us =
        u64_min(overload->booked_until_us, view->now_us + OVERLOAD_INTERVAL_US);
}

/* A client always gets its share of the places. Another could otherwise fill them with checks that end slowly, such as one signer's
 * fee tests, or refill them with a whole JSON-RPC batch in each turn. */
static bool has_place(const struct overload_view *view)
{
    return view->open_checks < OVERLOAD_BURST ||
           view->open_checks - view->other_checks < OVERLOAD_BURST / (view->other_clients + 1);
}

bool overload_may_check(struct overload *overload, const struct overload_view *view)
{
    book(overload, view);
    if (!has_place(view)) return false;
    /* Other sequencers' transactions can overload execution too. Refusing all of ours would not end that. */
    if (!is_overloaded(&overload->execution, view->now_us) ||
        view->open_checks + view->in_flight < OVERLOAD_BURST)
        return true;
    const uint64_t booked_us = bucket_used(overload->booked_until_us, view->now_us) +
                               view->open_checks * spacing_us(overload, view);
    const bool may_check =
        view->next_wait_us <= OVERLOAD_INTERVAL_US && booked_us <= OVERLOAD_LATE_US;
    overload->has_delayed |= !may_check;
    return may_check;
}

struct verdict overload_judge(const struct overload *overload,
                              const struct overload_view *view,
                              struct overload_submission submission)
{
    /* A client that waits for execution makes no progress, and so would not notice. */
    const bool is_late = is_overloaded(submission.client, view->now_us)
                             ? submission.wait_us > OVERLOAD_LATE_US
                             : is_overloaded(&overload->execution, view->now_us) &&
                                   submission.wait_us > OVERLOAD_INTERVAL_US;

    if (!is_late || submission.queued + view->open_checks + view->in_flight <= OVERLOAD_BURST)
        return VERDICT_ADMITTED;
    return (struct verdict){VERDICT_OVERLOAD, OVERLOAD_RETRY_MS, OVERLOAD_TEXT};
}
