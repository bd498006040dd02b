#include "common/election/departure.h"

#include <stdlib.h>

#include "common/election/ballot.h"

static const struct {
    const char *name, *text;
} causes[DEPARTURE_CAUSES] = {
    [DEPARTURE_BY_STEP] = {"step", "it was outbid, silent or without an active bond"},
    [DEPARTURE_BOND] = {"bond", "its bond was under notice, slashed or withdrawn"},
    [DEPARTURE_OUTBID] = {"outbid", "it was outbid"},
    [DEPARTURE_SILENT] =
        {"silent", "the members did not hear its node, or saw it do no work, for a whole period"},
    [DEPARTURE_BY_PROPOSAL] = {"proposal", "a quorum removed it by a proposal"},
};

const char *departure_cause_name(enum departure_cause cause)
{
    CHECK(cause < DEPARTURE_CAUSES);
    return causes[cause].name;
}

const char *departure_cause_text(enum departure_cause cause)
{
    CHECK(cause < DEPARTURE_CAUSES);
    return causes[cause].text;
}

static bool has_key(const struct committee *committee, const struct public_key *key)
{
    for (authority_t i = 0; i < committee->count; i++)
        if (memcmp(&committee->members[i].key, key, sizeof *key) == 0) return true;
    return false;
}

enum departure_cause departure_cause_of_change(const struct change *change)
{
    return ballot_is_needed(change) ? DEPARTURE_BY_STEP : DEPARTURE_BY_PROPOSAL;
}

/* Parsing a committee file is slow, so this does it only if a key has left. */
static struct authority_set elected_leavers(const struct network *network, uint64_t epoch)
{
    const struct committee *before = lineage_committee(network->lineage, epoch - 1);
    const struct committee *after = lineage_committee(network->lineage, epoch);
    struct authority_set leavers = {{0}}, elected = {{0}};
    bool is_parsed = false;
    struct error_line unused;

    for (authority_t i = 0; i < before->count; i++) {
        if (has_key(after, &before->members[i].key)) continue;
        if (!is_parsed) {
            struct committee_file *file = malloc(sizeof *file);

            CHECK(file != NULL);
            if (network_file(file, network, epoch - 1, &unused) == OK)
                elected = terms_elected(file);
            free(file);
            is_parsed = true;
        }
        if (authority_set_has(&elected, i)) authority_set_add(&leavers, i);
    }
    return leavers;
}

uint32_t departure_list(struct departure ret[DEPARTURES_MAX], const struct network *network)
{
    const struct handover *end;
    uint32_t count = 0;

    for (uint64_t epoch = lineage_newest(network->lineage)->epoch;
         count < DEPARTURES_MAX && (end = lineage_end(network->lineage, epoch - 1)) != NULL;
         epoch--) {
        const struct committee *before = lineage_committee(network->lineage, epoch - 1);
        const struct authority_set leavers = elected_leavers(network, epoch);

        for (authority_t i = 0; i < before->count && count < DEPARTURES_MAX; i++)
            if (authority_set_has(&leavers, i))
                ret[count++] = (struct departure){before->members[i].key, epoch,
                                                  departure_cause_of_change(&end->change)};
    }
    return count;
}

/* The newcomer goes last. No present member is a candidate, so a step without a newcomer finds no bid. */
static bool outbids(const struct change *step, const struct election_line *line)
{
    const struct public_key *last = &step->next.members[step->next.count - 1].key;

    for (uint32_t i = 0; i < line->candidates_count; i++)
        if (memcmp(&line->candidates[i].entry.key, last, sizeof *last) == 0)
            return line->candidates[i].mutez >= line->price_mutez;
    return false;
}

/* Nodes differ in whom they hear, so silence is the cause only if L1 shows no other. */
bool departure_of_step(struct departure *ret,
                       const struct change *step,
                       const struct committee *committee,
                       const struct election_line *line,
                       const uint64_t bonds[AUTHORITIES_MAX])
{
    for (authority_t i = 0; i < committee->count; i++) {
        if (has_key(&step->next, &committee->members[i].key)) continue;
        *ret = (struct departure){committee->members[i].key, step->next.epoch, DEPARTURE_SILENT};
        if (bonds[i] == 0)
            ret->cause = DEPARTURE_BOND;
        else if (i == line->lowest && outbids(step, line))
            ret->cause = DEPARTURE_OUTBID;
        return true;
    }
    return false;
}
