#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* ---- where each table is read from ----------------------------------------------------------- */

static uint64_t first_ordering(const struct core *core)
{
    uint64_t window = u64_minus(core->stored.ordering_last, SCHEDULE_WINDOW - 1);

    return u64_max(1, u64_min(window, core->cut + 1));
}

static uint64_t first_preblock(const struct chain *chain)
{
    uint64_t first = u64_min(chain->stored_certified, chain->stored_made);

    first = u64_max(first, chain->attestor.certified); /* by a checkpoint */
    first = u64_max(first, u64_minus(chain->stored_made, ATTESTOR_RING - 1));
    return u64_max(1, first);
}

static uint64_t first_index(const struct chain *chain, enum core_table table)
{
    if (table == TABLE_PREBLOCKS) return first_preblock(chain);
    if (table == TABLE_ATTESTATIONS) return chain->attestor.certified + 1;
    return u64_max(1, chain->stored_certified);
}

size_t core_recover_first(const struct core *core, enum core_table table, uint8_t *ret_key)
{
    CHECK(!core->started);
    switch (table) {
    case TABLE_ORDERING:
        return key_of_number(ret_key, first_ordering(core));
    case TABLE_PREBLOCKS:
    case TABLE_PREBLOCK_CERTIFICATES:
    case TABLE_ATTESTATIONS:
        return key_of_number(ret_key, first_index(&core->chains[0], table));
    case TABLE_CERTIFICATES:
        return key_of_slot(ret_key, u64_min(core->owed, dag_gc_round(core->dag) + 1), 0);
    case TABLE_META:
    case TABLE_CHECKPOINTS:
    case TABLE_OWN_HEADERS:
    case TABLE_HEADERS:
    case TABLE_VOTES:
    case TABLE_PROOFS:
        return 0;
    case TABLE_EVIDENCE:
    case CORE_TABLES:
        return SIZE_MAX;
    }
    return SIZE_MAX;
}

/* ---- one record each ------------------------------------------------------------------------- */

static bool key_is(struct bytes key, struct bytes name)
{
    return key.len == name.len && memcmp(key.data, name.data, name.len) == 0;
}

static enum status recover_proposal(struct core *core, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);

    header_decode(&core->proposal, &reader);
    if (!reader_done(&reader) || core->proposal.author != core->self) return ERR_CORRUPT;
    if (header_validate(&core->proposal, core->committee) != OK) return ERR_CORRUPT;
    core->proposer.highest = core->proposal.round;
    return OK;
}

/* False when the row is of no chain. */
static bool recover_chain_meta(struct core *core, struct bytes key, uint64_t number)
{
    uint8_t memory[CORE_KEY_BYTES_MAX];

    for (namespace_t ns = 0; ns <= core->options.last_namespace; ns++) {
        if (key_is(key, meta_key_of(memory, META_PREBLOCK, ns)))
            core->chains[ns].stored_made = u64_max(number, core->options.after[ns].index);
        else if (key_is(key, meta_key_of(memory, META_CERTIFIED, ns)))
            core->chains[ns].stored_certified = number;
        else
            continue;
        return true;
    }
    return false;
}

/* Names that are not ours belong to the driver. */
static enum status recover_meta(struct core *core, struct bytes key, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    uint64_t number = reader_u64(&reader);
    bool is_number = reader_done(&reader);

    if (key_is(key, META_PROPOSAL) && core->options.has_signer)
        return recover_proposal(core, value);
    if (key_is(key, META_QUOTA)) return core_recover_accounts(core, value);
    if (key_is(key, META_ORDERING))
        core->stored.ordering_last = number;
    else if (key_is(key, META_CUT))
        core->cut = number;
    else if (key_is(key, META_OWED))
        core->owed = number;
    else if (key_is(key, META_FLOOR))
        core->floor = number;
    else if (key_is(key, META_REJOINING))
        core->rejoin.active = number != 0;
    else if (!recover_chain_meta(core, key, number))
        return OK;
    return is_number ? OK : ERR_CORRUPT;
}

/* The last checkpoint is signed again: it must be the one that this record leads to. */
static bool is_as_checkpointed(const struct core *core, const struct ordering_record *record)
{
    const struct checkpoint *made = &core->checkpointer.made.checkpoint;
    struct digest digest;

    if (record->round != made->round) return true;
    ordering_record_digest(&digest, record);
    return digest_equal(&digest, &made->record);
}

static enum status recover_ordering(struct core *core, struct bytes value)
{
    struct ordering_record record;
    enum status status = ordering_record_open(&record, value);

    if (status != OK) return ERR_CORRUPT;
    if (record.round > core->stored.ordering_last)
        return OK; /* of a start from a checkpoint that did not end */
    status = orderer_replay(core->orderer, core->dag, value);
    if (status != OK) return status;
    if (!is_as_checkpointed(core, &record)) return ERR_CORRUPT;
    if (record.round <= core->cut) return OK;
    if (!pending_has_room(&core->pending))
        return ERR_CORRUPT; /* more than we would ever let wait */
    core_pend(core, &record);
    return OK;
}

/* The pre-block that a final checkpoint certifies. After a start from that one it is in no other table, though some
 * were made since. */
static void recover_checkpointed_preblock(struct chain *chain, const struct preblock *preblock)
{
    if (preblock->index <= chain->attestor.made || preblock->index > chain->stored_made) return;
    attestor_note_made(&chain->attestor, preblock);
    chain->head = preblock_chain_after(preblock);
    chain->attestor.certified = preblock->index;
}

static enum status recover_checkpoint(struct core *core, struct bytes value)
{
    struct checkpoint_proof proof;

    if (checkpoint_row_read(&proof, value) != OK) return ERR_CORRUPT;
    if (proof.checkpoint.round <= core->checkpointer.made.checkpoint.round) return ERR_CORRUPT;
    if (proof.checkpoint.round > core->cut) return ERR_CORRUPT;
    if (proof.checkpoint.last_namespace != core->options.last_namespace) return ERR_CORRUPT;
    checkpointer_recover(&core->checkpointer, &proof);
    for (namespace_t ns = 0; proof.quorum.count > 0 && ns <= core->options.last_namespace; ns++)
        recover_checkpointed_preblock(&core->chains[ns], &proof.checkpoint.heads[ns]);
    return OK;
}

static bool is_checkpointed(const struct chain *chain, const struct preblock *preblock)
{
    struct digest digest;

    preblock_digest(&digest, preblock);
    return digest_equal(&digest, &chain->head.digest);
}

static enum status recover_preblock(struct chain *chain, struct bytes value)
{
    struct preblock_record record;

    if (preblock_record_open(&record, value) != OK) return ERR_CORRUPT;
    if (record.header.namespace != chain->head.namespace) return ERR_CORRUPT;
    if (record.header.index == chain->attestor.certified && is_checkpointed(chain, &record.header))
        return OK;
    if (record.header.index <= chain->attestor.made) return ERR_CORRUPT;
    attestor_note_made(&chain->attestor, &record.header);
    chain->head = preblock_chain_after(&record.header);
    return OK;
}

static enum status recover_preblock_certificate(struct chain *chain,
                                                uint64_t index,
                                                struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    struct preblock_proof *newest = &chain->attestor.newest;

    quorum_decode(&newest->quorum, &reader);
    if (!reader_done(&reader) || index > chain->attestor.made) return ERR_CORRUPT;
    chain->attestor.certified = u64_max(chain->attestor.certified, index);
    if (chain->attestor.headers[index % ATTESTOR_RING].index != index) return OK;
    newest->index = index;
    newest->header = chain->attestor.headers[index % ATTESTOR_RING];
    newest->digest = chain->attestor.digests[index % ATTESTOR_RING];
    return OK;
}

static enum status recover_attestation(struct core *core,
                                       struct chain *chain,
                                       uint64_t index,
                                       struct bytes value)
{
    struct wire_attestation attestation = {.index = index, .authority = core->self};
    enum status status;

    if (value.len != sizeof attestation.digest.bytes) return ERR_CORRUPT;
    memcpy(attestation.digest.bytes, value.data, value.len);
    if (attestation.index > chain->attestor.made) return ERR_CORRUPT;
    if (attestation.index + ATTESTOR_RING <= chain->attestor.made) return OK;
    if (!digest_equal(&attestation.digest,
                      &chain->attestor.digests[attestation.index % ATTESTOR_RING])) {
        return ERR_CORRUPT;
    }
    if (core->options.has_signer) return OK; /* core_ask_again */
    if (preblock_is_handover(&chain->attestor.headers[attestation.index % ATTESTOR_RING]))
        return OK; /* core_attest_newest */
    chain->attested = attestation.index;
    crypto_sign(&attestation.signature, SCOPE_PREBLOCK, &attestation.digest, &core->options.key);
    status = attestor_add(&chain->attestor, &attestation, true);
    return status == OK || status == ERR_STALE ? OK : ERR_CORRUPT;
}

/* The driver skips the old rows of namespace 0 only. */
static enum status recover_by_index(struct core *core,
                                    enum core_table table,
                                    struct bytes key,
                                    struct bytes value)
{
    uint64_t number;

    if (number_of_key(&number, key) != OK) return ERR_CORRUPT;
    struct chain *chain = core_find_chain(core, tagged_namespace(number));
    const uint64_t index = tagged_number(number);

    if (chain == NULL) return ERR_CORRUPT;
    if (index < first_index(chain, table)) return OK;
    if (table == TABLE_PREBLOCKS) return recover_preblock(chain, value);
    if (table == TABLE_ATTESTATIONS) return recover_attestation(core, chain, index, value);
    return recover_preblock_certificate(chain, index, value);
}

/* A header at or below gc_round, certified or voted for. What of its payload was not executed is owed to its clients: it
 * is looked up, and then named again as if it had just been collected. */
static void name_collected(struct core *core, const struct header *header, bool certificate)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_info *info = &header->payload[i];
        uint32_t number;

        if (!orderer_is_open(core->orderer, &info->id)) continue;
        if (batch_table_name(&core->batches, &number, info, header->author, header->round, 0) != OK)
            return;
        if (certificate) batch_table_entry(&core->batches, number)->certified = header->round;
    }
}

static void recover_collected(struct core *core,
                              const struct header *header,
                              const struct digest *digest,
                              bool certificate)
{
    name_collected(core, header, certificate);
    core_prove_batches(core, header, digest, certificate);
}

static enum status recover_proof(struct core *core, struct bytes key, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    struct wire_proof proof;
    const struct header *header = &proof.certificate.header;
    struct vertex_ref row;

    wire_read_proof(&proof, &reader);
    if (!reader_done(&reader) || header_validate(header, core->committee) != OK) return ERR_CORRUPT;
    if (slot_of_key(&row.round, &row.author, key) != OK) return ERR_CORRUPT;
    if (row.round < header->round || row.author != header->author) return ERR_CORRUPT;
    crypto_hash_one(&row.digest, value.data, value.len);
    name_collected(core, header, proof.is_certificate);
    core_prove_late(core, &proof, &row);
    return OK;
}

static enum status recover_certificate(struct core *core, struct bytes value)
{
    struct certificate certificate;
    struct digest digest;
    enum status status;
    bool verified;

    if (certificate_row_read(&certificate, &verified, value) != OK) return ERR_CORRUPT;
    if (header_validate(&certificate.header, core->committee) != OK) return ERR_CORRUPT;
    header_digest(&digest, &certificate.header);
    /* Implied when the node stopped: checked now, so that it can be a parent. */
    if (!verified && certificate.header.round > dag_gc_round(core->dag)) {
        verified = certificate_verify(&certificate, NULL, &digest, core->committee) == OK;
    }
    status = dag_insert(core->dag, &certificate.header, &digest);
    if (status == ERR_STALE) {
        if (verified) recover_collected(core, &certificate.header, &digest, true);
        return OK;
    }
    if (status != OK) return ERR_CORRUPT;
    synchronizer_set_implied(&core->synchronizer, certificate.header.round,
                             certificate.header.author, !verified);
    if (verified && certificate.header.round > core->proof.header.round) core->proof = certificate;
    return OK;
}

/* A header is stored with the signature that it came with, checked or not. */
static bool proves_something(const struct core *core,
                             const struct header *header,
                             const struct digest *digest,
                             const struct signature *signature)
{
    for (uint32_t i = 0; i < header->payload_count; i++) {
        if (orderer_is_open(core->orderer, &header->payload[i].id))
            return crypto_verify(SCOPE_HEADER, digest,
                                 &core->committee->members[header->author].key, signature);
    }
    return false;
}

static enum status recover_header(struct core *core, struct bytes value, bool own)
{
    struct header header;
    struct signature signature;
    struct digest digest;

    if (header_row_read(&header, &signature, value) != OK) return ERR_CORRUPT;
    if (header_validate(&header, core->committee) != OK) return ERR_CORRUPT;
    if (own != (header.author == core->self)) return ERR_CORRUPT;
    header_digest(&digest, &header);
    if (own && header.round > core->own_header.round) {
        core->own_header = header;
        core->own_signature = signature;
        core->own_digest = digest;
    }
    for (uint32_t i = 0; own && i < header.payload_count; i++) {
        if (batch_member(&header.payload[i].id) == core->self)
            core->own_number = u64_max(core->own_number, header.payload[i].id.number);
    }
    if (header.round <= dag_gc_round(core->dag)) {
        if (!own && proves_something(core, &header, &digest, &signature))
            recover_collected(core, &header, &digest, false);
        return OK;
    }
    /* We checked these identities when we voted. The first name of a missing batch counts, and later ones may lie. */
    if (!own) name_collected(core, &header, false);
    (void)certifier_add_header(&core->certifier, &header, &digest, &signature, own);
    return OK;
}

static enum status recover_vote(struct core *core, struct bytes key, struct bytes value)
{
    struct vertex_ref ref;

    if (slot_of_key(&ref.round, &ref.author, key) != OK) return ERR_CORRUPT;
    if (value.len != sizeof ref.digest.bytes || ref.author >= core->committee->count)
        return ERR_CORRUPT;
    if (ref.round == 0) return ERR_CORRUPT;
    memcpy(ref.digest.bytes, value.data, value.len);
    voter_record(&core->voter, &ref);
    return OK;
}

enum status core_recover(struct core *core,
                         enum core_table table,
                         struct bytes key,
                         struct bytes value)
{
    CHECK(!core->started);
    switch (table) {
    case TABLE_META:
        return recover_meta(core, key, value);
    case TABLE_CHECKPOINTS:
        return recover_checkpoint(core, value);
    case TABLE_ORDERING:
        return recover_ordering(core, value);
    case TABLE_PREBLOCKS:
    case TABLE_PREBLOCK_CERTIFICATES:
    case TABLE_ATTESTATIONS:
        return recover_by_index(core, table, key, value);
    case TABLE_CERTIFICATES:
        return recover_certificate(core, value);
    case TABLE_OWN_HEADERS:
        return recover_header(core, value, true);
    case TABLE_HEADERS:
        return recover_header(core, value, false);
    case TABLE_VOTES:
        return recover_vote(core, key, value);
    case TABLE_PROOFS:
        return recover_proof(core, key, value);
    case TABLE_EVIDENCE:
    case CORE_TABLES:
        return OK;
    }
    return ERR_CORRUPT;
}

/* ---- START ----------------------------------------------------------------------------------- */

static void look_up_missing(struct core *core)
{
    uint32_t number = core->batches.lists[BATCH_LIST_MISSING].first;

    for (; number != BATCH_NONE; number = core->batches.entries[number].next) {
        struct batch_entry *entry = &core->batches.entries[number];

        entry->due_us = core_fetch_at(core, entry->author);
        core_look_up(core, number);
    }
}

/* Payload of everything live is needed or may be: certified and unordered, voted for, our own. */
static void name_recovered(struct core *core)
{
    static const struct quorum nobody;
    size_t slots = (size_t)CERTIFIER_ROUNDS * core->committee->count;

    for (round_t r = dag_gc_round(core->dag) + 1; r <= dag_highest_round(core->dag); r++) {
        for (authority_t a = 0; a < core->committee->count; a++) {
            const struct dag_vertex *vertex = dag_get(core->dag, r, a);
            struct header header;

            if (vertex == NULL || vertex->ordered) continue;
            header.author = a;
            header.round = r;
            header.payload_count = vertex->payload_count;
            for (uint32_t i = 0; i < vertex->payload_count; i++)
                header.payload[i] = vertex->payload[i];
            core_name_batches(core, &header, &nobody);
            if (!synchronizer_is_implied(&core->synchronizer, r, a))
                core_prove_batches(core, &header, &vertex->digest, true);
        }
    }
    for (size_t i = 0; i < slots; i++) {
        struct certifier_slot *slot = &core->certifier.slots[i];
        const struct header *header;

        if (slot->headers_count == 0) continue;
        header = slot->headers[0].header;
        /* Lists are not stored, and others may still wait for ours. */
        if (core_is_current(core, slot->round)) core_list_vote(core, slot->round);
        if (dag_certified(core->dag, slot->round, slot->author) != NULL) {
            slot->certified = true;
            continue;
        }
        if (slot->author == core->self) {
            (void)dag_note_first_header(core->dag, header, &slot->headers[0].digest);
        }
        core_name_batches(core, header, NULL);
        if (slot->author == core->self) continue;
        if (certifier_is_signed(&core->certifier, &slot->headers[0]))
            core_prove_batches(core, header, &slot->headers[0].digest, false);
        core_add_candidate(core, header);
    }
}

void core_start(struct core *core)
{
    CHECK(!core->started);
    core->started = true;
    core->start_round = core_quorum_round(core);
    for (authority_t a = 0; a < core->committee->count; a++)
        if (a != core->self) core->fullness.absent_at_us[a] = core->now_us + FULLNESS_ABSENT_US;
    if (orderer_replay_end(core->orderer) != OK) core_alarm(core, "ordering records do not agree");
    if (orderer_round(core->orderer) != core->stored.ordering_last) {
        core_alarm(core, "the last ordering record is missing");
    }
    core_recover_own_checkpoint(core);
    if (core->cut > core->stored.ordering_last ||
        core->pending.count != core->stored.ordering_last - core->cut) {
        core_alarm(core,
                   "what was cut into pre-blocks and what waits are not the ordering records");
    }
    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++) {
        if (chain->attestor.made != chain->stored_made)
            core_alarm(core, "the last pre-block is missing");
    }
    if (core->own_header.round > core->proposer.highest) {
        core->proposer.highest = core->own_header.round;
    }
    proposer_note_proposed(&core->proposer, core->proposer.highest, true, core->now_us);
    proposer_note_round(&core->proposer, core_quorum_round(core), core->now_us);
    core_restart_retry(core);
    core->dag_dirty = true;
    core->candidates_dirty = true;
    /* Else the same peer would be the first to be asked for a checkpoint at each start. */
    core->restore.turn = (uint32_t)(core->wall_ms % core->committee->count);
    /* A store made by --rejoin says so for ever; once it has its floor, that is over. */
    if ((core->options.rejoin && core->floor == 0) || core->rejoin.active) core_rejoin_start(core);
    if (core->rejoin.active) accounts_assume_used(&core->accounts, core->self);
    core_check_store(core);
    core_ask_again(core);
    name_recovered(core);
    core_prove_passed_by(core);
    look_up_missing(core);
}
