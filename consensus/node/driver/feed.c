/* One step of an epoch's core. */
#include "common/clock.h"
#include "common/timer.h"
#include "consensus/node/driver/internal.h"

static void pass_pressure(struct epoch *epoch)
{
    for (uint32_t peer = 0; peer < epoch->file.committee.count; peer++) {
        if (peer == epoch->seat.self) continue;
        worker_set_full(epoch->worker, (authority_t)peer,
                        core_is_full(epoch->core, (authority_t)peer));
    }
    worker_set_closing(epoch->worker, core_closing(epoch->core)->decided > 0);
}

static void pass_round(struct epoch *epoch)
{
    if (epoch->round == core_quorum_round(epoch->core)) return;
    epoch->round = core_quorum_round(epoch->core);
    storage_note_round(epoch->storage, epoch->round);
}

static bool takes_batches(const struct epoch *epoch)
{
    return epoch == submissions_taker(epoch->driver->node->submissions);
}

/* Otherwise the node could not get the pre-blocks that it skips. */
static bool has_suppliers(const struct epoch *epoch)
{
    const struct committee *committee = &epoch->file.committee;

    return committee_stake(committee, &epoch->rules.suppliers) >= committee->validity;
}

static void pass_actions(struct epoch *epoch, struct core_actions actions)
{
    const struct driver *driver = epoch->driver;
    const struct pacer_facts facts = {
        .round = epoch->round,
        .header_us = takes_batches(epoch) ? core_header_expected_us(epoch->core) : UINT64_MAX,
    };

    pacer_after_step(&driver->journal->pacer, actions, facts, clock_now_us());
    journal_schedule(driver->journal);
}

void epoch_feed(struct epoch *epoch, struct core_event *event)
{
    const struct driver *driver = epoch->driver;
    struct node *node = driver->node;
    uint64_t reports[NAMESPACES_MAX];
    struct core_actions actions;

    if (epoch->runtime->stopping || migrator_is_waiting(node->history.migrator)) return;
    event->now_us = clock_now_us();
    event->wall_ms = clock_wall_ms();
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++)
        reports[ns] = node->rollups.bridges[ns].count;
    event->reports = reports;
    event->full = node->quotas.full;
    event->is_paused = rollups_pause(&node->rollups, epoch);
    event->may_skip = epoch->may_skip && has_suppliers(epoch);
    if (epoch->end == NULL) event->wish = motions_wish(node->motions, epoch);
    event->approved = motions_approved(node->motions, epoch);
    pacer_before_step(&driver->journal->pacer, event,
                      takes_batches(epoch) ? api_next_batch_us(epoch->runtime->api) : UINT64_MAX);
    actions = core_step(epoch->core, event);
    event->reports = NULL;
    node->drivers.steps++;
    pass_round(epoch);
    quotas_follow_core(&node->quotas, epoch);
    pass_actions(epoch, actions);
    if (core_closing(epoch->core)->decided > 0 && !epoch->is_closing) runtime_wake(epoch->runtime);
    pass_pressure(epoch);
    timer_arm(driver->timer, core_deadline_us(epoch->core));
    if (!event_pending(epoch->runtime->publishing, EV_TIMEOUT, NULL)) {
        const struct timeval delay = {.tv_usec = SNAPSHOT_DELAY_US};
        event_add(epoch->runtime->publishing, &delay);
    }
}

void epoch_feed_message(struct epoch *epoch, authority_t peer, struct bytes message)
{
    if (epoch_held_actions(epoch) >= OUTBOX_ACTIONS_MAX) return;
    epoch_feed(epoch,
               &(struct core_event){.kind = CORE_EVENT_MESSAGE, .peer = peer, .message = message});
}
