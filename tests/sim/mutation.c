#include "tests/sim/mutation.h"

#include <stdio.h>
#include <stdlib.h>

#include "mutation_names.h"

#define OWNERS_MAX 64u
#define ROUNDS     512u

int sim_mutation;

static const char *const names[] = {"none", MUTATION_NAMES};

__attribute__((constructor)) static void choose_mutation(void)
{
    const char *wanted = getenv("SIM_MUTATION");

    if (wanted == NULL) return;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(names[i], wanted) != 0) continue;
        sim_mutation = (int)i;
        return;
    }
    fprintf(stderr, "SIM_MUTATION: '%s' is not in mutations.ini\n", wanted);
    exit(2);
}

struct cached_leader {
    round_t round;
    authority_t leader;
};

/* Nodes by the address of their DAG, which stays the same over restarts in place. */
static struct cached_leader *cache_of(const struct dag *dag)
{
    static const struct dag *owners[OWNERS_MAX];
    static struct cached_leader caches[OWNERS_MAX][ROUNDS];
    size_t i = 0;

    while (i + 1 < OWNERS_MAX && owners[i] != NULL && owners[i] != dag)
        i++;
    owners[i] = dag;
    return caches[i];
}

authority_t mutation_cached_leader(const struct dag *dag,
                                   const struct schedule *schedule,
                                   round_t round)
{
    struct cached_leader *cached = &cache_of(dag)[round % ROUNDS];

    if (cached->round != round)
        *cached = (struct cached_leader){round, schedule_leader(schedule, round)};
    return cached->leader;
}

bool mutation_below_watermark(const struct dag *dag, round_t round, authority_t author)
{
    for (round_t above = dag_highest_round(dag); above >= round && above > 0; above--) {
        const struct dag_vertex *vertex = dag_get(dag, above, author);
        if (vertex != NULL && vertex->ordered) return true;
    }
    return false;
}

const struct dag_vertex *mutation_any_direct(const struct commit_parameters *parameters,
                                             const struct dag *dag,
                                             round_t round)
{
    enum commit_how how;

    for (authority_t a = 0; a < dag_committee(dag)->count; a++) {
        const struct dag_vertex *vertex = dag_get(dag, round, a);
        if (vertex != NULL && commit_rule_is_direct(&how, parameters, dag, vertex)) return vertex;
    }
    return NULL;
}

bool mutation_is_unnamed(const struct dag *dag, round_t round, authority_t author)
{
    const struct committee *committee = dag_committee(dag);
    stake_t without = 0;

    for (authority_t a = 0; a < committee->count; a++) {
        const struct dag_vertex *child = dag_get(dag, round + 1, a);
        if (child != NULL && !authority_set_has(&child->parents, author))
            without += committee->members[a].stake;
    }
    return without >= committee->quorum;
}

bool mutation_is_missing(const struct dag *dag, round_t round, authority_t author)
{
    return dag_get(dag, round, author) == NULL &&
           dag_round_stake(dag, round + 2) >= dag_committee(dag)->quorum;
}

struct authority_set mutation_indirect(const struct commit_decision *decision)
{
    struct authority_set indirect = {{0}};

    for (uint32_t i = 0; i < decision->count; i++) {
        if (decision->slots[i].how == COMMIT_INDIRECT)
            authority_set_add(&indirect, decision->slots[i].author);
    }
    return indirect;
}

static const struct dag *restarted;

void mutation_note_restart(const struct dag *dag)
{
    restarted = dag;
}

void mutation_end_open_round(struct commit_decision *line,
                             const struct commit_parameters *parameters,
                             const struct dag *dag)
{
    enum commit_how how;
    uint32_t decided = 0;

    if (dag != restarted) return;
    restarted = NULL;
    for (; decided < line->count; decided++) {
        const struct dag_vertex *vertex = dag_get(dag, line->round, line->slots[decided].author);
        if (vertex == NULL || !commit_rule_is_direct(&how, parameters, dag, vertex)) break;
    }
    if (decided > 0) line->count = decided;
}

bool mutation_never(bool value)
{
    (void)value;
    return false;
}
