#include "common/election/terms.h"

#include <inttypes.h>

#include "common/format/seat_terms.h"

#define TAG            SEAT_TERMS_TAG

#define NAME_PREFIX    "seat-"
#define NAME_KEY_BYTES 16u

/* The time to slash a former member before it can withdraw its bond. */
#define SLASHING_S (UINT64_C(14) * 86400)

struct upgrade terms_encode(const struct election_terms *terms)
{
    struct upgrade upgrade;
    struct writer writer = writer_make((uint8_t *)&upgrade, sizeof upgrade);

    writer_copy(&writer, TAG, strlen(TAG));
    writer_u8(&writer, terms_version(terms));
    writer_u8(&writer, terms->seats);
    writer_u8(&writer, terms->wrapped);
    writer_u8(&writer,
              (uint8_t)((terms_version(terms) == 2 ? 0 : 2 * terms->taken) + terms->is_local));
    writer_u32(&writer, terms->stake);
    writer_u32(&writer, terms->minimum_tez);
    writer_u32(&writer, terms->period_s);
    if (terms_version(terms) == 2) {
        writer_u64(&writer, terms->period);
    } else {
        writer_u32(&writer, (uint32_t)terms->period);
        writer_u32(&writer, terms->quota_kb);
    }
    writer_copy(&writer, terms->contract, sizeof terms->contract);
    CHECK(writer.len == writer.capacity);
    return upgrade;
}

static bool has_tag(const struct upgrade *upgrade)
{
    return memcmp(upgrade->rollup, TAG, strlen(TAG)) == 0;
}

enum status terms_decode(struct election_terms *ret,
                         const struct upgrade *upgrade,
                         struct error_line *error)
{
    struct reader reader = reader_make(upgrade, sizeof *upgrade);
    struct election_terms terms;

    if (!has_tag(upgrade))
        return error_line_set(error, ERR_NOT_FOUND, "the change has no election terms");
    (void)reader_view(&reader, strlen(TAG));
    const uint8_t version = reader_u8(&reader);
    if (version < 2 || version > TERMS_VERSION)
        return error_line_set(error, ERR_VERSION, "election terms: version %u: expected 2..%u",
                              version, TERMS_VERSION);
    terms.seats = reader_u8(&reader);
    terms.wrapped = reader_u8(&reader);
    const uint8_t flags = reader_u8(&reader);
    const uint8_t local = version == 2 ? flags : flags % 2;
    terms.taken = version == 2 ? 0 : flags / 2;
    terms.is_local = local != 0;
    terms.stake = reader_u32(&reader);
    terms.minimum_tez = reader_u32(&reader);
    terms.period_s = reader_u32(&reader);
    terms.period = version == 2 ? reader_u64(&reader) : reader_u32(&reader);
    terms.quota_kb = version == 2 ? 0 : reader_u32(&reader);
    reader_copy(&reader, terms.contract, sizeof terms.contract);
    CHECK(reader_done(&reader));

    const struct {
        const char *name;
        uint32_t value, min, max;
    } ranges[] = {
        {"seats", terms.seats, 0, TERMS_SEATS_MAX},
        {"taken seats", terms.taken, 0, TERMS_SEATS_MAX},
        {"wrapped namespaces", terms.wrapped, 0, NAMESPACES_MAX},
        {"local", local, 0, 1},
        {"stake", terms.stake, 1, UINT32_MAX},
        {"minimum bond in tez", terms.minimum_tez, 1, UINT32_MAX},
        {"period in seconds", terms.period_s, terms.is_local ? 1 : TERMS_PERIOD_S_MIN, UINT32_MAX},
        {"quota in kB", terms.quota_kb, version == 2 ? 0 : 1, UINT32_MAX},
    };
    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++)
        if (ranges[i].value < ranges[i].min || ranges[i].value > ranges[i].max)
            return error_line_set(error, ERR_CONFIG, "election terms: %s: expected %u..%u",
                                  ranges[i].name, ranges[i].min, ranges[i].max);
    *ret = terms;
    return OK;
}

enum status terms_newest(struct election_terms *ret,
                         const struct lineage *lineage,
                         struct error_line *error)
{
    return terms_of_epoch(ret, lineage, lineage_newest(lineage)->epoch, error);
}

enum status terms_of_epoch(struct election_terms *ret,
                           const struct lineage *lineage,
                           uint64_t epoch,
                           struct error_line *error)
{
    const struct handover *handover;

    for (; (handover = lineage_end(lineage, epoch - 1)) != NULL; epoch--)
        if (has_tag(&handover->change.upgrade))
            return terms_decode(ret, &handover->change.upgrade, error);
    return error_line_set(error, ERR_NOT_FOUND, "this network has opened no election");
}

void terms_seat_name(char ret[AUTHORITY_NAME_BYTES_MAX], const struct public_key *key)
{
    memcpy(ret, NAME_PREFIX, sizeof NAME_PREFIX);
    hex_encode(ret + strlen(NAME_PREFIX), key->bytes, NAME_KEY_BYTES);
}

struct authority_set terms_elected(const struct committee_file *file)
{
    struct authority_set elected = {{0}};
    char name[AUTHORITY_NAME_BYTES_MAX];

    for (authority_t i = 0; i < file->committee.count; i++) {
        terms_seat_name(name, &file->committee.members[i].key);
        if (!file->entries[i].has_offline_key && strcmp(file->entries[i].name, name) == 0)
            authority_set_add(&elected, i);
    }
    return elected;
}

static stake_t appointed_stake(const struct committee_file *file)
{
    const struct authority_set elected = terms_elected(file);

    return file->committee.total - committee_stake(&file->committee, &elected);
}

struct authority_set terms_unneeded(const struct committee_file *file)
{
    return appointed_stake(file) < file->committee.validity ? (struct authority_set){{0}}
                                                            : terms_elected(file);
}

static stake_t seats_stake(const struct election_terms *terms)
{
    return (stake_t)terms->seats * terms->stake;
}

bool terms_are_guarded(const struct election_terms *terms, const struct committee_file *file)
{
    return 2 * seats_stake(terms) < appointed_stake(file);
}

void terms_fit(struct election_terms *terms, struct committee_file *file)
{
    const struct authority_set elected = terms_elected(file);
    struct member *members = file->committee.members;
    size_t appointed = 0;

    if (terms_version(terms) == 2) return;
    for (authority_t i = 0; i < file->committee.count; i++) {
        if (authority_set_has(&elected, i)) continue;
        const struct member member = members[i];
        const struct authority_entry entry = file->entries[i];

        memmove(&members[appointed + 1], &members[appointed], (i - appointed) * sizeof member);
        memmove(&file->entries[appointed + 1], &file->entries[appointed],
                (i - appointed) * sizeof entry);
        members[appointed] = member;
        file->entries[appointed++] = entry;
    }
    terms->taken = (uint8_t)(file->committee.count - appointed);
}

bool terms_appointed(struct committee *ret, const struct lineage *lineage, uint64_t epoch)
{
    struct election_terms terms;
    struct error_line unused;
    struct seat_terms stored;

    if (terms_of_epoch(&terms, lineage, epoch, &unused) != OK) return false;
    const struct upgrade fields = terms_encode(&terms);

    memcpy(&stored, fields.rollup + SEAT_TERMS_TAG_BYTES, sizeof stored);
    *ret = *lineage_committee(lineage, epoch);
    return stored.version == SEAT_TERMS_VERSION && seat_terms_appoint(ret, &stored);
}

/* Kernels tell elected from appointed members by this alone. */
static enum status check_taken(const struct election_terms *terms,
                               const struct committee_file *file,
                               uint32_t seated,
                               struct error_line *error)
{
    const struct authority_set elected = terms_elected(file);

    if (seated != terms->taken)
        return error_line_set(error, ERR_CONFIG,
                              "%u elected members: expected %u, as the terms state; a change of "
                              "that number needs new terms, so it cannot also name a kernel",
                              seated, terms->taken);
    for (authority_t i = 0; i + terms->taken < file->committee.count; i++)
        if (authority_set_has(&elected, i))
            return error_line_set(error, ERR_CONFIG,
                                  "%s: expected every elected member after the appointed ones",
                                  file->entries[i].name);
    return OK;
}

enum status terms_check(const struct election_terms *terms,
                        const struct committee_file *file,
                        struct error_line *error)
{
    const struct authority_set elected = terms_elected(file);
    uint32_t seated = 0;

    for (authority_t i = 0; i < file->committee.count; i++) {
        if (!authority_set_has(&elected, i)) continue;
        seated++;
        if (file->committee.members[i].stake != terms->stake)
            return error_line_set(error, ERR_CONFIG,
                                  "%s: stake: expected %u, as for every elected member",
                                  file->entries[i].name, terms->stake);
    }
    if (seated > terms->seats)
        return error_line_set(error, ERR_CONFIG,
                              "%u elected members: expected at most %u, the number of seats",
                              seated, terms->seats);
    if (terms_version(terms) > 2 && check_taken(terms, file, seated, error) != OK)
        return ERR_CONFIG;
    if (terms->seats == 0) return OK;
    for (namespace_t ns = 0; ns <= file->last_namespace; ns++)
        if (terms->quota_kb == 0 && file->quotas[ns].daily_bytes == 0)
            return error_line_set(
                error, ERR_CONFIG,
                "namespace %u: expected a quota with daily_bytes, because elected members "
                "can submit any transaction",
                ns);
    if (terms->wrapped <= file->last_namespace && !terms_are_guarded(terms, file))
        return error_line_set(error, ERR_CONFIG,
                              "seats of stake %" PRIu64
                              ": expected less than half of the appointed stake %" PRIu64
                              ", because the rollup of namespace %u is not declared as wrapped",
                              seats_stake(terms), appointed_stake(file), terms->wrapped);
    return OK;
}

enum status terms_check_notice(const struct election_terms *terms,
                               uint64_t notice_s,
                               struct error_line *error)
{
    const uint64_t needed_s =
        (terms->seats + UINT64_C(2)) * terms->period_s + (terms->is_local ? 0 : SLASHING_S);

    if (terms->seats == 0 || notice_s >= needed_s) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "the bond contract's notice of %" PRIu64 " s: expected at least %" PRIu64
                          " s for %u seats",
                          notice_s, needed_s, terms->seats);
}
