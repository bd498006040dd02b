/* A member's side of the quotas: how many bytes it holds for each rollup, which namespaces are therefore full, and what the gRPC
 * thread may admit. The core agrees on the rest with the other members. docs/operate/sequencer.md, "Quotas".
 *
 * A pre-block is held while retention may not delete it (hold.h). That needs no answer of a rollup node: without one, all that
 * the namespace retains is held. */
#ifndef CONSENSUS_NODE_L1_QUOTAS_H
#define CONSENSUS_NODE_L1_QUOTAS_H

#include "consensus/node/l1/ledger.h"
#include "consensus/node/l1/quota_refusals.h"
#include "consensus/node/l1/rollups.h"
#include "consensus/node/preblocks/history.h"

struct held {
    struct ledger ledger;
    uint64_t bytes;
    uint64_t limit_bytes;
    enum quota_state state; /* by this member's own view */
    enum quota_state logged;
    struct quota next;      /* in the epoch that is decided to follow */
    struct quota_view told; /* to the gRPC thread */
    struct quota_refusals refusals;
};

/* Begins zero-filled. */
struct quotas {
    const struct node_history *history;
    struct rollups *rollups;
    uint32_t full;    /* core_event.full */
    uint32_t refused; /* as the gRPC thread was told */
    uint64_t logged_round_bytes;
    uint64_t
        wanted_bytes; /* of free space, so that no rollup is refused for history that none needs */
    struct held of[NAMESPACES_MAX];
};

/* After the rollups and the history are open, and before anything is pruned. */
void quotas_open(struct quotas *quotas,
                 const struct node_history *history,
                 struct rollups *rollups);

/* Once a second, before anything is pruned, and when an epoch begins. True: `full` has changed, so step the core. */
bool quotas_turn(struct quotas *quotas);

/* Call before the pre-block's tickets end, so that its bytes always count as unordered or as used. */
void quotas_add(struct quotas *quotas, const struct preblock_record *record);

/* After each step of a core. */
void quotas_follow_core(struct quotas *quotas, const struct epoch *epoch);

/* The present epoch is closing. What is admitted from now on may be carried over, so it must fit the next quotas. */
void quotas_expect(struct quotas *quotas, const struct epoch *epoch, const struct change *change);

#endif
