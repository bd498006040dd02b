#include "common/format/format.h"
#include "consensus/core/step/state.h"

static void persist_header(struct core *core,
                           const struct vertex_ref *ref,
                           const struct header *header,
                           const struct signature *signature)
{
    uint8_t *key = core_take(core, CORE_KEY_BYTES_MAX);
    struct writer writer = core_writer(core, HEADER_ROW_BYTES_MAX);

    header_row_write(&writer, header, signature);
    core_persist(core, TABLE_HEADERS, (struct bytes){key, key_of_vertex(key, ref)},
                 core_written(core, &writer));
}

/* Header and record become durable, then the vote leaves. */
static void give_vote(struct core *core, struct certifier_slot *slot)
{
    struct certifier_header *known = &slot->headers[0];
    struct vertex_ref ref = {.round = slot->round, .author = slot->author, .digest = known->digest};
    uint8_t *key = core_take(core, CORE_KEY_BYTES_MAX);
    uint8_t *value = core_take(core, sizeof known->digest.bytes);

    CHECK(core_may_sign(core, slot->round));
    CHECK(slot->author != core->self);
    if (core_is_proof(core, known) && !core_is_signed(core, known)) return;
    core->check.may_rejoin = false;
    voter_record(&core->voter, &ref);
    core_count_payload(core, known->header);
    persist_header(core, &ref, known->header, &known->signature);
    if (known->state == SIGNATURE_VALID)
        core_prove_batches(core, known->header, &known->digest, false);
    memcpy(value, known->digest.bytes, sizeof known->digest.bytes);
    core_persist(core, TABLE_VOTES, (struct bytes){key, key_of_slot(key, ref.round, ref.author)},
                 (struct bytes){value, sizeof known->digest.bytes});
    core_note(core, TRACE_VOTED, ref.author, ref.round, 0, &ref.digest);
    core_list_vote(core, slot->round);
}

static enum core_refusal refusal_of_verdict(enum vote_verdict verdict)
{
    switch (verdict) {
    case VOTE_NEVER_STALE:
        return REFUSED_STALE;
    case VOTE_NEVER_OTHER:
        return REFUSED_EQUIVOCATION;
    case VOTE_NEVER_TIME:
        return REFUSED_TIMESTAMP;
    case VOTE_NEVER_SIZE:
    case VOTE_NEVER_BATCHES:
        return REFUSED_MALFORMED;
    case VOTE_NEVER_PARENTS:
    case VOTE_GIVE:
    case VOTE_REPEAT:
    case VOTE_WAIT_PARENTS:
    case VOTE_WAIT_BATCHES:
    case VOTE_WAIT_PROOF:
    case VOTE_WAIT_CLOCK:
    case VOTE_WAIT_QUOTA:
        return REFUSED_PARENTS;
    }
    return REFUSED_PARENTS;
}

/* A batch that made room for others while the header waited is asked for again. */
static void name_forgotten(struct core *core, const struct header *header)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        if (batch_table_find(&core->batches, &header->payload[i].digest) != BATCH_NONE) continue;
        if (!orderer_is_open(core->orderer, &header->payload[i].id)) continue;
        core_name_batches(core, header, NULL);
        return;
    }
}

/* Nobody is at fault for sure: the author's clock may be ahead, or ours behind. */
static void note_clock(struct core *core, const struct header *header)
{
    core->counts.clock_waits++;
    core->counts.clock_ahead_ms = header->created_at - core->wall_ms;
    core->counts.clock_author = header->author;
}

/* Members of stake V have headers of the round that are as late: one of them is honest, so it is our clock that is
 * behind. */
static bool others_are_there(const struct core *core, const struct header *header)
{
    struct authority_set late = {{0}};

    for (authority_t a = 0; a < core->committee->count; a++) {
        const struct certifier_slot *slot = certifier_slot(&core->certifier, header->round, a);

        if (slot != NULL && slot->headers_count > 0 &&
            slot->headers[0].header->created_at + core->options.parameters.clock_tolerance_ms >=
                header->created_at)
            authority_set_add(&late, a);
    }
    return committee_stake(core->committee, &late) >= core->committee->validity;
}

/* Judges one candidate; true when it is decided and leaves the list. */
static bool judge_candidate(struct core *core, struct core_candidate *candidate)
{
    struct certifier_slot *slot =
        certifier_slot(&core->certifier, candidate->round, candidate->author);
    struct vote_context context = {.dag = core->dag,
                                   .batches = &core->batches,
                                   .orderer = core->orderer,
                                   .implied = core->synchronizer.implied,
                                   .floor = u64_max(core->floor, core_passed_round(core)),
                                   .header_bytes = core->options.parameters.header_bytes,
                                   .wall_ms = core->wall_ms,
                                   .tolerance_ms = core->options.parameters.clock_tolerance_ms};
    enum vote_verdict verdict;

    if (slot == NULL || slot->headers_count == 0) return true;
    if (core->rejoin.active || core_abstains(core) || core->halted) return false;
    verdict =
        voter_judge(&core->voter, &context, slot->headers[0].header, &slot->headers[0].digest);
    if (verdict == VOTE_WAIT_CLOCK && candidate->verdict != VOTE_WAIT_CLOCK)
        note_clock(core, slot->headers[0].header);
    if (verdict == VOTE_WAIT_CLOCK && others_are_there(core, slot->headers[0].header)) {
        context.wall_ms = slot->headers[0].header->created_at;
        verdict =
            voter_judge(&core->voter, &context, slot->headers[0].header, &slot->headers[0].digest);
    }
    if (verdict == VOTE_GIVE && !core_fits_quotas(core, slot->headers[0].header)) {
        verdict = VOTE_WAIT_QUOTA;
        core->counts.quota_waits += candidate->verdict != VOTE_WAIT_QUOTA;
    }
    if (verdict == VOTE_WAIT_PROOF && candidate->verdict == VOTE_WAIT_BATCHES) {
        candidate->wants = 0; /* the long wait was for large answers */
        candidate->want_at_us = u64_min(candidate->want_at_us, core->now_us + SYNC_WANT_US);
    }
    candidate->verdict = (uint8_t)verdict;
    switch (verdict) {
    case VOTE_GIVE:
        give_vote(core, slot);
        return true;
    case VOTE_REPEAT:
        core_list_vote(core, slot->round);
        return true;
    case VOTE_WAIT_BATCHES:
        name_forgotten(core, slot->headers[0].header);
        return false;
    case VOTE_WAIT_PARENTS:
    case VOTE_WAIT_PROOF:
    case VOTE_WAIT_CLOCK:
    case VOTE_WAIT_QUOTA:
        return false;
    case VOTE_NEVER_STALE:
    case VOTE_NEVER_OTHER:
    case VOTE_NEVER_PARENTS:
    case VOTE_NEVER_TIME:
    case VOTE_NEVER_SIZE:
    case VOTE_NEVER_BATCHES:
        core_refuse(core, refusal_of_verdict(verdict), slot->author);
        return true;
    }
    return true;
}

void core_vote_candidates(struct core *core)
{
    uint32_t kept = 0;
    uint32_t count = core->candidates_count;

    core->candidates_dirty = false;
    for (uint32_t i = 0; i < count; i++) {
        struct core_candidate candidate = core->candidates[i];

        if (!core_has_room(core)) {
            core->candidates_dirty = true;
            core->more_work = true;
        } else if (judge_candidate(core, &candidate)) {
            continue;
        }
        core->candidates[kept++] = candidate;
    }
    CHECK(core->candidates_count == count);
    core->candidates_count = kept;
}
