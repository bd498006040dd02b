#include "observer/election.h"

#include "common/clock.h"
#include "common/json_parse.h"
#include "common/membership/membership.h"
#include "common/wallet/wallet.h"

#define ANSWER_S_MAX (KNOCK_MS_MAX / 1000 + 1u)
#define PAUSE_S_MAX  15u

/* What the answers to one round of requests add up to. */
struct poll {
    struct digest claims[AUTHORITIES_MAX]; /* of each member's snapshot */
    uint64_t answering[AUTHORITIES_MAX];   /* a bit for each of its candidates */
    struct digest agreed;
    stake_t overdue;
};

/* Only the fields that follow from L1, and are therefore equal at all honest members. NULL: malformed. */
static json_t *read_bonds(const json_t *list)
{
    json_t *bonds = json_array();

    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name, *key, *mutez, *address = NULL;

        if (i == LINE_BIDS_MAX ||
            json_unpack(json_array_get(list, i), "{s:s, s:s, s:s, s?s}", "name", &name, "key", &key,
                        "mutez", &mutez, "address", &address) != 0) {
            json_decref(bonds);
            return NULL;
        }
        json_array_append_new(bonds, json_pack("{s:s, s:s, s:s, s:s*}", "name", name, "key", key,
                                               "mutez", mutez, "address", address));
    }
    return bonds;
}

/* For a moment after each snapshot, a member has not asked every candidate yet. The previous snapshot stays meanwhile. */
static bool is_asking(const json_t *candidates)
{
    for (size_t i = 0; i < json_array_size(candidates); i++)
        if (json_is_false(json_object_get(json_array_get(candidates, i), "asked"))) return true;
    return false;
}

/* NULL: the answer has none. */
static json_t *read_snapshot(json_t *answer)
{
    json_t *members, *candidates;
    json_int_t period, level;
    const char *price;

    if (json_unpack(answer, "{s:I, s:I, s:s, s:o, s:o}", "period", &period, "l1_level", &level,
                    "price_mutez", &price, "members", &members, "candidates", &candidates) != 0 ||
        is_asking(candidates))
        return NULL;
    return json_pack("{s:I, s:I, s:s, s:o, s:o}", "period", period, "l1_level", level,
                     "price_mutez", price, "members", read_bonds(members), "candidates",
                     read_bonds(candidates));
}

static uint64_t number(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

/* Whether members of stake F + 1 have that snapshot, and reach all of these candidates. */
static bool is_backed(const struct poll *poll,
                      const struct committee *committee,
                      const struct digest *claim,
                      uint64_t candidates)
{
    stake_t stake = 0;

    for (authority_t i = 0; i < committee->count; i++)
        if (digest_equal(&poll->claims[i], claim) &&
            (poll->answering[i] & candidates) == candidates)
            stake += committee->members[i].stake;
    return stake >= committee->validity;
}

static void count_answer(struct election_view *view,
                         struct poll *poll,
                         const struct committee *committee,
                         authority_t member,
                         json_t *answer)
{
    if (number(answer, "epoch") != committee->epoch) return;
    if (json_is_true(json_object_get(answer, "overdue")))
        poll->overdue += committee->members[member].stake;
    json_t *snapshot = read_snapshot(answer);
    if (snapshot == NULL) return;
    const json_t *candidates = json_object_get(answer, "candidates");
    char *text = json_dumps(snapshot, JSON_COMPACT);

    CHECK(text != NULL);
    crypto_hash_one(&poll->claims[member], (const uint8_t *)text, strlen(text));
    free(text);
    for (size_t i = 0; i < json_array_size(candidates); i++)
        if (json_is_true(json_object_get(json_array_get(candidates, i), "answers")))
            poll->answering[member] |= UINT64_C(1) << i;
    if (is_backed(poll, committee, &poll->claims[member], 0) &&
        number(snapshot, "period") >= number(view->snapshot, "period")) {
        poll->agreed = poll->claims[member];
        json_decref(view->snapshot);
        view->snapshot = json_incref(snapshot);
    }
    json_decref(snapshot);
}

static void count_answers(struct election_view *view, const struct committee *committee)
{
    struct poll poll = {0};
    struct bytes text;

    /* Members need a moment to read a new period's snapshot, so the previous one stays meanwhile. */
    if (number(view->snapshot, "period") + 1 < terms_period_at(&view->terms, clock_wall_ms())) {
        json_decref(view->snapshot);
        view->snapshot = NULL;
    }
    for (authority_t i = 0; i < committee->count; i++) {
        struct knock_call *call = view->calls[i];

        if (call != NULL && knock_call_is_done(call) && knock_call_answer(call, &text)) {
            json_t *answer = json_parse(NULL, text, 0);

            count_answer(view, &poll, committee, i, answer);
            json_decref(answer);
        }
        knock_call_close(call);
        view->calls[i] = NULL;
    }
    view->is_overdue = poll.overdue >= committee->validity;
    const json_t *candidates = json_object_get(view->snapshot, "candidates");
    for (size_t i = 0; !digest_is_zero(&poll.agreed) && i < json_array_size(candidates); i++)
        json_object_set_new(
            json_array_get(candidates, i), "answers",
            json_boolean(is_backed(&poll, committee, &poll.agreed, UINT64_C(1) << i)));
}

void election_view_tick(struct election_view *view, const struct network *network)
{
    const struct committee *committee = &network->newest.committee;
    const struct knock knock = {.kind = KNOCK_SEATS, .committee = committee->digest};
    bool has_all = view->is_asking;

    if (view->terms.seats == 0) return;
    for (authority_t i = 0; i < committee->count; i++)
        if (view->calls[i] != NULL && !knock_call_is_done(view->calls[i])) has_all = false;
    if (!has_all && view->wait_s-- > 0) return;
    if (view->is_asking) count_answers(view, committee);
    view->is_asking = !view->is_asking;
    view->wait_s =
        view->is_asking ? ANSWER_S_MAX : (uint32_t)u64_min(view->terms.period_s / 60, PAUSE_S_MAX);
    for (authority_t i = 0; view->is_asking && i < committee->count; i++)
        view->calls[i] = knock_call_start(&network->newest.entries[i].primary, &knock);
}

void election_view_close(struct election_view *view)
{
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
        knock_call_close(view->calls[i]);
    json_decref(view->snapshot);
    *view = (struct election_view){0};
}

void election_view_renew(struct election_view *view, const struct network *network)
{
    struct error_line ignored; /* terms of a later version are shown as none */

    election_view_close(view);
    if (terms_newest(&view->terms, network->lineage, &ignored) != OK) view->terms.seats = 0;
}

static json_t *terms_json(const struct election_terms *terms, const struct committee_file *file)
{
    char contract[BASE58_TEXT_MAX];

    if (terms->seats == 0) return json_null();
    base58_encode(contract, BASE58_CONTRACT, terms->contract);
    return json_pack("{s:s, s:i, s:b, s:o, s:I}", "contract", contract, "seats", terms->seats,
                     "guarded", terms_are_guarded(terms, file), "minimum_mutez",
                     json_sprintf("%u000000", terms->minimum_tez), "period_seconds",
                     (json_int_t)terms->period_s);
}

json_t *election_view_json(const struct election_view *view, const struct network *network)
{
    const struct committee_file *file = &network->newest;
    const struct authority_set elected = terms_elected(file);
    json_t *names = json_array();

    for (authority_t i = 0; i < file->committee.count; i++)
        if (authority_set_has(&elected, i))
            json_array_append_new(names, json_string(file->entries[i].name));
    return json_pack("{s:I, s:o, s:o, s:b, s:O?}", "epoch", (json_int_t)file->committee.epoch,
                     "terms", terms_json(&view->terms, file), "elected", names, "overdue",
                     view->is_overdue, "snapshot", view->snapshot);
}
