#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* ---- ordering -------------------------------------------------------------------------------- */

void core_pend(struct core *core, const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;

    pending_push(&core->pending, record->round, record->bytes);
    while (ordering_record_next(&cursor, &vertex)) {
        while (ordering_record_next_batch(&cursor, &batch)) {
            uint32_t entry;

            CHECK(batch_table_name(&core->batches, &entry, &batch, vertex.ref.author,
                                   vertex.ref.round, core->now_us) == OK);
            batch_table_pin(&core->batches, entry);
            core_look_up(core, entry);
        }
    }
}

static void note_decision(struct core *core, const struct commit_decision *decision)
{
    static const enum core_trace_kind kinds[] = {
        [COMMIT_DIRECT] = TRACE_SLOT_DIRECT,
        [COMMIT_FAST] = TRACE_SLOT_FAST,
        [COMMIT_INDIRECT] = TRACE_SLOT_INDIRECT,
        [COMMIT_SKIPPED] = TRACE_SLOT_SKIPPED,
    };

    for (uint32_t i = 0; i < decision->count; i++) {
        const struct commit_slot *slot = &decision->slots[i];

        core_note(core, kinds[slot->how], slot->author, decision->round, 0, NULL);
        core->counts.slots[slot->how]++;
    }
    proposer_note_ordered(&core->proposer, decision->decider > decision->round + 2);
}

/* Orders one round: everything that changes with it is in this step's persists. */
static void order_one(struct core *core, const struct commit_decision *decision)
{
    struct ordering_record record;
    round_t old_gc_round = dag_gc_round(core->dag);
    struct bytes stored;

    note_decision(core, decision);
    orderer_order(core->orderer, &record, core->dag, decision);
    CHECK(record.round == orderer_round(core->orderer));
    core_pend(core, &record);
    stored = pending_get(&core->pending, record.round);
    core_persist_number(core, TABLE_ORDERING, record.round, stored);
    core_persist_meta(core, META_ORDERING, record.round);
    core_note(core, TRACE_ORDERED, record.leader.author, record.round, record.vertices_count,
              &record.leader.digest);
    core_collect(core, old_gc_round);
    core_adopt_passed_by(core);
}

void core_order(struct core *core)
{
    struct commit_decision decision;

    if (!core->dag_dirty || core->halted) return;
    while (orderer_decide(core->orderer, &decision, core->dag)) {
        /* A ring that was freed in this step is written over at the earliest in the next. */
        if (!pending_has_room(&core->pending) || core->pending.has_popped) {
            core->more_work = core->more_work || core->pending.has_popped;
            return;
        }
        if (!core_has_room(core)) {
            core->more_work = true;
            return;
        }
        order_one(core, &decision);
    }
    core->dag_dirty = false;
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

/* Fills in the sizes of the record's batches; false when one is not here. */
static bool record_sizes(struct core *core, const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;
    uint32_t count = 0;

    while (ordering_record_next(&cursor, &vertex)) {
        while (ordering_record_next_batch(&cursor, &batch)) {
            uint32_t number = batch_table_find(&core->batches, &batch.digest);
            const struct batch_entry *entry;

            CHECK(number != BATCH_NONE);
            entry = batch_table_entry(&core->batches, number);
            CHECK(entry->pins > 0);
            if (!batch_entry_is_held(entry)) {
                pending_note_missing(&core->pending, &batch.digest);
                batch_table_urge(&core->batches, number, core->now_us);
                return false;
            }
            core->sizes[count++] =
                (struct batch_size){.bytes = entry->bytes, .transactions = entry->transactions};
        }
    }
    CHECK(count == record->batches_count);
    return true;
}

/* Bytes of the record of one cut. */
static size_t cut_bytes_max(const struct preblock_cut *cut)
{
    return PREBLOCK_HEADER_BYTES + 42 + 10 + (size_t)cut->vertices * PREBLOCK_RECORD_VERTEX_BYTES +
           (size_t)cut->header.batches * PREBLOCK_RECORD_BATCH_BYTES;
}

/* Encodes the record of one cut, and persists it. */
static struct bytes persist_preblock(struct core *core,
                                     const struct ordering_record *ordering,
                                     const struct preblock_cut *cut)
{
    struct writer writer = core_writer(core, cut_bytes_max(cut));
    struct preblock_cut rest = *cut;
    struct ordering_vertex vertex;
    struct bytes record;

    preblock_record_write_begin(&writer, &cut->header, &ordering->leader, cut->vertices);
    while (preblock_cut_pop(&rest, &vertex))
        preblock_record_write_vertex(&writer, &vertex.ref, vertex.batches);
    preblock_record_write_batches_count(&writer, cut->header.batches);
    for (uint32_t i = 0; i < cut->header.batches; i++) {
        const struct batch_size *size = &core->sizes[cut->first_batch + i];
        struct preblock_batch row = {.digest = core->cutter.manifest[i],
                                     .bytes = size->bytes,
                                     .transactions = size->transactions};

        preblock_record_write_batch(&writer, &row);
    }
    record = core_written(core, &writer);
    core_persist_number(core, TABLE_PREBLOCKS, cut->header.index, record);
    return record;
}

/* ---- attestations ---------------------------------------------------------------------------- */

static void certified_now(struct core *core)
{
    const struct preblock_proof *proof = &core->attestor.newest;
    struct writer writer = core_writer(core, QUORUM_BYTES_MAX);
    struct core_action *action;
    struct bytes quorum;

    CHECK(proof->index == core->attestor.certified);
    quorum_encode(&writer, &proof->quorum);
    quorum = core_written(core, &writer);
    core_persist_number(core, TABLE_PREBLOCK_CERTIFICATES, proof->index, quorum);
    core->meta_certified_dirty = true;
    action = core_act(core, CORE_ACTION_CERTIFY);
    action->index = proof->index;
    action->message = quorum;
    action->digest = proof->digest;
    core_note(core, TRACE_PREBLOCK_CERTIFIED, core->self, 0, proof->index, &proof->digest);
}

static void try_certify_preblock(struct core *core, uint64_t index)
{
    struct authority_set bad;

    if (attestor_certify(&core->attestor, &bad, index)) certified_now(core);
    for (authority_t a = 0; a < core->committee->count; a++) {
        if (!authority_set_has(&bad, a)) continue;
        core_refuse_signature(core, a);
    }
}

static void attestation_of_cell(const struct core *core,
                                struct wire_attestation *ret_attestation,
                                const struct attestation_cell *cell)
{
    ret_attestation->index = cell->index;
    ret_attestation->digest = cell->digest;
    ret_attestation->authority = core->self;
    ret_attestation->signature = cell->signature;
}

static void send_attestation(struct core *core, authority_t peer, uint64_t index)
{
    const struct attestation_cell *cell = attestor_own(&core->attestor, index);
    struct wire_attestation attestation;
    struct writer writer;

    if (cell == NULL || core->rejoin.active) return;
    attestation_of_cell(core, &attestation, cell);
    writer = core_writer(core, 128);
    wire_write_attestation(&writer, &attestation);
    core_send_or_broadcast(core, peer, core_written(core, &writer));
}

/* Oldest first, so that each gets its certificate: followers and the rollup take only so many pre-blocks under one. */
void core_send_attestations(struct core *core, authority_t peer)
{
    const uint64_t made = core->attestor.made;
    const uint64_t first = u64_min(core->attestor.certified + 1, made);

    for (uint64_t index = u64_max(first, u64_minus(made + 1, UNCERTIFIED_PREBLOCKS_MAX));
         index <= made; index++)
        send_attestation(core, peer, index);
}

/* Signs our own newest pre-block: (index, digest) durable first. */
static void attest(struct core *core, uint64_t index, const struct digest *digest)
{
    struct wire_attestation attestation = {
        .index = index, .digest = *digest, .authority = core->self};
    uint8_t *value = core_take(core, sizeof digest->bytes);

    CHECK(index == core->attestor.made);
    memcpy(value, digest->bytes, sizeof digest->bytes);
    core_persist_number(core, TABLE_ATTESTATIONS, index,
                        (struct bytes){value, sizeof digest->bytes});
    if (core->options.has_signer) {
        core_ask_for_preblock(core, index);
        return;
    }
    crypto_sign(&attestation.signature, SCOPE_PREBLOCK, digest, &core->options.key);
    (void)attestor_add(&core->attestor, &attestation, true);
    send_attestation(core, core->self, index);
}

/* It is sent also when the others' were enough here meanwhile: not everybody may have got those. */
void core_preblock_signed(struct core *core, const struct wire_attestation *attestation)
{
    struct writer writer = core_writer(core, 128);

    CHECK(attestation->index <= core->attestor.made);
    wire_write_attestation(&writer, attestation);
    core_broadcast(core, core_written(core, &writer));
    if (attestor_add(&core->attestor, attestation, true) == OK)
        try_certify_preblock(core, attestation->index);
}

/* Every step tries, because no later pre-block may come to cover one that could not be signed when it was made. What a
 * kept certificate of a later index covers needs no signature of ours. */
void core_attest_newest(struct core *core)
{
    const struct attestor *attestor = &core->attestor;
    const uint64_t index = attestor->made;

    if (index <= attestor->certified || index <= core->attested) return;
    if (attestor->ahead.index != 0 || core->rejoin.active || core->halted) return;
    if (preblock_is_handover(&attestor->headers[index % ATTESTOR_RING]) && !core_approves(core))
        return;
    core->attested = index;
    attest(core, index, &attestor->digests[index % ATTESTOR_RING]);
    try_certify_preblock(core, index);
}

/* A new own pre-block: settle what peers already proved, else sign it, unless the next one follows at once. */
static void settle_preblock(struct core *core, const struct preblock_cut *cut)
{
    const struct preblock *header = &cut->header;
    enum status status;

    attestor_note_made(&core->attestor, header);
    status = attestor_settle_ahead(&core->attestor);
    if (status == ERR_CONFLICT) {
        core_alarm(core, "a certificate of another pre-block than ours");
        return;
    }
    if (status == OK) {
        certified_now(core);
        return;
    }
    if (cut->last || header->index % CORE_ATTEST_EVERY == 0) core_attest_newest(core);
}

static void make_one(struct core *core,
                     const struct ordering_record *ordering,
                     const struct preblock_cut *cut)
{
    struct preblock *header = core_take(core, sizeof *header);
    struct bytes record = persist_preblock(core, ordering, cut);
    struct core_action *action;
    struct digest digest;

    *header = cut->header;
    preblock_digest(&digest, header);
    core_note(core, TRACE_PREBLOCK, ordering->leader.author, header->round, header->index, &digest);
    action = core_act(core, CORE_ACTION_DELIVER);
    action->index = header->index;
    action->preblock = header;
    action->record = record;
    action->digest = digest;
    settle_preblock(core, cut);
    core->meta_preblock_dirty = true;
}

static void unpin_all(struct core *core, const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct batch_info batch;

    while (ordering_record_next(&cursor, &vertex)) {
        while (ordering_record_next_batch(&cursor, &batch)) {
            uint32_t number = batch_table_find(&core->batches, &batch.digest);

            CHECK(number != BATCH_NONE);
            batch_table_unpin(&core->batches, number);
        }
    }
}

/* Room for all pre-blocks of a record: they are one atomic write. */
static bool has_room_for_record(const struct core *core, const struct ordering_record *record)
{
    size_t batches = record->batches_count;
    size_t cuts = u64_min(u64_max(batches, 1), PREBLOCK_PARTS_MAX * record->vertices_count);
    size_t bytes = batches * PREBLOCK_RECORD_BATCH_BYTES +
                   record->vertices_count * PREBLOCK_RECORD_VERTEX_BYTES +
                   cuts * (1024 + QUORUM_BYTES_MAX);

    if (!core_has_room(core)) return false;
    return action_list_fits(&core->actions, 4 * cuts + ACTION_LIST_RESERVE, 3 * cuts,
                            bytes + ACTION_LIST_RESERVE_BYTES);
}

void core_make_preblocks(struct core *core)
{
    while (core->pending.count > 0 && !core->halted) {
        struct digest missing;
        struct ordering_record record;
        struct preblock_cut cut;

        if (pending_waits(&core->pending, &missing)) {
            uint32_t number = batch_table_find(&core->batches, &missing);

            CHECK(number != BATCH_NONE);
            if (!batch_entry_is_held(batch_table_entry(&core->batches, number))) return;
        }
        CHECK(ordering_record_open(&record, pending_oldest(&core->pending)) == OK);
        if (!record_sizes(core, &record)) return;
        if (!has_room_for_record(core, &record)) {
            CHECK(!action_list_is_empty(&core->actions));
            core->more_work = true;
            return;
        }
        preblock_cutter_begin(&core->cutter, &record, core->sizes);
        while (preblock_cutter_next(&core->cutter, &cut, &core->chain))
            make_one(core, &record, &cut);
        unpin_all(core, &record);
        core_make_checkpoint(core, &record);
        core->cut = pending_pop(&core->pending);
        core->meta_preblock_dirty = true;
        core->dag_dirty = true; /* room for more records */
    }
}

/* ---- attestations and certificates of pre-blocks in ------------------------------------------ */

static void want_preblock_certificate(struct core *core, authority_t peer)
{
    struct writer writer = core_writer(core, 9);

    wire_write_want_preblock_certificate(&writer, core->attestor.certified);
    core_send(core, peer, core_written(core, &writer));
}

void core_recv_attestation(struct core *core, authority_t peer, struct reader *reader)
{
    struct wire_attestation attestation;
    enum status status;

    wire_read_attestation(&attestation, reader);
    if (!reader_done(reader) || attestation.index == 0) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (attestation.authority != peer) {
        core_refuse(core, REFUSED_UNSOLICITED, peer);
        return;
    }
    attestor_note_claim(&core->attestor, peer, attestation.index);
    status = attestor_add(&core->attestor, &attestation, false);
    if (status == OK) try_certify_preblock(core, attestation.index);
    if (status == ERR_DUPLICATE) core_refuse(core, REFUSED_DUPLICATE, peer);
    if (status == ERR_CONFLICT) core_refuse(core, REFUSED_EQUIVOCATION, peer);
    if (status == ERR_AHEAD) want_preblock_certificate(core, peer);
}

/* Our signature on a pre-block that was never made here. After a rejoin that is our own past. */
static void check_own_attestation(struct core *core, const struct preblock_proof *proof)
{
    if (core->rejoin.active || core->floor > 0 || proof->index <= core->attestor.made) return;
    for (uint32_t i = 0; i < proof->quorum.count; i++) {
        if (proof->quorum.signers[i] != core->self) continue;
        core_alarm(core, "an attestation signed with our key that we did not give");
    }
}

void core_recv_preblock_certificate(struct core *core, authority_t peer, struct reader *reader)
{
    struct preblock_proof proof;
    enum status status;

    preblock_decode(&proof.header, reader);
    quorum_decode(&proof.quorum, reader);
    if (!reader_done(reader) || proof.header.index == 0 ||
        proof.header.epoch != core->committee->epoch) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    proof.index = proof.header.index;
    preblock_digest(&proof.digest, &proof.header);
    if (proof.index <= core->attestor.certified || proof.index <= core->attestor.ahead.index) {
        core_refuse(core, REFUSED_STALE, peer);
        return;
    }
    if (committee_verify_quorum(core->committee, SCOPE_PREBLOCK, &proof.digest, &proof.quorum) !=
        OK) {
        core_refuse_signature(core, peer);
        return;
    }
    check_own_attestation(core, &proof);
    status = attestor_take_proof(&core->attestor, &proof);
    if (status == OK) certified_now(core);
    if (status == ERR_CONFLICT) core_alarm(core, "a certificate of another pre-block than ours");
}
