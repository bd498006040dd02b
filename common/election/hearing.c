#include "common/election/hearing.h"

#define WINDOW_MS_MAX 60000u
#define LAPSE_MS_MAX  3600000u

static const struct {
    const char *name, *text;
} lacks[LACKS] = {
    [LACK_ROUNDS] = {"rounds", "its node is down, cut off or far behind"},
    [LACK_LINK] = {"link", "a link to its node is down; check its primary and worker ports"},
    [LACK_ATTESTATIONS] = {"attestations", "its node votes, but attests no recent pre-blocks"},
};

const char *lack_name(enum lack lack)
{
    CHECK(lack < LACKS);
    return lacks[lack].name;
}

const char *lack_text(enum lack lack)
{
    CHECK(lack < LACKS);
    return lacks[lack].text;
}

uint64_t hearing_window_ms(const struct election_terms *terms)
{
    return u64_min(WINDOW_MS_MAX, terms_period_ms(terms) / 4);
}

uint64_t hearing_lapse_ms(const struct election_terms *terms)
{
    return u64_min(LAPSE_MS_MAX, terms_period_ms(terms));
}

void hearing_begin(struct election_hearing *hearing, const struct committee *committee)
{
    const struct election_hearing before = *hearing;

    *hearing =
        (struct election_hearing){.advanced_ms = before.advanced_ms, .count = committee->count};
    for (authority_t i = 0; i < committee->count; i++) {
        struct heard_member *member = &hearing->members[i];

        member->key = committee->members[i].key;
        member->lapse_from_ms = before.advanced_ms;
        for (authority_t old = 0; old < before.count; old++)
            if (memcmp(&before.members[old].key, &member->key, sizeof member->key) == 0)
                *member = before.members[old];
        member->attested_round = 0;
    }
}

void hearing_note(struct election_hearing *hearing, authority_t member, uint64_t now_ms)
{
    CHECK(member < hearing->count);
    hearing->members[member].was_heard = true;
    hearing->members[member].is_confirmed = true;
    hearing->members[member].heard_ms = now_ms;
}

void hearing_note_attestation(struct election_hearing *hearing,
                              authority_t member,
                              round_t round,
                              const struct digest *digest,
                              const struct signature *signature)
{
    CHECK(member < hearing->count);
    struct heard_member *signer = &hearing->members[member];

    if (round <= signer->attested_round || signer->attested_round > hearing->marks[0]) return;
    if (crypto_verify(SCOPE_PREBLOCK, digest, &signer->key, signature))
        signer->attested_round = round;
}

/* The pre-blocks of the window before the last are due, so an attestation has at least one whole window to arrive. */
static bool owes_attestation(const struct election_hearing *hearing, authority_t member)
{
    const bool is_due = hearing->marks[1] > hearing->marks[2];

    return is_due && hearing->members[member].attested_round <= hearing->marks[2];
}

/* LACKS: it works. */
static enum lack lack_now(const struct election_hearing *hearing,
                          const struct hearing_view *view,
                          authority_t member)
{
    if (!authority_set_has(&hearing->heard, member)) return LACK_ROUNDS;
    if (member == view->self) return view->is_behind ? LACK_ATTESTATIONS : LACKS;
    if (!authority_set_has(&view->linked, member)) return LACK_LINK;
    return owes_attestation(hearing, member) ? LACK_ATTESTATIONS : LACKS;
}

static void add_missed(struct shortfall *shortfall, enum lack lack, uint64_t ms, uint64_t limit_ms)
{
    shortfall->ms = u64_min(shortfall->ms + ms, limit_ms);
    if (lack == LACK_ATTESTATIONS) shortfall->unattested_ms += ms;
    shortfall->unattested_ms = u64_min(shortfall->unattested_ms, shortfall->ms);
}

/* Otherwise the idle time between rare pre-blocks would make up for attesting none of them. */
static void take_worked(struct shortfall *shortfall, bool has_attested, uint64_t ms)
{
    if (has_attested) shortfall->unattested_ms = u64_minus(shortfall->unattested_ms, ms);
    shortfall->ms = u64_max(u64_minus(shortfall->ms, ms), shortfall->unattested_ms);
}

/* True if the member's arrears have fallen. */
static bool credit(struct election_hearing *hearing, authority_t index, uint64_t passed_ms)
{
    struct heard_member *member = &hearing->members[index];
    const uint64_t before_ms = member->arrears.ms;
    const bool has_attested =
        member->attested_round > hearing->marks[2] || member->attested_round == hearing->marks[1];

    take_worked(&member->silence, has_attested, passed_ms);
    take_worked(&member->arrears, has_attested, passed_ms);
    if (member->arrears.ms == 0) memset(member->lacked_ms, 0, sizeof member->lacked_ms);
    return member->arrears.ms < before_ms;
}

/* The window after a message is no work yet. Otherwise a member that runs for a moment in every second window would keep its
 * seat. False: this time does not count for the member, nor against it. */
static bool account(struct election_hearing *hearing,
                    const struct election_terms *terms,
                    authority_t index,
                    enum lack lack,
                    bool may_charge,
                    uint64_t passed_ms)
{
    struct heard_member *member = &hearing->members[index];
    const uint64_t open_ms = member->unconfirmed_ms + passed_ms;
    const bool is_confirmed = member->is_confirmed;

    member->is_confirmed = false;
    member->unconfirmed_ms = 0;
    if (lack == LACKS && is_confirmed) return credit(hearing, index, open_ms);
    if (!may_charge) return false;
    if (lack == LACKS) {
        member->unconfirmed_ms = open_ms;
        return true;
    }
    add_missed(&member->silence, lack, open_ms, terms_period_ms(terms));
    add_missed(&member->arrears, lack, open_ms, hearing_lapse_ms(terms));
    member->lacked_ms[lack] += open_ms;
    if (member->arrears.ms == hearing_lapse_ms(terms)) authority_set_add(&hearing->lapsed, index);
    return true;
}

static void find_working(struct election_hearing *hearing,
                         const struct hearing_view *view,
                         uint64_t window_ms,
                         uint64_t now_ms)
{
    if (now_ms >= hearing->marked_ms + window_ms) {
        hearing->marked_ms = now_ms;
        hearing->marks[2] = hearing->marks[1];
        hearing->marks[1] = hearing->marks[0];
        hearing->marks[0] = view->made_round;
    }
    hearing->heard = hearing->working = (struct authority_set){{0}};
    for (authority_t i = 0; i < hearing->count; i++) {
        if (hearing->members[i].was_heard && now_ms < hearing->members[i].heard_ms + window_ms)
            authority_set_add(&hearing->heard, i);
        if (lack_now(hearing, view, i) == LACKS) authority_set_add(&hearing->working, i);
    }
}

void hearing_advance(struct election_hearing *hearing,
                     const struct committee *committee,
                     const struct election_terms *terms,
                     const struct hearing_view *view,
                     uint64_t now_ms)
{
    const uint64_t window_ms = hearing_window_ms(terms), limit_ms = hearing_lapse_ms(terms);
    const uint64_t passed_ms = u64_min(u64_minus(now_ms, hearing->advanced_ms), window_ms);
    const bool has_paused = now_ms > hearing->advanced_ms + window_ms;

    CHECK(committee->count == hearing->count);
    hearing->advanced_ms = now_ms;
    find_working(hearing, view, window_ms, now_ms);
    const bool sees_quorum = committee_stake(committee, &hearing->working) >= committee->quorum;
    hearing->failing = hearing->lapsed = hearing->silent = (struct authority_set){{0}};
    for (authority_t i = 0; i < hearing->count; i++) {
        struct heard_member *member = &hearing->members[i];
        const bool may_charge = sees_quorum && !view->is_behind && i != view->self;
        const bool counts =
            account(hearing, terms, i, lack_now(hearing, view, i), may_charge, passed_ms);

        /* A lapse covers no time that the node could not judge. */
        if (member->arrears.ms == 0 || has_paused || !counts) member->lapse_from_ms = now_ms;
        if (2 * member->arrears.ms >= limit_ms) authority_set_add(&hearing->failing, i);
        if (member->silence.ms >= terms_period_ms(terms)) authority_set_add(&hearing->silent, i);
    }
}

struct authority_set hearing_reliable(const struct election_hearing *hearing)
{
    struct authority_set reliable = hearing->working;

    for (authority_t i = 0; i < hearing->count; i++)
        if (authority_set_has(&hearing->failing, i)) authority_set_remove(&reliable, i);
    return reliable;
}

enum lack hearing_lack(const struct election_hearing *hearing, authority_t member)
{
    CHECK(member < hearing->count);
    const uint64_t *lacked_ms = hearing->members[member].lacked_ms;
    enum lack longest = LACK_ROUNDS;

    for (enum lack lack = LACK_ROUNDS; lack < LACKS; lack++)
        if (lacked_ms[lack] > lacked_ms[longest]) longest = lack;
    return longest;
}
