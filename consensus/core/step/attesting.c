/* Attestations of pre-blocks, and their certificates. Each namespace has its own. */
#include "consensus/core/step/state.h"

/* ---- attestations ---------------------------------------------------------------------------- */

static void certified_now(struct core *core, struct chain *chain)
{
    const struct preblock_proof *proof = &chain->attestor.newest;
    struct writer writer = core_writer(core, QUORUM_BYTES_MAX);
    struct core_action *action;
    struct bytes quorum;

    CHECK(proof->index == chain->attestor.certified);
    quorum_encode(&writer, &proof->quorum);
    quorum = core_written(core, &writer);
    core_persist_number(core, TABLE_PREBLOCK_CERTIFICATES, chain_tagged(chain, proof->index),
                        quorum);
    chain->meta_certified_dirty = true;
    action = core_act(core, CORE_ACTION_CERTIFY);
    action->index = chain_tagged(chain, proof->index);
    action->message = quorum;
    action->digest = proof->digest;
    core_note(core, TRACE_PREBLOCK_CERTIFIED, core->self, 0, proof->index, &proof->digest);
}

static void try_certify_preblock(struct core *core, struct chain *chain, uint64_t index)
{
    struct authority_set bad;

    if (attestor_certify(&chain->attestor, &bad, index)) certified_now(core, chain);
    for (authority_t a = 0; a < core->committee->count; a++) {
        if (!authority_set_has(&bad, a)) continue;
        core_refuse_signature(core, a);
    }
}

static struct bytes attestation_message(struct core *core,
                                        const struct chain *chain,
                                        struct wire_attestation attestation)
{
    struct writer writer = core_writer(core, 128);

    attestation.index = chain_tagged(chain, attestation.index);
    wire_write_attestation(&writer, &attestation);
    return core_written(core, &writer);
}

static void send_attestation(struct core *core,
                             const struct chain *chain,
                             authority_t peer,
                             uint64_t index)
{
    const struct attestation_cell *cell = attestor_own(&chain->attestor, index);

    if (cell == NULL || core->rejoin.active) return;
    const struct wire_attestation attestation = {.index = index,
                                                 .digest = cell->digest,
                                                 .authority = core->self,
                                                 .signature = cell->signature};
    core_send_or_broadcast(core, peer, attestation_message(core, chain, attestation));
}

/* Oldest first, so that each gets its certificate: followers and the rollup take only so many pre-blocks under one. */
void core_send_attestations(struct core *core, const struct chain *chain, authority_t peer)
{
    const uint64_t made = chain->attestor.made;
    const uint64_t first = u64_min(chain->attestor.certified + 1, made);

    for (uint64_t index = u64_max(first, u64_minus(made + 1, UNCERTIFIED_PREBLOCKS_MAX));
         index <= made; index++)
        send_attestation(core, chain, peer, index);
}

/* Signs our own newest pre-block: (index, digest) durable first. */
static void attest(struct core *core,
                   struct chain *chain,
                   uint64_t index,
                   const struct digest *digest)
{
    struct wire_attestation attestation = {
        .index = index, .digest = *digest, .authority = core->self};
    uint8_t *value = core_take(core, sizeof digest->bytes);

    CHECK(index == chain->attestor.made);
    memcpy(value, digest->bytes, sizeof digest->bytes);
    core_persist_number(core, TABLE_ATTESTATIONS, chain_tagged(chain, index),
                        (struct bytes){value, sizeof digest->bytes});
    if (core->options.has_signer) {
        core_ask_for_preblock(core, chain, index);
        return;
    }
    crypto_sign(&attestation.signature, SCOPE_PREBLOCK, digest, &core->options.key);
    (void)attestor_add(&chain->attestor, &attestation, true);
    core_broadcast(core, attestation_message(core, chain, attestation));
}

/* It is sent also when the others' were enough here meanwhile: not everybody may have got those. */
void core_preblock_signed(struct core *core,
                          struct chain *chain,
                          const struct wire_attestation *attestation)
{
    CHECK(attestation->index <= chain->attestor.made);
    core_broadcast(core, attestation_message(core, chain, *attestation));
    if (attestor_add(&chain->attestor, attestation, true) == OK)
        try_certify_preblock(core, chain, attestation->index);
}

/* What a certificate covers, also a kept one of a later index, needs no signature of ours. But in an election, attestations
 * are a member's proof of work, and a faulty peer could prevent them all by always sending the certificate first. */
static bool needs_attestation(const struct core *core, const struct chain *chain)
{
    const struct attestor *attestor = &chain->attestor;

    if (attestor->made > attestor->certified && attestor->ahead.index == 0) return true;
    return core->options.parameters.covered_attestation_us > 0 && chain->made_round > 0 &&
           core->now_us >= chain->covered_at_us &&
           !preblock_is_handover(&attestor->headers[attestor->made % ATTESTOR_RING]);
}

/* Every step tries, because no later pre-block may come to cover one that could not be signed when it was made. */
void core_attest_newest(struct core *core, struct chain *chain)
{
    const struct attestor *attestor = &chain->attestor;
    const uint64_t index = attestor->made;

    if (index <= chain->attested || !needs_attestation(core, chain)) return;
    if (core->rejoin.active || core->halted) return;
    if (preblock_is_handover(&attestor->headers[index % ATTESTOR_RING]) && !core_approves(core))
        return;
    chain->attested = index;
    chain->covered_at_us = core->now_us + core->options.parameters.covered_attestation_us;
    attest(core, chain, index, &attestor->digests[index % ATTESTOR_RING]);
    try_certify_preblock(core, chain, index);
}

void core_settle_preblock(struct core *core, struct chain *chain, const struct preblock_cut *cut)
{
    const struct preblock *header = &cut->header;
    enum status status;

    attestor_note_made(&chain->attestor, header);
    chain->made_round = header->round;
    status = attestor_settle_ahead(&chain->attestor);
    if (status == ERR_CONFLICT) {
        core_alarm(core, "a certificate of another pre-block than ours");
        return;
    }
    if (status == OK) {
        certified_now(core, chain);
        return;
    }
    if (cut->last || header->index % CORE_ATTEST_EVERY == 0) core_attest_newest(core, chain);
}

round_t core_made_round(const struct core *core)
{
    round_t round = 0;

    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++)
        round = u64_max(round, chain->made_round);
    return round;
}

const struct agreement *core_agreement(const struct core *core, authority_t member)
{
    CHECK(member < core->committee->count);
    const struct agreement *newest = &core->chains->attestor.agreements[member];

    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++)
        if (chain->attestor.agreements[member].round > newest->round)
            newest = &chain->attestor.agreements[member];
    return newest;
}

/* ---- attestations and certificates of pre-blocks in ------------------------------------------ */

void core_want_preblock_certificate(struct core *core, const struct chain *chain, authority_t peer)
{
    struct writer writer = core_writer(core, 9);

    wire_write_want_preblock_certificate(&writer, chain_tagged(chain, chain->attestor.certified));
    core_send_or_broadcast(core, peer, core_written(core, &writer));
}

void core_recv_attestation(struct core *core, authority_t peer, struct reader *reader)
{
    struct wire_attestation attestation;
    enum status status;

    wire_read_attestation(&attestation, reader);
    struct chain *chain = core_find_chain(core, tagged_namespace(attestation.index));
    attestation.index = tagged_number(attestation.index);
    if (!reader_done(reader) || attestation.index == 0 || chain == NULL) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (attestation.authority != peer) {
        core_refuse(core, REFUSED_UNSOLICITED, peer);
        return;
    }
    attestor_note_claim(&chain->attestor, peer, attestation.index);
    status = attestor_add(&chain->attestor, &attestation, false);
    if (status == OK) try_certify_preblock(core, chain, attestation.index);
    if (status == ERR_DUPLICATE) core_refuse(core, REFUSED_DUPLICATE, peer);
    if (status == ERR_CONFLICT) core_refuse(core, REFUSED_EQUIVOCATION, peer);
    if (status == ERR_AHEAD) core_want_preblock_certificate(core, chain, peer);
}

/* Our signature on a pre-block that was never made here. After a rejoin that is our own past. */
static void check_own_attestation(struct core *core,
                                  const struct chain *chain,
                                  const struct preblock_proof *proof)
{
    if (core->rejoin.active || core->floor > 0 || proof->index <= chain->attestor.made) return;
    /* It may be from before the start, and no attestation of ours can contradict it. */
    if (!core->check.may_rejoin && core->check.highest > 0 &&
        proof->header.round <= core->check.highest)
        return;
    for (uint32_t i = 0; i < proof->quorum.count; i++) {
        if (proof->quorum.signers[i] != core->self) continue;
        core_note_forgotten(core, proof->header.round,
                            "an attestation signed with our key that we did not give");
    }
}

void core_recv_preblock_certificate(struct core *core, authority_t peer, struct reader *reader)
{
    struct preblock_proof proof;
    enum status status;

    preblock_decode(&proof.header, reader);
    quorum_decode(&proof.quorum, reader);
    struct chain *chain = core_find_chain(core, proof.header.namespace);
    if (!reader_done(reader) || proof.header.index == 0 || chain == NULL ||
        proof.header.epoch != core->committee->epoch) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    proof.index = proof.header.index;
    preblock_digest(&proof.digest, &proof.header);
    if (proof.index <= chain->attestor.certified || proof.index <= chain->attestor.ahead.index) {
        core_refuse(core, REFUSED_STALE, peer);
        return;
    }
    if (committee_verify_quorum(core->committee, SCOPE_PREBLOCK, &proof.digest, &proof.quorum) !=
        OK) {
        core_refuse_signature(core, peer);
        return;
    }
    check_own_attestation(core, chain, &proof);
    status = attestor_take_proof(&chain->attestor, &proof);
    if (status == OK) certified_now(core, chain);
    if (status == ERR_CONFLICT) core_alarm(core, "a certificate of another pre-block than ours");
}
