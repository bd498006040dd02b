/* The routes of Octez' rollup node, for the clients of a wrapped rollup. common/served/served.h lists them.
 *
 * As in Octez, a request that does not parse gets status 400, and one that cannot be fulfilled gets 500. */
#ifndef SEQUENCER_API_OCTEZ_H
#define SEQUENCER_API_OCTEZ_H

#include "common/served/served.h"
#include "sequencer/api/internal.h"

/* ---- octez_forward.c ------------------------------------------------------------------------- */

/* Before each handler: the route is served for this rollup, and the path is plain. False with the reply made. */
bool octez_may_serve(const struct http_api *api, struct http_request *request);

/* Replies with the rollup node's answer to `target`. Unless it is NULL, `amend` makes a new answer of a successful one. */
typedef json_t *octez_amend(const struct http_api *api,
                            const struct http_request *request,
                            json_t *answer);
void octez_ask_node(struct http_api *api,
                    struct http_request *request,
                    const char *target,
                    octez_amend *amend);

void octez_forward(void *context, struct http_request *request);
void octez_get_address(void *context, struct http_request *request);

/* ---- octez_storage.c ------------------------------------------------------------------------- */

void octez_get_durable(void *context, struct http_request *request);
void octez_get_level(void *context, struct http_request *request);

/* ---- octez_batcher.c ------------------------------------------------------------------------- */

void octez_post_injection(void *context, struct http_request *request);
void octez_get_message(void *context, struct http_request *request);

#endif
