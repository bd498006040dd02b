/* What the elected members may order, so that they can neither fill a rollup's backlog nor spend much of its operator's tez.
 * docs/spec/seats.md, "The quota of a seat". */
#ifndef COMMON_ELECTION_SEAT_QUOTA_H
#define COMMON_ELECTION_SEAT_QUOTA_H

#include "common/election/terms.h"

/* The quotas of one epoch's elected members. All zero unless its terms have a quota. */
struct seat_quotas {
    struct authority_set members;
    bool
        are_capped; /* the terms are guarded, so voters make no exception (consensus/core/accounts.h) */
    struct quota of[NAMESPACES_MAX]; /* each has its `burst_bytes` */
};

/* `terms` may be all zero. */
struct seat_quotas seat_quotas_of_terms(const struct election_terms *terms,
                                        const struct committee_file *file);

/* For an epoch of the lineage. */
struct seat_quotas seat_quotas_of_epoch(const struct committee_file *file,
                                        const struct lineage *lineage);

/* The quota that binds a member of `file`. */
struct quota seat_quotas_pick(const struct seat_quotas *seats,
                              const struct committee_file *file,
                              authority_t member,
                              namespace_t ns);

/* The most that faulty members on all seats can have ordered in a namespace at once. A handover, or a restart of the other
 * members, allows that once more. */
uint64_t seat_quotas_burst_bytes_max(const struct election_terms *terms,
                                     const struct committee_file *file,
                                     namespace_t ns);

/* The same in a day in which one handover happens, and every member restarts once. */
uint64_t seat_quotas_daily_bytes_max(const struct election_terms *terms,
                                     const struct committee_file *file,
                                     namespace_t ns);

/* The size of the committee when all seats are taken. */
uint32_t seat_quotas_members_max(const struct election_terms *terms,
                                 const struct committee_file *file);

#endif
