/* The simulated world: every part of a run, and the loop that drives it.
 *
 *     queue --> world_run --> node (driver around a real core) --> disk, network
 *                        \--> clients, faults, adversary
 *     every action that leaves a node, and every durable record, passes the checkers
 *
 * Honest members run the production core over a simulated disk, network and clock. Byzantine
 * members have no core: the adversary speaks for them, and may look at everything that was ever
 * sent. */
#ifndef TESTS_SIM_WORLD_H
#define TESTS_SIM_WORLD_H

#include "common/format/committee.h"
#include "consensus/core/core.h"
#include "tests/sim/adversary.h"
#include "tests/sim/checkers.h"
#include "tests/sim/clients.h"
#include "tests/sim/faults.h"
#include "tests/sim/network.h"
#include "tests/sim/node.h"
#include "tests/sim/options.h"
#include "tests/sim/queue.h"
#include "tests/sim/random.h"
#include "tests/sim/registry.h"
#include "tests/sim/short_links.h"
#include "tests/sim/votes.h"

/* Wall clock at simulated time 0, ms since the Unix epoch. */
#define WORLD_WALL_MS 1700000000000ull

enum world_failure { FAILURE_CRASH = 3, FAILURE_SAFETY = 4, FAILURE_LIVENESS = 5 };

/* Lets a scenario decide about a message: the delay in us, or one of the two below. */
#define ROUTE_DROP  UINT64_MAX
#define ROUTE_USUAL (UINT64_MAX - 1)
typedef uint64_t world_route(struct world *world,
                             authority_t from,
                             authority_t to,
                             const struct packet *packet);

/* Or, for a world's model: it delivers the packet itself, with network_deliver. */
#define ROUTE_MODEL (UINT64_MAX - 2)

/* And about each vote of a list that gets through: how much later it comes, in us, or ROUTE_DROP. The receiver gets the
 * lists that the voter would have signed with these votes so much later; no real network has as much power. */
typedef uint64_t world_route_vote(authority_t to, round_t round, authority_t author);

/* And about what a member's driver tells its core with each event. */
typedef void world_edit_event(const struct sim_node *node, struct core_event *event);

/* Replaces the drawn delays and the clients with a model of machines (deployment/). */
struct world_model {
    /* Takes every event of the queue, and passes those of a node to node_handle when its loop has the time. */
    void (*take)(struct world *world, const struct sim_event *event);
    /* The delay of a packet that is sent now, ROUTE_DROP or ROUTE_MODEL. */
    uint64_t (*send)(struct world *world,
                     authority_t from,
                     authority_t to,
                     struct packet *packet,
                     bool bulk);
    /* A write of records or of a batch begins. The node gets `done` when it is durable. */
    void (*write)(struct world *world, struct sim_event done);
    /* What a node's pacer tells its driver. */
    void (*perform)(struct world *world, authority_t node, const struct core_action *action);
    void (*seal)(struct world *world, authority_t node);
    void (*hold)(struct world *world, authority_t node, uint64_t until_us);
    uint64_t (*next_batch_us)(struct world *world, authority_t node); /* as api_next_batch_us */
};

struct world {
    struct sim_options options;
    struct random random; /* network and disks */
    struct queue queue;
    uint64_t now_us;
    uint64_t trace_hash; /* of everything that happened */
    uint64_t events;     /* handled */
    uint64_t steps;      /* of cores */
    struct committee committee;
    stake_t quorum;                            /* N - F, by the simulator's own arithmetic */
    struct preblock after[SIM_NAMESPACES_MAX]; /* the handover before this epoch; index 0: none */
    uint64_t wish_us;                          /* from when on members wish for the end */
    struct secret_key keys[SIM_NODES_MAX];
    struct sim_node nodes[SIM_NODES_MAX];
    struct network network;
    struct registry registry;
    struct clients clients;
    struct faults faults;
    struct short_links short_links;
    struct adversary adversary;
    struct checkers checkers;
    bool healed;                     /* the liveness phase has begun */
    world_route *route;              /* may be NULL */
    world_route_vote *route_vote;    /* may be NULL */
    world_edit_event *edit_event;    /* may be NULL */
    const struct world_model *model; /* may be NULL */
    void *route_context;
    struct authority_set forgers; /* honest cores in whose name a route sends bad signatures */
};

/* Builds the committee, draws the rest of the options and starts every node at time 0. `adjust`,
 * when not NULL, may change the core parameters of the honest nodes. */
void world_open(struct world *world,
                const struct sim_options *options,
                void (*adjust)(struct core_parameters *parameters));
void world_close(struct world *world);

/* Handles events until the clock reaches `until_us`. */
void world_run(struct world *world, uint64_t until_us);

/* As soon as all that live are up, they crash, and start again within milliseconds. */
void world_lose_power(struct world *world, enum disk_keeps keeps);

/* Stops every fault that can stop, and brings every member back that is to come back. */
void world_heal(struct world *world);

/* The liveness phase: heals, lets clients go on for `load_us`, and demands that all reach one state.
 * Fails the process when they do not. */
void world_recover(struct world *world, uint64_t load_us);

/* A full run: safety phase, healing, liveness phase. Fails the process when a promise is broken. */
void world_play(struct world *world);

/* Stake that members with faults (Byzantine, dead, without memory) may hold together: F. */
stake_t world_fault_budget(const struct world *world);

/* Prints the reason, the options to replay and the state of the nodes, and ends the process. */
_Noreturn void world_fail(const struct world *world,
                          enum world_failure failure,
                          const char *format,
                          ...) __attribute__((format(printf, 3, 4)));

/* Folds a value into the trace hash. */
static inline void world_note(struct world *world, uint64_t value)
{
    uint64_t hash = (world->trace_hash ^ value) * 0x9fb21c651e98df25ull;
    world->trace_hash = hash ^ hash >> 29;
}

/* True for members that run a core. */
static inline bool world_is_honest(const struct world *world, authority_t node)
{
    return !world->nodes[node].byzantine;
}

/* What a member wishes for. They hear of two motions one after the other, and agree on one in time. */
static inline struct digest world_wish(const struct world *world, authority_t node)
{
    const uint64_t since_us = u64_minus(world->now_us, world->wish_us + node * 40000u);

    if (!world->options.handover || since_us == 0) return (struct digest){{0}};
    return (struct digest){{since_us < 500000 ? (uint8_t)(1 + node % 2) : 1}};
}

/* And what no honest one does. */
#define WORLD_BAD_WISH 3u

/* Items of the bridge's log that were final so long ago: three a second while there are faults. */
static inline uint64_t world_log_items(const struct world *world, uint64_t ago_us)
{
    const uint64_t at_us =
        u64_min(u64_minus(world->now_us, ago_us), world->options.seconds * 1000000ull);

    return world->options.bridge ? at_us / 333333 : 0;
}

/* The round of the parents of a header of `round`; 0: genesis. */
static inline round_t world_parents_round(const struct world *world, round_t round)
{
    return u64_minus(round, sim_options_lanes(&world->options));
}

static inline namespace_t world_last_namespace(const struct world *world)
{
    return (namespace_t)u64_minus(world->options.namespaces, 1);
}

/* The logs differ in length, so a report that counts in the wrong namespace is detected. */
static inline uint64_t world_namespace_items(const struct world *world,
                                             namespace_t ns,
                                             uint64_t ago_us)
{
    return world_log_items(world, ago_us) >> ns;
}

/* Half of the batches are of namespace 0, a quarter of namespace 1, and so on. */
static inline namespace_t world_batch_namespace(const struct world *world,
                                                const struct sim_batch *batch)
{
    return (namespace_t)__builtin_ctz(batch->digest.bytes[0] | 1u << world_last_namespace(world));
}

#endif
