/* What all parts of a node share: its options, its event loop and its gRPC server. */
#ifndef CONSENSUS_NODE_RUNTIME_H
#define CONSENSUS_NODE_RUNTIME_H

#include <event2/event.h>

#include "consensus/node/node.h"

/* Storage answers and API requests taken per wake-up, so that the mesh is not kept waiting. */
#define TAKE_MAX 256

struct runtime {
    struct node_options options;
    struct network *network;
    struct event_base *base;
    struct api *api;          /* NULL while the stores are opened at startup */
    struct tickets *tickets;  /* likewise */
    struct event *succession; /* activated by runtime_wake */
    struct event *publishing; /* the timer of the next status snapshot */
    uint64_t started_us;
    const char *main_folder; /* from disk_survey: its volume has most of the history */
    uint64_t room_bytes;     /* likewise */
    uint64_t segment_bytes;  /* of the batch logs */

    bool stopping;
    bool restarts; /* the stop is to be followed by a start */
    enum status result;
    char reason[NODE_ERROR_BYTES]; /* of the stop */
};

/* Stops the loop with a result; logs `why` once. */
void runtime_stop(struct runtime *runtime, enum status result, const char *why);

/* After a failure, logs its reason again. Call it when the other threads have ended: they log an
 * error for each request that was still queued, and an operator reads the last lines first. */
void runtime_repeat_failure(const struct runtime *runtime);

/* An epoch may have to end or begin. The loop runs succession.c after the current callback. */
void runtime_wake(struct runtime *runtime);

#endif
