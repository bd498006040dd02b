/* A Byzantine member is asked for a checkpoint or for the ordering records below one, by a member that can go
 * on from nothing else. It answers with a checkpoint of its own making, signed by whom it can sign for; with the
 * real one; and with records that are not those the checkpoint names, cut, altered, or not there. */
#include "common/format/crypto.h"
#include "consensus/core/checkpoint.h"
#include "consensus/core/records.h"
#include "consensus/order/ordering_record.h"
#include "tests/sim/junk.h"
#include "tests/sim/world.h"

#define FAKE_RECORDS 100000u /* no run is so long */
#define LIE_US       2500000u

static void send_body(struct world *world, authority_t member, authority_t asker, struct bytes body)
{
    struct packet *packet = packet_new(body.data, body.len);

    network_send(world, member, asker, packet, false);
    packet_unref(packet);
}

/* A well-formed record that nobody ordered, after the one before it. */
static struct bytes encode_fake(round_t round, const struct digest *previous)
{
    static uint8_t memory[4096];
    struct ordering_encoder encoder;
    struct ordering_record head = {.round = round, .previous = *previous, .created_at = round};
    struct vertex_ref vertex = {.round = round, .author = 1};

    ordering_encoder_begin(&encoder, memory, sizeof memory);
    ordering_encoder_vertex(&encoder, &vertex, NULL, 0);
    return ordering_encoder_finish(&encoder, &head, NULL, 0);
}

/* The record of this round of a history of its own, the same each time. */
static struct bytes fake_record(round_t round)
{
    static struct digest digests[FAKE_RECORDS];
    static uint64_t known; /* digests[1..known] */
    const struct digest none = {{0}};

    while (known < round && known + 1 < FAKE_RECORDS) {
        struct bytes record = encode_fake(known + 1, known == 0 ? &none : &digests[known]);

        known++;
        crypto_hash_one(&digests[known], record.data, record.len);
    }
    return encode_fake(round, &digests[(round - 1) % FAKE_RECORDS]);
}

/* Signed by the member alone: under its own name, as often as a quorum needs, or under everybody's. */
static void forge(struct world *world, authority_t member, struct checkpoint_proof *proof)
{
    struct random *random = &world->adversary.random;
    round_t round = CHECKPOINT_INTERVAL * (2 + world->checkers.made_count / CHECKPOINT_INTERVAL);
    struct bytes record = fake_record(round);
    bool alone = random_chance(random, 300000);
    bool repeated = random_chance(random, 500000);

    proof->checkpoint = (struct checkpoint){.epoch = world->committee.epoch, .round = round};
    crypto_hash_one(&proof->checkpoint.record, record.data, record.len);
    checkpoint_digest(&proof->digest, &proof->checkpoint);
    proof->quorum.count = alone ? 1 : world->committee.count;
    for (uint32_t i = 0; i < proof->quorum.count; i++) {
        proof->quorum.signers[i] = repeated || alone ? (uint8_t)member : (uint8_t)i;
        crypto_sign(&proof->quorum.signatures[i], SCOPE_CHECKPOINT, &proof->digest,
                    &world->keys[member]);
    }
}

/* The newest final one that an honest member has; false: there is none. */
static bool find_real(struct world *world, struct checkpoint_proof *ret_proof)
{
    round_t round = 0;
    struct checkpoint_proof proof;

    for (authority_t i = 0; i < world->options.nodes; i++) {
        const struct table *rows = &world->nodes[i].disk.tables[TABLE_CHECKPOINTS];

        for (size_t k = 0; k < rows->count; k++) {
            CHECK(checkpoint_row_read(&proof, table_value(rows, k)) == OK);
            if (proof.quorum.count == 0 || proof.checkpoint.round <= round) continue;
            round = proof.checkpoint.round;
            *ret_proof = proof;
        }
    }
    return round > 0;
}

void junk_range(struct world *world, authority_t member, authority_t asker)
{
    static uint8_t memory[WIRE_ANSWER_BYTES_MAX];
    struct wire_answer answer;

    wire_answer_begin(&answer, memory, &world->committee);
    for (authority_t i = 0; i < world->options.nodes; i++) {
        const struct table *rows = &world->nodes[i].disk.tables[TABLE_CERTIFICATES];

        if (rows->count == 0 || table_is_rotten(rows, rows->count - 1)) continue;
        if (!wire_answer_append(&answer, table_value(rows, rows->count - 1))) return;
        break;
    }
    /* One round and no more would pass for the parents of a header. */
    send_body(world, member, asker, wire_answer_finish(&answer, false));
}

void junk_checkpoint(struct world *world, authority_t member, authority_t asker)
{
    static struct checkpoint_proof proof;
    static uint8_t body[1 + CHECKPOINT_ROW_BYTES_MAX];
    struct writer writer = writer_make(body, sizeof body);

    if (random_chance(&world->adversary.random, 500000) || !find_real(world, &proof))
        forge(world, member, &proof);
    writer_u8(&writer, WIRE_CHECKPOINT);
    checkpoint_row_write(&writer, &proof);
    send_body(world, member, asker, writer_view(&writer));
}

/* The record as some honest member holds it; empty when none does. */
static struct bytes real_record(struct world *world, round_t round)
{
    uint8_t key[CORE_KEY_BYTES_MAX];
    const struct bytes name = {key, key_of_number(key, round)};

    for (authority_t i = 0; i < world->options.nodes; i++) {
        struct bytes value = table_get(&world->nodes[i].disk.tables[TABLE_ORDERING], name);
        if (value.len > 0) return value;
    }
    return (struct bytes){NULL, 0};
}

void junk_record(struct world *world,
                 authority_t member,
                 authority_t asker,
                 const struct packet *question)
{
    static uint8_t body[WIRE_RECORD_BYTES_MAX];
    struct random *random = &world->adversary.random;
    struct reader reader = reader_make(question->data + 1, question->len - 1u);
    round_t round = reader_u64(&reader);
    uint32_t offset = reader_u32(&reader);
    /* In one way for a while: a history of its own is worth nothing but whole. */
    uint64_t what = (world->now_us / LIE_US + member) % 5;
    struct bytes value = {NULL, 0};
    struct bytes made;

    if (!reader_done(&reader) || round == 0) return;
    if (what <= 1) value = fake_record(round);
    if (what >= 3) value = real_record(world, round);
    (void)wire_record_body(&made, body, round, offset, value,
                           what > 1 && random_chance(random, 500000));
    if (what == 4 && made.len > 18) body[18 + random_below(random, made.len - 18)] ^= 1;
    send_body(world, member, asker, made);
}

/* A signature on a checkpoint that nobody made, or a bad one on a real one. */
void junk_checkpoint_signature(struct world *world, authority_t member, authority_t target)
{
    static struct checkpoint_proof proof;
    uint8_t body[128];
    struct writer writer = writer_make(body, sizeof body);
    struct wire_attestation signature = {.authority = member};
    bool real = find_real(world, &proof);

    if (!real || random_chance(&world->adversary.random, 500000)) forge(world, member, &proof);
    signature.index = proof.checkpoint.round + (real ? CHECKPOINT_INTERVAL : 0);
    signature.digest = proof.digest;
    crypto_sign(&signature.signature, SCOPE_CHECKPOINT, &proof.digest, &world->keys[member]);
    wire_write_checkpoint_signature(&writer, &signature);
    send_body(world, member, target, writer_view(&writer));
}
