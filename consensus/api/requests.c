/* The mailbox that carries requests from the gRPC thread to the event loop. */
#include <stdlib.h>

#include "consensus/api/internal.h"

void api_request(struct api *api, struct api_request *request)
{
    if (request->kind == API_REQUEST_BATCH) api->batches_posted++;
    /* API_REQUESTS_MAX is the sum of what may be unanswered. */
    CHECK(mailbox_post(api->requests, request));
}

int api_fd(const struct api *api)
{
    return mailbox_fd(api->requests);
}

void api_drain_fd(struct api *api)
{
    mailbox_drain_fd(api->requests);
}

struct api_request *api_take(struct api *api)
{
    struct api_request *request = mailbox_take(api->requests);

    if (request != NULL && request->kind == API_REQUEST_BATCH) api->batches_posted--;
    return request;
}

/* The gRPC thread posts a batch before it moves the deadline, so this order of reads misses none. */
uint64_t api_next_batch_us(const struct api *api)
{
    const uint64_t deadline_us = api->batch_deadline_us;

    return api->batches_posted > 0 ? 0 : deadline_us;
}

void api_request_free(struct api_request *request)
{
    if (request == NULL) return;
    buffer_unref(request->buffer);
    free(request);
}
