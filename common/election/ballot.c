#include "common/election/ballot.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/membership/motion_change.h"

struct scratch {
    struct committee_file next;
    uint8_t change[CHANGE_BYTES_MAX];
};

void ballot_encode(struct writer *writer, const struct ballot *ballot)
{
    writer_copy(writer, &ballot->root, sizeof ballot->root);
    writer_copy(writer, &ballot->signature, sizeof ballot->signature);
}

void ballot_decode(struct ballot *ret, struct reader *reader)
{
    reader_copy(reader, &ret->root, sizeof ret->root);
    reader_copy(reader, &ret->signature, sizeof ret->signature);
}

struct ballot ballot_sign(const struct digest *root, const struct secret_key *key)
{
    struct ballot ballot = {.root = *root};

    crypto_sign(&ballot.signature, SCOPE_BALLOT, root, key);
    return ballot;
}

static bool read_step_terms(struct election_terms *ret, const struct change *change)
{
    struct error_line unused;

    return terms_decode(ret, &change->upgrade, &unused) == OK && ret->period > 0;
}

bool ballot_is_needed(const struct change *change)
{
    struct election_terms terms;

    return read_step_terms(&terms, change);
}

bool ballot_is_current(const struct change *change, uint64_t wall_ms)
{
    struct election_terms terms;

    return read_step_terms(&terms, change) && terms.period == terms_period_at(&terms, wall_ms);
}

static authority_t find_leaver(const struct committee *now, const struct committee *next)
{
    for (authority_t i = 0; i < now->count; i++)
        if (i == next->count ||
            memcmp(&now->members[i].key, &next->members[i].key, sizeof(struct public_key)) != 0)
            return i;
    return STEP_NOBODY;
}

/* Makes the only step that the change could be, and compares the bytes. So no field can differ, not even a future one. */
static enum status judge_step(struct scratch *scratch,
                              const struct change *change,
                              const struct network *network,
                              const struct election_terms *terms,
                              struct error_line *error)
{
    const struct committee *now = &network->newest.committee, *next = &change->next;
    const struct member *last = &next->members[next->count - 1];
    struct election_entry newcomer = {.key = last->key, .network_key = last->network_key};
    struct election_step step = {.leaver = find_leaver(now, next)};
    struct writer writer = writer_make(scratch->change, sizeof scratch->change);
    enum status status = motion_check_change(&scratch->next, change, network, error);

    if (status != OK) return status;
    if (next->count + (step.leaver != STEP_NOBODY) > now->count) {
        const struct authority_entry *entry = &scratch->next.entries[next->count - 1];

        if (!entry_set_address(&newcomer, &entry->primary))
            return error_line_set(error, ERR_CONFIG, "%s: primary_address: expected an IP address",
                                  entry->name);
        step.newcomer = &newcomer;
    }
    status = step_encode(&writer, &step, network, terms, error);
    if (status != OK) return status;
    if (writer.len != change->bytes.len || memcmp(writer.data, change->bytes.data, writer.len) != 0)
        return error_line_set(error, ERR_CONFIG,
                              "the step: expected a change of one seat, and of nothing else");
    return OK;
}

enum status ballot_judge(const struct motion *motion,
                         const struct network *network,
                         struct error_line *error)
{
    const struct committee *committee = &network->newest.committee;
    struct election_terms terms, claimed;
    enum status status = motion_check_epoch(&motion->change, network, error);

    if (status == OK) status = terms_newest(&terms, network->lineage, error);
    if (status == OK) status = terms_decode(&claimed, &motion->change.upgrade, error);
    if (status != OK) return status;
    if (claimed.period <= terms.period)
        return error_line_set(error, ERR_STALE,
                              "the step is of period %" PRIu64 ": expected one after %" PRIu64,
                              claimed.period, terms.period);
    terms.period = claimed.period;
    status =
        committee_verify_quorum(committee, SCOPE_BALLOT, &motion->change.root, &motion->signatures);
    if (status != OK)
        return error_line_set(error, status,
                              "the step's ballots: %s: expected valid ones of stake %" PRIu64,
                              status_text(status), committee->quorum);

    struct scratch *scratch = malloc(sizeof *scratch);
    CHECK(scratch != NULL);
    status = judge_step(scratch, &motion->change, network, &terms, error);
    free(scratch);
    return status;
}
