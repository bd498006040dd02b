#include "tests/sim/election/model.h"

/* A false L1 node shows a high bond for this id, and none for the first elected member. */
#define FAKE_ID (ACTORS_MAX - 1)

static const struct committee *const committee = &sample_network.newest.committee;
static uint8_t memory[MOTION_BYTES_MAX];

stake_t members_stake(const struct model *model, bool running, bool hostile)
{
    stake_t stake = 0;

    for (authority_t i = 0; i < model->count; i++) {
        const struct actor *actor = &model->actors[model->ids[i]];

        if (actor->is_hostile ? hostile : running && is_running(actor))
            stake += committee->members[i].stake;
    }
    return stake;
}

static void close_tally(struct actor *actor)
{
    tally_close(actor->tally);
    actor->tally = NULL;
    actor->signed_count = 0;
}

void members_start(struct model *model, uint32_t id)
{
    struct actor *actor = &model->actors[id];

    actor->is_down = false;
    actor->hearing = (struct election_hearing){.advanced_ms = model->now_ms};
    hearing_begin(&actor->hearing, committee);
    model->settled_ms = model->now_ms;
}

void members_stop(struct model *model, uint32_t id)
{
    model->actors[id].is_down = true;
    close_tally(&model->actors[id]);
}

void members_close_tallies(struct model *model)
{
    for (uint32_t id = 0; id < model->actors_count; id++)
        close_tally(&model->actors[id]);
}

void members_begin_epoch(struct model *model)
{
    members_close_tallies(model);
    work_begin_epoch(model);
    model->proposals_count = 0;
    model->decided = NULL;
    model->count = (authority_t)committee->count;
    for (authority_t i = 0; i < model->count; i++) {
        model->ids[i] = sample_id(&committee->members[i].key);
        struct actor *actor = &model->actors[model->ids[i]];

        if (!actor->was_seated) {
            actor->hearing.advanced_ms = actor->seated_ms = model->now_ms;
            model->settled_ms = model->now_ms;
        }
        actor->was_seated = true;
        hearing_begin(&actor->hearing, committee);
    }
}

/* ---- an honest member ------------------------------------------------------------------------ */

bool members_reach(const struct model *model, uint32_t from, uint32_t to)
{
    const struct actor *sender = &model->actors[from];

    return is_running(&model->actors[to]) &&
           (sender->is_hostile ? sender->shown >> to & 1 : is_running(sender));
}

static void open_tally(struct model *model, struct actor *actor)
{
    static struct election_snapshot snapshot;
    bool may_slander = actor->l1 == L1_FALSE;
    struct error_line error;

    snapshot.count = 0;
    for (uint32_t id = 0; id < model->actors_count; id++)
        if (id >= model->founders)
            snapshot.bids[snapshot.count++] =
                (struct election_bid){model->actors[id].entry, model->actors[id].mutez};
    if (actor->l1 == L1_FALSE)
        snapshot.bids[snapshot.count++] =
            (struct election_bid){*sample_entry(FAKE_ID), 999 * SAMPLE_TEZ};
    for (authority_t i = 0; i < model->count; i++) {
        const struct actor *member = &model->actors[model->ids[i]];

        snapshot.bonds[i] = may_slander ? 0 : member->mutez;
        may_slander &= member->is_appointed;
    }
    if (line_make(&actor->line, &sample_network, &model->terms, &snapshot, &error) == OK &&
        tally_open(&actor->tally, &sample_network, model->period, &actor->line, &error) == OK)
        checks_line(model, &actor->line);
}

static uint64_t answering(const struct model *model, uint32_t id)
{
    const struct election_line *line = &model->actors[id].line;
    uint64_t answers = 0;

    for (uint32_t i = 0; i < line->candidates_count; i++) {
        const uint32_t candidate = sample_id(&line->candidates[i].entry.key);

        if (candidate == FAKE_ID || members_reach(model, candidate, id))
            answers |= UINT64_C(1) << i;
    }
    return answers;
}

static struct proposal *proposal_of(struct model *model, const struct signed_step *signed_step)
{
    const struct election_step *step = &signed_step->step;

    for (uint32_t i = 0; i < model->proposals_count; i++)
        if (digest_equal(&model->proposals[i].root, &signed_step->root))
            return &model->proposals[i];
    CHECK(model->proposals_count < PROPOSALS_MAX);
    model->proposals[model->proposals_count] = (struct proposal){
        .root = signed_step->root,
        .period = model->period,
        .first_ms = model->now_ms,
        .leaver = step->leaver != STEP_NOBODY ? model->ids[step->leaver] : NO_ACTOR,
        .newcomer = step->newcomer != NULL ? sample_id(&step->newcomer->key) : NO_ACTOR};
    return &model->proposals[model->proposals_count++];
}

static enum status judge(const struct writer *writer)
{
    struct reader reader = reader_make(writer->data, writer->len);
    struct error_line error;
    struct motion motion;

    motion_decode(&motion, &reader);
    CHECK(reader_done(&reader));
    return ballot_judge(&motion, &sample_network, &error);
}

static void deliver(struct model *model,
                    struct proposal *proposal,
                    authority_t from,
                    const struct ballot *ballot)
{
    for (authority_t to = 0; to < model->count; to++) {
        struct election_tally *tally = model->actors[model->ids[to]].tally;
        struct writer writer = writer_make(memory, sizeof memory);

        if (tally == NULL || !members_reach(model, model->ids[from], model->ids[to]) ||
            tally_add(tally, from, ballot) != OK || proposal->is_complete ||
            !tally_motion(&writer, tally, &ballot->root))
            continue;
        if (judge(&writer) != OK)
            checks_fail(model, 5, "members refuse the motion of an honest tally");
        proposal->is_complete = true;
    }
}

/* Hostile members answer an honest ballot with a forged one, or at times with a true one. */
static void send_ballot(struct model *model, authority_t member, const struct signed_step *step)
{
    struct proposal *proposal = proposal_of(model, step);

    authority_set_add(&proposal->signers, member);
    for (authority_t from = 0; from < model->count; from++) {
        if (from != member && !model->actors[model->ids[from]].is_hostile) continue;
        struct ballot ballot = ballot_sign(&step->root, sample_key(model->ids[from]));

        if (from != member && !random_chance(&model->random, model->release_ppm))
            ballot.signature.bytes[0]++;
        deliver(model, proposal, from, &ballot);
    }
}

static void sign_steps(struct model *model, authority_t member)
{
    const uint32_t id = model->ids[member];
    struct actor *actor = &model->actors[id];

    if (actor->tally == NULL && actor->l1 != L1_DOWN) open_tally(model, actor);
    if (actor->tally == NULL) return;
    const uint32_t count =
        tally_advance(actor->tally, &actor->hearing, answering(model, id), model->now_ms);
    if (model->now_ms >= actor->repeated_ms + WINDOW_MS) {
        actor->repeated_ms = model->now_ms;
        actor->signed_count = 0;
    }
    while (actor->signed_count < count)
        send_ballot(model, member, tally_step(actor->tally, actor->signed_count++));
}

/* ---- ordering -------------------------------------------------------------------------------- */

static const struct change *change_of(const struct model *model, const struct proposal *proposal)
{
    const struct election_entry *newcomer = proposal->newcomer == FAKE_ID ? sample_entry(FAKE_ID)
                                            : proposal->newcomer != NO_ACTOR
                                                ? &model->actors[proposal->newcomer].entry
                                                : NULL;
    authority_t leaver = STEP_NOBODY;

    for (authority_t i = 0; i < model->count; i++)
        if (model->ids[i] == proposal->leaver) leaver = i;
    const struct change *change = sample_step(leaver, newcomer, proposal->period);
    CHECK(digest_equal(&change->root, &proposal->root));
    return change;
}

/* With the ballots that the adversary can add. */
static struct authority_set signers_of(const struct model *model, const struct proposal *proposal)
{
    struct authority_set signers = proposal->signers;

    for (authority_t i = 0; i < model->count; i++)
        if (model->actors[model->ids[i]].is_hostile) authority_set_add(&signers, i);
    return signers;
}

/* The adversary chooses among the motions that it can complete. It cannot hold back one that an honest member has. */
static void decide(struct model *model)
{
    const uint32_t first = (uint32_t)random_below(&model->random, PROPOSALS_MAX);
    bool is_due = random_chance(&model->random, model->release_ppm);

    for (uint32_t i = 0; i < model->proposals_count; i++)
        is_due |= model->proposals[i].is_complete && model->proposals[i].period == model->period;
    for (uint32_t i = 0; is_due && i < model->proposals_count; i++) {
        const struct proposal *proposal = &model->proposals[(first + i) % model->proposals_count];
        const struct authority_set signers = signers_of(model, proposal);

        if (committee_stake(committee, &signers) < committee->quorum ||
            !ballot_is_current(change_of(model, proposal), model->now_ms))
            continue;
        checks_decision(model, proposal);
        model->decided = proposal;
        return;
    }
}

void members_tick(struct model *model)
{
    const bool has_rounds = members_stake(model, true, true) >= committee->quorum;

    work_order(model, has_rounds);
    for (authority_t to = 0; to < model->count; to++) {
        const struct actor *actor = &model->actors[model->ids[to]];

        if (actor->is_hostile || actor->is_down) continue;
        work_hear(model, to, has_rounds);
        if (model->decided == NULL) sign_steps(model, to);
    }
    if (has_rounds && model->decided == NULL) decide(model);
}

/* It may be periods after the decision, and no L1 node need answer. */
void members_hand_over(struct model *model)
{
    const struct change *change = change_of(model, model->decided);
    const struct motion *motion =
        sample_motion(change, signers_of(model, model->decided).words[0], SCOPE_BALLOT);
    struct error_line error;

    if (ballot_judge(motion, &sample_network, &error) != OK)
        checks_fail(model, 5, "the epoch does not end");
    sample_hand_over(change);
    members_begin_epoch(model);
}
