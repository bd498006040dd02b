/* The election as this member sees it, in JSON. Anybody can ask for it, so it does not name the member's L1 node. */
#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "consensus/node/election/state.h"

/* With the names of their signers, so many fit into an answer. */
#define STEPS_MAX 16u

static json_t *amount_json(uint64_t mutez)
{
    return json_sprintf("%" PRIu64, mutez);
}

static json_t *holder_json(const struct public_key *key, uint64_t mutez)
{
    char name[AUTHORITY_NAME_BYTES_MAX], hex[2 * sizeof *key + 1];

    terms_seat_name(name, key);
    hex_encode(hex, key->bytes, sizeof *key);
    return json_pack("{s:s, s:s, s:o}", "name", name, "key", hex, "mutez", amount_json(mutez));
}

static void add_work(json_t *member, const struct election_hearing *hearing, authority_t index)
{
    json_object_set_new(member, "works", json_boolean(authority_set_has(&hearing->working, index)));
    json_object_set_new(member, "silent_seconds",
                        json_integer((json_int_t)(hearing->members[index].silence.ms / 1000)));
    json_object_set_new(member, "lacks",
                        authority_set_has(&hearing->failing, index)
                            ? json_string(lack_name(hearing_lack(hearing, index)))
                            : json_null());
}

static json_t *members_json(const struct elector *elector, const struct committee *committee)
{
    json_t *list = json_array();

    for (authority_t i = 0; i < committee->count; i++) {
        if (!authority_set_has(&elector->now.line.elected, i)) continue;
        json_t *member = holder_json(&committee->members[i].key, elector->now.bonds[i]);
        json_object_set_new(member, "heard",
                            json_boolean(authority_set_has(&elector->hearing.heard, i)));
        json_object_set_new(member, "silent",
                            json_boolean(authority_set_has(&elector->hearing.silent, i)));
        add_work(member, &elector->hearing, i);
        json_array_append_new(list, member);
    }
    return list;
}

static json_t *candidates_json(const struct elector_epoch *now)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < now->line.candidates_count; i++) {
        const struct election_bid *bid = &now->line.candidates[i];
        json_t *candidate = holder_json(&bid->entry.key, bid->mutez);
        char address[ADDRESS_TEXT_BYTES_MAX];
        struct authority_entry member;

        entry_describe(&member, &bid->entry);
        address_format(address, &member.primary);
        json_object_set_new(candidate, "address", json_string(address));
        json_object_set_new(candidate, "answers", json_boolean(now->candidates.answering >> i & 1));
        json_object_set_new(candidate, "asked", json_boolean(now->candidates.asked >> i & 1));
        json_object_set_new(candidate, "lacks_worker_port",
                            json_boolean(now->candidates.lacking_worker >> i & 1));
        json_array_append_new(list, candidate);
    }
    return list;
}

static json_t *ignored_json(const struct elector_epoch *now)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < now->ignored_count; i++) {
        json_t *entry = holder_json(&now->ignored[i].key, now->ignored[i].mutez);

        json_object_set_new(entry, "reason", json_string(now->ignored[i].reason.text));
        json_array_append_new(list, entry);
    }
    return list;
}

static json_t *former_json(const struct leavers *leavers)
{
    json_t *list = json_array();

    for (const struct departure *at = leavers->known; at < leavers->known + leavers->count; at++) {
        char hex[2 * sizeof at->key + 1];

        hex_encode(hex, at->key.bytes, sizeof at->key);
        json_array_append_new(list, json_pack("{s:s, s:I, s:s}", "key", hex, "epoch",
                                              (json_int_t)at->epoch, "cause",
                                              departure_cause_name(at->cause)));
    }
    return list;
}

static json_t *step_json(const struct signed_step *signed_step, const struct committee_file *file)
{
    const struct election_step *step = &signed_step->step;
    char newcomer[AUTHORITY_NAME_BYTES_MAX];
    json_t *signers = json_array();

    for (authority_t i = 0; i < file->committee.count; i++)
        if (authority_set_has(&signed_step->signers, i))
            json_array_append_new(signers, json_string(file->entries[i].name));
    if (step->newcomer != NULL) terms_seat_name(newcomer, &step->newcomer->key);
    return json_pack("{s:s?, s:s?, s:o}", "leaver",
                     step->leaver != STEP_NOBODY ? file->entries[step->leaver].name : NULL,
                     "newcomer", step->newcomer != NULL ? newcomer : NULL, "signers", signers);
}

static void add_line(json_t *report,
                     const struct elector *elector,
                     const struct committee_file *file)
{
    const struct elector_epoch *now = &elector->now;
    json_t *steps = json_array();

    for (uint32_t i = 0; i < u64_min(now->ballots.signed_steps, STEPS_MAX); i++)
        json_array_append_new(steps, step_json(tally_step(now->ballots.tally, i), file));
    json_object_set_new(report, "l1_level", json_integer(now->level));
    json_object_set_new(report, "price_mutez", amount_json(now->line.price_mutez));
    json_object_set_new(report, "members", members_json(elector, &file->committee));
    json_object_set_new(report, "candidates", candidates_json(now));
    json_object_set_new(report, "ignored", ignored_json(now));
    json_object_set_new(report, "steps", steps);
}

/* NULL: there is no election. */
static char *report_text(const struct elector *elector)
{
    const struct committee_file *file = &elector->runtime->network->newest;
    const struct elector_epoch *now = &elector->now;
    const struct election_terms *terms = &now->terms;
    char contract[BASE58_TEXT_MAX];

    if (terms->seats == 0 || epochs_present(elector->epochs) == NULL) return NULL;
    base58_encode(contract, BASE58_CONTRACT, terms->contract);
    json_t *report =
        json_pack("{s:I, s:I, s:I, s:s, s:i, s:b, s:o, s:b, s:b, s:s?}", "epoch",
                  (json_int_t)file->committee.epoch, "period",
                  (json_int_t)terms_period_at(terms, clock_wall_ms()), "period_seconds",
                  (json_int_t)terms->period_s, "contract", contract, "seats", terms->seats,
                  "guarded", terms_are_guarded(terms, file), "minimum_mutez",
                  amount_json(terms->minimum_tez * UINT64_C(1000000)), "paused", now->is_paused,
                  "overdue", elector_status(elector).is_overdue, "problem",
                  now->failure != OK ? now->problem.text : NULL);
    json_object_set_new(report, "former", former_json(&elector->leavers));
    if (now->has_line) add_line(report, elector, file);
    char *text = json_dumps(report, JSON_COMPACT);
    CHECK(text != NULL);
    json_decref(report);
    return text;
}

/* A payment can follow the election's end, so the lapses need no terms. */
void elector_write_report(struct writer *writer, const struct elector *elector, struct bytes body)
{
    const bool wants_lapses =
        body.len == strlen(LAPSES_REQUEST) && memcmp(body.data, LAPSES_REQUEST, body.len) == 0;
    char *text = wants_lapses ? lapses_text(&elector->lapse_file.lapses) : report_text(elector);

    if (text != NULL) writer_copy(writer, text, strlen(text));
    free(text);
}
