/* When a batch is sealed for the next header, and how long a header waits for its batch. */
#include "consensus/pacing/internal.h"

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
    };
    pacer->driver.hold(pacer->driver.context, plan_end_us(plan));
}

/* Until when the header of the plan waits for its batch; 0: it does not. */
static uint64_t plan_due_us(const struct pacer *pacer, uint64_t now_us)
{
    const struct pacer_plan *plan = &pacer->plan;
    const uint64_t due_us = plan->seal_us + PACER_SEAL_WAIT_US;

    /* A member that catches up is far ahead of its plan, and must not wait. */
    if (now_us + PACER_SEAL_WAIT_US < plan->seal_us || now_us >= due_us) return 0;
    return plan->has_sealed && pacer->stored > plan->sealed_after ? 0 : due_us;
}

/* A header waits for the first batch of its interval, if that can be durable by the middle of the interval. */
static uint64_t interval_due_us(const struct pacer *pacer,
                                const struct core_event *event,
                                uint64_t next_batch_us)
{
    const uint64_t length_ms = u64_max(1, pacer_interval_us(pacer) / 1000);
    const uint64_t due_us =
        event->now_us + 1000 * u64_minus(length_ms / 2, event->wall_ms % length_ms);
    const bool has_batch = event->wall_ms / length_ms == pacer->stored_ms / length_ms;

    return !has_batch && next_batch_us < due_us ? due_us : 0;
}

uint64_t pacer_batches_before_step(struct pacer *pacer,
                                   const struct core_event *event,
                                   uint64_t next_batch_us)
{
    if (event->kind == CORE_EVENT_BATCH_STORED && event->batch.sealed) {
        const uint64_t number = event->batch.info.id.number;

        if (number == pacer->sealed && number > pacer->stored)
            pacer->store_us = (7 * pacer->store_us + event->now_us - pacer->sealed_us) / 8;
        pacer->stored = u64_max(pacer->stored, number);
        pacer->stored_ms = event->wall_ms;
    }
    if (pacer->sealed > pacer->stored) next_batch_us = 0;
    if (next_batch_us == UINT64_MAX) return 0;
    if (pacer->plan.header_us > 0 && event->now_us < plan_end_us(&pacer->plan))
        return plan_due_us(pacer, event->now_us);
    return interval_due_us(pacer, event, next_batch_us);
}

void pacer_note_sealed(struct pacer *pacer, uint64_t number, uint64_t now_us)
{
    pacer->sealed = number;
    pacer->sealed_us = now_us;
}

uint64_t pacer_batches_deadline_us(const struct pacer *pacer)
{
    return is_to_seal(&pacer->plan) ? pacer->plan.seal_us : UINT64_MAX;
}

void pacer_batches_tick(struct pacer *pacer, uint64_t now_us)
{
    if (pacer_batches_deadline_us(pacer) <= now_us) seal(pacer);
}
