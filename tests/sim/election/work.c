/* Pre-blocks, attestations and links, as each honest member's hearing gets them. A pre-block's round is its time. */
#include "tests/sim/election/model.h"

/* Older than any pre-block that can be due. */
#define REPLAY_MS (5 * WINDOW_MS)

static const struct committee *const committee = &sample_network.newest.committee;

void work_begin_epoch(struct model *model)
{
    model->made_count = 0;
    model->busy_ms = model->now_ms;
    for (uint32_t id = 0; id < model->actors_count; id++)
        model->actors[id].made_round = 0;
}

void work_order(struct model *model, bool has_rounds)
{
    if (!has_rounds || model->traffic != TRAFFIC_STEADY) model->busy_ms = model->now_ms;
    if (has_rounds && (model->traffic == TRAFFIC_STEADY ||
                       (model->traffic == TRAFFIC_RARE && random_below(&model->random, 60) == 0)))
        model->made[model->made_count++ % MADE_MAX] = model->now_ms;
}

/* Of the pre-block that was the newest so long ago; 0: none. */
static round_t newest_round(const struct model *model, uint64_t ago_ms)
{
    for (uint64_t i = model->made_count; i > u64_minus(model->made_count, MADE_MAX); i--)
        if (model->made[(i - 1) % MADE_MAX] + ago_ms <= model->now_ms)
            return model->made[(i - 1) % MADE_MAX];
    return 0;
}

/* The epoch's first pre-block, and later ones once they are old. */
static round_t replayed_round(const struct model *model)
{
    const round_t old = newest_round(model, REPLAY_MS);

    return old > 0 || model->made_count == 0 ? old : model->made[0];
}

static void attest(const struct model *model, struct actor *actor, authority_t from)
{
    const struct actor *sender = &model->actors[model->ids[from]];
    const round_t round =
        sender->vice == VICE_REPLAYS ? replayed_round(model) : newest_round(model, sender->lag_ms);
    struct signature signature;
    struct digest digest = {{0}};

    if (sender->vice == VICE_ONLY_VOTES) return;
    memcpy(digest.bytes, &round, sizeof round);
    crypto_sign(&signature, SCOPE_PREBLOCK, &digest, sample_key(model->ids[from]));
    signature.bytes[0] ^= sender->vice == VICE_FORGES;
    hearing_note_attestation(&actor->hearing, from, round, &digest, &signature);
}

/* It runs in the middle of each period, for an eighth of it. */
static bool is_resting(const struct model *model, const struct actor *actor)
{
    return actor->vice == VICE_PART_TIME && model->now_ms % PERIOD_MS * 8 / PERIOD_MS != 4;
}

void work_hear(struct model *model, authority_t to, bool has_rounds)
{
    struct actor *actor = &model->actors[model->ids[to]];
    struct hearing_view view = {.self = to};

    if (is_running(actor)) actor->made_round = newest_round(model, 0);
    view.made_round = actor->made_round;
    for (authority_t from = 0; from < model->count; from++) {
        const struct actor *sender = &model->actors[model->ids[from]];

        if (!members_reach(model, model->ids[from], model->ids[to]) || is_resting(model, sender))
            continue;
        if (sender->vice != VICE_NO_WORKER) authority_set_add(&view.linked, from);
        if (has_rounds) hearing_note(&actor->hearing, from, model->now_ms);
        attest(model, actor, from);
    }
    hearing_advance(&actor->hearing, committee, &model->terms, &view, model->now_ms);
    checks_hearing(model, to);
}
