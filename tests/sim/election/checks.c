#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "tests/sim/election/model.h"

static const struct committee *const committee = &sample_network.newest.committee;

struct totals totals;

void checks_fail(const struct model *model, int code, const char *what)
{
    fprintf(stderr,
            "sim: %s: %s\n  in period %" PRIu64 ", replay: election_sim --seed %" PRIu64 "\n",
            code == 4 ? "SAFETY" : "LIVENESS", what, model->period, model->seed);
    _exit(code);
}

static uint64_t most_owed_ms(const struct model *model, uint32_t id)
{
    uint64_t most_ms = 0;

    for (authority_t i = 0; i < model->count; i++)
        most_ms = u64_max(most_ms, model->actors[model->ids[i]].owed_ms[id]);
    return most_ms;
}

void checks_tick(struct model *model, uint64_t passed_ms)
{
    const bool has_rounds = members_stake(model, true, true) >= committee->quorum;

    if (members_stake(model, true, false) < committee->quorum) model->settled_ms = model->now_ms;
    for (authority_t i = 0; has_rounds && i < model->count; i++) {
        struct actor *judge = &model->actors[model->ids[i]];

        if (!is_running(judge)) continue;
        judge->present_ms = model->now_ms;
        for (const uint32_t *id = model->ids; id < model->ids + model->count; id++) {
            uint64_t *owed_ms = &judge->owed_ms[*id];

            *owed_ms = is_running(&model->actors[*id]) ? u64_minus(*owed_ms, passed_ms)
                                                       : u64_min(*owed_ms + passed_ms, PERIOD_MS);
            if (*owed_ms == 0) judge->clear_ms[*id] = model->now_ms;
        }
    }
    for (const uint32_t *id = model->ids; id < model->ids + model->count; id++)
        if (most_owed_ms(model, *id) == PERIOD_MS) model->actors[*id].silent_period = model->period;
}

/* Every running member must have found by then that its vice is too little work. */
static bool is_idler(const struct model *model, uint32_t id, uint64_t at_ms)
{
    const struct actor *actor = &model->actors[id];
    const uint64_t since_ms = u64_max(actor->seated_ms, model->settled_ms);

    if (actor->vice == VICE_NONE) return false;
    if (actor->vice == VICE_NO_WORKER) return at_ms > since_ms + PERIOD_MS + WINDOW_MS;
    if (actor->vice == VICE_PART_TIME) return at_ms > since_ms + 2 * PERIOD_MS;
    return at_ms > u64_max(since_ms, model->busy_ms) + PERIOD_MS + 4 * WINDOW_MS;
}

/* Neither lag, nor idle time, nor the judge's own faults, nor hostile members count against an honest member. */
void checks_hearing(const struct model *model, authority_t member)
{
    const struct actor *judge = &model->actors[model->ids[member]];
    const struct election_hearing *hearing = &judge->hearing;

    for (authority_t i = 0; i < model->count; i++) {
        const uint32_t id = model->ids[i];
        const bool is_silent = authority_set_has(&hearing->silent, i);

        totals.idlers[model->actors[id].vice] += is_silent;
        if (is_running(judge) && is_idler(model, id, model->now_ms) &&
            !authority_set_has(
                model->actors[id].vice == VICE_PART_TIME ? &hearing->failing : &hearing->silent, i))
            checks_fail(model, 5, "a member that does no work is taken for a worker");
        if (model->actors[id].is_hostile) continue;
        if ((is_silent ? PERIOD_MS : hearing->members[i].silence.ms) > judge->owed_ms[id])
            checks_fail(model, 4, "an honest member has more silence than it has missed");
        if (authority_set_has(&hearing->lapsed, i) &&
            (judge->owed_ms[id] < PERIOD_MS ||
             hearing->members[i].lapse_from_ms < judge->clear_ms[id]))
            checks_fail(model, 4, "an honest member loses pay for time in which it worked");
    }
}

void checks_line(const struct model *model, const struct election_line *line)
{
    for (uint32_t i = 0; i < line->candidates_count; i++)
        if (model->actors[sample_id(&line->candidates[i].entry.key)].has_bad_entry)
            checks_fail(model, 4, "a member would dial a bad entry");
}

/* ---- the order of steps, stated a second time ------------------------------------------------ */

static bool is_candidate(const struct model *model, uint32_t id)
{
    const struct actor *actor = &model->actors[id];

    return !actor->was_seated && !actor->has_bad_entry &&
           actor->mutez >= model->terms.minimum_tez * SAMPLE_TEZ;
}

static uint32_t rank_of(const struct model *model, uint32_t id)
{
    const struct actor *own = &model->actors[id];
    uint32_t rank = 0;

    for (const struct actor *other = model->actors; other < model->actors + model->actors_count;
         other++)
        rank += other->mutez > own->mutez ||
                (other->mutez == own->mutez &&
                 memcmp(&other->entry.key, &own->entry.key, sizeof own->entry.key) < 0);
    return rank;
}

/* A lower place comes earlier. NO_PLACE: the step has no cause. */
static uint32_t place_of(const struct model *model,
                         uint32_t leaver,
                         uint32_t newcomer,
                         bool is_silent)
{
    uint32_t seated = 0, first_departed = NO_ACTOR, lowest = NO_ACTOR, position = 0;

    for (authority_t i = 0; i < model->count; i++) {
        const uint32_t id = model->ids[i];

        if (model->actors[id].is_appointed) continue;
        if (id == leaver) position = i;
        if (model->actors[id].mutez == 0 && first_departed == NO_ACTOR) first_departed = id;
        if (seated++ == 0 || model->actors[id].mutez <= model->actors[lowest].mutez) lowest = id;
    }
    if (leaver != NO_ACTOR && model->actors[leaver].is_appointed) return NO_PLACE;
    if (newcomer == NO_ACTOR) {
        if (leaver == NO_ACTOR || model->count <= 4) return NO_PLACE;
        if (model->actors[leaver].mutez == 0) return 100 + position;
        return is_silent ? 300 + position : NO_PLACE;
    }
    if (!is_candidate(model, newcomer)) return NO_PLACE;
    const uint32_t rank = rank_of(model, newcomer);
    if (leaver == NO_ACTOR) return seated < model->terms.seats ? 400 + rank : NO_PLACE;
    if (leaver == first_departed) return rank;
    if (is_silent) return 200 + rank;
    const bool outbids = 10 * model->actors[newcomer].mutez >= 11 * model->actors[leaver].mutez;
    return seated == model->terms.seats && leaver == lowest && outbids ? 400 + rank : NO_PLACE;
}

/* Whether the members that stay and count are a quorum after the step. */
static bool keeps_quorum(const struct model *model,
                         uint32_t leaver,
                         uint32_t newcomer,
                         uint64_t counted)
{
    stake_t total = newcomer != NO_ACTOR, stake = 0;

    for (authority_t i = 0; i < model->count; i++) {
        if (model->ids[i] == leaver) continue;
        total += committee->members[i].stake;
        if (counted >> i & 1) stake += committee->members[i].stake;
    }
    return stake >= total - (total - 1) / 3;
}

/* Every running member has found it silent before this period. */
static bool is_dead(const struct model *model, uint32_t id)
{
    const struct actor *actor = &model->actors[id];

    if (actor->is_hostile)
        return is_idler(model, id, model->now_ms) &&
               (actor->vice <= VICE_PART_TIME || model->traffic == TRAFFIC_STEADY);
    return !is_running(actor) &&
           model->now_ms > u64_max(actor->present_ms, model->settled_ms) + PERIOD_MS + WINDOW_MS;
}

void checks_begin_period(struct model *model, bool is_calm)
{
    uint64_t running = 0;

    model->owed_place = NO_PLACE;
    for (authority_t i = 0; i < model->count; i++)
        running |= (uint64_t)(is_running(&model->actors[model->ids[i]]) &&
                              2 * most_owed_ms(model, model->ids[i]) < PERIOD_MS)
                   << i;
    for (uint32_t out = 0; is_calm && out <= model->count; out++) {
        const uint32_t leaver = out < model->count ? model->ids[out] : NO_ACTOR;

        for (uint32_t in = 0; in <= model->actors_count; in++) {
            const uint32_t newcomer = in < model->actors_count ? in : NO_ACTOR;

            if ((newcomer != NO_ACTOR && !is_running(&model->actors[newcomer])) ||
                !keeps_quorum(model, leaver, newcomer, running))
                continue;
            const uint32_t place =
                place_of(model, leaver, newcomer, leaver != NO_ACTOR && is_dead(model, leaver));
            if (place < model->owed_place) model->owed_place = place;
        }
    }
    totals.owed += model->owed_place != NO_PLACE;
}

void checks_end_period(const struct model *model)
{
    if (model->owed_place != NO_PLACE) checks_fail(model, 5, "a calm period lacks its step");
}

void checks_decision(struct model *model, const struct proposal *proposal)
{
    const uint32_t leaver = proposal->leaver, newcomer = proposal->newcomer;
    uint64_t heard = 0;

    if (proposal->period != model->period)
        checks_fail(model, 4, "a step is decided after its period");
    if (model->last_step_period == model->period) checks_fail(model, 4, "a period has two steps");
    if (newcomer != NO_ACTOR && !is_candidate(model, newcomer))
        checks_fail(model, 4, "the newcomer has no bond, or had a seat before");
    for (authority_t i = 0; i < model->count; i++) {
        const struct actor *actor = &model->actors[model->ids[i]];
        const bool may_work = actor->is_hostile
                                  ? actor->vice != VICE_NO_WORKER &&
                                        !is_idler(model, model->ids[i], proposal->first_ms)
                                  : actor->present_ms + WINDOW_MS > proposal->first_ms;

        heard |= (uint64_t)may_work << i;
    }
    if (!keeps_quorum(model, leaver, newcomer, heard))
        checks_fail(model, 4, "the next quorum needs the newcomer, or a member that does not work");

    const bool may_be_silent =
        leaver != NO_ACTOR &&
        (model->actors[leaver].is_hostile || model->actors[leaver].silent_period == model->period);
    const uint32_t place = place_of(model, leaver, newcomer, may_be_silent);
    if (place == NO_PLACE) checks_fail(model, 4, "a step has no cause");
    if (place > model->owed_place) checks_fail(model, 4, "a step passes one that is ahead of it");

    model->owed_place = NO_PLACE;
    model->last_step_period = model->period;
    totals.added += leaver == NO_ACTOR;
    totals.removed += newcomer == NO_ACTOR;
    totals.replaced += leaver != NO_ACTOR && newcomer != NO_ACTOR;
    totals.hostile += newcomer != NO_ACTOR && model->actors[newcomer].is_hostile;
}
