/* What the storage threads share: request queues, the group commit interval and completions. */
#include <time.h>

#include "common/clock.h"
#include "consensus/store/internal.h"

/* Least time from one group to the next: what comes meanwhile shares a write and a sync. On a disk that
 * is slower than this it changes nothing. */
#define GROUP_US_MIN 1000u

void request_queue_push(struct request_queue *queue, struct storage_request *request)
{
    request->next = NULL;
    if (queue->last == NULL) {
        queue->first = request;
    } else {
        queue->last->next = request;
    }
    queue->last = request;
}

struct storage_request *request_queue_pop(struct request_queue *queue)
{
    struct storage_request *request = queue->first;

    if (request == NULL) return NULL;
    queue->first = request->next;
    if (queue->first == NULL) queue->last = NULL;
    request->next = NULL;
    return request;
}

void storage_complete(struct storage *storage, struct storage_request *request, enum status status)
{
    (void)storage;
    request->status = status;
    /* A client's mailbox has room for all that it may have in flight. */
    CHECK(mailbox_post(request->client->mailbox, request));
}

bool storage_may_begin(struct storage_lane *lane)
{
    const uint64_t now_us = clock_now_us();
    const uint64_t left_us = u64_minus(lane->group_us + GROUP_US_MIN, now_us);
    const struct timespec pause = {.tv_nsec = (long)left_us * 1000};

    if (left_us > 0)
        (void)nanosleep(&pause, NULL);
    else
        lane->group_us = now_us;
    return left_us == 0;
}

void storage_note_latency(uint64_t *max_us, const struct storage_request *request, uint64_t now_us)
{
    *max_us = u64_max(*max_us, u64_minus(now_us, request->submitted_us));
}
