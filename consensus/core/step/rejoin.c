#include "common/format/format.h"
#include "consensus/core/step/state.h"

/* Starting without memory (docs/spec/recovery.md). The node signs nothing until peers of stake >= Q, not
 * itself and not rejoining, have each proved their highest round by a certificate. R* is the
 * highest of them; the floor R* + 2 becomes durable before anything above it is signed.
 *
 * Why it is enough: whoever signed at round r had Q parents of r - 1, and any Q other answers
 * include an honest author of one of them. That author proves round r - 2 at least (core_may_answer),
 * so r <= R* + 2. With K lanes each of these steps is K rounds. */

void core_rejoin_start(struct core *core)
{
    uint8_t secret[sizeof core->options.key.bytes + 16];
    struct writer writer = writer_make(secret, sizeof secret);
    struct digest digest;
    struct reader reader;

    CHECK(core->started);
    writer_copy(&writer, core->options.key.bytes, sizeof core->options.key.bytes);
    writer_u64(&writer, core->wall_ms);
    writer_u64(&writer, core->now_us);
    CHECK(!writer.failed);
    crypto_hash_one(&digest, secret, writer.len);
    reader = reader_make(digest.bytes, sizeof digest.bytes);
    core->rejoin.active = true;
    core->rejoin.nonce = u64_max(reader_u64(&reader), WIRE_STORE_CHECK_NONCE + 1);
    core->rejoin.answered = (struct authority_set){{0, 0}};
    core->rejoin.highest = core->options.genesis_round;
    core_persist_meta(core, META_REJOINING, 1);
}

void core_rejoin_query(struct core *core, authority_t peer)
{
    struct writer writer = core_writer(core, 9);

    CHECK(core->rejoin.active);
    wire_write_rejoin_query(&writer, core->rejoin.nonce);
    core_send_or_broadcast(core, peer, core_written(core, &writer));
}

/* The store stays: all that it holds is true. After a signature of this life, which may contradict a forgotten one, we
 * cannot tell an old store from a second process with our key. */
void core_note_forgotten(struct core *core, round_t round, const char *alarm)
{
    if (core->rejoin.active || core->halted) return;
    if (!core->check.may_rejoin) {
        if (round > core_passed_round(core)) core_alarm(core, alarm);
        return;
    }
    core->check.is_open = false;
    core->check.may_rejoin = false;
    core_note(core, TRACE_FORGOTTEN, core->self, round, 0, NULL);
    core_rejoin_start(core);
    accounts_assume_used(&core->accounts, core->self);
    core_rejoin_query(core, core->self);
}

/* An answer must be at most one round below every header that this member has ever proposed. The store has the parents
 * of its headers, except of those that a rejoin or a start from a checkpoint made it forget. These are at or below the
 * signing watermark, or at most one above gc_round.
 *
 * Silence cannot halt the network. A member that may propose in the next round also answers, so if too few answer, too
 * few propose. The asker could not replace one of them, because its watermark would be at or above that round. */
bool core_may_answer(const struct core *core)
{
    const round_t proved = u64_max(core->proof.header.round, core->options.genesis_round);

    return !core->rejoin.active && proved >= core->floor && proved >= dag_gc_round(core->dag);
}

void core_recv_rejoin_query(struct core *core, authority_t peer, struct reader *reader)
{
    uint64_t nonce = reader_u64(reader);
    struct writer writer;

    if (!reader_done(reader)) {
        core_refuse(core, REFUSED_MALFORMED, peer);
        return;
    }
    if (!core_may_answer(core)) return; /* the asker repeats its query */
    proposer_wake(&core->proposer);     /* it signs two rounds from here */
    writer = core_writer(core, CERTIFICATE_BYTES_MAX + 16);
    wire_write_rejoin_answer(&writer, nonce, core->proof.header.round == 0 ? NULL : &core->proof);
    core_send(core, peer, core_written(core, &writer));
}

static void finish(struct core *core)
{
    core->rejoin.active = false;
    core->floor = u64_max(core->floor, core->rejoin.highest + 2 * core_lanes(core));
    CHECK(core->floor >= 2);
    core_persist_meta(core, META_FLOOR, core->floor);
    core_persist_meta(core, META_REJOINING, 0);
    core->candidates_dirty = true;
    core_note(core, TRACE_REJOINED, core->self, core->floor, 0, NULL);
}

/* The proof of an answer: OK with its round, or why it is refused. */
static enum status proof_round(const struct core *core, round_t *ret_round, struct reader *reader)
{
    uint32_t count = bcs_read_length(reader, 1);
    struct certificate certificate;
    struct digest digest;
    enum status status;

    *ret_round = 0;
    if (count == 0) return reader_done(reader) ? OK : ERR_MALFORMED;
    certificate_decode(&certificate, reader);
    if (!reader_done(reader)) return ERR_MALFORMED;
    status = header_validate(&certificate.header, core->committee);
    if (status != OK) return status;
    header_digest(&digest, &certificate.header);
    *ret_round = certificate.header.round;
    return certificate_verify(&certificate, NULL, &digest, core->committee);
}

void core_recv_rejoin_answer(struct core *core, authority_t peer, struct reader *reader)
{
    uint64_t nonce = reader_u64(reader);
    enum status status;
    round_t round;

    if (!core->rejoin.active || nonce != core->rejoin.nonce ||
        authority_set_has(&core->rejoin.answered, peer)) {
        core_refuse(core, REFUSED_UNSOLICITED, peer);
        return;
    }
    status = proof_round(core, &round, reader);
    if (status == ERR_SIGNATURE) core_refuse_signature(core, peer);
    if (status != OK && status != ERR_SIGNATURE) core_refuse(core, REFUSED_MALFORMED, peer);
    if (status != OK) return;
    synchronizer_note_claim(&core->synchronizer, peer, round);
    authority_set_add(&core->rejoin.answered, peer);
    core->rejoin.highest = u64_max(core->rejoin.highest, round);
    if (committee_stake(core->committee, &core->rejoin.answered) >= core->committee->quorum)
        finish(core);
}
