#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* ---- sending our own state again ------------------------------------------------------------- */

/* To the peer, or to all others when `peer` is self. Returns the round that it names. */
static round_t tell_position(struct core *core, authority_t peer)
{
    /* What is collected is not needed, though after a start from a checkpoint it was never here. */
    round_t round = u64_max(core_quorum_round(core), dag_gc_round(core->dag));
    struct wire_position position = {.quorum_round = round,
                                     .anchor_round = orderer_round(core->orderer),
                                     .certified_index = core->chains[0].attestor.certified,
                                     .rejoining = core->rejoin.active};
    struct writer writer = core_writer(core, 32);

    wire_write_position(&writer, &position);
    core_send_or_broadcast(core, peer, core_written(core, &writer));
    return round;
}

/* As a question: whoever is ahead may answer with certificates. */
static void send_position(struct core *core, authority_t peer)
{
    const round_t round = tell_position(core, peer);

    core->synchronizer.asked_max = u64_max(core->synchronizer.asked_max, round);
    synchronizer_note_question(&core->synchronizer, peer);
}

static void send_header(struct core *core,
                        authority_t peer,
                        const struct header *header,
                        const struct signature *signature)
{
    if (header->round <= dag_gc_round(core->dag)) return;
    struct writer writer = core_writer(core, HEADER_ROW_BYTES_MAX + 1);

    wire_write_header(&writer, header, signature);
    core_send_or_broadcast(core, peer, core_written(core, &writer));
}

/* The newest own header of each lane. Any of them may be what its round lacks for a quorum. */
static void send_headers(struct core *core, authority_t peer)
{
    const round_t newest = core->own_header.round;

    for (round_t round = core_lowest_current(core, newest); round < newest; round++) {
        const struct certifier_header *own = core_own_header(core, round);

        if (own != NULL) send_header(core, peer, own->header, &own->signature);
    }
    send_header(core, peer, &core->own_header, &core->own_signature);
}

/* Position, and in each lane the newest header and the votes of the current and the previous round; attestations. */
static void send_state(struct core *core, authority_t peer)
{
    round_t round = core_quorum_round(core);

    send_position(core, peer);
    if (core->rejoin.active) return;
    send_headers(core, peer);
    for (round_t at = core_lowest_current(core, round); at <= round + core_lanes(core); at++)
        core_send_list(core, peer, at);
    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++)
        core_send_attestations(core, chain, peer);
    core_send_checkpoint_signature(core, peer);
}

/* The round went on without our header: others may wait for it, and it may be lost. */
static bool is_passed_by(const struct core *core)
{
    const round_t newest = core->own_header.round;

    if (newest != core->proposer.highest) return false;
    for (round_t round = core_lowest_current(core, newest); round <= newest; round++) {
        if (round > dag_gc_round(core->dag) &&
            (round == newest || core_own_header(core, round) != NULL) &&
            dag_certified(core->dag, round, core->self) == NULL)
            return true;
    }
    return false;
}

/* True while the node waits for others: only then it sends again. */
static bool is_waiting(const struct core *core)
{
    if (core->committee->count == 1) return false;
    if (core_abstains(core)) return true;
    if (core->rejoin.active || !core_may_sign(core, core_quorum_round(core) + 1)) return true;
    for (const struct chain *chain = core->chains; chain < core->chains_end; chain++)
        if (chain->attestor.certified < chain->attestor.made) return true;
    return core->proposer.highest > core_quorum_round(core) || is_passed_by(core);
}

static uint64_t retransmit(struct core *core)
{
    if (!is_waiting(core)) return UINT64_MAX;
    if (core->now_us < core->retry_at_us) return core->retry_at_us;
    send_state(core, core->self);
    if (core->rejoin.active) core_rejoin_query(core, core->self);
    core_ask_about_store(core, core->self);
    core->retry_delay_us = u64_min(2 * core->retry_delay_us, CORE_RETRY_US_MAX);
    core->retry_at_us = core->now_us + core->retry_delay_us;
    return core->retry_at_us;
}

/* The newest attestation has a timer of its own: rounds go on while a pre-block waits for its
 * certificate, and each one would put the other timer off. A peer that has the certificate answers the
 * position with it. A position names only namespace 0. A rejoining member still asks for the certificates
 * of the other namespaces, because in an epoch that has ended it may never get a watermark. */
static uint64_t repeat_attestation(struct core *core, struct chain *chain)
{
    const struct attestor *attestor = &chain->attestor;

    CHECK(attestor->certified <= attestor->made);
    if (core->committee->count == 1) return UINT64_MAX;
    if (core->rejoin.active && chain == &core->chains[0]) return UINT64_MAX;
    if (attestor->certified == attestor->made) return UINT64_MAX;
    if (chain->attest_index != attestor->made) {
        chain->attest_index = attestor->made;
        chain->attest_delay_us = proposer_retry_us(&core->proposer);
        chain->attest_at_us = core->now_us + chain->attest_delay_us;
    }
    if (core->now_us < chain->attest_at_us) return chain->attest_at_us;
    if (chain->head.namespace == 0)
        send_position(core, core->self);
    else
        core_want_preblock_certificate(core, chain, core->self);
    core_send_attestations(core, chain, core->self);
    chain->attest_delay_us = u64_min(2 * chain->attest_delay_us, CORE_RETRY_US_MAX);
    chain->attest_at_us = core->now_us + chain->attest_delay_us;
    return chain->attest_at_us;
}

void core_peer_up(struct core *core, authority_t peer)
{
    CHECK(peer < core->committee->count);
    CHECK(peer != core->self);
    core->synchronizer.peers[peer].up = true;
    core->synchronizer.peers[peer].heard = false;
    proposer_wake(&core->proposer);
    core_ask_about_store(core, peer);
    core_send_fullness(core, peer);
    send_state(core, peer);
    if (core->rejoin.active) core_rejoin_query(core, peer);
}

void core_peer_down(struct core *core, authority_t peer)
{
    CHECK(peer < core->committee->count);
    core->synchronizer.peers[peer].up = false;
    core->fullness.absent_at_us[peer] = core->now_us + FULLNESS_ABSENT_US;
    core->synchronizer.peers[peer].owed = 0;
    core->read_refusals[peer] = 0;
    core->proofs_due[peer] = 0;
    synchronizer_answered(&core->synchronizer, peer, true, core->now_us);
}

/* ---- what peers ask -------------------------------------------------------------------------- */

static void serve_range(struct core *core, authority_t peer, round_t after)
{
    struct core_action *action;

    if (!core_may_read(core, peer, CORE_RANGE_US)) return;
    action = core_act(core, CORE_ACTION_SERVE_RANGE);
    action->peer = peer;
    action->round = after;
}

void core_recv_want_range(struct core *core, authority_t peer, struct reader *reader)
{
    round_t after = reader_u64(reader);

    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    serve_range(core, peer, after);
}

/* Names the vertex fully: the asker may know only round and digest. */
static bool resolve(const struct core *core, struct vertex_ref *ref)
{
    const struct dag_vertex *vertex = dag_find(core->dag, ref->round, &ref->digest);

    if (vertex != NULL) ref->author = vertex->author;
    return ref->author < core->committee->count;
}

void core_recv_want(struct core *core, authority_t peer, struct reader *reader)
{
    uint32_t count = bcs_read_length(reader, WIRE_WANT_REFS_MAX);
    struct vertex_ref *refs = core_take(core, sizeof *refs * WIRE_WANT_REFS_MAX);
    struct core_action *action;
    size_t kept = 0;

    for (uint32_t i = 0; i < count; i++) {
        vertex_decode(&refs[kept], reader);
        if (!reader->failed && resolve(core, &refs[kept])) kept++;
    }
    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (kept == 0 || !core_may_read(core, peer, CORE_NAME_US * u64_min(kept, CORE_SERVE_NAMES)))
        return;
    action = core_act(core, CORE_ACTION_SERVE_CERTIFICATES);
    action->peer = peer;
    action->refs = refs;
    action->refs_count = kept;
}

/* Who asks for one below the window is so far behind that it gets the certificate with a range. */
void core_recv_want_header(struct core *core, authority_t peer, struct reader *reader)
{
    struct certifier_header *known = NULL;
    struct certifier_slot *slot;
    struct vertex_ref ref;
    struct writer writer;

    vertex_decode(&ref, reader);
    if (!reader_done(reader) || ref.author >= core->committee->count) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    slot = certifier_slot(&core->certifier, ref.round, ref.author);
    if (slot != NULL) known = certifier_find(slot, &ref.digest);
    if (known == NULL || !core_is_signed(core, known)) return;
    writer = core_writer(core, HEADER_ROW_BYTES_MAX + 1);
    wire_write_header(&writer, known->header, &known->signature);
    core_send(core, peer, core_written(core, &writer));
}

static void send_preblock_certificate(struct core *core,
                                      const struct chain *chain,
                                      authority_t peer)
{
    const struct preblock_proof *proof = &chain->attestor.newest;
    struct writer writer;

    if (proof->index == 0) return;
    writer = core_writer(core, 1 + PREBLOCK_HEADER_BYTES + QUORUM_BYTES_MAX);
    wire_write_preblock_certificate(&writer, &proof->header, &proof->quorum);
    core_send(core, peer, core_written(core, &writer));
}

void core_recv_want_preblock_certificate(struct core *core, authority_t peer, struct reader *reader)
{
    uint64_t index = reader_u64(reader);
    const struct chain *chain = core_find_chain(core, tagged_namespace(index));

    if (!reader_done(reader) || chain == NULL) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (tagged_number(index) < chain->attestor.certified)
        send_preblock_certificate(core, chain, peer);
}

/* A peer that is far behind asks for ranges by itself, once it knows our round. So only the members that follow it in the
 * committee send certificates: in a large committee, a full answer from everybody would delay what it asks for. */
static void answer_position(struct core *core, authority_t peer, round_t round)
{
    const uint32_t count = core->committee->count;

    if (round + core->synchronizer.ahead_rounds < core_quorum_round(core) &&
        (core->self + count - peer) % count > SYNC_POSITION_ANSWERS)
        (void)tell_position(core, peer);
    else
        serve_range(core, peer, u64_minus(round, 1));
}

void core_recv_position(struct core *core, authority_t peer, struct reader *reader)
{
    struct sync_peer *known = &core->synchronizer.peers[peer];
    struct wire_position position;
    struct chain *chain = &core->chains[0];

    wire_read_position(&position, reader);
    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    known->heard = true;
    core_drop_old_claim(core, peer);
    known->rejoining = position.rejoining;
    if (!position.rejoining || position.quorum_round > 0) {
        synchronizer_note_claim(&core->synchronizer, peer, position.quorum_round);
    }
    attestor_note_claim(&chain->attestor, peer, position.certified_index);
    if (position.quorum_round < core_quorum_round(core))
        answer_position(core, peer, position.quorum_round);
    if (position.certified_index < chain->attestor.certified) {
        send_preblock_certificate(core, chain, peer);
    } else if (position.certified_index >
               u64_max(chain->attestor.certified, chain->attestor.ahead.index)) {
        core_want_preblock_certificate(core, chain, peer);
    }
}

/* ---- chunks ---------------------------------------------------------------------------------- */

static bool is_news(const struct core *core, const struct header *header)
{
    const struct synchronizer *sync = &core->synchronizer;

    if (header->round <= dag_gc_round(core->dag)) return false;
    if (dag_get(core->dag, header->round, header->author) != NULL)
        return synchronizer_is_implied(sync, header->round, header->author);
    return synchronizer_suspended(sync, header->round, header->author) == NULL;
}

/* Of an answer with the parents of one header, which came while another is worked on: its first new certificate. Were it
 * dropped whole, a member that always answers a moment sooner could keep a parent from us for ever. */
static void take_one_beside(struct core *core, authority_t peer, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct certificate certificate;
    struct digest digest;

    (void)reader_u8(&reader);
    for (uint32_t left = bcs_read_length(&reader, core->committee->count); left > 0; left--) {
        certificate_decode(&certificate, &reader);
        if (reader.failed || header_validate(&certificate.header, core->committee) != OK) return;
        if (!is_news(core, &certificate.header)) continue;
        header_digest(&digest, &certificate.header);
        if (certificate_verify(&certificate, NULL, &digest, core->committee) == OK)
            (void)core_accept_certificate(core, &certificate, &digest, true);
        else
            core_refuse_signature(core, peer);
        return;
    }
}

void core_recv_certificates(struct core *core, authority_t peer, struct reader *reader)
{
    struct bytes body = reader_view(reader, reader->left);
    bool ranged = synchronizer_is_asked(&core->synchronizer, peer);
    enum status status;

    if (!synchronizer_take_answer(&core->synchronizer, peer)) {
        core_refuse(core, REFUSED_UNSOLICITED, peer);
        return;
    }
    if (prefetch_take(&core->prefetch, peer, body, core->now_us)) return;
    status = synchronizer_take_chunk(&core->synchronizer, peer, body, ranged);
    if (status == OK) return;
    if (status == ERR_FULL) take_one_beside(core, peer, body);
    core_refuse(core, status == ERR_FULL ? REFUSED_FULL : REFUSED_MALFORMED, peer);
    /* One that could not be taken now is asked for again; a malformed one marks its sender. */
    if (ranged) synchronizer_answered(&core->synchronizer, peer, status == ERR_FULL, core->now_us);
}

/* ---- asking ---------------------------------------------------------------------------------- */

/* Author of a digest of `round`, if some header here has it. */
static authority_t author_of(const struct core *core, round_t round, const struct digest *digest)
{
    for (authority_t a = 0; a < core->committee->count; a++) {
        struct certifier_slot *slot = certifier_slot(&core->certifier, round, a);
        const struct suspended *waiting = synchronizer_suspended(&core->synchronizer, round, a);

        if (slot != NULL && certifier_find(slot, digest) != NULL) return a;
        if (waiting != NULL && digest_equal(&waiting->digest, digest)) return a;
    }
    return CORE_AUTHOR_UNKNOWN;
}

void core_send_want(struct core *core,
                    authority_t peer,
                    const struct vertex_ref *refs,
                    size_t count)
{
    struct writer writer = core_writer(core, 8 + count * WIRE_VERTEX_BYTES);

    wire_write_want(&writer, refs, count);
    core_send(core, peer, core_written(core, &writer));
    synchronizer_note_question(&core->synchronizer, peer);
}

/* Asks `peer` for the parents of `header` that are not here, or not checked. A name with its author costs the peer a read,
 * and us of our budget there; so it is given only for what exists for sure, as the parents of a certified header do. */
static void want_parents(struct core *core,
                         authority_t peer,
                         const struct header *header,
                         bool is_certified)
{
    struct vertex_ref refs[AUTHORITIES_MAX];
    round_t round = dag_parents_round(core->dag, header->round);
    size_t count = 0;

    if (round <= dag_gc_round(core->dag) || peer == core->self) return;
    for (uint32_t i = 0; i < header->parents_count; i++) {
        const struct dag_vertex *parent = dag_find(core->dag, round, &header->parents[i]);
        authority_t author = parent == NULL ? CORE_AUTHOR_UNKNOWN : parent->author;

        if (parent == NULL && is_certified) author = author_of(core, round, &header->parents[i]);
        if (parent != NULL && !synchronizer_is_implied(&core->synchronizer, round, author))
            continue;
        refs[count++] =
            (struct vertex_ref){.round = round, .author = author, .digest = header->parents[i]};
    }
    if (count > 0) core_send_want(core, peer, refs, count);
}

/* A peer that is up, starting at `turn`: a signer when `signers` is given. */
static authority_t next_peer(const struct core *core, uint64_t turn, const struct quorum *signers)
{
    uint32_t count = core->committee->count;
    uint32_t choices = signers == NULL ? count : signers->count;

    for (uint32_t i = 0; i < choices; i++) {
        uint64_t at = (turn + i) % choices;
        authority_t peer = signers == NULL ? (authority_t)at : signers->signers[at];

        if (peer != core->self && core->synchronizer.peers[peer].up) return peer;
    }
    return core->self;
}

/* A bad signature in an answer: its sender did not check it, or made it. Somebody else has good ones for what the
 * answer implied. */
static void refuse_chunk(struct core *core)
{
    struct vertex_ref *refs = core_take(core, sizeof *refs * CORE_SERVE_NAMES);
    authority_t sender = core->synchronizer.chunk.peer;
    uint32_t count = synchronizer_drop_chunk(&core->synchronizer, refs, CORE_SERVE_NAMES);
    authority_t peer;

    core_refuse_signature(core, sender);
    synchronizer_answered(&core->synchronizer, sender, false, core->now_us);
    prefetch_entered(&core->prefetch, false);
    core->synchronizer.want_turn = sender + 1u;
    peer = next_peer(core, core->synchronizer.want_turn, NULL);
    if (count > 0 && peer != core->self) core_send_want(core, peer, refs, count);
}

static void end_chunk(struct core *core)
{
    const struct chunk *chunk = &core->synchronizer.chunk;

    if (chunk->ranged)
        synchronizer_answered(&core->synchronizer, chunk->peer, chunk->added > 0, core->now_us);
    prefetch_entered(&core->prefetch, true);
    if (!chunk->last) core_follow_cut_answer(core);
}

void core_work_chunk(struct core *core)
{
    struct chunk *chunk = &core->synchronizer.chunk;
    struct certificate certificate;
    struct digest digest;
    uint32_t checks = 0;
    bool verified;

    for (uint32_t i = 0; i < SYNC_STEP_CERTIFICATES && chunk->state != CHUNK_EMPTY; i++) {
        bool checking = chunk->state == CHUNK_CHECKING;
        enum status status;

        if (!core_has_room(core) || checks == SYNC_STEP_CHECKS) break;
        status =
            synchronizer_next(&core->synchronizer, core->dag, &certificate, &digest, &verified);
        if (checking) checks++;
        if (checking && status == OK) core_keep_checked(core, &certificate);
        if (status == OK && core_accept_certificate(core, &certificate, &digest, verified)) {
            chunk->added++;
            if (!checking)
                prefetch_note_added(&core->prefetch, certificate.header.round,
                                    certificate.header.author);
        }
        if (status == ERR_SIGNATURE) refuse_chunk(core);
        if (status == ERR_MISSING) end_chunk(core);
    }
    core->more_work = core->more_work || chunk->state != CHUNK_EMPTY;
}

/* The lowest suspended certificate that misses parents which are not suspended themselves. */
static void want_for_suspended(struct core *core)
{
    const struct suspended *lowest = synchronizer_lowest(&core->synchronizer);

    CHECK(lowest != NULL);
    for (authority_t a = 0; a < core->committee->count && core_has_room(core); a++) {
        const struct suspended *waiting =
            synchronizer_suspended(&core->synchronizer, lowest->round, a);

        if (waiting == NULL) continue;
        want_parents(core,
                     next_peer(core, core->synchronizer.want_turn, &waiting->certificate.quorum),
                     &waiting->certificate.header, true);
    }
}

/* The wait before a question that follows `asked` others. */
static uint64_t want_wait_us(uint32_t asked)
{
    return u64_min((uint64_t)SYNC_WANT_US << u64_min(asked, 16), SYNC_WANT_US_MAX);
}

/* Missing parents of certificates, by name, when they did not come by themselves. */
static uint64_t want_missing(struct core *core)
{
    struct synchronizer *sync = &core->synchronizer;

    if (sync->suspended_count == 0) {
        sync->want_round = 0;
        sync->want_at_us = UINT64_MAX;
        return UINT64_MAX;
    }
    const round_t lowest = synchronizer_lowest(sync)->round;
    if (lowest != sync->want_round) { /* the last question was about something else */
        sync->want_round = lowest;
        sync->wants = 0;
        sync->want_at_us = u64_min(sync->want_at_us, core->now_us + want_wait_us(0));
    }
    if (core->now_us < sync->want_at_us) return sync->want_at_us;
    sync->want_turn++;
    want_for_suspended(core);
    sync->want_at_us = core->now_us + want_wait_us(++sync->wants);
    return sync->want_at_us;
}

/* Its author has all that a header rests on; every second time somebody else is asked for the parents. */
static void want_for_candidate(struct core *core,
                               struct core_candidate *candidate,
                               const struct header *header)
{
    authority_t peer = candidate->author;

    if (candidate->verdict == VOTE_WAIT_BATCHES) {
        core_want_adopted(core, header);
        candidate->wants = (uint32_t)u64_max(candidate->wants, 3); /* the answers are large */
    }
    if (candidate->verdict != VOTE_WAIT_PARENTS) {
        core_want_proofs(core, peer, header);
        return;
    }
    if (!core->synchronizer.peers[peer].up || candidate->wants % 2 == 1)
        peer = next_peer(core, header->round + header->author + candidate->wants / 2, NULL);
    want_parents(core, peer, header, false);
}

/* Batches only for the rounds that are being made: older headers hold nobody up, and would be many to ask for. */
static bool is_worth_asking(const struct core *core, const struct core_candidate *candidate)
{
    if (candidate->verdict == VOTE_WAIT_BATCHES) return core_is_current(core, candidate->round);
    return candidate->verdict == VOTE_WAIT_PARENTS || candidate->verdict == VOTE_WAIT_PROOF;
}

/* Each header that waits has a timer of its own: a bad member's may wait for ever, and must put off no other. */
static uint64_t want_for_candidates(struct core *core)
{
    uint64_t deadline = UINT64_MAX;

    for (uint32_t i = 0; i < core->candidates_count; i++) {
        struct core_candidate *candidate = &core->candidates[i];
        const struct certifier_slot *slot =
            certifier_slot(&core->certifier, candidate->round, candidate->author);

        if (slot == NULL || !is_worth_asking(core, candidate)) continue;
        if (candidate->want_at_us <= core->now_us && core_has_room(core)) {
            want_for_candidate(core, candidate, slot->headers[0].header);
            candidate->want_at_us = core->now_us + want_wait_us(++candidate->wants);
        }
        deadline = u64_min(deadline, candidate->want_at_us);
    }
    return deadline;
}

uint64_t core_synchronize(struct core *core)
{
    uint64_t deadline = UINT64_MAX;

    if (!core_has_room(core)) {
        core->more_work = true;
        return UINT64_MAX;
    }
    core_ask_headers(core);
    deadline = u64_min(deadline, core->header_ask_at_us);
    deadline = u64_min(deadline, core_request_rounds(core));
    if (!core->prefetch.active) { /* else slices and ranges bring the missing parents */
        deadline = u64_min(deadline, want_missing(core));
        deadline = u64_min(deadline, want_for_candidates(core));
    }
    deadline = u64_min(deadline, core_restore_turn(core));
    for (struct chain *chain = core->chains; chain < core->chains_end; chain++)
        deadline = u64_min(deadline, repeat_attestation(core, chain));
    return u64_min(deadline, retransmit(core));
}
