/* What the node's loop tells those who look on: figures of one instant, published a few times a second while something
 * happens, and each second. Threads that serve them copy the snapshot and never touch what the loop owns. */
#ifndef CONSENSUS_NODE_STATUS_SNAPSHOT_H
#define CONSENSUS_NODE_STATUS_SNAPSHOT_H

#include "consensus/api/api.h"
#include "consensus/core/core.h"
#include "consensus/history/history.h"
#include "consensus/mesh/mesh.h"
#include "consensus/node/election/elector.h"
#include "consensus/node/epochs/list.h"
#include "consensus/node/l1/rollup_watch.h"
#include "consensus/node/status/readiness.h"
#include "consensus/store/storage.h"
#include "consensus/worker/worker.h"

/* A change is published after this. */
#define SNAPSHOT_DELAY_US 200000u

/* A loop that has not published for so long hangs: the node is neither healthy nor ready. */
#define SNAPSHOT_AGE_US_MAX 10000000u

/* Indexes are not tagged. */
struct namespace_status {
    struct chain_status chain;
    uint64_t oldest_index;
    uint64_t retained_bytes;
    uint64_t held_bytes;
    uint64_t held_limit_bytes;
    enum quota_state quota;
    uint64_t quota_refusals;
    bool is_over_daily_quota;
    uint64_t report;
    struct pressure_view pressure;
    enum rollup_node_state rollup_node;
};

struct snapshot {
    const struct epoch *epoch; /* that the figures are of, for its file and seat; NULL: none runs */
    uint64_t newest_epoch;     /* of the network */
    bool is_closing;
    struct elector_status election;
    char versions[AUTHORITIES_MAX][RULES_VERSION_BYTES]; /* of peers; "": not told */
    uint64_t taken_us;
    struct core_status core;
    struct readiness readiness;
    uint64_t
        clock_behind_ms; /* our clock behind that of another member whose headers wait for it; 0: none does */
    int spare_members; /* readiness_spare_members */
    struct latency preblocks_certified;
    struct latency handed_out; /* exports_handed_out */
    struct worker_counters worker;
    struct api_counters api;
    struct storage_stats storage;
    uint64_t oldest_index;
    uint32_t namespaces_count; /* 0: no epoch runs */
    struct namespace_status namespaces[NAMESPACES_MAX];
    uint64_t missing_preblocks;
    uint64_t missing_batches; /* that the core waits for, and that the stores have lost */
    uint64_t round_limit_bytes;
    uint64_t outbox_actions;
    uint64_t mesh_refused;
    uint64_t steps;
    struct mesh_peer_status peers[AUTHORITIES_MAX]; /* by index; its own is zero */
};

/* Where it hangs: one writer, any number of readers. */
struct snapshot_board;
struct snapshot_board *snapshot_board_new(void);
void snapshot_board_free(struct snapshot_board *board); /* NULL is fine */
void snapshot_publish(struct snapshot_board *board, const struct snapshot *snapshot);
void snapshot_read(struct snapshot *ret, struct snapshot_board *board);

/* Other threads hold this lock from snapshot_read to their last use of its epoch. The loop takes it before it frees one. */
void snapshot_lock_epochs(struct snapshot_board *board);
void snapshot_unlock_epochs(struct snapshot_board *board);

#endif
