/* The commit rule: what becomes of the slots of a round. A pure function of a view.
 *
 * C is the state after the ordering record of round r - 1. Round r is decided under C alone, and rounds are finished
 * one by one, none left out. Each author that C does not exclude has a slot in round r; leader(q), of C, is the author
 * that decides in round q, however far ahead.
 *
 *   direct(v)   v is in the DAG and is named by certified headers of round + 1 of stake >= V,
 *               or, with `fast`, by first headers of round + 1 of stake >= Q
 *
 *   decide      a slot whose vertex is direct is ordered. For all others of the round:
 *               current = the vertex of leader(q) that is direct, of the lowest q = r + 2, r + 4, ...; none: stop
 *               for the leaders' vertices below it, down to r + 2: one that current reaches becomes current
 *               a slot is ordered if current reaches its vertex, else skipped
 *
 *        r          r+2        r+4
 *       [a] direct   .          .          ordered, whatever the others are
 *       [b] <------ [m] <----- [l] direct  b: ordered, as m reaches it
 *       [c]                                c: skipped
 *
 * Why it agrees everywhere: V of certified children (or Q of first headers, of which V of stake is honest and certifies
 * nothing else) meet the Q parents of every certified vertex of round >= v.round + 2, so each decider reaches a direct
 * v, and the walks of two members that found different deciders meet at the lower one. Nothing else may skip a slot:
 * not that its vertex is missing here, nor that a quorum does not name it. The rule is idempotent, and a larger view
 * decides the same or more. The argument whole: docs/spec/ordering.md. Sources: Bullshark; Shoal; Shoal++.
 *
 * The family: with `every` off only leader(r) has a slot, with stride 2 odd rounds have none. */
#ifndef CONSENSUS_ORDER_COMMIT_RULE_H
#define CONSENSUS_ORDER_COMMIT_RULE_H

#include "consensus/order/dag.h"
#include "consensus/order/schedule.h"

struct commit_parameters {
    uint32_t stride; /* 1 or 2 */
    bool fast;
    bool every; /* every vertex an anchor */
};

/* What became of a slot, and how. But for the last this is local: nodes may differ in it while they agree on what is
 * ordered. */
enum commit_how {
    COMMIT_DIRECT,   /* V of certified children */
    COMMIT_FAST,     /* Q of first headers */
    COMMIT_INDIRECT, /* reached by a decider */
    COMMIT_SKIPPED,
    COMMIT_HOWS
};

struct commit_slot {
    authority_t author;
    enum commit_how how;
};

struct commit_decision {
    round_t round;
    round_t decider; /* the lowest one that was direct; 0: none was needed */
    uint32_t count;
    struct commit_slot
        slots[AUTHORITIES_MAX]; /* in the order in which their vertices are ordered */
};

/* Rounds between deciders: two of the same lane. The children that make a vertex direct are never deciders about it. */
round_t commit_rule_decider_step(const struct dag *dag);

/* direct(v) by certified children, or else by first headers. */
bool commit_rule_is_direct(enum commit_how *ret_how,
                           const struct commit_parameters *parameters,
                           const struct dag *dag,
                           const struct dag_vertex *vertex);

/* Decides all slots of `round`, with the schedule after the record of the round before; false while one is open.
 * Nothing is changed. Order what is decided (orderer_order), collect, and ask for the next round. */
bool commit_rule_decide(struct commit_decision *ret_decision,
                        const struct commit_parameters *parameters,
                        const struct dag *dag,
                        const struct schedule *schedule,
                        round_t round);

/* CHECKs what agreement rests on: every vertex here of round + 2 reaches a directly decided
 * one. For tests and core_check; it can only fail by a bug or with more than F Byzantine. */
void commit_rule_check(const struct dag *dag, const struct commit_decision *decision);

#endif
