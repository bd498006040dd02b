/* Sends transactions to the members, several in one call when they come close together.
 *
 * Each submission ends as it would alone (docs/reference/failover.md#submitting). A member takes or refuses a call as a whole, so:
 *
 * - A refusal that one transaction can cause, or of a member without the method, says that none was taken. Each is then sent
 *   alone to the same member, and gets its own answer.
 * - Any other answer holds for each. In particular, none is sent again after a call whose result is uncertain. */
#ifndef CLIENTS_GRPC_MEMBERS_SUBMITTER_H
#define CLIENTS_GRPC_MEMBERS_SUBMITTER_H

#include "clients/grpc/client.h"
#include "clients/grpc/members/members.h"

/* Calls on their way to the members. */
#define SUBMITTER_CALLS_MAX 1024u

struct submitter;

/* Never NULL. Elected members' receipts are checked against the pre-blocks of `members`. */
struct submitter *submitter_new(struct event_base *base,
                                struct members *members,
                                const struct lineage *lineage,
                                struct roster *workers);

/* From now on it returns to the nearest member that is ready. Otherwise it stays with the last one that took a transaction. */
void submitter_prefer_nearest(struct submitter *submitter);

/* After the client is closed. Submissions on their way end as SUBMITTED_UNCERTAIN. NULL is fine. */
void submitter_free(struct submitter *submitter);

void submitter_submit(struct submitter *submitter,
                      struct bytes transaction,
                      const struct submission *submission);

/* For each CLIENT_EVENT_SUBMITTED. */
void submitter_take(struct submitter *submitter, const struct client_event *event);

void submitter_watch(struct submitter *submitter, members_on_receipt *watch, void *context);

#endif
