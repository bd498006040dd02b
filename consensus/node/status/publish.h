/* Reads all parts of a node, judges its readiness and publishes the result (snapshot.h). Loop thread only. */
#ifndef CONSENSUS_NODE_STATUS_PUBLISH_H
#define CONSENSUS_NODE_STATUS_PUBLISH_H

#include "consensus/node/status/snapshot.h"

struct publisher;

struct publisher *publish_open(const struct node *node);
void publish_close(struct publisher *publisher);

/* Puts a new snapshot on the node's board. */
void publish_now(struct publisher *publisher);

/* True if the last snapshot found the node ready. */
bool publish_is_ready(const struct publisher *publisher);

/* A new epoch has begun, and its core counts from zero. */
void publish_note_epoch(struct publisher *publisher);

/* One line of the log: who this is, of which committee, on which ports, and who may use them. */
void node_announce(const struct node *node);

#endif
