/* The inside of struct rpc: rpc.c (streams, batcher), rpc_blocks.c (blocks and
 * storage), rpc_dal.c and rpc_faults.c. Their shared helpers are in rpc_format.c. */
#ifndef DEVNET_L1_RPC_STATE_H
#define DEVNET_L1_RPC_STATE_H

#include "devnet/l1/rpc.h"
#include "rollup-kernel/host/host.h"

/* Open monitor streams; the next one is refused. */
#define RPC_MONITORS_MAX 64u

struct rpc_monitor {
    struct rpc *rpc;
    int stream; /* what is written there is sent; -1: free */
    bool finalized;
};

/* Octez keeps a block until it is cemented, and a copy of a large state needs its block for longer than this node keeps blocks.
 * So the storage of the last finalized blocks whose `values` were listed by hash stays readable. */
#define RPC_LISTED_MAX 8u

struct rpc_listed {
    struct digest hash;
    struct durable *state; /* NULL: free */
    uint64_t last_read;    /* in `reads` */
};

struct rpc_held;

struct rpc {
    struct event_base *base;
    struct rollup_node *node;
    struct seats *seats;               /* or NULL */
    void (*on_advance)(void *context); /* or NULL */
    void *context;
    struct http_server *server;
    struct rpc_monitor monitors[RPC_MONITORS_MAX];
    struct rpc_listed listed[RPC_LISTED_MAX];
    uint64_t reads;
    struct rpc_held *held; /* requests whose answer is late on purpose */
    uint32_t held_count;
    bool lose_answer; /* of the injection at hand */
};

/* One part of the path, the first being 1: "" when there is none, cut when it is longer than any name of ours. */
#define RPC_PART_BYTES 128u
void rpc_part(char ret[RPC_PART_BYTES], const struct http_request *request, uint32_t at);

/* Status 500 and [{"kind": "temporary", "id": ..., "msg": ...}]. */
void rpc_fail(struct http_request *request, const char *id, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* A base58 hash as a JSON string. */
json_t *rpc_hash(enum base58_kind kind, const struct digest *digest);

/* The header of a block. */
json_t *rpc_header(const struct rollup_node *node, const struct rollup_block *block);

/* The block that the path names; NULL when it is unknown, and then the reply is made. */
const struct rollup_block *rpc_block(struct rpc *rpc, struct http_request *request);

/* Handlers of rpc_blocks.c; the context is the rpc. */
void rpc_get_block(void *context, struct http_request *request);
void rpc_get_hash(void *context, struct http_request *request);
void rpc_get_level(void *context, struct http_request *request);
void rpc_get_num_messages(void *context, struct http_request *request);
void rpc_get_state_hash(void *context, struct http_request *request);
void rpc_get_status(void *context, struct http_request *request);
void rpc_get_value(void *context, struct http_request *request);
void rpc_get_length(void *context, struct http_request *request);
void rpc_get_subkeys(void *context, struct http_request *request);
void rpc_get_values(void *context, struct http_request *request);
void rpc_get_outbox(void *context, struct http_request *request);

/* Handlers of rpc_health.c. */
void rpc_get_health(void *context, struct http_request *request);
void rpc_get_cemented(void *context, struct http_request *request);

/* Handlers of rpc_dal.c. */
void rpc_post_slot_indexes(void *context, struct http_request *request);
void rpc_post_slot_content(void *context, struct http_request *request);
void rpc_get_slot_operations(void *context, struct http_request *request);
void rpc_post_slot(void *context, struct http_request *request);
void rpc_get_slot_status(void *context, struct http_request *request);
void rpc_get_slot_content(void *context, struct http_request *request);
void rpc_get_slot_pages(void *context, struct http_request *request);

/* Faults: the server's intercept. Of an injection that is done rpc_lost_answer says whether its
 * answer is lost; then the reply is made. rpc_drop_held ends what is held back, after the server. */
bool rpc_intercept(void *context, struct http_request *request);
bool rpc_lost_answer(struct rpc *rpc, struct http_request *request);
void rpc_drop_held(struct rpc *rpc);

/* Handler of rpc_commitments.c. */
void rpc_get_published(void *context, struct http_request *request);

/* Handlers of rpc_ledger.c. */
void rpc_get_pending(void *context, struct http_request *request);
void rpc_get_credit(void *context, struct http_request *request);
void rpc_post_operation(void *context, struct http_request *request);

/* True for a client of this machine; otherwise the reply is made. */
bool rpc_is_local(struct http_request *request);

/* Handlers of rpc_faults.c. */
void rpc_get_faults(void *context, struct http_request *request);
void rpc_post_faults(void *context, struct http_request *request);
void rpc_post_reorg(void *context, struct http_request *request);
void rpc_post_advance(void *context, struct http_request *request);
void rpc_post_skip_timelock(void *context, struct http_request *request);

#endif
