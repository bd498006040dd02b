/* gRPC's completion queue as the event loop of one thread, for the server and the client alike.
 *
 * Every tag is a struct queue_tag, and its completion is a call of `run` on the thread that runs
 * the queue. Other threads reach that thread by posting a tag of their own: tags posted by one
 * thread run in the order they were posted. gRPC's own log goes to our level debug where gRPC
 * allows that, and is off otherwise, unless GRPC_VERBOSITY is set. */
#ifndef PROTO_QUEUE_H
#define PROTO_QUEUE_H

#include "common/format/format.h"

struct queue;
typedef struct grpc_completion_queue grpc_completion_queue; /* of <grpc/grpc.h> */

/* Embedded in what it is about; `run` may free it. `ok` is gRPC's: false when the operation could
 * not be performed; always true for a posted tag. */
struct queue_tag {
    void (*run)(struct queue_tag *tag, bool ok);
};

/* Initialises gRPC as well (it counts). Signals are blocked in the threads that gRPC starts. */
struct queue *queue_open(void);

grpc_completion_queue *queue_completions(const struct queue *queue);

/* Any thread, until queue_close is called. */
void queue_post(struct queue *queue, struct queue_tag *tag);

/* Runs one completion, waiting for it until `deadline_us` (of clock_now_us; UINT64_MAX: for ever)
 * and no longer. False when there was none. */
bool queue_run(struct queue *queue, uint64_t deadline_us);

/* Runs what is left and frees the queue. Everything that uses it must be destroyed first. Waits for
 * gRPC's own threads when this was its last user. NULL is fine. */
void queue_close(struct queue *queue);

/* The item of type `type` whose member `member` is the tag. */
#define QUEUE_ITEM(tag, type, member) ((type *)(void *)((char *)(tag)-offsetof(type, member)))

#endif
