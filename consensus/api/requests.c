/* The mailbox that carries requests from the gRPC thread to the event loop. */
#include <stdlib.h>

#include "consensus/api/internal.h"

void api_request(struct api *api, struct api_request *request)
{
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
    return mailbox_take(api->requests);
}

void api_request_free(struct api_request *request)
{
    if (request == NULL) return;
    buffer_unref(request->buffer);
    free(request);
}
