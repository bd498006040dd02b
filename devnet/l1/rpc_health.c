/* How far the node has got: its distance from L1's head, and the last cemented commitment. */
#include "devnet/l1/rpc_state.h"

/* Octez reports a node that is further behind as unhealthy. */
#define HEALTHY_BLOCKS_LATE_MAX 1u

/* A block has no hash or timestamp before the node has processed it, so the head's are reported. */
void rpc_get_health(void *context, struct http_request *request)
{
    const struct rpc *rpc = context;
    const struct rollup_block *head = rollup_node_head(rpc->node);
    const uint32_t late = rollup_node_blocks_late(rpc->node);
    const bool degraded = rollup_node_is_degraded(rpc->node);
    json_t *seen =
        json_pack("{s:o, s:I, s:I}", "hash", rpc_hash(BASE58_BLOCK, &head->hash), "level",
                  (json_int_t)head->level + late, "timestamp", (json_int_t)head->timestamp);
    json_t *l1 = json_pack("{s:s, s:I, s:o}", "connection", "connected", "blocks_late",
                           (json_int_t)late, "last_seen_head", seen);

    http_reply_json(request, 200,
                    json_pack("{s:b, s:b, s:o, s:[[s,s],[s,s]]}", "healthy",
                              !degraded && late <= HEALTHY_BLOCKS_LATE_MAX, "degraded", degraded,
                              "l1", l1, "active_workers", "batcher", "running", "kernel",
                              "running"));
}

/* This node makes no commitments, so only the level is reported. Octez has no "inbox_level" at the top. */
void rpc_get_cemented(void *context, struct http_request *request)
{
    const struct rpc *rpc = context;
    const int32_t level = rollup_node_block(rpc->node, "cemented")->level;

    if (faults_decide(rollup_node_faults(rpc->node), FAULT_NO_COMMITMENT) != 0)
        http_reply_json(request, 200, json_pack("{s:i}", "level", level));
    else
        http_reply_json(request, 200,
                        json_pack("{s:i, s:{s:i}, s:i}", "level", level, "commitment",
                                  "inbox_level", level, "inbox_level", level));
}
