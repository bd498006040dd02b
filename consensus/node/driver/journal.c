#include "consensus/node/driver/journal.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/timer.h"
#include "consensus/node/driver/internal.h"
#include "consensus/node/driver/outbox.h"
#include "consensus/node/pacing/hush.h"

/* Records that nothing urgent waits for (others' certificates, most of all) go with the next ones that
 * something urgent waits for, or alone when they are so old or so many: a synced write costs the same whatever
 * is in it. */
#define LAZY_US    100000u
#define LAZY_BYTES (256u * 1024u)

struct journal {
    struct epoch *epoch;
    const struct cpu *cpu;

    struct store_batch *batch; /* records of the next write */
    uint64_t batch_since_us;   /* when its first record came */
    bool batch_awaited;        /* the outbox holds something urgent for it */
    uint64_t token;            /* of that batch; commits are numbered from 1 */
    uint64_t durable;          /* highest commit known durable */
    struct event *turn_end;    /* submits the batch */

    struct outbox *outbox;
    struct hush hush;
    struct event *hush_timer; /* hush.until_us */
};

static bool is_record(const struct core_action *action)
{
    return action->kind == CORE_ACTION_PERSIST || action->kind == CORE_ACTION_ERASE ||
           action->kind == CORE_ACTION_ERASE_BELOW;
}

/* They are about the batch log alone, and are not worth a synced write. */
static bool rests_on_no_record(const struct core_action *action)
{
    return action->kind == CORE_ACTION_LOOK_UP_BATCH ||
           action->kind == CORE_ACTION_ACKNOWLEDGE_BATCH;
}

/* While processors are short, the news of a pre-block's certificate goes with the next beat's first write. An epoch that
 * is closing may have no next one. */
static bool is_urgent(const struct journal *journal, const struct core_action *action)
{
    return action->kind != CORE_ACTION_CERTIFY || cpu_stretched_beat_us(journal->cpu) == 0 ||
           journal->epoch->is_closing;
}

/* The durability contract in one place: a record goes into the next write; what follows one waits, also
 * for records whose own step had nothing to say. */
static void take_action(struct journal *journal, const struct core_action *action)
{
    if (is_record(action)) {
        if (store_batch_count(journal->batch) == 0) journal->batch_since_us = clock_now_us();
        store_batch_add(journal->batch, action);
        /* NOLINTNEXTLINE(bugprone-branch-clone): the order of the conditions is the contract. */
    } else if (rests_on_no_record(action) && !journal->batch_awaited) {
        epoch_perform(journal->epoch, action);
    } else if (store_batch_count(journal->batch) > 0) {
        outbox_hold(journal->outbox, action, journal->token);
        if (is_urgent(journal, action)) journal->batch_awaited = true;
    } else if (journal->token - 1 > journal->durable || outbox_count(journal->outbox) > 0) {
        outbox_hold(journal->outbox, action, journal->token - 1);
    } else {
        epoch_perform(journal->epoch, action);
    }
}

void journal_take(struct journal *journal, struct core_actions actions)
{
    for (size_t i = 0; i < actions.count; i++)
        take_action(journal, &actions.items[i]);
    journal_schedule(journal);
}

void journal_schedule(struct journal *journal)
{
    if (store_batch_count(journal->batch) > 0) event_active(journal->turn_end, EV_TIMEOUT, 0);
}

/* True when the batch may grow on; then its time to go is set. What is awaited goes at once, but for a hush, and unless
 * the next header lacks nothing but its batch: that would wait for two synced writes. */
static bool batch_may_wait(struct journal *journal)
{
    const struct in_time *in_time = journal->epoch->driver->in_time;
    const uint64_t now_us = clock_now_us();
    uint64_t until_us = journal->batch_since_us + LAZY_US;

    if (journal->batch_awaited)
        until_us = in_time_is_round_over(in_time) ? in_time_batch_due_us(in_time, now_us) : 0;
    until_us = u64_max(until_us, journal->hush.until_us);
    if (until_us <= now_us || store_batch_bytes(journal->batch) >= LAZY_BYTES) return false;
    timer_arm(journal->turn_end, until_us);
    return true;
}

void journal_submit(struct journal *journal)
{
    if (store_batch_count(journal->batch) == 0 || batch_may_wait(journal)) return;
    /* No room: the storage thread is behind; its next answer brings us back here. */
    if (!storage_submit_commit(journal->epoch->client, journal->batch, journal->token)) return;
    journal->batch = store_batch_new();
    journal->batch_awaited = false;
    journal->token++;
}

static void on_turn_end(evutil_socket_t fd, short what, void *journal)
{
    (void)fd, (void)what;
    journal_submit(journal);
}

void journal_flush(struct journal *journal)
{
    if (store_batch_count(journal->batch) > 0 &&
        storage_submit_commit(journal->epoch->client, journal->batch, journal->token))
        journal->batch = store_batch_new();
}

/* True when the next action is a broadcast that has to wait; then its time to go is set. */
static bool is_hushed(struct journal *journal)
{
    const struct outbox_item *next = outbox_first(journal->outbox);

    if (next == NULL || next->action.kind != CORE_ACTION_BROADCAST) return false;
    if (journal->hush.until_us <= clock_now_us()) return false;
    timer_arm(journal->hush_timer, journal->hush.until_us);
    return true;
}

/* Performs what has waited for records that are durable now. */
static void release(struct journal *journal)
{
    struct outbox_item *item;

    api_cork(journal->epoch->runtime->api);
    while (!journal->epoch->runtime->stopping && !is_hushed(journal) &&
           (item = outbox_take(journal->outbox, journal->durable)) != NULL) {
        if (item->frame != NULL)
            epoch_send(journal->epoch, &item->action, item->frame);
        else
            epoch_perform(journal->epoch, &item->action);
        outbox_free(item);
    }
    api_uncork(journal->epoch->runtime->api);
}

static void on_hush_timer(evutil_socket_t fd, short what, void *journal)
{
    (void)fd, (void)what;
    release(journal);
}

void journal_committed(struct journal *journal, uint64_t token)
{
    CHECK(token > journal->durable);
    journal->durable = token;
    release(journal);
}

void journal_note_preblock(struct journal *journal, round_t round)
{
    hush_note_preblock(&journal->hush, round, cpu_stretched_beat_us(journal->cpu), clock_now_us());
}

struct store_batch *journal_batch(struct journal *journal)
{
    return journal->batch;
}

size_t journal_held_actions(const struct journal *journal)
{
    return outbox_count(journal->outbox);
}

bool journal_is_full(const struct journal *journal)
{
    return outbox_is_full(journal->outbox);
}

struct journal *journal_open(struct epoch *epoch, const struct cpu *cpu)
{
    struct journal *journal = calloc(1, sizeof *journal);

    CHECK(journal != NULL);
    journal->epoch = epoch;
    journal->cpu = cpu;
    journal->batch = store_batch_new();
    journal->token = 1;
    journal->turn_end = evtimer_new(epoch->runtime->base, on_turn_end, journal);
    journal->outbox = outbox_open();
    journal->hush_timer = evtimer_new(epoch->runtime->base, on_hush_timer, journal);
    return journal;
}

void journal_close(struct journal *journal)
{
    if (journal == NULL) return;
    timer_free(journal->hush_timer);
    timer_free(journal->turn_end);
    outbox_close(journal->outbox);
    store_batch_free(journal->batch);
    free(journal);
}
