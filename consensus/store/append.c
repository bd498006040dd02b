/* The batches thread: all writes to the batch log. */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/store/internal.h"

/* Bytes of batches written in one turn: what comes meanwhile waits for it, some milliseconds. */
#define GROUP_BYTES_MAX (8u * 1024u * 1024u)

/* Maxima are kept for this long. */
#define STATS_WINDOW_US 10000000u

/* ---- taking ---------------------------------------------------------------------------------- */

static void take_news(struct storage *storage)
{
    struct storage_news *news;

    while ((news = mailbox_take(storage->news)) != NULL) {
        if (news->batch != NULL) {
            storage_note_executed(storage->log, news->batch);
            store_batch_free(news->batch);
        } else {
            storage->retain_segments = true;
            storage->segments_round = news->oldest_round;
            if (news->owes_nothing) batch_log_note_end(storage->log);
        }
        free(news);
    }
}

/* The queues hold no more than all clients may have in flight. */
static void gather(struct storage *storage)
{
    struct storage_request *request;

    while ((request = mailbox_take(storage->batches.mailbox)) != NULL) {
        if (request->kind == STORAGE_APPEND) {
            request_queue_push(&storage->appends, request);
        } else if (request->kind == STORAGE_RESTORE) {
            request_queue_push(&storage->restores, request);
        } else {
            CHECK(request == storage->batches.stop);
            storage->batches.stopping = true;
        }
    }
}

static bool is_idle(const struct storage *storage)
{
    return storage->appends.first == NULL && storage->restores.first == NULL &&
           !storage->retain_segments;
}

/* Takes what it is woken for, and waits for that when it is idle. */
static void take_work(struct storage *storage)
{
    struct pollfd poll_fds[] = {
        {.fd = mailbox_fd(storage->batches.mailbox), .events = POLLIN},
        {.fd = mailbox_fd(storage->news), .events = POLLIN},
    };

    const int ready = poll(poll_fds, 2, is_idle(storage) ? -1 : 0);
    CHECK(ready >= 0 || errno == EINTR);
    if (poll_fds[0].revents != 0) {
        mailbox_drain_fd(storage->batches.mailbox);
        gather(storage);
    }
    if (poll_fds[1].revents != 0) {
        mailbox_drain_fd(storage->news);
        take_news(storage);
    }
}

/* ---- writing --------------------------------------------------------------------------------- */

void storage_fail_append(struct storage *storage)
{
    log_error("store: batches cannot be written: %s",
              errno == 0 ? "a short write" : strerror(errno));
    storage->failed = true;
}

/* The appends that gathered, up to a group's bound, as one write and one sync. */
static void do_appends(struct storage *storage)
{
    struct storage_request *requests[BATCH_LOG_GROUP_MAX];
    struct batch_log_item items[BATCH_LOG_GROUP_MAX];
    size_t count = 0;
    size_t bytes = 0;

    while (count < BATCH_LOG_GROUP_MAX && bytes < GROUP_BYTES_MAX &&
           storage->appends.first != NULL) {
        requests[count] = request_queue_pop(&storage->appends);
        items[count] = (struct batch_log_item){requests[count]->buffer, requests[count]->record};
        bytes += requests[count]->record.bytes;
        count++;
    }
    if (count == 0) return;

    enum status status = ERR_IO;
    errno = 0;
    if (!storage->failed) {
        status = batch_log_append(storage->log, items, count);
        if (status == ERR_IO) storage_fail_append(storage);
    }
    const uint64_t now_us = clock_now_us();
    for (size_t i = 0; i < count; i++)
        storage_note_latency(&storage->now.append_us_max, requests[i], now_us);
    storage_publish_appends(storage);
    for (size_t i = 0; i < count; i++)
        storage_complete(storage, requests[i], status);
}

/* Deletes at most one segment that nothing kept needs, or moves one group out of it. */
static void retain_segments(struct storage *storage)
{
    bool goes_on = false;

    if (!storage->retain_segments) return;
    errno = 0;
    if (!storage->failed && batch_log_retain(storage->log, &goes_on, storage->segments_round,
                                             storage->segments_round) != OK) {
        log_error("store: old batches cannot be moved or deleted: %s",
                  errno == 0 ? "a short write" : strerror(errno));
        storage->failed = true;
    }
    storage->retain_segments = goes_on;
    storage_publish_appends(storage);
}

/* ---- figures --------------------------------------------------------------------------------- */

void storage_publish_appends(struct storage *storage)
{
    const uint64_t now_us = clock_now_us();
    struct storage_stats *now = &storage->now;
    struct storage_stats *stats = &storage->stats;

    pthread_mutex_lock(&storage->stats_lock);
    batch_log_get_stats(storage->log, &stats->log);
    stats->append_us_max = now->append_us_max;
    stats->failed = storage->failed;
    pthread_mutex_unlock(&storage->stats_lock);
    if (now_us - storage->appends_window_us >= STATS_WINDOW_US) {
        now->append_us_max = 0;
        storage->appends_window_us = now_us;
    }
}

/* ---- the thread ------------------------------------------------------------------------------ */

void *storage_batches_main(void *argument)
{
    struct storage *storage = argument;

    while (!storage->batches.stopping || !is_idle(storage)) {
        take_work(storage);
        if (is_idle(storage)) continue;
        do_appends(storage);
        retain_segments(storage);
        storage_restore_step(storage);
    }
    return NULL;
}
