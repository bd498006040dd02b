/* When the core's records are written, and when its other actions are performed. */
#include "consensus/pacing/pacing.h"

#include <stdlib.h>

#include "consensus/pacing/internal.h"

/* After the driver had no room for a write. */
#define WRITE_RETRY_US 1000u

/* ---- performing ------------------------------------------------------------------------------ */

/* After a round without a pre-block, the next pre-block is the interval's own. The votes and attestations that follow it
 * are not needed before the next interval. */
static void note_preblock(struct pacer *pacer, const struct preblock *preblock, uint64_t now_us)
{
    const uint64_t interval_us = pacer_interval_us(pacer);

    if (pacer->doublings > 0 && preblock->round > pacer->delivered + 1 &&
        now_us >= pacer->pause_us + interval_us / 2)
        pacer->pause_us = now_us + interval_us / 16;
    pacer->delivered = preblock->round;
    pacer->ordered_bytes += preblock->bytes;
}

static void perform(struct pacer *pacer, const struct core_action *action, uint64_t now_us)
{
    if (action->kind == CORE_ACTION_DELIVER) note_preblock(pacer, action->preblock, now_us);
    pacer->driver.perform(pacer->driver.context, action);
}

/* When the oldest held action is due. */
static uint64_t release_us(const struct pacer *pacer)
{
    const struct outbox_item *item = pacer->outbox.first;

    if (item == NULL || item->write > pacer->durable) return UINT64_MAX;
    return item->action.kind == CORE_ACTION_BROADCAST ? pacer->pause_us : 0;
}

static void release(struct pacer *pacer, uint64_t now_us)
{
    while (release_us(pacer) <= now_us) {
        struct outbox_item *item = outbox_pop(&pacer->outbox);

        perform(pacer, &item->action, now_us);
        free(item);
    }
}

void pacer_note_durable(struct pacer *pacer, uint64_t number, uint64_t now_us)
{
    CHECK(number > pacer->durable);
    CHECK(number <= pacer->written);
    pacer->durable = number;
    release(pacer, now_us);
}

/* ---- steps ----------------------------------------------------------------------------------- */

void pacer_before_step(struct pacer *pacer, struct core_event *event, uint64_t next_batch_us)
{
    event->slower = pacer->doublings;
    event->has_lossy_links = pacer->throttle.has_lossy_links;
    event->batch_due_us = pacer_batches_before_step(pacer, event, next_batch_us);
}

void pacer_note_record(struct pacer *pacer, size_t bytes, uint64_t now_us)
{
    if (pacer->record_bytes == 0) pacer->write_us = now_us + PACER_LAZY_US;
    pacer->record_bytes += u64_max(bytes, 1);
}

static bool is_record(const struct core_action *action)
{
    return action->kind == CORE_ACTION_PERSIST || action->kind == CORE_ACTION_ERASE ||
           action->kind == CORE_ACTION_ERASE_BELOW;
}

/* These depend on the batch log alone, and are not worth a write. */
static bool needs_no_record(const struct core_action *action)
{
    return action->kind == CORE_ACTION_LOOK_UP_BATCH ||
           action->kind == CORE_ACTION_ACKNOWLEDGE_BATCH;
}

static void take_action(struct pacer *pacer, const struct core_action *action, uint64_t now_us)
{
    const uint64_t write = pacer->written + (pacer->record_bytes > 0);

    if (is_record(action)) {
        pacer_note_record(pacer, action->key.len + action->value.len, now_us);
        pacer->driver.record(pacer->driver.context, action);
    } else if ((write == pacer->durable && pacer->outbox.count == 0) ||
               (needs_no_record(action) && !pacer->is_awaited)) {
        perform(pacer, action, now_us);
    } else {
        outbox_push(&pacer->outbox, action, write);
        if (write > pacer->written) pacer->is_awaited = true;
    }
}

void pacer_after_step(struct pacer *pacer,
                      struct core_actions actions,
                      struct pacer_facts facts,
                      uint64_t now_us)
{
    pacer->facts = facts;
    for (size_t i = 0; i < actions.count; i++)
        take_action(pacer, &actions.items[i], now_us);
    pacer_plan(pacer, now_us);
}

/* ---- the deadline ---------------------------------------------------------------------------- */

static uint64_t write_due_us(const struct pacer *pacer)
{
    if (pacer->record_bytes == 0) return UINT64_MAX;
    if (pacer->record_bytes >= PACER_LAZY_BYTES) return pacer->retry_us;
    return u64_max(pacer->is_awaited ? 0 : pacer->write_us,
                   u64_max(pacer->pause_us, pacer->retry_us));
}

static void begin_write(struct pacer *pacer, uint64_t now_us)
{
    if (!pacer->driver.write(pacer->driver.context, pacer->written + 1)) {
        pacer->retry_us = now_us + WRITE_RETRY_US;
        return;
    }
    pacer->written++;
    pacer->record_bytes = 0;
    pacer->is_awaited = false;
}

uint64_t pacer_deadline_us(const struct pacer *pacer)
{
    return u64_min(u64_min(write_due_us(pacer), release_us(pacer)),
                   pacer_batches_deadline_us(pacer));
}

void pacer_tick(struct pacer *pacer, uint64_t now_us)
{
    pacer_batches_tick(pacer, now_us);
    if (write_due_us(pacer) <= now_us) begin_write(pacer, now_us);
    release(pacer, now_us);
}

void pacer_close(struct pacer *pacer)
{
    while (pacer->outbox.count > 0)
        free(outbox_pop(&pacer->outbox));
}
