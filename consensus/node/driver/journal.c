#include "consensus/node/driver/journal.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/timer.h"
#include "consensus/node/driver/internal.h"

static void on_record(void *context, const struct core_action *action)
{
    const struct journal *journal = context;

    store_batch_add(journal->batch, action);
}

static bool on_write(void *context, uint64_t number)
{
    struct journal *journal = context;

    if (!storage_submit_commit(journal->epoch->client, journal->batch, number)) return false;
    journal->batch = store_batch_new();
    return true;
}

static void on_perform(void *context, const struct core_action *action)
{
    const struct journal *journal = context;

    if (!journal->epoch->runtime->stopping) epoch_perform(journal->epoch, action);
}

static void on_seal(void *context)
{
    const struct journal *journal = context;

    api_post_seal(journal->epoch->runtime->api);
}

static void on_hold(void *context, uint64_t until_us)
{
    const struct journal *journal = context;

    api_post_hold(journal->epoch->runtime->api, u64_minus(until_us, clock_now_us()));
}

void journal_schedule(struct journal *journal)
{
    const uint64_t deadline_us = pacer_deadline_us(&journal->pacer);

    if (deadline_us <= clock_now_us())
        event_active(journal->timer, EV_TIMEOUT, 0); /* at the end of this loop iteration */
    else
        timer_arm(journal->timer, deadline_us);
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct journal *journal = context;

    (void)fd, (void)what;
    api_cork(journal->epoch->runtime->api);
    pacer_tick(&journal->pacer, clock_now_us());
    api_uncork(journal->epoch->runtime->api);
    journal_schedule(journal);
}

void journal_committed(struct journal *journal, uint64_t token)
{
    api_cork(journal->epoch->runtime->api);
    pacer_note_durable(&journal->pacer, token, clock_now_us());
    api_uncork(journal->epoch->runtime->api);
    journal_schedule(journal);
}

void journal_flush(struct journal *journal)
{
    if (store_batch_count(journal->batch) > 0) (void)on_write(journal, journal->pacer.written + 1);
}

size_t epoch_held_actions(const struct epoch *epoch)
{
    return epoch->driver->journal->pacer.outbox.count;
}

/* The file begins with the nanoseconds on a CPU and those waiting for one (Linux, Documentation/scheduler/sched-stats).
 * Without it, the batch interval stays as configured. */
void journal_measure(struct journal *journal)
{
    FILE *file = fopen("/proc/thread-self/schedstat", "re");
    struct pacer_usage usage = {.at_us = clock_now_us()};
    char line[128], *rest;

    if (file != NULL && fgets(line, sizeof line, file) != NULL) {
        usage.run_us = strtoull(line, &rest, 10) / 1000;
        usage.wait_us = strtoull(rest, NULL, 10) / 1000;
    }
    if (file != NULL) (void)fclose(file);
    pacer_note_usage(&journal->pacer, usage);
}

struct journal *journal_open(struct epoch *epoch, uint32_t doublings)
{
    struct journal *journal = calloc(1, sizeof *journal);

    CHECK(journal != NULL);
    journal->epoch = epoch;
    journal->pacer = (struct pacer){
        .driver = {on_record, on_write, on_perform, on_seal, on_hold, journal},
        .members = epoch->file.committee.count,
        .interval_us_min = epoch->runtime->options.parameters.beat_us,
        .doublings = doublings,
    };
    journal->batch = store_batch_new();
    journal->timer = evtimer_new(epoch->runtime->base, on_timer, journal);
    return journal;
}

void journal_close(struct journal *journal)
{
    if (journal == NULL) return;
    timer_free(journal->timer);
    pacer_close(&journal->pacer);
    store_batch_free(journal->batch);
    free(journal);
}
