/* The switch of the mutated simulator: which bug of mutations.ini is on, by SIM_MUTATION in the
 * environment; and what some of the bugs need that production code has no use for. */
#ifndef TESTS_SIM_MUTATION_H
#define TESTS_SIM_MUTATION_H

#include "consensus/order/commit_rule.h"

/* Number of the bug; 0: none. */
extern int sim_mutation;

/* The leader of a round as this DAG's node first asked for it. */
authority_t mutation_cached_leader(const struct dag *dag,
                                   const struct schedule *schedule,
                                   round_t round);

/* At or below the highest round of this author that was ordered. */
bool mutation_below_watermark(const struct dag *dag, round_t round, authority_t author);

/* Any vertex of the round that is direct here, or NULL. */
const struct dag_vertex *mutation_any_direct(const struct commit_parameters *parameters,
                                             const struct dag *dag,
                                             round_t round);

/* Vertices of a quorum above it are here, and none of them names this one. */
bool mutation_is_unnamed(const struct dag *dag, round_t round, authority_t author);

/* It is not here, though a quorum two rounds above is. */
bool mutation_is_missing(const struct dag *dag, round_t round, authority_t author);

/* Authors of the slots that a decider reached. */
struct authority_set mutation_indirect(const struct commit_decision *decision);

/* False, whatever the value: for the compiler. */
bool mutation_never(bool value);

/* The first round that this node looks at after a restart ends with the slots that were decided before it. */
void mutation_note_restart(const struct dag *dag);
void mutation_end_open_round(struct commit_decision *line,
                             const struct commit_parameters *parameters,
                             const struct dag *dag);

#endif
