/* The part of an election's terms that a kernel reads, and the quorum of the appointed members that follows from it.
 * Kernels, nodes and commands all use this code, so they agree on who can sign. common/election/terms.h has the whole terms.
 *
 *   seat terms   version u8 | seats u8 | wrapped u8 | flags u8 | stake u32         it follows the tag in a change's body
 *   flags        2 x taken + local
 *
 * A kernel never sees the members' names. So from version 3, the elected members are the last `taken` of the committee. */
#ifndef COMMON_FORMAT_SEAT_TERMS_H
#define COMMON_FORMAT_SEAT_TERMS_H

#include "common/format/committee.h"

#define SEAT_TERMS_TAG       "DSNSEATS"
#define SEAT_TERMS_TAG_BYTES 8u
#define SEAT_TERMS_VERSION   3u

/* Below /authorities/E, if the terms of epoch E have that version and the kernel knows them. */
#define SEAT_TERMS_KEY "/seat_terms"

struct seat_terms {
    uint8_t version;
    uint8_t seats;
    uint8_t wrapped;
    uint8_t flags;
    uint32_t stake;
};
_Static_assert(sizeof(struct seat_terms) == 8, "it is stored as it lies in a change");

/* Makes `committee` that of its appointed members: the elected ones get the stake 0, and `quorum` becomes more than two thirds
 * of the rest. The other derived fields stay. `terms` has that version, or is zeros. False if the terms are not guarded;
 * `committee` is then of no use. */
static inline bool seat_terms_appoint(struct committee *committee, const struct seat_terms *terms)
{
    uint32_t appointed = 0; /* a committee's stake is below 2^32 */

    for (uint32_t i = 0; i < committee->count; i++) {
        if (i + terms->flags / 2u >= committee->count) committee->members[i].stake = 0;
        appointed += committee->members[i].stake;
    }
    committee->quorum = appointed - (appointed - 1) / 3;
    return (stake_t)terms->stake * (2u * terms->seats) < appointed;
}

#endif
