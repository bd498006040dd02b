#include "common/election/hearing.h"

#define WINDOW_MS_MAX 60000u

uint64_t hearing_window_ms(const struct election_terms *terms)
{
    return u64_min(WINDOW_MS_MAX, terms_period_ms(terms) / 4);
}

void hearing_begin(struct election_hearing *hearing, const struct committee *committee)
{
    const struct election_hearing before = *hearing;

    *hearing =
        (struct election_hearing){.advanced_ms = before.advanced_ms, .count = committee->count};
    for (authority_t i = 0; i < committee->count; i++) {
        struct heard_member *member = &hearing->members[i];

        member->key = committee->members[i].key;
        for (authority_t old = 0; old < before.count; old++)
            if (memcmp(&before.members[old].key, &member->key, sizeof member->key) == 0)
                *member = before.members[old];
    }
}

void hearing_note(struct election_hearing *hearing, authority_t member, uint64_t now_ms)
{
    CHECK(member < hearing->count);
    hearing->members[member].was_heard = true;
    hearing->members[member].heard_ms = now_ms;
    hearing->members[member].silent_ms = 0;
}

void hearing_advance(struct election_hearing *hearing,
                     const struct committee *committee,
                     const struct election_terms *terms,
                     uint64_t now_ms)
{
    const uint64_t window_ms = hearing_window_ms(terms);
    const uint64_t passed_ms = u64_min(u64_minus(now_ms, hearing->advanced_ms), window_ms);

    CHECK(committee->count == hearing->count);
    hearing->advanced_ms = now_ms;
    hearing->heard = hearing->silent = (struct authority_set){{0}};
    for (authority_t i = 0; i < hearing->count; i++)
        if (hearing->members[i].was_heard && now_ms < hearing->members[i].heard_ms + window_ms)
            authority_set_add(&hearing->heard, i);

    const bool hears_quorum = committee_stake(committee, &hearing->heard) >= committee->quorum;
    for (authority_t i = 0; i < hearing->count; i++) {
        struct heard_member *member = &hearing->members[i];

        if (authority_set_has(&hearing->heard, i)) continue;
        if (hears_quorum) member->silent_ms += passed_ms;
        if (member->silent_ms >= terms_period_ms(terms)) authority_set_add(&hearing->silent, i);
    }
}
