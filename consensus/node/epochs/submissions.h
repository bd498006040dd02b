/* Which epoch takes the batches of clients. Between two they wait here, and clients notice nothing but the time. */
#ifndef CONSENSUS_NODE_EPOCHS_SUBMISSIONS_H
#define CONSENSUS_NODE_EPOCHS_SUBMISSIONS_H

#include "consensus/node/epochs/list.h"

struct submissions;

/* Before the API opens, and after it has closed. */
struct submissions *submissions_open(struct runtime *runtime, const struct epoch_list *epochs);
void submissions_close(struct submissions *submissions);

/* A batch that the API sealed; takes the request over. */
void submissions_add(struct submissions *submissions, struct api_request *request);

/* Continues the carry-over. True when that is done and the present epoch begins to take batches. `refuses`: the API
 * takes no submissions. */
bool submissions_turn(struct submissions *submissions, bool refuses);

/* After each turn: gives the waiting batches to the epoch that takes them. A node that is no member refuses them. */
void submissions_flush(struct submissions *submissions);

/* Fails the waiting batches. */
void submissions_refuse(struct submissions *submissions);

/* The epoch that takes batches, or last did. NULL: none yet. */
const struct epoch *submissions_taker(const struct submissions *submissions);

/* True while `epoch` must not be freed: it is the taker, or its key signs receipts. */
bool submissions_need_epoch(const struct submissions *submissions, const struct epoch *epoch);

#endif
