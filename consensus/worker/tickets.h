/* What clients wait for: the fate of each batch that the API sealed here.
 *
 *   sealed -> ACCEPTED (durable) -> CERTIFIED -> COMMITTED at (index, position), or FAILED
 *
 * A batch has one ticket, since no two have the same digest, whatever is in them (common/format/batch.h). */
#ifndef CONSENSUS_WORKER_TICKETS_H
#define CONSENSUS_WORKER_TICKETS_H

#include "common/latency.h"
#include "consensus/api/api.h"

struct tickets;

/* How long each of these steps took, and all of them. */
struct ticket_times {
    struct latency accepted;
    struct latency certified;
    struct latency committed;
    struct latency all;
};

/* `api` may be NULL (tests): then nobody is told. Never NULL. */
struct tickets *tickets_open(struct api *api);
void tickets_close(struct tickets *tickets); /* NULL is fine */

/* A ticket for a batch that has none yet, checked. */
void tickets_add(struct tickets *tickets, uint64_t ticket, const struct digest *digest);

/* The batch has another digest from now on; nothing when it has no ticket. */
void tickets_move(struct tickets *tickets, const struct digest *from, const struct digest *to);

/* Steps of a batch's life; digests without a ticket are ignored. COMMITTED is the last one. */
void tickets_accepted(struct tickets *tickets, const struct digest *digest);
void tickets_certified(struct tickets *tickets, const struct digest *digest);
void tickets_committed(struct tickets *tickets,
                       const struct digest *digest,
                       uint64_t index,
                       uint32_t position);

/* Ends the batch's ticket. `reason` is a static text. */
void tickets_failed(struct tickets *tickets, const struct digest *digest, const char *reason);

/* Fails whatever is left. */
void tickets_stop(struct tickets *tickets);

struct ticket_times tickets_times(const struct tickets *tickets);

/* Batches that are waited for. */
size_t tickets_count(const struct tickets *tickets);

#endif
