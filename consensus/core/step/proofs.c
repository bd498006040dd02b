#include "consensus/core/step/state.h"

/* Whose batch is it? A header may name batches of others, who may be gone. Without a proof that the author named the
 * batch itself, one bad member could make up a high number of an honest one, and its execution would close all that
 * the honest one is owed (executed.h).
 *
 *   voter -> WANT_PROOF, the batch -> who names it -> PROOF: a header of the author, signed; or any certificate:
 *            honest members had a proof before they signed it, or knew the number as executed, and then it will be
 *            for whoever is behind them
 *
 * What proves a batch is stored as long as the batch is owed: whoever voted for it can name it again and show why. Nearly
 * always that is the certificate; the signature of a header that we voted for is checked when none came in time.
 *
 * History stays from the oldest such row on. So a proof of a collected round is filed under the round at which it came:
 * under its own, a bad member could keep all history with ever new proofs of round 1.
 *
 * A header that is only shown as a proof may lie about its other batches. It goes to TABLE_PROOFS, which is recovered
 * last, so that the identity of a batch comes from the header that we checked against its bytes when we voted. */

/* The entry that the header proves at this place of its payload, or BATCH_NONE. */
static uint32_t proven_at(const struct core *core,
                          const struct header *header,
                          uint32_t place,
                          bool certificate)
{
    const struct batch_info *info = &header->payload[place];
    const uint32_t number = batch_table_find(&core->batches, &info->digest);

    if (number == BATCH_NONE) return BATCH_NONE;
    if (!certificate && batch_member(&info->id) != header->author) return BATCH_NONE;
    return batch_id_equal(&batch_table_entry(&core->batches, number)->id, &info->id) ? number
                                                                                     : BATCH_NONE;
}

static void prove(struct core *core,
                  const struct header *header,
                  bool certificate,
                  enum core_table table,
                  const struct vertex_ref *row)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const uint32_t number = proven_at(core, header, i, certificate);

        if (number != BATCH_NONE) batch_table_prove(&core->batches, number, row, table);
    }
}

void core_prove_batches(struct core *core,
                        const struct header *header,
                        const struct digest *digest,
                        bool certificate)
{
    struct vertex_ref row = {.round = header->round, .author = header->author, .digest = *digest};

    prove(core, header, certificate, certificate ? TABLE_CERTIFICATES : TABLE_HEADERS, &row);
}

void core_prove_late(struct core *core,
                     const struct wire_proof *proof,
                     const struct vertex_ref *row)
{
    prove(core, &proof->certificate.header, proof->is_certificate, TABLE_PROOFS, row);
}

bool core_is_proof(const struct core *core, const struct certifier_header *known)
{
    for (uint32_t i = 0; i < known->header->payload_count; i++) {
        const uint32_t number = batch_table_find(&core->batches, &known->header->payload[i].digest);
        const struct batch_entry *entry =
            number == BATCH_NONE ? NULL : batch_table_entry(&core->batches, number);

        if (entry != NULL && entry->proof_table == TABLE_HEADERS &&
            digest_equal(&entry->proof.digest, &known->digest))
            return true;
    }
    return known->header->round <= core->passed_round;
}

static void prove_vote(struct core *core, round_t round, authority_t author)
{
    struct certifier_slot *slot = certifier_slot(&core->certifier, round, author);
    const struct vote_record *record = voter_find(&core->voter, round, author);
    const struct dag_vertex *vertex = dag_get(core->dag, round, author);
    struct certifier_header *known;

    if (slot == NULL || record == NULL) return;
    if (vertex != NULL && !synchronizer_is_implied(&core->synchronizer, round, author)) return;
    known = certifier_find(slot, &record->header);
    if (known != NULL && core_is_signed(core, known))
        core_prove_batches(core, known->header, &known->digest, false);
}

void core_prove_passed_by(struct core *core)
{
    core->passed_round = u64_max(core->passed_round, dag_gc_round(core->dag));
    while (core->passed_round + CORE_PASSED_ROUNDS < core_quorum_round(core)) {
        core->passed_round++;
        for (authority_t a = 0; a < core->committee->count; a++)
            prove_vote(core, core->passed_round, a);
    }
}

void core_want_proofs(struct core *core, authority_t peer, const struct header *header)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        uint32_t number = batch_table_find(&core->batches, &header->payload[i].digest);
        struct writer writer;

        if (number == BATCH_NONE || batch_member(&header->payload[i].id) == header->author)
            continue;
        if (batch_entry_is_proven(batch_table_entry(&core->batches, number))) continue;
        writer = core_writer(core, 33);
        wire_write_want_proof(&writer, &header->payload[i].digest);
        core_send(core, peer, core_written(core, &writer));
        core->proofs_due[peer] = (uint32_t)u64_min(core->proofs_due[peer] + 1, CORE_PROOFS_DUE_MAX);
    }
}

void core_recv_want_proof(struct core *core, authority_t peer, struct reader *reader)
{
    struct vertex_ref *ref = core_take(core, sizeof *ref);
    const struct batch_entry *entry;
    struct core_action *action;
    struct digest digest;
    uint32_t number;

    reader_copy(reader, digest.bytes, sizeof digest.bytes);
    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    number = batch_table_find(&core->batches, &digest);
    if (number == BATCH_NONE) return; /* executed meanwhile: nobody needs a proof any more */
    entry = batch_table_entry(&core->batches, number);
    if (entry->proof.round == 0 || !core_may_read(core, peer, CORE_NAME_US)) return;
    *ref = entry->proof;
    action = core_act(core, CORE_ACTION_SERVE_PROOF);
    action->peer = peer;
    action->table = (enum core_table)entry->proof_table;
    action->refs = ref;
    action->refs_count = 1;
}

static bool is_news(const struct core *core, const struct wire_proof *proof)
{
    const struct header *header = &proof->certificate.header;

    for (uint32_t i = 0; i < header->payload_count; i++) {
        const uint32_t number = proven_at(core, header, i, proof->is_certificate);

        if (number != BATCH_NONE && batch_table_entry(&core->batches, number)->proof.round == 0)
            return true;
    }
    return false;
}

static bool holds(const struct core *core,
                  const struct wire_proof *proof,
                  const struct digest *digest)
{
    const authority_t author = proof->certificate.header.author;

    if (proof->is_certificate)
        return certificate_verify(&proof->certificate, NULL, digest, core->committee) == OK;
    return crypto_verify(SCOPE_HEADER, digest, &core->committee->members[author].key,
                         &proof->signature);
}

static void file_late(struct core *core, const struct wire_proof *proof, struct bytes value)
{
    const struct header *header = &proof->certificate.header;
    struct vertex_ref row = {.round = u64_max(header->round, dag_gc_round(core->dag)),
                             .author = header->author};
    uint8_t *key = core_take(core, CORE_KEY_BYTES_MAX);
    struct writer writer = core_writer(core, value.len);

    crypto_hash_one(&row.digest, value.data, value.len);
    writer_copy(&writer, value.data, value.len);
    core_persist(core, TABLE_PROOFS, (struct bytes){key, key_of_vertex(key, &row)},
                 core_written(core, &writer));
    core_prove_late(core, proof, &row);
}

/* A certificate of a live round takes the usual way, which ends in core_prove_batches. */
static void take(struct core *core,
                 const struct wire_proof *proof,
                 const struct digest *digest,
                 struct bytes value)
{
    const struct header *header = &proof->certificate.header;

    if (proof->is_certificate && header->round > dag_gc_round(core->dag))
        (void)core_accept_certificate(core, &proof->certificate, digest, true);
    else
        file_late(core, proof, value);
    core->candidates_dirty = true;
}

void core_recv_proof(struct core *core, authority_t peer, struct reader *reader)
{
    struct wire_proof *proof = core_take(core, sizeof *proof);
    const struct header *header = &proof->certificate.header;
    struct reader whole = *reader;
    struct digest digest;

    wire_read_proof(proof, reader);
    if (!reader_done(reader) || header_validate(header, core->committee) != OK) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (core->proofs_due[peer] == 0) {
        core_refuse(core, REFUSED_UNSOLICITED, peer);
        return;
    }
    core->proofs_due[peer]--;
    /* Its row would stay until that round is collected. */
    if (!proof->is_certificate && header->round > core_highest_useful(core)) {
        core_refuse(core, REFUSED_AHEAD, peer);
        return;
    }
    if (header->round <= core->options.genesis_round || !is_news(core, proof)) return;
    header_digest(&digest, header);
    if (holds(core, proof, &digest))
        take(core, proof, &digest, reader_view(&whole, whole.left));
    else
        core_refuse_signature(core, peer);
}
