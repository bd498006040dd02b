#include "common/election/seat_quota.h"

/* A seat's burst is what it regains in three minutes. An honest seat uses half, which leaves 90 s for the errors of clocks. */
#define BURSTS_A_DAY 480u

/* The voters of two certificates may have only one honest member in common, so a capped member can get up to two bursts. */
#define CAPPED_BURSTS 2u

/* At the beginning of the day, after a handover, and after a restart of the other members. */
#define REFILLS_A_DAY 3u

static bool are_capped(const struct election_terms *terms, const struct committee_file *file)
{
    return terms->quota_kb > 0 && terms_are_guarded(terms, file);
}

/* In a fully open network all transactions go through seats, so their burst must have room for the largest batch. */
static struct quota quota_of_seat(const struct election_terms *terms,
                                  const struct committee_file *file,
                                  namespace_t ns)
{
    const struct quota *common = &file->quotas[ns];
    struct quota quota = {.daily_bytes = terms->quota_kb * UINT64_C(1000)};

    if (terms->quota_kb == 0) quota = *common;
    if (common->daily_bytes > 0)
        quota.daily_bytes = u64_min(quota.daily_bytes, common->daily_bytes);
    quota.burst_bytes = are_capped(terms, file)
                            ? u64_min(quota.daily_bytes / BURSTS_A_DAY, QUOTA_BURST_BYTES_MAX)
                            : quota_burst_bytes(&quota);
    if (common->daily_bytes > 0)
        quota.burst_bytes = u64_min(quota.burst_bytes, quota_burst_bytes(common));
    return quota;
}

struct seat_quotas seat_quotas_of_terms(const struct election_terms *terms,
                                        const struct committee_file *file)
{
    struct seat_quotas seats = {.are_capped = are_capped(terms, file)};

    if (terms->quota_kb == 0) return seats;
    seats.members = terms_elected(file);
    for (namespace_t ns = 0; ns <= file->last_namespace; ns++)
        seats.of[ns] = quota_of_seat(terms, file, ns);
    return seats;
}

struct seat_quotas seat_quotas_of_epoch(const struct committee_file *file,
                                        const struct lineage *lineage)
{
    struct election_terms terms = {0};
    struct error_line unused; /* the elector logs terms that it cannot read */

    (void)terms_of_epoch(&terms, lineage, file->committee.epoch, &unused);
    return seat_quotas_of_terms(&terms, file);
}

struct quota seat_quotas_pick(const struct seat_quotas *seats,
                              const struct committee_file *file,
                              authority_t member,
                              namespace_t ns)
{
    return authority_set_has(&seats->members, member) ? seats->of[ns] : file->quotas[ns];
}

uint32_t seat_quotas_members_max(const struct election_terms *terms,
                                 const struct committee_file *file)
{
    const struct authority_set elected = terms_elected(file);
    uint32_t members = terms->seats;

    for (authority_t i = 0; i < file->committee.count; i++)
        members += !authority_set_has(&elected, i);
    return members;
}

uint64_t seat_quotas_burst_bytes_max(const struct election_terms *terms,
                                     const struct committee_file *file,
                                     namespace_t ns)
{
    const uint64_t bursts =
        are_capped(terms, file) ? CAPPED_BURSTS : seat_quotas_members_max(terms, file);

    return terms->seats * bursts * quota_of_seat(terms, file, ns).burst_bytes;
}

uint64_t seat_quotas_daily_bytes_max(const struct election_terms *terms,
                                     const struct committee_file *file,
                                     namespace_t ns)
{
    return terms->seats * quota_of_seat(terms, file, ns).daily_bytes +
           REFILLS_A_DAY * seat_quotas_burst_bytes_max(terms, file, ns);
}
