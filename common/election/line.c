#include "common/election/line.h"

#include <stdlib.h>

#define MUTEZ_PER_TEZ UINT64_C(1000000)

static int compare_bids(const void *one, const void *other)
{
    const struct election_bid *a = one, *b = other;

    if (a->mutez != b->mutez) return a->mutez > b->mutez ? -1 : 1;
    return memcmp(&a->entry.key, &b->entry.key, sizeof a->entry.key);
}

enum status line_check_bid(const struct election_bid *bid,
                           const struct network *network,
                           const struct election_terms *terms,
                           struct error_line *error)
{
    if (bid->mutez == 0)
        return error_line_set(error, ERR_CONFIG, "its bond is under notice, slashed or withdrawn");
    if (bid->mutez < terms->minimum_tez * MUTEZ_PER_TEZ)
        return error_line_set(error, ERR_CONFIG, "its bond is below the minimum of %u tez",
                              terms->minimum_tez);
    if (step_check_newcomer(&bid->entry, network, terms, error) != OK) return ERR_CONFIG;
    if (entry_is_signed(&bid->entry, terms)) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "expected its network key's signature for this contract and key");
}

static void rank_candidates(struct election_line *line,
                            const struct network *network,
                            const struct election_terms *terms,
                            const struct election_snapshot *snapshot)
{
    struct error_line unused;

    for (const struct election_bid *bid = snapshot->bids; bid < snapshot->bids + snapshot->count;
         bid++)
        if (line_check_bid(bid, network, terms, &unused) == OK)
            line->candidates[line->candidates_count++] = *bid;
    qsort(line->candidates, line->candidates_count, sizeof line->candidates[0], compare_bids);
}

/* A bid must exceed the lowest bond by a tenth, so that one more mutez does not cost a member its seat. */
static void set_price(struct election_line *line,
                      const struct election_terms *terms,
                      const uint64_t *bonds)
{
    authority_t lowest = STEP_NOBODY;
    uint32_t seated = 0;

    for (authority_t i = 0; i < AUTHORITIES_MAX; i++) {
        if (!authority_set_has(&line->elected, i)) continue;
        if (seated++ == 0 || bonds[i] <= bonds[lowest]) lowest = i;
    }
    line->lowest = seated < terms->seats ? STEP_NOBODY : lowest;
    const uint64_t mutez = line->lowest == STEP_NOBODY ? 0 : u64_min(bonds[lowest], INT64_MAX);
    line->price_mutez = u64_max(mutez + (mutez + 9) / 10, terms->minimum_tez * MUTEZ_PER_TEZ);
}

static void add_slot(struct election_line *line, struct election_slot slot)
{
    CHECK(line->count < LINE_SLOTS_MAX);
    line->slots[line->count++] = slot;
}

static void add_candidates(struct election_line *line, enum line_cause cause, authority_t member)
{
    for (uint32_t i = 0; i < line->candidates_count; i++)
        add_slot(line, (struct election_slot){cause, member, i});
}

static void add_members(struct election_line *line, enum line_cause cause, const uint64_t *bonds)
{
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
        if (authority_set_has(&line->elected, i) && (bonds[i] == 0) == (cause == LINE_DEPARTED))
            add_slot(line, (struct election_slot){cause, i, LINE_NOBODY});
}

static authority_t first_departed(const struct election_line *line, const uint64_t *bonds)
{
    for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
        if (authority_set_has(&line->elected, i) && bonds[i] == 0) return i;
    return STEP_NOBODY;
}

enum status line_make(struct election_line *ret,
                      const struct network *network,
                      const struct election_terms *terms,
                      const struct election_snapshot *snapshot,
                      struct error_line *error)
{
    const enum status status = terms_check(terms, &network->newest, error);

    CHECK(snapshot->count <= LINE_BIDS_MAX);
    if (status != OK) return status;
    if (terms->seats == 0)
        return error_line_set(error, ERR_NOT_FOUND, "this network has ended its election");
    *ret = (struct election_line){.elected = terms_elected(&network->newest),
                                  .may_shrink = network->newest.committee.count > STEP_MEMBERS_MIN};
    rank_candidates(ret, network, terms, snapshot);
    set_price(ret, terms, snapshot->bonds);

    const authority_t departed = first_departed(ret, snapshot->bonds);
    if (departed != STEP_NOBODY) add_candidates(ret, LINE_DEPARTED, departed);
    add_members(ret, LINE_DEPARTED, snapshot->bonds);
    add_candidates(ret, LINE_SILENT, STEP_NOBODY);
    add_members(ret, LINE_SILENT, snapshot->bonds);
    add_candidates(ret, LINE_BID, STEP_NOBODY);
    return OK;
}

uint32_t line_open_count(const struct election_line *line,
                         const struct election_terms *terms,
                         uint64_t wall_ms)
{
    const uint64_t period_ms = terms_period_ms(terms);

    return (uint32_t)u64_min(line->count, wall_ms % period_ms * LINE_PERIOD_PARTS / period_ms);
}

uint32_t line_steps(struct election_step ret[TERMS_SEATS_MAX],
                    const struct election_line *line,
                    uint32_t slot,
                    const struct authority_set *silent)
{
    CHECK(slot < line->count);
    const struct election_slot *at = &line->slots[slot];
    const struct election_bid *bid =
        at->candidate != LINE_NOBODY ? &line->candidates[at->candidate] : NULL;
    const struct election_entry *newcomer = bid != NULL ? &bid->entry : NULL;
    uint32_t count = 0;

    if (bid == NULL && !line->may_shrink) return 0;
    switch (at->cause) {
    case LINE_DEPARTED:
        ret[count++] = (struct election_step){at->member, newcomer};
        break;
    case LINE_SILENT:
        for (authority_t i = 0; i < AUTHORITIES_MAX; i++)
            if (authority_set_has(&line->elected, i) && authority_set_has(silent, i) &&
                (bid != NULL || i == at->member))
                ret[count++] = (struct election_step){i, newcomer};
        break;
    case LINE_BID:
        CHECK(bid != NULL);
        if (bid->mutez >= line->price_mutez)
            ret[count++] = (struct election_step){line->lowest, newcomer};
        break;
    }
    return count;
}
