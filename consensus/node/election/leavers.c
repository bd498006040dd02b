#include "consensus/node/election/leavers.h"

#include <inttypes.h>

#include "common/log.h"

void leavers_note_line(struct leavers *leavers,
                       const struct l1_reading *reading,
                       const struct election_line *line)
{
    struct period_record *record = &leavers->periods[reading->period % 2];

    record->is_set = true;
    record->epoch = reading->network->newest.committee.epoch;
    record->period = reading->period;
    record->line = *line;
    memcpy(record->bonds, reading->snapshot.bonds, sizeof record->bonds);
    memcpy(leavers->bond_contract, reading->bonds, sizeof leavers->bond_contract);
}

static void add(struct leavers *leavers, const struct departure *departure)
{
    char name[AUTHORITY_NAME_BYTES_MAX];

    if (leavers->count < DEPARTURES_MAX) leavers->count++;
    memmove(leavers->known + 1, leavers->known, (leavers->count - 1) * sizeof *departure);
    leavers->known[0] = *departure;
    terms_seat_name(name, &departure->key);
    log_info("election: %s has left: %s", name, departure_cause_text(departure->cause));
}

void leavers_note_handover(struct leavers *leavers, const struct lineage *lineage)
{
    for (struct period_record *record = leavers->periods; record < leavers->periods + 2; record++) {
        const struct handover *end = record->is_set ? lineage_end(lineage, record->epoch) : NULL;
        struct election_terms terms;
        struct departure departure;
        struct error_line unused;

        if (end == NULL) continue;
        record->is_set = false;
        if (terms_decode(&terms, &end->change.upgrade, &unused) == OK &&
            terms.period == record->period &&
            departure_of_step(&departure, &end->change, lineage_committee(lineage, record->epoch),
                              &record->line, record->bonds))
            add(leavers, &departure);
    }
}

void leavers_log_own(const struct leavers *leavers, const struct epoch *epoch)
{
    const struct authority_set elected = terms_elected(&epoch->file);
    const struct public_key *key = &epoch->file.committee.members[epoch->seat.self].key;
    const char *contract = leavers->bond_contract[0] != '\0' ? leavers->bond_contract : "BONDS";
    enum departure_cause cause = departure_cause_of_change(&epoch->end->change);
    char hex[2 * sizeof *key + 1];

    if (!authority_set_has(&elected, epoch->seat.self)) return;
    for (uint32_t i = 0; i < leavers->count; i++)
        if (leavers->known[i].epoch == epoch->number + 1) cause = leavers->known[i].cause;
    log_warn("election: this member lost its seat in epoch %" PRIu64 ": %s%s", epoch->number + 1,
             departure_cause_text(cause),
             cause == DEPARTURE_BY_STEP ? "; dsn election status says which" : "");
    hex_encode(hex, key->bytes, sizeof *key);
    log_warn("election: its tez stay locked until the owner gives notice%s: dsn bond notice "
             "--contract %s --source OWNER %s",
             cause == DEPARTURE_OUTBID ? "" : ", unless it has done so", contract, hex);
    log_warn("election: after the notice period, dsn bond withdraw with the same arguments returns "
             "them, unless the bond was slashed; to stand again, join with a new key");
}
