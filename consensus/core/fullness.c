#include "consensus/core/fullness.h"

static bool has(uint64_t set, uint32_t bit)
{
    return (set >> bit & 1u) != 0;
}

static uint64_t limit_of(uint32_t bit)
{
    return FULLNESS_LIMIT_BYTES_MAX >> (bit - NAMESPACES_MAX);
}

uint64_t fullness_limits(uint64_t bytes)
{
    uint64_t set = 0;

    for (uint32_t bit = NAMESPACES_MAX; bit < FULLNESS_BITS && 2 * limit_of(bit) > bytes; bit++)
        set |= UINT64_C(1) << bit;
    return set;
}

uint64_t fullness_limit_bytes(uint64_t set)
{
    for (uint32_t bit = FULLNESS_BITS; set >> NAMESPACES_MAX != 0 && bit-- > NAMESPACES_MAX;)
        if (has(set, bit)) return limit_of(bit);
    return 0;
}

/* Of the members that had the bit closed in this round or a later one. */
static stake_t closed_stake(const struct fullness *fullness,
                            const struct committee *committee,
                            uint32_t bit,
                            round_t round)
{
    stake_t stake = 0;

    for (authority_t a = 0; a < committee->count; a++)
        if (has(fullness->claims[a].closed, bit) && fullness->claims[a].round >= round)
            stake += committee->members[a].stake;
    return stake;
}

static bool is_absent(const struct fullness *fullness, authority_t member, uint64_t now_us)
{
    return fullness->absent_at_us[member] > 0 && now_us >= fullness->absent_at_us[member];
}

static bool must_close(const struct fullness *fullness,
                       const struct committee *committee,
                       uint32_t bit,
                       uint64_t now_us)
{
    stake_t full = 0, absent = 0;

    for (authority_t a = 0; a < committee->count; a++) {
        if (has(fullness->claims[a].full, bit))
            full += committee->members[a].stake;
        else if (bit < NAMESPACES_MAX && is_absent(fullness, a, now_us))
            absent += committee->members[a].stake;
    }
    return full > 0 && full + absent >= committee->validity;
}

bool fullness_settle(struct fullness *fullness,
                     const struct committee *committee,
                     authority_t self,
                     uint64_t now_us)
{
    struct fullness_claim *own = &fullness->claims[self];
    uint64_t claimed = 0;

    if (now_us - own->at_us >= FULLNESS_HOLD_US) own->closed = 0;
    for (authority_t a = 0; a < committee->count; a++) {
        struct fullness_claim *claim = &fullness->claims[a];

        if (a != self && now_us - claim->at_us >= FULLNESS_LAPSE_US)
            *claim = (struct fullness_claim){0};
        claimed |= claim->full | claim->closed;
    }
    fullness->refused = own->full;
    fullness->locked = 0;
    for (uint32_t bit = 0; bit < FULLNESS_BITS; bit++) {
        if (!has(claimed, bit)) continue;
        if (must_close(fullness, committee, bit, now_us)) own->closed |= UINT64_C(1) << bit;
        const stake_t closed = closed_stake(fullness, committee, bit, 0);
        if (closed >= committee->validity) fullness->refused |= UINT64_C(1) << bit;
        if (closed >= committee->quorum) fullness->locked |= UINT64_C(1) << bit;
    }
    return claimed != 0;
}

round_t fullness_locked_round(const struct fullness *fullness,
                              const struct committee *committee,
                              uint32_t bit)
{
    round_t highest = 0;

    for (authority_t a = 0; a < committee->count; a++) {
        const round_t round = fullness->claims[a].round;

        if (round > highest && closed_stake(fullness, committee, bit, round) >= committee->validity)
            highest = round;
    }
    return highest;
}
