/* Members put off checking signatures, and disks rot; but whatever an honest one passes on holds before a third party. */
#include "consensus/core/wire.h"
#include "tests/sim/world.h"

static struct certificate certificate;

static bool certificate_holds(const struct world *world, struct reader *reader)
{
    struct digest digest;

    certificate_decode(&certificate, reader);
    if (reader->failed) return false;
    header_digest(&digest, &certificate.header);
    return certificate_verify(&certificate, NULL, &digest, &world->committee) == OK;
}

static bool header_holds(const struct world *world, struct reader *reader)
{
    struct signature signature;
    struct digest digest;

    header_decode(&certificate.header, reader);
    reader_copy(reader, &signature, sizeof signature);
    if (reader->failed) return false;
    header_digest(&digest, &certificate.header);
    return crypto_verify(SCOPE_HEADER, &digest,
                         &world->committee.members[certificate.header.author].key, &signature);
}

static bool message_holds(const struct world *world, struct reader *reader)
{
    const uint8_t kind = reader_u8(reader);

    if (kind == WIRE_HEADER) return header_holds(world, reader);
    if (kind == WIRE_PROOF)
        return reader_u8(reader) == 1 ? certificate_holds(world, reader)
                                      : header_holds(world, reader);
    if (kind != WIRE_CERTIFICATES) return true;
    (void)reader_u8(reader); /* last */
    for (uint64_t left = bcs_read_length(reader, UINT32_MAX); left > 0; left--)
        if (!certificate_holds(world, reader)) return false;
    return true;
}

void check_shown_message(const struct sim_node *node, const struct packet *packet)
{
    struct reader reader = reader_make(packet->data, packet->len);

    if (!node->rotten && !sim_options_has(&node->world->options, FAULT_JUNK)) return;
    if (!message_holds(node->world, &reader))
        world_fail(node->world, FAILURE_SAFETY,
                   "node %u passes on a signature that does not verify, in a frame of kind %u",
                   node->index, packet->data[0]);
}
