/* What the storage threads share: request queues and completions. */
#include "consensus/store/internal.h"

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

void storage_note_latency(uint64_t *max_us, const struct storage_request *request, uint64_t now_us)
{
    *max_us = u64_max(*max_us, u64_minus(now_us, request->submitted_us));
}
