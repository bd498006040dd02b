/* The terms of an election. They are in the fields of a change that otherwise name a kernel upgrade:
 *
 *   rollup address   "DSNSEATS" | version u8 (3) | seats u8 | wrapped u8 | flags u8 | stake u32 | minimum u32
 *   kernel root      period length u32 | period u32 | quota u32 | hash of the L1 contract that holds the entries 20
 *
 * `flags` is 2 x taken + local. Version 2 has a period u64, no quota and no `taken`.
 *
 * No rollup has such an address, so no kernel takes such a handover for an upgrade. A quorum signs terms by
 * hand with the period 0. Each step repeats them with its own period, so the newest terms also say when the last step was. */
#ifndef COMMON_ELECTION_TERMS_H
#define COMMON_ELECTION_TERMS_H

#include "common/membership/membership.h"

#define TERMS_SEATS_MAX 32u

/* The newest version, which is the first with a quota for the seats. */
#define TERMS_VERSION 3u

/* Unless the terms are local. It limits how fast former members add up, and how many handovers a network makes. */
#define TERMS_PERIOD_S_MIN 86400u

struct election_terms {
    uint8_t contract[20];
    uint8_t seats; /* 0 ends the election */
    uint8_t
        wrapped; /* the quorum declares that the rollups of so many namespaces, from 0, are wrapped */
    uint8_t taken;        /* how many members are elected, from version 3; they are the last ones */
    bool is_local;        /* for tests: allows private addresses, and short periods and notices */
    uint32_t stake;       /* of one seat */
    uint32_t minimum_tez; /* of a candidate's bond */
    uint32_t period_s;
    uint32_t
        quota_kb; /* that a seat may order in a namespace in a day; 0: the terms have version 2 */
    uint64_t period; /* of a step, counted from the Unix epoch; 0: the change is no step */
};

static inline uint8_t terms_version(const struct election_terms *terms)
{
    return terms->quota_kb > 0 ? TERMS_VERSION : 2;
}

struct upgrade terms_encode(const struct election_terms *terms);

/* With a line: ERR_NOT_FOUND if the fields hold no terms, ERR_VERSION, or ERR_CONFIG for a value out of range. The other
 * functions take only terms that pass this. */
enum status terms_decode(struct election_terms *ret,
                         const struct upgrade *upgrade,
                         struct error_line *error);

/* Those of the newest handover that has any. Errors of terms_decode: older terms never replace unreadable ones. */
enum status terms_newest(struct election_terms *ret,
                         const struct lineage *lineage,
                         struct error_line *error);

/* The same for the terms that held during `epoch`. */
enum status terms_of_epoch(struct election_terms *ret,
                           const struct lineage *lineage,
                           uint64_t epoch,
                           struct error_line *error);

/* The name that a member with this key gets by an election. */
void terms_seat_name(char ret[AUTHORITY_NAME_BYTES_MAX], const struct public_key *key);

/* The members that have that name and no offline key. All others are appointed. */
struct authority_set terms_elected(const struct committee_file *file);

/* The members whose unchecked word a program does not need: the elected ones, unless the appointed ones may all be faulty. */
struct authority_set terms_unneeded(const struct committee_file *file);

/* True if the elected members have at most the stake F, however many seats are taken. */
bool terms_are_guarded(const struct election_terms *terms, const struct committee_file *file);

/* From version 3: moves the elected members to the end of the file, and sets `taken`. The caller finishes the committee. */
void terms_fit(struct election_terms *terms, struct committee_file *file);

/* The committee of `epoch` as seat_terms_appoint makes it, whose quorum may also sign proposals, settings and announcements.
 * False unless that epoch has guarded terms of version 3. */
bool terms_appointed(struct committee *ret, const struct lineage *lineage, uint64_t epoch);

/* Whether a committee may have these terms: the elected members fit the seats and have a daily quota, and the
 * terms are guarded or every rollup is wrapped. ERR_CONFIG with a line. */
enum status terms_check(const struct election_terms *terms,
                        const struct committee_file *file,
                        struct error_line *error);

/* Whether the bond contract's notice period lets every leaver go before its bond does. ERR_CONFIG with a line. */
enum status terms_check_notice(const struct election_terms *terms,
                               uint64_t notice_s,
                               struct error_line *error);

static inline uint64_t terms_period_ms(const struct election_terms *terms)
{
    return terms->period_s * UINT64_C(1000);
}

static inline uint64_t terms_period_at(const struct election_terms *terms, uint64_t wall_ms)
{
    return wall_ms / terms_period_ms(terms);
}

#endif
