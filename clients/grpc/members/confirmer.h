/* Holds back elected members' receipts until the certified pre-blocks that they name have come.
 *
 * The program's own streams may be paused or far behind, so it has one of its own. That stream exists only while such receipts
 * come, and reads no further than they need. */
#ifndef CLIENTS_GRPC_MEMBERS_CONFIRMER_H
#define CLIENTS_GRPC_MEMBERS_CONFIRMER_H

#include <sys/queue.h>

#include "clients/grpc/client.h"
#include "clients/grpc/members/members.h"

/* Five servers get their turn in this time. */
#define CONFIRMER_TIMEOUT_US 15000000u

struct confirmer;

/* The caller's memory, until `done`. Set `receipt` and `transaction`. */
struct claim {
    struct receipt receipt; /* receipt_check_is_possible; corrected if it is misstated */
    struct bytes transaction;
    uint64_t since_us;
    TAILQ_ENTRY(claim) link;
};

typedef void confirmer_done(void *context, struct claim *claim, enum receipt_verdict verdict);

/* Never NULL. */
struct confirmer *confirmer_new(struct event_base *base,
                                struct members *members,
                                const struct lineage *lineage,
                                confirmer_done *done,
                                void *context);

/* After the members' streams are freed. Claims that wait end as RECEIPT_UNCONFIRMED. */
void confirmer_free(struct confirmer *confirmer);

/* `done` is called once, from the event loop. */
void confirmer_add(struct confirmer *confirmer, struct claim *claim);

#endif
