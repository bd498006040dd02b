#include "consensus/migration/ballot.h"

#include "common/legacy/legacy.h"

/* The least distance from the end's round to the new DAG: three years of idle rounds. */
#define GENESIS_STEP 100000000u

void end_report_encode(struct writer *writer, const struct end_report *report)
{
    preblock_encode(writer, &report->last);
    writer_u64(writer, report->certified);
    writer_u8(writer, report->is_settled);
}

static void read_end(struct preblock *ret, struct reader *reader)
{
    static const struct preblock none;

    preblock_decode(ret, reader);
    if (reader->failed) return;
    if (ret->index == 0 ? !end_is_same(ret, &none) : ret->batches == 0 || ret->index > INT64_MAX)
        reader_fail(reader);
}

void end_report_decode(struct end_report *ret, struct reader *reader)
{
    read_end(&ret->last, reader);
    ret->certified = reader_u64(reader);
    ret->is_settled = bcs_read_length(reader, 1) == 1;
}

void end_votes_encode(struct writer *writer, const struct end_votes *votes)
{
    uint32_t count = 0;

    preblock_encode(writer, &votes->end);
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
        count += authority_set_has(&votes->voters, i);
    bcs_write_length(writer, count);
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++) {
        const struct end_vote *vote = &votes->of[i];

        if (!authority_set_has(&votes->voters, i)) continue;
        writer_u8(writer, (uint8_t)i);
        writer_copy(writer, &vote->signature, sizeof vote->signature);
        bcs_write_length(writer, vote->count);
        writer_copy(writer, vote->attestations, vote->count * sizeof vote->signature);
    }
}

void end_votes_decode(struct end_votes *ret, struct reader *reader)
{
    uint32_t lowest = 0;

    read_end(&ret->end, reader);
    ret->voters = (struct authority_set){0};
    for (uint32_t left = bcs_read_length(reader, AUTHORITIES_MAX); left > 0; left--) {
        const authority_t voter = reader_u8(reader);

        if (voter < lowest || voter >= AUTHORITIES_MAX) reader_fail(reader);
        if (reader->failed) return;
        struct end_vote *vote = &ret->of[voter];
        reader_copy(reader, &vote->signature, sizeof vote->signature);
        vote->count = bcs_read_length(reader, END_ATTESTATIONS_MAX);
        reader_copy(reader, vote->attestations, vote->count * sizeof vote->signature);
        authority_set_add(&ret->voters, voter);
        lowest = voter + 1u;
    }
}

bool end_is_same(const struct preblock *a, const struct preblock *b)
{
    struct digest of_a, of_b;

    preblock_digest(&of_a, a);
    preblock_digest(&of_b, b);
    return digest_equal(&of_a, &of_b);
}

static struct authority_set settled_at(const struct end_reports *reports,
                                       const struct preblock *last)
{
    struct authority_set set = {0};

    for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
        if (authority_set_has(&reports->known, i) && reports->of[i].is_settled &&
            end_is_same(&reports->of[i].last, last))
            authority_set_add(&set, i);
    return set;
}

const struct preblock *end_choose(struct authority_set *ret_basis,
                                  const struct end_reports *reports,
                                  const struct committee *committee,
                                  const struct authority_set *without)
{
    const struct preblock *highest = NULL;

    for (authority_t i = 0; i < committee->count; i++) {
        if (!authority_set_has(&reports->known, i)) continue;
        *ret_basis = settled_at(reports, &reports->of[i].last);
        if (committee_stake(committee, ret_basis) >= committee->quorum) return &reports->of[i].last;
    }
    *ret_basis = (struct authority_set){0};
    for (authority_t i = 0; i < committee->count; i++) {
        if (authority_set_has(without, i)) continue;
        if (!authority_set_has(&reports->known, i)) return NULL;
        authority_set_add(ret_basis, i);
        if (highest == NULL || reports->of[i].last.index > highest->index)
            highest = &reports->of[i].last;
    }
    return committee_stake(committee, ret_basis) >= committee->quorum ? highest : NULL;
}

static struct digest statement_of(const struct digest *end, const struct committee *committee)
{
    static const uint8_t text[] = "end of release " LEGACY_RELEASE;
    const struct bytes parts[] = {
        {text, sizeof text - 1}, {committee->digest.bytes, sizeof *end}, {end->bytes, sizeof *end}};
    struct digest digest;

    crypto_hash(&digest, parts, 3);
    return digest;
}

void end_votes_sign(struct end_votes *votes,
                    const struct committee *committee,
                    authority_t voter,
                    const struct secret_key *key)
{
    struct end_vote *vote = &votes->of[voter];
    struct digest end;

    preblock_digest(&end, &votes->end);
    const struct digest statement = statement_of(&end, committee);
    crypto_sign(&vote->signature, SCOPE_CHECKPOINT, &statement, key);
    vote->count = votes->end.index > 0;
    if (vote->count > 0) crypto_sign(&vote->attestations[0], SCOPE_PREBLOCK, &end, key);
    authority_set_add(&votes->voters, voter);
}

static bool attests(const struct end_vote *vote,
                    uint32_t k,
                    const struct digest *digest,
                    const struct public_key *key)
{
    return k < vote->count && crypto_verify(SCOPE_PREBLOCK, digest, key, &vote->attestations[k]);
}

bool end_votes_are_valid(const struct end_votes *votes, const struct committee *committee)
{
    struct digest end;

    preblock_digest(&end, &votes->end);
    const struct digest statement = statement_of(&end, committee);
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++) {
        const struct public_key *key = &committee->members[i].key;

        if (!authority_set_has(&votes->voters, i)) continue;
        if (i >= committee->count ||
            !crypto_verify(SCOPE_CHECKPOINT, &statement, key, &votes->of[i].signature) ||
            (votes->end.index > 0 && !attests(&votes->of[i], 0, &end, key)))
            return false;
    }
    return votes->end.index == 0 || votes->end.epoch == committee->epoch;
}

bool end_votes_are_quorum(const struct end_votes *votes, const struct committee *committee)
{
    return committee_stake(committee, &votes->voters) >= committee->quorum;
}

bool end_votes_certify(struct quorum *ret,
                       const struct end_votes *votes,
                       const struct committee *committee,
                       uint32_t k,
                       const struct digest *digest)
{
    stake_t stake = 0;

    ret->count = 0;
    for (authority_t i = 0; i < committee->count && stake < committee->quorum; i++) {
        if (!authority_set_has(&votes->voters, i) ||
            !attests(&votes->of[i], k, digest, &committee->members[i].key))
            continue;
        ret->signers[ret->count] = (uint8_t)i;
        ret->signatures[ret->count++] = votes->of[i].attestations[k];
        stake += committee->members[i].stake;
    }
    return stake >= committee->quorum;
}

round_t end_genesis_round(const struct preblock *end)
{
    return (end->round / GENESIS_STEP + 2) * GENESIS_STEP;
}
