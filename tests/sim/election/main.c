/* election_sim [--seed FIRST] [--count SEEDS]. Exit code 4: safety is broken; 5: liveness. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/sim/election/model.h"

#define PERIODS 16u

/* A tick takes a second while slots open, and longer after that. */
#define SLOTS_MS     UINT64_C(64000)
#define LONG_TICK_MS UINT64_C(16000)

static const struct committee *const committee = &sample_network.newest.committee;

void check_failed(const char *file, int line, const char *condition)
{
    fprintf(stderr, "sim: CRASH: %s:%d: check failed: %s\n", file, line, condition);
    _exit(3);
}

static bool one_in(struct model *model, uint64_t count)
{
    return random_below(&model->random, count) == 0;
}

/* ---- L1 -------------------------------------------------------------------------------------- */

static struct actor *enlist(struct model *model, uint64_t tez_max)
{
    const uint32_t id = model->actors_count++;

    CHECK(id + 1 < ACTORS_MAX);
    model->actors[id].entry = *sample_entry(id);
    model->actors[id].mutez = 10 * random_between(&model->random, 9, tez_max / 10) * SAMPLE_TEZ;
    model->actors[id].lag_ms = one_in(model, 2) ? 0 : random_below(&model->random, WINDOW_MS + 1);
    return &model->actors[id];
}

/* Some hostile entries have the network key of the candidate before, or a multicast address. */
static void enlist_hostile(struct model *model)
{
    const uint32_t id = model->actors_count;
    struct actor *actor = enlist(model, 400);

    actor->is_hostile = true;
    if (one_in(model, 2)) actor->vice = (enum vice)random_between(&model->random, 1, VICES - 1);
    actor->has_bad_entry = one_in(model, 4);
    if (!actor->has_bad_entry) return;
    if (one_in(model, 2))
        actor->entry.network_key = sample_entry(id - 1)->network_key;
    else
        CHECK(entry_set_address(&actor->entry, &(struct address){"ff02::1", 2000}));
    entry_sign(&actor->entry, &model->terms, sample_network_key(id));
}

static void change_l1(struct model *model, uint64_t rarity)
{
    if (one_in(model, rarity)) (void)enlist(model, 260);
    if (one_in(model, 2 * rarity)) enlist_hostile(model);
    for (struct actor *actor = model->actors; actor < model->actors + model->actors_count; actor++)
        if (one_in(model, actor->was_seated ? 30 : 8)) actor->mutez = 0;
}

/* A member with a false L1 node counts as faulty. Any number may have none. */
static void assign_l1_nodes(struct model *model, bool is_calm)
{
    stake_t budget = u64_minus(committee->validity - 1, members_stake(model, false, true));

    for (uint32_t id = 0; id < model->actors_count; id++)
        model->actors[id].l1 = is_calm || !one_in(model, 6) ? L1_TRUE : L1_DOWN;
    for (authority_t i = 0; !is_calm && i < model->count; i++) {
        if (committee->members[i].stake > budget || !one_in(model, 3)) continue;
        budget -= committee->members[i].stake;
        model->actors[model->ids[i]].l1 = L1_FALSE;
    }
}

/* ---- faults ---------------------------------------------------------------------------------- */

/* To nobody, to about half or three quarters of the members, or to all. */
static void show_hostile_actors(struct model *model)
{
    for (struct actor *actor = model->actors; actor < model->actors + model->actors_count;
         actor++) {
        const uint64_t half = random_u64(&model->random);
        const uint64_t choices[] = {0, half, half | random_u64(&model->random), UINT64_MAX,
                                    UINT64_MAX};

        actor->shown = choices[random_below(&model->random, 5)];
        if (actor->vice != VICE_NONE) actor->shown = UINT64_MAX;
    }
}

static void bring_back(struct model *model, uint32_t id)
{
    if (model->actors[id].is_down) members_start(model, id);
    model->actors[id].is_cut_off = false;
    model->settled_ms = model->now_ms;
}

/* The members that remain are a quorum, if the hostile ones help. */
static void fail_or_return(struct model *model)
{
    const authority_t member = (authority_t)random_below(&model->random, model->count);
    const uint32_t id = model->ids[member];
    struct actor *actor = &model->actors[id];

    if (actor->is_hostile) return;
    if (!is_running(actor)) {
        if (one_in(model, 2)) bring_back(model, id);
    } else if (members_stake(model, true, true) >=
               committee->quorum + committee->members[member].stake) {
        if (one_in(model, 2))
            members_stop(model, id);
        else
            actor->is_cut_off = true;
    }
}

/* A partition leaves no quorum anywhere for a whole period, and then heals member by member. */
static void partition(struct model *model, bool begins)
{
    const uint32_t id = model->ids[random_below(&model->random, model->count)];

    for (authority_t i = 0; begins && i < model->count; i++)
        model->actors[model->ids[i]].is_cut_off = true;
    if (!begins && !model->actors[id].is_hostile && !is_running(&model->actors[id]))
        bring_back(model, id);
}

/* ---- a run ----------------------------------------------------------------------------------- */

static bool is_bought(const struct model *model)
{
    return members_stake(model, false, true) >= committee->validity;
}

static void tick(struct model *model, uint64_t passed_ms, bool is_calm, bool is_partitioned)
{
    const bool has_rounds = members_stake(model, true, true) >= committee->quorum;

    if (one_in(model, 40)) show_hostile_actors(model);
    if (!is_calm && !is_partitioned) {
        if (!has_rounds) partition(model, false);
        if (one_in(model, 20)) fail_or_return(model);
    }
    checks_tick(model, passed_ms);
    members_tick(model);
    if (model->decided == NULL || !has_rounds) return;

    /* A candidate stops after the ballots. */
    if (!is_calm && model->decided->newcomer != NO_ACTOR && one_in(model, 30))
        members_stop(model, model->decided->newcomer);
    if (one_in(model, 4)) members_hand_over(model);
}

static void play_period(struct model *model, uint64_t rarity)
{
    const bool is_partitioned = one_in(model, 16);
    const bool is_calm = !is_partitioned && model->decided == NULL && !one_in(model, 3) &&
                         members_stake(model, true, false) >= committee->quorum;
    const uint64_t begin_ms = ++model->period * PERIOD_MS;

    members_close_tallies(model);
    if (one_in(model, 4))
        model->traffic = one_in(model, 2)   ? TRAFFIC_STEADY
                         : one_in(model, 2) ? TRAFFIC_RARE
                                            : TRAFFIC_NONE;
    change_l1(model, rarity);
    assign_l1_nodes(model, is_calm);
    show_hostile_actors(model);
    if (is_partitioned) partition(model, true);
    checks_begin_period(model, is_calm);
    for (uint64_t at_ms = 0; at_ms < PERIOD_MS && !is_bought(model);
         at_ms += at_ms < SLOTS_MS ? 1000 : LONG_TICK_MS) {
        const uint64_t passed_ms = begin_ms + at_ms - model->now_ms;

        model->now_ms += passed_ms;
        tick(model, passed_ms, is_calm, is_partitioned);
    }
    checks_end_period(model);
}

static void begin(struct model *model, uint64_t seed)
{
    static const uint32_t appointed_counts[] = {0, 0, 3, 4, 7},
                          releases_ppm[] = {0, 20000, 300000, 1000000};
    static struct committee_file file;

    memset(model, 0, sizeof *model);
    model->seed = seed;
    model->random = random_make(seed, 0);
    model->now_ms = PERIOD_MS;
    model->release_ppm = releases_ppm[random_below(&model->random, 4)];

    const uint32_t appointed = appointed_counts[random_below(&model->random, 5)];
    const uint32_t elected = (uint32_t)(u64_minus(4, appointed) + random_below(&model->random, 4));
    model->terms = sample_terms((uint8_t)u64_max(1, elected + random_below(&model->random, 3)));
    model->terms.is_local = true;
    model->terms.period_s = PERIOD_S;
    sample_begin(appointed, elected, &model->terms);

    file = sample_network.newest;
    model->founders = appointed + elected;
    for (uint32_t id = 0; id < model->founders; id++) {
        enlist(model, 200)->is_appointed = id < appointed;
        if (appointed == 7 && id < appointed && one_in(model, 3))
            file.committee.members[id].stake = 2;
    }
    sample_hand_over(sample_change(&file, terms_encode(&model->terms)));
    members_begin_epoch(model);
}

static void play(struct model *model, uint64_t seed)
{
    begin(model, seed);
    const uint64_t rarity = random_between(&model->random, 1, 4);

    model->actors[0].is_hostile =
        committee->members[0].stake < committee->validity && one_in(model, 2);
    while (model->period < PERIODS && !is_bought(model))
        play_period(model, rarity);
    members_close_tallies(model);
}

int main(int count, char **words)
{
    static struct model model;
    uint64_t first = 1, seeds = 1;

    for (int i = 1; i < count; i += 2) {
        const bool is_seed = strcmp(words[i], "--seed") == 0;

        if (i + 1 == count || (!is_seed && strcmp(words[i], "--count") != 0)) {
            fprintf(stderr, "%s: expected --seed FIRST or --count SEEDS\n", words[i]);
            return 2;
        }
        *(is_seed ? &first : &seeds) = strtoull(words[i + 1], NULL, 10);
    }
    for (uint64_t seed = first; seed < first + seeds; seed++)
        play(&model, seed);
    printf("%" PRIu64 " seeds: %" PRIu64 " members added, %" PRIu64 " removed and %" PRIu64
           " replaced; %" PRIu64 " hostile newcomers; %" PRIu64 " steps were owed\n",
           seeds, totals.added, totals.removed, totals.replaced, totals.hostile, totals.owed);
    if (seeds >= 100 &&
        totals.added * totals.removed * totals.replaced * totals.hostile * totals.owed == 0)
        checks_fail(&model, 5, "one kind of step never happens");
    for (enum vice vice = VICE_NO_WORKER; vice < VICES; vice++)
        if (seeds >= 100 && totals.idlers[vice] == 0)
            checks_fail(&model, 5, "one kind of idle member is never found silent");
    return 0;
}
