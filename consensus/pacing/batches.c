/* When batches are sealed and written to the log, and how long a header waits for its batch. */
#include "consensus/pacing/internal.h"

/* ---- sealing for the next header ------------------------------------------------------------- */

/* After this, the header of the plan is no longer expected. */
static uint64_t plan_end_us(const struct pacer_plan *plan)
{
    return plan->seal_us + 2 * PACER_SEAL_WAIT_US;
}

static bool is_to_seal(const struct pacer_plan *plan)
{
    return plan->header_us > 0 && !plan->has_sealed;
}

static void seal(struct pacer *pacer)
{
    pacer->plan.has_sealed = true;
    pacer->plan.sealed_after = pacer->sealed;
    pacer->driver.seal(pacer->driver.context);
}

void pacer_plan(struct pacer *pacer, uint64_t now_us)
{
    const uint64_t header_us = pacer->facts.header_us;
    struct pacer_plan *plan = &pacer->plan;

    if (header_us == plan->header_us) return;
    if (is_to_seal(plan)) { /* the round has ended early */
        plan->seal_us = now_us;
        seal(pacer);
        pacer->driver.hold(pacer->driver.context, plan_end_us(plan));
    }
    if (header_us == UINT64_MAX) return;
    *plan = (struct pacer_plan){
        .header_us = header_us,
        .seal_us = u64_minus(header_us, PACER_SEAL_LEAD_US + pacer->store_us),
        .round_us = u64_minus(header_us, now_us),
        .made_after = pacer->sealed,
        .is_loaded = pacer->sealed > plan->made_after,
    };
    pacer->driver.hold(pacer->driver.context, plan_end_us(plan));
}

/* Until when the header of the plan waits for its batch; 0: it does not. */
static uint64_t plan_due_us(const struct pacer *pacer, uint64_t now_us)
{
    const struct pacer_plan *plan = &pacer->plan;
    const uint64_t due_us = plan->seal_us + PACER_SEAL_WAIT_US;

    /* A member that catches up is far ahead of its plan, and must not wait. */
    if (!plan->is_loaded || now_us + PACER_SEAL_WAIT_US < plan->seal_us || now_us >= due_us)
        return 0;
    return plan->has_sealed && pacer->stored > plan->sealed_after ? 0 : due_us;
}

/* Members seal when an interval begins. A header waits for that batch while it is being written. It also waits briefly for a
 * batch that the gRPC thread may yet seal, if the last interval had one. */
static uint64_t interval_due_us(const struct pacer *pacer, const struct core_event *event)
{
    const uint64_t length_ms = u64_max(1, pacer_interval_us(pacer) / 1000);
    const uint64_t intervals = event->wall_ms / length_ms - pacer->stored_ms / length_ms;
    uint64_t wait_ms = 0;

    if (intervals == 1) wait_ms = length_ms / 4;
    if (intervals > 0 && pacer->sealed > pacer->stored) wait_ms = length_ms / 2;
    wait_ms = u64_minus(wait_ms, event->wall_ms % length_ms);
    return wait_ms > 0 ? event->now_us + 1000 * wait_ms : 0;
}

uint64_t pacer_batches_before_step(struct pacer *pacer, const struct core_event *event)
{
    if (event->kind == CORE_EVENT_BATCH_STORED && event->batch.sealed) {
        const uint64_t number = event->batch.info.id.number;

        if (number == pacer->sealed && number > pacer->stored)
            pacer->store_us = (7 * pacer->store_us + event->now_us - pacer->sealed_us) / 8;
        pacer->stored = u64_max(pacer->stored, number);
        pacer->stored_ms = event->wall_ms;
    }
    if (pacer->plan.header_us > 0 && event->now_us < plan_end_us(&pacer->plan))
        return plan_due_us(pacer, event->now_us);
    return interval_due_us(pacer, event);
}

/* ---- group commit ---------------------------------------------------------------------------- */

/* True if some member's last batch came about one period ago. */
static bool is_batch_expected(const struct pacer *pacer, uint64_t period_us, uint64_t now_us)
{
    for (uint32_t member = 0; member < pacer->members; member++) {
        const uint64_t age_us = now_us - pacer->batch_us[member];

        if (pacer->batch_us[member] > 0 && age_us > period_us / 2 && age_us < period_us * 3 / 2)
            return true;
    }
    return false;
}

/* A small batch waits for those of the members that had one in the last interval, or in the last long round. */
static uint64_t group_wait_us(const struct pacer *pacer, uint64_t now_us)
{
    const uint64_t interval_us = pacer_interval_us(pacer);

    if (pacer->doublings > 0 && is_batch_expected(pacer, interval_us, now_us))
        return interval_us / 8;
    if (now_us < pacer->plan.header_us && is_batch_expected(pacer, pacer->plan.round_us, now_us))
        return PACER_GROUP_WAIT_US;
    return 0;
}

void pacer_note_batch(struct pacer *pacer,
                      enum pacer_source source,
                      const struct batch_id *id,
                      uint32_t bytes,
                      uint64_t now_us)
{
    const bool is_for_header = source == PACER_SEALED && pacer->plan.has_sealed &&
                               pacer->sealed == pacer->plan.sealed_after;
    uint64_t wait_us = 0;

    CHECK(batch_member(id) < pacer->members);
    if (source == PACER_SEALED) {
        pacer->sealed = id->number;
        pacer->sealed_us = now_us;
    }
    if (source != PACER_FETCHED && !is_for_header) {
        pacer->batch_us[batch_member(id)] = now_us;
        if (bytes < PACER_LARGE_BATCH_BYTES) wait_us = group_wait_us(pacer, now_us);
    }
    if (wait_us == 0) {
        pacer->append_us = 0;
        pacer->driver.append(pacer->driver.context);
    } else if (pacer->append_us == 0) {
        pacer->append_us = now_us + wait_us;
    }
}

uint64_t pacer_batches_deadline_us(const struct pacer *pacer)
{
    return u64_min(pacer->append_us > 0 ? pacer->append_us : UINT64_MAX,
                   is_to_seal(&pacer->plan) ? pacer->plan.seal_us : UINT64_MAX);
}

void pacer_batches_tick(struct pacer *pacer, uint64_t now_us)
{
    if (is_to_seal(&pacer->plan) && pacer->plan.seal_us <= now_us) seal(pacer);
    if (pacer->append_us == 0 || pacer->append_us > now_us) return;
    pacer->append_us = 0;
    pacer->driver.append(pacer->driver.context);
}
