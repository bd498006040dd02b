/* /metrics, in the text format of Prometheus. docs/reference/metrics.md describes each metric. */
#ifndef CONSENSUS_NODE_STATUS_METRICS_H
#define CONSENSUS_NODE_STATUS_METRICS_H

#include "consensus/node/status/snapshot.h"

/* Any thread. The caller frees the text. */
char *node_metrics(struct snapshot_board *board,
                   const char *data_directory,
                   struct access_guard *guard);

#endif
