#include "consensus/order/commit_rule.h"

round_t commit_rule_decider_step(const struct dag *dag)
{
    return 2 * (round_t)dag_lanes(dag);
}

bool commit_rule_is_direct(enum commit_how *ret_how,
                           const struct commit_parameters *parameters,
                           const struct dag *dag,
                           const struct dag_vertex *vertex)
{
    const struct committee *committee = dag_committee(dag);

    CHECK(vertex != NULL);
    CHECK(committee->validity <= committee->quorum);
    if (vertex->certified_stake >= committee->validity) {
        *ret_how = COMMIT_DIRECT;
        return true;
    }
    if (parameters->fast && vertex->first_stake >= committee->quorum) {
        *ret_how = COMMIT_FAST;
        return true;
    }
    return false;
}

/* The leader's vertex of the round, NULL when it is not in the DAG. */
static const struct dag_vertex *commit_rule_leader(const struct dag *dag,
                                                   const struct schedule *schedule,
                                                   round_t round)
{
    return dag_get(dag, round, schedule_leader(schedule, round));
}

/* The lowest decider about `round` that is direct; NULL when there is none. */
static const struct dag_vertex *commit_rule_first_decider(
    const struct commit_parameters *parameters,
    const struct dag *dag,
    const struct schedule *schedule,
    round_t round)
{
    const round_t step = commit_rule_decider_step(dag);
    enum commit_how how;

    /* A vertex of the highest round has no children in the DAG, but may have evidence. */
    for (round_t at = round + step; at <= dag_highest_round(dag); at += step) {
        const struct dag_vertex *decider = commit_rule_leader(dag, schedule, at);
        if (decider != NULL && commit_rule_is_direct(&how, parameters, dag, decider))
            return decider;
    }
    return NULL;
}

/* From a direct decider down to the one that decides: each is reached by the one before. */
static const struct dag_vertex *commit_rule_walk_back(const struct dag *dag,
                                                      const struct schedule *schedule,
                                                      const struct dag_vertex *current,
                                                      round_t round)
{
    const round_t step = commit_rule_decider_step(dag);

    CHECK((current->round - round) % step == 0);
    for (round_t at = current->round; at > round + step;) {
        at -= step;
        const struct dag_vertex *decider = commit_rule_leader(dag, schedule, at);
        if (decider != NULL && dag_reaches(dag, current, decider)) current = decider;
    }
    return current;
}

/* The slots of the round, undecided. */
static void commit_rule_line(struct commit_decision *ret_decision,
                             const struct commit_parameters *parameters,
                             const struct schedule *schedule,
                             round_t round)
{
    const uint32_t members = schedule->committee->count;
    const authority_t leader = schedule_leader(schedule, round);

    CHECK(parameters->stride == 1 || parameters->stride == 2);
    ret_decision->round = round;
    ret_decision->decider = 0;
    ret_decision->count = 0;
    if (parameters->stride == 2 && round % 2 == 1) return;
    for (uint32_t i = 0; i < (parameters->every ? members : 1); i++) {
        const authority_t author = (authority_t)((leader + i) % members);
        if (!schedule_excludes(schedule, author))
            ret_decision->slots[ret_decision->count++].author = author;
    }
    CHECK(ret_decision->count > 0);
}

bool commit_rule_decide(struct commit_decision *ret_decision,
                        const struct commit_parameters *parameters,
                        const struct dag *dag,
                        const struct schedule *schedule,
                        round_t round)
{
    const struct dag_vertex *decider = NULL;

    CHECK(round > dag_gc_round(dag));
    commit_rule_line(ret_decision, parameters, schedule, round);
    for (uint32_t i = 0; i < ret_decision->count; i++) {
        struct commit_slot *slot = &ret_decision->slots[i];
        const struct dag_vertex *vertex = dag_get(dag, round, slot->author);

        if (vertex != NULL && commit_rule_is_direct(&slot->how, parameters, dag, vertex)) continue;
        if (decider == NULL) {
            decider = commit_rule_first_decider(parameters, dag, schedule, round);
            if (decider == NULL) return false;
            ret_decision->decider = decider->round;
            decider = commit_rule_walk_back(dag, schedule, decider, round);
        }
        slot->how =
            vertex != NULL && dag_reaches(dag, decider, vertex) ? COMMIT_INDIRECT : COMMIT_SKIPPED;
    }
    return true;
}

static void commit_rule_check_direct(const struct dag *dag, round_t round, authority_t author)
{
    const struct dag_vertex *vertex = dag_get(dag, round, author);

    CHECK(vertex != NULL);
    for (uint32_t a = 0; a < dag_committee(dag)->count; a++) {
        const struct dag_vertex *later =
            dag_get(dag, round + commit_rule_decider_step(dag), (authority_t)a);
        if (later != NULL) CHECK(dag_reaches(dag, later, vertex));
    }
}

void commit_rule_check(const struct dag *dag, const struct commit_decision *decision)
{
    for (uint32_t i = 0; i < decision->count; i++) {
        const struct commit_slot *slot = &decision->slots[i];
        if (slot->how == COMMIT_DIRECT || slot->how == COMMIT_FAST)
            commit_rule_check_direct(dag, decision->round, slot->author);
    }
}
