#include "tests/sim/votes.h"

#include "consensus/core/wire.h"
#include "tests/sim/world.h"

bool votes_read(struct vote_list *ret_list, const struct packet *packet)
{
    struct reader reader = reader_make(packet->data, packet->len);

    if (reader_u8(&reader) != WIRE_VOTES) return false;
    vote_list_decode(ret_list, &reader);
    return reader_done(&reader);
}

void votes_sign(struct vote_list *list, const struct world *world)
{
    struct digest root;

    vote_list_digest(&root, list, &world->committee);
    crypto_sign(&list->signature, SCOPE_VOTES, &root, &world->keys[list->voter]);
}

struct packet *votes_packet(const struct vote_list *list)
{
    uint8_t body[1 + VOTE_LIST_BYTES_MAX];
    struct writer writer = writer_make(body, sizeof body);

    wire_write_votes(&writer, list);
    CHECK(!writer.failed);
    return packet_new(body, writer.len);
}
