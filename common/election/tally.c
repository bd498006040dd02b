#include "common/election/tally.h"

#include <inttypes.h>
#include <stdlib.h>

/* Any elected member or none leaves, and any candidate or none joins. Each step takes 6.5 KB. */
#define STEPS_MAX ((TERMS_SEATS_MAX + 1) * (LINE_BIDS_MAX + 1))
_Static_assert(LINE_BIDS_MAX <= 64, "a set of candidates is one word");

/* Steps leave so many of a network's handovers to proposals that members sign by hand. */
#define RESERVED_HANDOVERS 64u

struct election_tally {
    const struct network *network;
    struct committee committee;
    struct election_terms terms; /* with this tally's period */
    struct election_line line;
    bool was_tried[STEP_NOBODY + 1][LINE_NOBODY + 1];
    uint32_t count;
    struct signed_step *steps[STEPS_MAX];
};

enum status tally_open(struct election_tally **ret,
                       const struct network *network,
                       uint64_t period,
                       const struct election_line *line,
                       struct error_line *error)
{
    struct election_terms terms;
    const enum status status = terms_newest(&terms, network->lineage, error);

    if (status != OK) return status;
    if (period <= terms.period)
        return error_line_set(error, ERR_STALE,
                              "period %" PRIu64 ": the last step was of period %" PRIu64, period,
                              terms.period);
    if (network->newest.committee.epoch - network->first.committee.epoch >=
        LINEAGE_HANDOVERS_MAX - RESERVED_HANDOVERS)
        return error_line_set(
            error, ERR_FULL,
            "the network's last %u handovers are reserved for proposals signed by hand",
            RESERVED_HANDOVERS);
    struct election_tally *tally = calloc(1, sizeof *tally);
    CHECK(tally != NULL);
    tally->network = network;
    tally->committee = network->newest.committee;
    tally->terms = terms;
    tally->terms.period = period;
    tally->line = *line;
    *ret = tally;
    return OK;
}

void tally_close(struct election_tally *tally)
{
    while (tally != NULL && tally->count > 0)
        free(tally->steps[--tally->count]);
    free(tally);
}

/* A step that would exceed a limit of committees is left out. */
static void add_step(struct election_tally *tally, const struct election_step *step)
{
    struct writer writer = writer_make(malloc(CHANGE_BYTES_MAX), CHANGE_BYTES_MAX);
    struct error_line unused;
    struct change change;

    CHECK(writer.data != NULL);
    const enum status status = step_encode(&writer, step, tally->network, &tally->terms, &unused);
    struct reader reader = reader_make(writer.data, writer.len);
    change_decode(&change, &reader);
    if (status == OK && reader_done(&reader)) {
        struct signed_step *added = malloc(sizeof *added);

        CHECK(added != NULL);
        CHECK(tally->count < STEPS_MAX);
        *added = (struct signed_step){.step = *step, .root = change.root};
        tally->steps[tally->count++] = added;
    }
    free(writer.data);
}

uint32_t tally_advance(struct election_tally *tally,
                       const struct election_hearing *hearing,
                       uint64_t answering,
                       uint64_t wall_ms)
{
    const uint32_t open = line_open_count(&tally->line, &tally->terms, wall_ms);
    const struct authority_set reliable = hearing_reliable(hearing);
    struct election_step steps[TERMS_SEATS_MAX];

    CHECK(tally->network->newest.committee.epoch == tally->committee.epoch);
    if (terms_period_at(&tally->terms, wall_ms) != tally->terms.period) return tally->count;
    for (uint32_t slot = 0; slot < open; slot++) {
        const uint32_t candidate = tally->line.slots[slot].candidate;

        if (candidate != LINE_NOBODY && (answering >> candidate & 1) == 0) continue;
        const uint32_t count = line_steps(steps, &tally->line, slot, &hearing->silent);
        for (const struct election_step *step = steps; step < steps + count; step++) {
            bool *was_tried = &tally->was_tried[step->leaver][candidate];

            if (*was_tried || !step_is_safe(step, &tally->committee, &tally->terms, &reliable))
                continue;
            *was_tried = true;
            add_step(tally, step);
        }
    }
    return tally->count;
}

const struct signed_step *tally_step(const struct election_tally *tally, uint32_t step)
{
    CHECK(step < tally->count);
    return tally->steps[step];
}

static struct signed_step *find(const struct election_tally *tally, const struct digest *root)
{
    for (uint32_t i = 0; i < tally->count; i++)
        if (digest_equal(&tally->steps[i]->root, root)) return tally->steps[i];
    return NULL;
}

enum status tally_add(struct election_tally *tally, authority_t member, const struct ballot *ballot)
{
    struct signed_step *step = find(tally, &ballot->root);

    CHECK(member < tally->committee.count);
    if (step == NULL) return ERR_NOT_FOUND;
    if (authority_set_has(&step->signers, member)) return ERR_DUPLICATE;
    if (!crypto_verify(SCOPE_BALLOT, &step->root, &tally->committee.members[member].key,
                       &ballot->signature))
        return ERR_SIGNATURE;
    authority_set_add(&step->signers, member);
    step->signatures[member] = ballot->signature;
    return OK;
}

bool tally_motion(struct writer *writer,
                  const struct election_tally *tally,
                  const struct digest *root)
{
    const struct signed_step *step = find(tally, root);
    struct quorum quorum = {.count = 0};
    struct error_line unused;

    CHECK(tally->network->newest.committee.epoch == tally->committee.epoch);
    if (step == NULL ||
        committee_stake(&tally->committee, &step->signers) < tally->committee.quorum)
        return false;
    for (authority_t i = 0; i < tally->committee.count; i++) {
        if (!authority_set_has(&step->signers, i)) continue;
        quorum.signers[quorum.count] = (uint8_t)i;
        quorum.signatures[quorum.count++] = step->signatures[i];
    }
    if (step_encode(writer, &step->step, tally->network, &tally->terms, &unused) != OK)
        return false;
    quorum_encode(writer, &quorum);
    return true;
}
