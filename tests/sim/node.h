/* One member: the production core and pacer, and a driver that performs their actions over simulated parts. */
#ifndef TESTS_SIM_NODE_H
#define TESTS_SIM_NODE_H

#include "consensus/core/core.h"
#include "consensus/order/executed.h"
#include "consensus/pacing/pacing.h"
#include "consensus/worker/repairs.h"
#include "tests/sim/disk.h"
#include "tests/sim/options.h"
#include "tests/sim/queue.h"

struct sim_batch;
struct world;

/* A copy of a member's store, and what its driver keeps beside it. */
struct old_copy {
    bool taken;
    struct disk disk;
    bool wiped;
    uint64_t delivered[SIM_NAMESPACES_MAX];
};

/* A write that the pacer has begun. */
struct sim_write {
    uint64_t number; /* the pacer's */
    uint64_t unit;   /* the disk's last one in it */
};

struct sim_node {
    struct world *world;
    authority_t index;
    bool byzantine;
    bool dead; /* crashed for good */
    bool up;
    bool ready;    /* CORE_ACTION_READY in this life: clients submit */
    bool wiped;    /* lost its store and is not ready yet: counts against the fault budget */
    bool restored; /* started from an old copy of its store: faulty for the rest of the run */
    bool
        is_accountable; /* though restored: a scenario knows that peers can show it what it forgot */
    bool skips_check;   /* as if no peer that answers had seen what it forgot */
    bool alarmed;       /* raised an alarm in this life, and is about to stop */
    bool rotten;        /* its disk rots: counts against the fault budget for the rest of the run */
    uint32_t life;      /* counts starts */
    uint64_t
        wiped_us[EXECUTED_RUNS]; /* when it lost its store last, the newest first; 0: it did not */
    void *memory;
    size_t memory_len;
    struct core *core;
    struct core_parameters parameters;
    struct disk disk;
    struct old_copy old_copy;
    struct pacer pacer;
    struct repairs *repairs; /* NULL while it is down */
    bool has_repair_timer;
    struct sim_write written; /* the newest one */
    struct sim_write syncing; /* the newest one of the running sync; number 0: none runs */
    uint64_t timer_us;        /* earliest timer event queued; UINT64_MAX: none */
    uint64_t clock_us;        /* added to simulated time for the monotonic clock of this life */
    int64_t wall_skew_ms;
    int32_t drift_ppm;  /* both clocks run this much too fast */
    uint32_t slow_disk; /* sync delays are multiplied by this */
    uint64_t append_us; /* when the last batch given to the log is durable */
    uint64_t stuck_us;  /* time of the last step, and how many steps had that time */
    uint64_t stuck_steps;
    uint64_t steps;
    uint64_t fetches; /* questions for a batch */
    uint64_t ordered; /* last ordering record of this store that was checked */
    uint64_t
        delivered[SIM_NAMESPACES_MAX]; /* index of the last pre-block delivered, over all lives */
    uint64_t checkpointed[SIM_NAMESPACES_MAX]; /* of the last checkpoint that it started from */
    uint64_t reports[SIM_NAMESPACES_MAX];
    bool read_again; /* delivery starts again below `delivered` after a wipe */
};

/* Starts the node from its disk: init, recover, START, links up. */
void node_start(struct sim_node *node);

/* The core is in step with its peers: clients submit from now on. */
void node_ready(struct sim_node *node);

/* Loses everything that is not durable. */
void node_crash(struct sim_node *node);

/* Crash, and the store is lost as well. */
void node_wipe(struct sim_node *node);

/* The batch, sealed by this node, is to be executed if its client was told that it would be. Two things excuse a node:
 * it started from an old copy of its store and gave the number again; or it lost its store so often since that the
 * number is closed (docs/spec/ordering.md). */
bool node_owes(const struct sim_node *node, const struct sim_batch *batch);

/* A line of the simulator's own in the trace of the node. */
void node_note_life(const struct sim_node *node, const char *what);

/* Handles an event of the queue meant for this node and this life. */
void node_handle(struct sim_node *node, const struct sim_event *event);

/* A client's batch, sealed here: written to the log, and sent to all others once durable. */
void node_submit(struct sim_node *node, uint64_t batch);

/* Its signer, which takes as long as a sync. */
void node_sign(struct sim_node *node, const struct core_action *action);

/* Tells the core that nobody has this batch, which has rotted here. */
void node_lose_batch(struct sim_node *node, const struct digest *digest);

/* Sets the timer. Call it after the pacer. */
void node_arm_timer(struct sim_node *node);

uint64_t node_now_us(const struct sim_node *node);
uint64_t node_wall_ms(const struct sim_node *node);

void node_close(struct sim_node *node);

#endif
