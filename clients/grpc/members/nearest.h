/* Finds the transaction port that is ready and answers soonest. Every few seconds it sends each server an empty stream of
 * submissions, which a member refuses while it is not ready. Elected members are probed only if the user named them. */
#ifndef CLIENTS_GRPC_MEMBERS_NEAREST_H
#define CLIENTS_GRPC_MEMBERS_NEAREST_H

#include "clients/grpc/client.h"

struct event_base;
struct nearest;

/* Keeps `*place` at the nearest server of the roster. Both outlive it. Never NULL. */
struct nearest *nearest_new(struct event_base *base, struct roster *workers, uint32_t *place);
void nearest_free(struct nearest *nearest); /* after the client is closed; NULL is fine */

/* Each CLIENT_EVENT_STREAM_DONE of the client. */
void nearest_take(const struct client_event *event);

/* This server has left a submission uncertain. A member that has lost its peers answers probes all the same, so it is not chosen
 * again until it has passed a trial. */
void nearest_avoid(struct nearest *nearest, uint32_t place);

/* The place for the next call that waits for its commit: the chosen one, or once a minute an avoided server that is nearer. */
uint32_t nearest_next(struct nearest *nearest);

/* This server has committed a call, which ends its trial. */
void nearest_note_commit(struct nearest *nearest, uint32_t place);

#endif
