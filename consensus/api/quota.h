/* The memory quota of the transactions port, which makes gRPC's receive windows follow its buffered bytes.
 *
 * A distant client needs gRPC's BDP probe: without it, the window of a connection stays at 64 KiB. With it, each stream
 * may get up to 32 MiB. gRPC 1.51 (flow_control.cc) shrinks windows only between 80% and 90% of the quota, and cancels
 * calls at 100%. Windows that were already granted easily overshoot that distance. So a ballast takes almost 80% of a
 * large quota. It is address space that is never touched. The result:
 *
 *     buffered bytes     window of a stream
 *     up to 8 MiB        128 KiB at first, then twice the measured bandwidth-delay product
 *     8 to 136 MiB       shrinks to the message that the node is reading
 *     above 264 MiB      gRPC cancels calls with RESOURCE_EXHAUSTED */
#ifndef CONSENSUS_API_QUOTA_H
#define CONSENSUS_API_QUOTA_H

#include <grpc/grpc.h>

struct quota {
    grpc_resource_quota *grpc; /* NULL: none, so the BDP probe must stay off */
    grpc_channel *channel;     /* never connects */
    grpc_call *ballast;        /* never starts */
};

/* There is no quota in sanitizer builds, whose allocators touch the ballast's shadow memory. */
struct quota quota_open(grpc_completion_queue *completions);

/* The channel argument. `quota->grpc` must not be NULL. */
grpc_arg quota_argument(const struct quota *quota);

void quota_close(struct quota *quota);

#endif
