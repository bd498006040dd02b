#include "common/format/format.h"
#include "consensus/core/step/state.h"

static enum core_refusal refusal_of_header(enum status status)
{
    if (status == ERR_UNKNOWN_AUTHORITY) return REFUSED_UNKNOWN_AUTHORITY;
    if (status == ERR_EPOCH) return REFUSED_EPOCH;
    return REFUSED_MALFORMED;
}

void core_add_candidate(struct core *core, const struct header *header)
{
    /* One for each slot of the window at the most: first headers only, see core_take_header. */
    CHECK(core->candidates_count < CERTIFIER_ROUNDS * core->committee->count);
    core->candidates[core->candidates_count++] = (struct core_candidate){
        .round = header->round,
        .author = header->author,
        .verdict = VOTE_WAIT_PARENTS,
        .want_at_us = core->now_us + SYNC_WANT_US,
    };
    core->candidates_dirty = true;
}

/* A candidate whose slot was taken over by a higher round is dropped before the list can overflow.
 */
static void trim_candidates(struct core *core)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < core->candidates_count; i++) {
        const struct core_candidate *candidate = &core->candidates[i];

        if (certifier_slot(&core->certifier, candidate->round, candidate->author) == NULL) continue;
        core->candidates[kept++] = *candidate;
    }
    core->candidates_count = kept;
}

enum status core_take_header(struct core *core,
                             const struct header *header,
                             const struct digest *digest,
                             const struct signature *signature,
                             bool verified)
{
    enum status status =
        certifier_add_header(&core->certifier, header, digest, signature, verified);
    struct certifier_slot *slot;

    if (status != OK) return status;
    slot = certifier_slot(&core->certifier, header->round, header->author);
    CHECK(slot != NULL);
    if (slot->headers_count == 1) {
        (void)dag_note_first_header(core->dag, header, digest);
        core->dag_dirty = true;
        trim_candidates(core);
        if (header->author == core->self)
            core_list_vote(core, header->round);
        else
            core_add_candidate(core, header);
    }
    core_name_batches(core, header, NULL);
    core_try_certify(core, slot, digest);
    return OK;
}

/* Two signed headers of one slot: what proves it, durable, once. */
static void store_evidence(struct core *core,
                           const struct header *second,
                           const struct signature *signature)
{
    struct certifier_slot *slot = certifier_slot(&core->certifier, second->round, second->author);
    struct writer writer;
    uint8_t *key;

    CHECK(slot != NULL);
    CHECK(slot->headers_count > 0);
    if (slot->evidence) return;
    slot->evidence = true;
    if (core->evidence_rows[second->author] == CORE_EVIDENCE_ROWS_MAX) return;
    if (!core_is_signed(core, &slot->headers[0])) return;
    core->evidence_rows[second->author]++;
    key = core_take(core, CORE_KEY_BYTES_MAX);
    writer = core_writer(core, 2 * HEADER_ROW_BYTES_MAX);
    header_row_write(&writer, slot->headers[0].header, &slot->headers[0].signature);
    header_row_write(&writer, second, signature);
    core_persist(core, TABLE_EVIDENCE,
                 (struct bytes){key, key_of_slot(key, second->round, second->author)},
                 core_written(core, &writer));
    core_note(core, TRACE_EQUIVOCATION, second->author, second->round, 0, &slot->headers[0].digest);
}

/* A valid signature of ours on a header we have no record of: somebody else has our key or our
 * past. */
void core_check_own_header(struct core *core,
                           const struct header *header,
                           const struct digest *digest)
{
    if (core->rejoin.active || header->round <= core->floor) return;
    if (core->own_header.round == header->round && digest_equal(&core->own_digest, digest)) return;
    if (core->proposer.highest < header->round) {
        core_note_forgotten(core, header->round,
                            "a header signed with our key that we did not make");
        return;
    }
    const struct certifier_slot *slot = certifier_slot(&core->certifier, header->round, core->self);
    if (slot == NULL || slot->headers_count == 0) return;
    core_note_forgotten(core, header->round, "another header than ours signed with our key");
}

void core_recv_header(struct core *core, authority_t peer, struct reader *reader)
{
    struct header header;
    struct signature signature;
    struct digest digest;
    struct certifier_slot *slot;
    enum status status;

    header_decode(&header, reader);
    reader_copy(reader, signature.bytes, sizeof signature.bytes);
    status = reader_done(reader) ? header_validate(&header, core->committee) : ERR_MALFORMED;
    if (status != OK) {
        core_refuse(core, refusal_of_header(status), peer);
        return;
    }
    if (header.author == peer)
        synchronizer_note_claim(&core->synchronizer, peer,
                                u64_minus(header.round, core_lanes(core)));
    if (header.author == peer) core_note_heard(core, peer, header.round);
    if (!core_round_is_useful(core, peer, header.round)) return;
    header_digest(&digest, &header);
    slot = certifier_slot(&core->certifier, header.round, header.author);
    if (slot != NULL && certifier_find(slot, &digest) != NULL) {
        /* A repeated header gets the same vote again: its sender may have missed it. */
        core_refuse(core, REFUSED_DUPLICATE, peer);
        if (header.author != core->self) core_send_list(core, peer, header.round);
        return;
    }
    if (slot != NULL && slot->headers_count > 0 && slot->evidence &&
        certifier_named_stake(&core->certifier, slot, &digest) < core->committee->validity) {
        core_refuse(core, REFUSED_EQUIVOCATION, peer);
        return;
    }
    /* The link vouches for an author's first header, until something rests on its signature. */
    const bool vouched = header.author == peer && (slot == NULL || slot->headers_count == 0);
    if (!vouched && !crypto_verify(SCOPE_HEADER, &digest,
                                   &core->committee->members[header.author].key, &signature)) {
        core_refuse_signature(core, peer); /* whoever delivered it */
        return;
    }
    if (header.author == core->self) {
        core_check_own_header(core, &header, &digest);
        return;
    }
    status = core_take_header(core, &header, &digest, &signature, !vouched);
    if (slot != NULL && slot->headers_count > 0 &&
        !digest_equal(&slot->headers[0].digest, &digest)) {
        store_evidence(core, &header, &signature);
    }
    if (status != OK) {
        core_refuse(core, status == ERR_CONFLICT ? REFUSED_EQUIVOCATION : REFUSED_STALE, peer);
    }
}
