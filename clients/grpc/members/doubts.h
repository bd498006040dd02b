/* Calls of the submitter that ended without an answer. Each member is asked about its own with Recover, one after the other. Only
 * its word that it never took a call, and never will, reports the call's transactions as lost. */
#ifndef CLIENTS_GRPC_MEMBERS_DOUBTS_H
#define CLIENTS_GRPC_MEMBERS_DOUBTS_H

#include "clients/grpc/recover.h"
#include "proto/submission/submission.h"

struct doubts;
struct event_base;

struct doubts *doubts_new(struct event_base *base, struct roster *workers); /* never NULL */
void doubts_free(struct doubts *doubts); /* after the client is closed; reports nothing */

/* Of a call to the server at `place`. Copies `losses`. */
void doubts_add(struct doubts *doubts,
                uint32_t place,
                const struct recoverable *recoverable,
                const struct loss_watch *losses,
                uint32_t count);

/* False if this CLIENT_EVENT_SUBMITTED is of another call. */
bool doubts_take(struct doubts *doubts, const struct client_event *event);

#endif
