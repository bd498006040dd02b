/* The promises, each checked by a file of its own against what honest members do:
 *
 *   check_agreement   pre-blocks and ordering records are equal at all nodes, by number, for ever
 *   check_signing     one header, one vote, one attestation per slot in a member's whole life
 *   check_slashing    no two statements of a member cost its bond, also after a restore
 *   check_shown       what is passed on holds before a third party
 *   check_memory      who is shown a signature of its own that its store does not know stops
 *   check_votes       votes only for headers that keep the rules of voting
 *   check_order       parents are ordered before children or lie below the floor; the leader is
 * last; no vertex and no batch twice check_clients     what was acknowledged as certified or
 * committed is executed in the end check_bounds      what must stay small stays small; the driver's
 * and core's numbers agree check_latency     (steady runs) from a header's creation to its
 * ordering, over all nodes check_progress    after healing, all members reach the same state in
 * bounded time
 *   check_posting     a rollup can take the stream in each member's store
 *   check_work        one Byzantine member cannot keep an honest one from its work */
#ifndef TESTS_SIM_CHECKERS_H
#define TESTS_SIM_CHECKERS_H

#include "consensus/core/core.h"
#include "tests/sim/options.h"

struct world;
struct sim_node;
struct packet;
struct sim_batch;

/* A growing map from a number to a digest. */
struct slot_map {
    struct slot_entry *entries;
    size_t capacity; /* power of two */
    size_t count;
};

/* Puts key -> digest; returns what is stored under the key afterwards (the old value if there was
 * one). */
const struct digest *slot_map_add(struct slot_map *map, uint64_t key, const struct digest *digest);
const struct digest *slot_map_get(const struct slot_map *map, uint64_t key);
void slot_map_close(struct slot_map *map);

/* Within a second, by one honest member for one Byzantine one. Seen are at most 300, 6,400 and 14 MB. */
#define WORK_CHECKS_MAX 2000u
#define WORK_ROWS_MAX   12000u
#define WORK_BYTES_MAX  (64u * 1024u * 1024u)

struct work_done {
    uint64_t since_us;
    uint64_t checks; /* of signatures */
    uint64_t rows;
    uint64_t bytes;
};

/* A step of a core that is under way. */
struct work_step {
    authority_t cause;
    uint64_t verified;
};

/* The pre-blocks of one namespace, as first seen. */
struct checked_chain {
    struct slot_map records; /* their digests, by index */
    struct preblock last;
};

struct checkers {
    /* agreement */
    struct checked_chain chains[SIM_NAMESPACES_MAX];
    round_t ordered_count; /* rounds whose ordering record is durable anywhere */
    round_t made_count;    /* or made: what the adversary sees */
    struct slot_map orderings;
    /* signing: one map per member, over all its lives */
    struct slot_map signed_slots[SIM_NODES_MAX];
    struct slot_map
        known_slots[SIM_NODES_MAX]; /* what the store of one that was restored knows of it */
    struct slot_map statements[SIM_NODES_MAX]; /* slashing: by subject */
    /* order */
    struct authority_set excluded; /* from the schedule, after the last record */
    struct closing closing;        /* after the last record */
    uint64_t vertices_ordered;
    uint64_t executed;
    struct work_done work[SIM_NODES_MAX][SIM_NODES_MAX]; /* by whom, for whom */
    /* latency */
    uint64_t latency_sum_us;
    uint64_t latency_count;
    /* progress */
    uint64_t recovered_us; /* how long healing took */
    round_t awaited_round; /* the last round whose dead decider all members waited for */
    uint64_t awaited_us;   /* when that wait began */
    round_t stalled_round; /* the last ordered round then */
    uint64_t stalled_us;   /* when the first such wait after that round began */
};

/* A pre-block was delivered, or read from the store after a restart. Indexes are tagged here and below. */
void check_agreement_preblock(struct sim_node *node, uint64_t index, struct bytes record);

/* A quorum for a pre-block was announced. */
void check_agreement_certificate(struct sim_node *node, uint64_t index, struct bytes quorum);

/* An ordering record was made. It may be lost yet, with what it rests on: an own vote that has not left. */
void check_agreement_made(struct sim_node *node, struct bytes key, struct bytes value);

/* A sync is over, or a crash: what of the ordering records is durable now is so for ever. */
void check_agreement_durable(struct sim_node *node);

/* A control message leaves the machine of an honest member. */
void check_signing_message(struct sim_node *node, const struct packet *packet);
void check_signing_request(struct sim_node *node, const struct core_action *action);

/* Before an action is performed. */
void check_slashing_action(struct sim_node *node, const struct core_action *action);

/* A member that was restored starts, and writes a record. */
void check_memory_start(struct sim_node *node);
void check_memory_record(struct sim_node *node, const struct core_action *action);

/* An honest member votes for this header. */
void check_votes_message(const struct sim_node *node, const struct digest *digest);

/* The first node made this pre-block: what it executes. */
void check_order_preblock(struct sim_node *node, uint64_t index, struct bytes record);

/* The first node made this ordering record. */
void check_order_ordering(struct sim_node *node, struct bytes key, struct bytes value);

/* A node made an ordering record in a steady run. */
void check_latency_ordering(struct sim_node *node, struct bytes value);

/* Only at rest. Returns how many runs under one certificate are too long for a kernel of posting format 1. */
uint64_t check_posting_node(struct sim_node *node);
void check_posting_end(struct world *world);

void check_clients_end(struct world *world);

/* The batch leaves the machine of an honest member. */
void check_rot_batch(const struct sim_node *node, uint64_t batch);

/* The node stops repairing a batch. A quorum, including itself, must have denied having it. */
void check_rot_given_up(const struct sim_node *node, uint64_t batch);

/* A control message leaves the machine of an honest member. */
void check_shown_message(const struct sim_node *node, const struct packet *packet);

/* No batch that was seen to have rotted is missing while an honest member that lives has it, unless this node has
 * given it up. */
bool check_rot_is_repaired(const struct sim_node *node);

/* To stderr: which headers name the batch, and what became of them. */
void check_print_batch(const struct world *world, const struct sim_batch *batch);

struct work_step check_work_begin(const struct sim_node *node, const struct core_event *event);
void check_work_end(struct sim_node *node, const struct work_step *step);

/* Signatures that cores checked, and that anybody made, since the program began. */
void check_work_signatures(uint64_t *ret_verified, uint64_t *ret_made);

/* An answer from the store, to `peer`. */
void check_work_served(struct sim_node *node, authority_t peer, size_t rows, size_t bytes);

void check_bounds_node(struct sim_node *node);

/* True once the goal of the liveness phase is reached. */
bool check_progress_reached(struct world *world);
void check_progress_fail(struct world *world);

/* The round of the decider that the node waits for while its ordering is stalled; 0: none. */
round_t check_progress_awaited_round(const struct sim_node *node);

/* True while all members wait for a dead decider, as the protocol requires of them after a stall
 * (docs/spec/certification.md#when-ordering-stalls). The first wait of a stall is excused for PROPOSER_DELAY_US_MAX. The
 * timeouts double, and several deciders in a row can be dead, so a later wait may also last as long as the earlier ones. */
bool check_progress_is_excused(struct world *world);

/* True while the round limit for small disks holds back a member's batches (docs/spec/batches.md). */
bool check_progress_is_limited(const struct world *world);

void checkers_close(struct checkers *checkers);

#endif
