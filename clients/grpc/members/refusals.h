/* Finds the members that refuse this client's credential, before the client needs them. Each member of a roster gets a call
 * without a message, at once and then every few seconds. A refusal and its end are logged. */
#ifndef CLIENTS_GRPC_MEMBERS_REFUSALS_H
#define CLIENTS_GRPC_MEMBERS_REFUSALS_H

#include "clients/grpc/client.h"

struct event_base;
struct refusals;

/* `access` is read here, and the roster outlives the result. NULL if the client has no credential. */
struct refusals *refusals_new(struct event_base *base,
                              struct roster *roster,
                              enum roster_port port,
                              const struct client_access *access);
void refusals_free(struct refusals *refusals); /* after client_close; NULL is fine */

/* For a STREAM_DONE event. False: it is not of these calls. NULL is fine. */
bool refusals_take(struct refusals *refusals, const struct client_event *event);

/* Members that refuse now. It leaves out elected ones that the client does not need. NULL is fine. */
uint32_t refusals_count(const struct refusals *refusals);

#endif
