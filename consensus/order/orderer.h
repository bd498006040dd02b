/* Ordering: turns a decided round into an ordering record, and moves the commit state with it.
 *
 *     while (orderer_decide(orderer, &decision, dag)) {
 *         orderer_order(orderer, &record, dag, &decision);
 *         persist record.bytes and, in the same atomic write, the pruning that follows from it
 *         vertices of rounds <= orderer_gc_round() that are not ordered now are lost: re-name
 *         dag_collect(dag, orderer_gc_round(orderer));
 *         suspended certificates may enter now, lowest round first
 *     }
 *
 * Each slot of round r that is ordered brings a group: the unordered ancestors of its vertex, itself the last, by
 * (round, author index), of rounds > max(0, r - 1 - gc_depth). This floor is one for all slots of the round, and moves
 * only after the last: gc_round = max(0, r - gc_depth). Taking it from the local top round forks.
 *
 * Weak is an ordered slot of round r - 2 whose vertex is named by less than V of the stake of the vertices of r - 1
 * ordered by now: whoever is always just late makes every round wait for a decider. What counts is what was ordered;
 * children that are merely here differ from node to node.
 *
 * A batch is new in a vertex while its author's number is open (executed.h). Entries are taken in the order of the
 * vertices, then of the header; the first one of a number is executed, whatever else bears it.
 *
 * All state (round, schedule, executed numbers, chain digest) is a function of the records, and the last W of them
 * rebuild everything: one of any W that follow each other holds all numbers executed before. See
 * docs/spec/ordering.md. */
#ifndef CONSENSUS_ORDER_ORDERER_H
#define CONSENSUS_ORDER_ORDERER_H

#include "consensus/order/commit_rule.h"
#include "consensus/order/dag.h"
#include "consensus/order/ordering_record.h"
#include "consensus/order/preblock_cutter.h"
#include "consensus/order/schedule.h"

struct orderer;

struct orderer_options {
    const struct committee *committee; /* outlives the orderer */
    struct commit_parameters rule;
    uint32_t gc_depth;     /* GC_DEPTH; smaller only in tests */
    uint32_t window;       /* W: SCHEDULE_WINDOW; smaller only in tests; >= 2 gc_depth */
    uint32_t window_scale; /* faults count for so many windows (fault_history.h) */
    uint32_t dag_rounds;   /* rounds of the DAG's ring: DAG_ROUNDS */
    round_t genesis_round; /* the DAG's; a multiple of `window` */
    namespace_t last_namespace;
};

/* GC_DEPTH, SCHEDULE_WINDOW with a scale of 1, DAG_ROUNDS. */
struct orderer_options orderer_options_default(const struct committee *committee,
                                               const struct commit_parameters *rule);

/* ---- life ------------------------------------------------------------------------------------ */

/* The largest record, above all: touched only as far as it is used. */
size_t orderer_bytes(const struct orderer_options *options);

/* Before round 1 in `memory`: orderer_bytes() bytes, 64-byte aligned, ZEROED, owned by the caller. */
void orderer_init(struct orderer **ret_orderer,
                  void *memory,
                  const struct orderer_options *options);

/* Recovery: the last W ordering records (all, when there are fewer; more do no harm) in order, the
 * first as it is, each next one chained to it. Marks the vertices in `dag` and collects it, so
 * certificates are inserted afterwards. ERR_CORRUPT: not a record, a broken chain, a conflict, or a
 * vertex outside the committee; the store must not be used. */
enum status orderer_replay(struct orderer *orderer, struct dag *dag, struct bytes record);

/* After the last orderer_replay: ERR_CORRUPT when the state does not agree with itself (too few
 * records, or other exclusions than the last record says). */
enum status orderer_replay_end(const struct orderer *orderer);

/* ---- ordering -------------------------------------------------------------------------------- */

/* commit_rule_decide for the round after the last record. False, too, while a vertex of the round before that was
 * ordered is not here, as after a start from a checkpoint: whom it names decides who is weak. All that is certified
 * later reaches it, so it comes. */
bool orderer_decide(const struct orderer *orderer,
                    struct commit_decision *ret_decision,
                    const struct dag *dag);

/* Orders the slots of a decision just made over this DAG: marks the vertices, takes in the new
 * batches, updates the schedule, makes the record. The record and its bytes are valid until the
 * next orderer_order. The DAG must have been collected up to orderer_gc_round() before. */
void orderer_order(struct orderer *orderer,
                   struct ordering_record *ret_record,
                   struct dag *dag,
                   const struct commit_decision *decision);

/* ---- looking --------------------------------------------------------------------------------- */

round_t orderer_round(const struct orderer *orderer);        /* of the last record, 0 at start */
round_t orderer_gc_round(const struct orderer *orderer);     /* max(0, that - gc_depth) */
struct digest orderer_digest(const struct orderer *orderer); /* of the last record */
const struct closing *orderer_closing(const struct orderer *orderer);
const struct reports *orderer_reports(const struct orderer *orderer); /* by namespace */
const struct schedule *orderer_schedule(const struct orderer *orderer);

/* True when the batch would be executed if a header that names it were ordered now; false for ever after.
 * Once the epoch is drained: when it never was executed. */
bool orderer_is_open(const struct orderer *orderer, const struct batch_id *id);

/* The highest number of the member that was executed, 0: none. */
uint64_t orderer_last_number(const struct orderer *orderer, authority_t member);

/* The executed numbers of all members, by index. */
const struct executed *orderer_executed(const struct orderer *orderer);

void orderer_check(const struct orderer *orderer);

#endif
