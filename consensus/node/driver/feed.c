/* One step of an epoch's core. */
#include "common/clock.h"
#include "common/timer.h"
#include "consensus/node/driver/internal.h"

static void pass_pressure(struct epoch *epoch)
{
    struct node *node = epoch->driver->node;

    for (uint32_t peer = 0; peer < epoch->file.committee.count; peer++) {
        if (peer == epoch->seat.self) continue;
        worker_set_full(epoch->worker, (authority_t)peer,
                        core_is_full(epoch->core, (authority_t)peer));
    }
    worker_set_closing(epoch->worker, core_closing(epoch->core)->decided > 0);
    if (epoch->next != NULL || node->drivers.pressed == core_is_pressed(epoch->core)) return;
    node->drivers.pressed = !node->drivers.pressed;
    api_set_pressed(epoch->runtime->api, node->drivers.pressed);
}

static void pass_round(struct epoch *epoch)
{
    if (epoch->round == core_quorum_round(epoch->core)) return;
    epoch->round = core_quorum_round(epoch->core);
    storage_note_round(epoch->storage, epoch->round);
}

void epoch_feed(struct epoch *epoch, struct core_event *event)
{
    const struct driver *driver = epoch->driver;
    struct node *node = driver->node;
    struct core_actions actions;

    if (epoch->runtime->stopping || migrator_is_waiting(node->history.migrator)) return;
    event->now_us = clock_now_us();
    event->wall_ms = clock_wall_ms();
    event->report = node->bridge.count;
    event->batch_due_us = in_time_batch_due_us(driver->in_time, event->now_us);
    event->slower = node->cpu.tempo.doublings;
    if (epoch->end == NULL) event->wish = motions_wish(node->motions, epoch);
    event->approved = motions_approved(node->motions, epoch);
    actions = core_step(epoch->core, event);
    node->drivers.steps++;
    pass_round(epoch);
    journal_take(driver->journal, actions);
    if (core_closing(epoch->core)->decided > 0 && !epoch->is_closing) runtime_wake(epoch->runtime);
    pass_pressure(epoch);
    timer_arm(driver->timer, core_deadline_us(epoch->core));
    in_time_plan(driver->in_time, epoch == submissions_taker(node->submissions));
    if (!event_pending(epoch->runtime->publishing, EV_TIMEOUT, NULL)) {
        const struct timeval delay = {.tv_usec = SNAPSHOT_DELAY_US};
        event_add(epoch->runtime->publishing, &delay);
    }
}

void epoch_feed_message(struct epoch *epoch, authority_t peer, struct bytes message)
{
    struct node *node = epoch->driver->node;

    if (journal_is_full(epoch->driver->journal)) return;
    if (cpu_prechecks(&node->cpu))
        precheck_message(node->cpu.precheck, &epoch->file.committee, epoch->seat.self, peer,
                         message, clock_now_us());
    epoch_feed(epoch,
               &(struct core_event){.kind = CORE_EVENT_MESSAGE, .peer = peer, .message = message});
}
