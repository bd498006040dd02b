/* What costs its receiver more than its sender, many times at once. check_work.c counts what comes of it. */
#include "common/format/bcs.h"
#include "common/format/codec.h"
#include "common/format/crypto.h"
#include "consensus/core/wire.h"
#include "tests/sim/junk.h"
#include "tests/sim/world.h"

#define FRAMES_MAX   100u
#define CERTIFICATES 100u

/* Everybody's signatures, all made by the member. */
static void write_forged_quorum(struct writer *writer,
                                const struct world *world,
                                authority_t member,
                                enum crypto_scope scope,
                                const struct digest *digest)
{
    struct quorum quorum = {.count = world->committee.count};

    for (uint32_t i = 0; i < quorum.count; i++) {
        quorum.signers[i] = (uint8_t)i;
        crypto_sign(&quorum.signatures[i], scope, digest, &world->keys[member]);
    }
    quorum_encode(writer, &quorum);
}

static void write_certificates(struct writer *writer, struct world *world, authority_t member)
{
    static struct header header;
    const struct vote_paths none = {.depth = vote_tree_depth(&world->committee)};

    header = (struct header){
        .author = member, .round = world->registry.top_round + 1, .epoch = world->committee.epoch};
    writer_u8(writer, WIRE_CERTIFICATES);
    writer_u8(writer, 1);
    bcs_write_length(writer, CERTIFICATES);
    for (uint32_t i = 0; i < CERTIFICATES; i++) {
        struct digest digest;

        header.created_at = WORLD_WALL_MS + i;
        header_digest(&digest, &header);
        header_encode(writer, &header);
        write_forged_quorum(writer, world, member, SCOPE_HEADER, &digest);
        vote_paths_encode(writer, &none, world->committee.count);
    }
}

static void write_preblock_certificate(struct writer *writer,
                                       struct world *world,
                                       authority_t member)
{
    struct preblock preblock = {.epoch = world->committee.epoch,
                                .index = world->checkers.chains[0].last.index + 1000};
    struct digest digest;

    preblock_digest(&digest, &preblock);
    writer_u8(writer, WIRE_PREBLOCK_CERTIFICATE);
    preblock_encode(writer, &preblock);
    write_forged_quorum(writer, world, member, SCOPE_PREBLOCK, &digest);
}

/* Vertices that there are: each is a row to look up, and to send. */
static void write_want(struct writer *writer, const struct world *world)
{
    static struct vertex_ref refs[WIRE_WANT_REFS_MAX];
    const uint32_t count = world->committee.count;

    for (uint32_t i = 0; i < WIRE_WANT_REFS_MAX; i++)
        refs[i] = (struct vertex_ref){.round = u64_minus(world->registry.top_round, i / count),
                                      .author = (authority_t)(i % count)};
    wire_write_want(writer, refs, WIRE_WANT_REFS_MAX);
}

void junk_flood(struct world *world, authority_t member)
{
    static uint8_t body[WIRE_ANSWER_BYTES_MAX];
    struct writer writer = writer_make(body, sizeof body);
    struct random *random = &world->adversary.random;
    authority_t target = (authority_t)random_below(random, world->options.nodes);
    struct vertex_ref ref = {.round = world->registry.top_round, .author = target};

    if (target == member) return;
    switch (random_below(random, 6)) {
    case 0:
        write_certificates(&writer, world, member);
        break;
    case 1:
        write_preblock_certificate(&writer, world, member);
        break;
    case 2:
        write_want(&writer, world);
        break;
    case 3:
        wire_write_want_range(&writer, 0);
        break;
    case 4:
        wire_write_want_header(&writer, &ref);
        break;
    default:
        wire_write_want_records(&writer, world->checkers.ordered_count, 0);
        break;
    }
    CHECK(!writer.failed);
    struct packet *packet = packet_new(body, writer.len);
    for (uint64_t i = random_between(random, 1, FRAMES_MAX); i > 0; i--)
        network_send(world, member, target, packet, false);
    packet_unref(packet);
}
