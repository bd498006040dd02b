#include "common/election/step.h"

#include <stdlib.h>

static bool is_same_key(const struct public_key *a, const struct public_key *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static bool has_signing_key(const struct committee *committee, const struct public_key *key)
{
    for (authority_t i = 0; i < committee->count; i++)
        if (is_same_key(&committee->members[i].key, key)) return true;
    return false;
}

static bool is_taken(const struct committee_file *file, const struct public_key *key)
{
    for (authority_t i = 0; i < file->committee.count; i++)
        if (is_same_key(&file->committee.members[i].network_key, key) ||
            (file->entries[i].has_offline_key && is_same_key(&file->entries[i].offline_key, key)))
            return true;
    return has_signing_key(&file->committee, key);
}

/* Only steps count. An appointed member can put any key into its own entry for a while, and must not bar it for ever. */
static bool was_seated(const struct lineage *lineage, const struct public_key *key)
{
    const struct handover *handover;
    struct election_terms terms;
    struct error_line unused;

    for (uint64_t epoch = lineage_newest(lineage)->epoch;
         (handover = lineage_end(lineage, epoch - 1)) != NULL; epoch--) {
        const struct committee *next = &handover->change.next;

        if (is_same_key(&next->members[next->count - 1].key, key) &&
            !has_signing_key(lineage_committee(lineage, epoch - 1), key) &&
            terms_decode(&terms, &handover->change.upgrade, &unused) == OK && terms.period > 0)
            return true;
    }
    return false;
}

enum status step_check_newcomer(const struct election_entry *entry,
                                const struct network *network,
                                const struct election_terms *terms,
                                struct error_line *error)
{
    const struct committee_file *now = &network->newest;
    const enum status status = entry_check(entry, terms, error);
    char name[AUTHORITY_NAME_BYTES_MAX];
    authority_t namesake;

    if (status != OK) return status;
    terms_seat_name(name, &entry->key);
    if (is_taken(now, &entry->key) || is_taken(now, &entry->network_key) ||
        committee_file_named(&namesake, now, name) == OK)
        return error_line_set(error, ERR_CONFIG, "%s: expected keys and a name that no member has",
                              name);
    if (was_seated(network->lineage, &entry->key))
        return error_line_set(error, ERR_CONFIG, "%s: expected a key that was not elected before",
                              name);
    return OK;
}

static enum status remove_leaver(struct committee_file *file,
                                 const struct election_step *step,
                                 struct error_line *error)
{
    const struct authority_set elected = terms_elected(file);
    struct committee *committee = &file->committee;

    CHECK(step->leaver < committee->count);
    if (!authority_set_has(&elected, step->leaver))
        return error_line_set(error, ERR_CONFIG, "the step removes %s: expected an elected member",
                              file->entries[step->leaver].name);
    if (step->newcomer == NULL && committee->count <= STEP_MEMBERS_MIN)
        return error_line_set(error, ERR_CONFIG, "the step leaves %u members: expected at least %u",
                              committee->count - 1, STEP_MEMBERS_MIN);
    committee->count--;
    for (authority_t i = step->leaver; i < committee->count; i++) {
        committee->members[i] = committee->members[i + 1];
        file->entries[i] = file->entries[i + 1];
    }
    return OK;
}

static enum status apply(struct committee_file *file,
                         const struct election_step *step,
                         struct election_terms *terms,
                         struct error_line *error)
{
    const struct election_entry *newcomer = step->newcomer;
    struct committee *committee = &file->committee;
    const enum status status = step->leaver != STEP_NOBODY ? remove_leaver(file, step, error) : OK;

    if (status != OK) return status;
    if (newcomer != NULL) {
        if (committee->count == AUTHORITIES_MAX)
            return error_line_set(error, ERR_CONFIG, "the step adds a member: expected at most %u",
                                  AUTHORITIES_MAX);
        entry_describe(&file->entries[committee->count], newcomer);
        committee->members[committee->count++] =
            (struct member){newcomer->key, newcomer->network_key, terms->stake};
    }
    terms_fit(terms, file);
    committee->epoch++;
    if (committee_finish(committee) != OK)
        return error_line_set(
            error, ERR_CONFIG,
            "after the step: expected stakes below 2^32 in all, and a quorum of at most %u members",
            QUORUM_SIGNERS_MAX);
    return terms_check(terms, file, error);
}

enum status step_encode(struct writer *writer,
                        const struct election_step *step,
                        const struct network *network,
                        const struct election_terms *terms,
                        struct error_line *error)
{
    struct election_terms next_terms = *terms;

    CHECK(terms->period > 0);
    if (step->leaver == STEP_NOBODY && step->newcomer == NULL)
        return error_line_set(error, ERR_CONFIG, "the step changes no seat: expected one");
    enum status status =
        step->newcomer != NULL ? step_check_newcomer(step->newcomer, network, terms, error) : OK;
    if (status != OK) return status;

    struct committee_file *next = malloc(sizeof *next);
    CHECK(next != NULL);
    *next = network->newest;
    status = apply(next, step, &next_terms, error);
    if (status == OK) {
        const struct upgrade upgrade = terms_encode(&next_terms);
        char *text = committee_file_text(next);

        change_encode(writer, &next->committee, &upgrade,
                      (struct bytes){(uint8_t *)text, strlen(text)});
        free(text);
    }
    free(next);
    return status;
}

bool step_is_safe(const struct election_step *step,
                  const struct committee *committee,
                  const struct election_terms *terms,
                  const struct authority_set *reliable)
{
    struct authority_set staying = *reliable;
    stake_t total = committee->total + (step->newcomer != NULL ? terms->stake : 0);

    if (step->leaver != STEP_NOBODY) {
        authority_set_remove(&staying, step->leaver);
        total -= committee->members[step->leaver].stake;
    }
    /* A quorum is more than two thirds. */
    return 3 * committee_stake(committee, &staying) > 2 * total;
}
