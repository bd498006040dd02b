/* No honest member signs two headers of a round, two votes for one (author, round), or two
 * attestations of an index, in its whole life. Everything that leaves its machine is recorded;
 * restarts and wipes do not forget. An author's header is its vote for itself. Who started from an old copy of
 * its store has forgotten what it signed, and is faulty from then on, unless it is accountable. */
#include "common/format/codec.h"
#include "common/format/crypto.h"
#include "consensus/core/wire.h"
#include "tests/sim/world.h"

enum signed_kind { SIGNED_VOTE = 1, SIGNED_ATTESTATION = 2 };

static void record(struct sim_node *node,
                   enum signed_kind kind,
                   uint64_t number,
                   authority_t author,
                   const struct digest *digest)
{
    uint64_t key = (uint64_t)kind << 60 | (uint64_t)author << 48 | number;
    struct slot_map *map = &node->world->checkers.signed_slots[node->index];

    if (node->restored && !node->is_accountable) return;
    if (digest_equal(slot_map_add(map, key, digest), digest)) return;
    const char *what = kind == SIGNED_ATTESTATION ? "attestations of index"
                       : author == node->index    ? "headers of round"
                                                  : "votes for a round";
    world_fail(node->world, FAILURE_SAFETY, "node %u signs two %s %llu (author %u)", node->index,
               what, (unsigned long long)number, author);
}

static void check_header(struct sim_node *node, const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    authority_t author = reader_u16(&reader);
    round_t round = reader_u64(&reader);
    struct digest digest;

    if (reader.failed || packet->len < 1 + 64 || author != node->index) return;
    crypto_hash_one(&digest, packet->data + 1, packet->len - 1u - 64u);
    record(node, SIGNED_VOTE, round, author, &digest);
}

/* A vote is judged when it leaves for the first time: later lists repeat it. */
static void check_list(struct sim_node *node, const struct packet *packet)
{
    struct vote_list list;

    if (!votes_read(&list, packet) || list.voter != node->index)
        world_fail(node->world, FAILURE_SAFETY, "node %u sends a broken vote list", node->index);
    for (authority_t a = 0; a < node->world->committee.count; a++) {
        const struct known_header *known = registry_find(&node->world->registry, &list.headers[a]);

        if (!vote_is_given(&list.headers[a])) continue;
        record(node, SIGNED_VOTE, list.round, a, &list.headers[a]);
        if (a != node->index && (known == NULL || !authority_set_has(&known->voters, node->index)))
            check_votes_message(node, &list.headers[a]);
    }
}

/* A list that a crash kept from leaving may be in a stored certificate, and leave with that. */
static void check_certificates(struct sim_node *node, const struct packet *packet)
{
    static struct certificate certificate;
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    struct digest digest;

    (void)reader_u8(&reader);
    for (uint32_t left = bcs_read_length(&reader, WIRE_ANSWER_CERTIFICATES_MAX); left > 0; left--) {
        certificate_decode(&certificate, &reader);
        if (reader.failed) return;
        if (memchr(certificate.quorum.signers, node->index, certificate.quorum.count) == NULL)
            continue;
        header_digest(&digest, &certificate.header);
        record(node, SIGNED_VOTE, certificate.header.round, certificate.header.author, &digest);
        registry_note_vote(node->world, &digest, node->index);
    }
}

static void check_attestation(struct sim_node *node, const struct packet *packet)
{
    struct reader reader = reader_make(packet->data + 1, packet->len - 1u);
    struct digest digest;
    uint64_t index = reader_u64(&reader);

    reader_copy(&reader, digest.bytes, sizeof digest.bytes);
    authority_t authority = reader_u16(&reader);
    if (reader.failed)
        world_fail(node->world, FAILURE_SAFETY, "node %u sends a broken attestation", node->index);
    if (authority == node->index) record(node, SIGNED_ATTESTATION, index, 0, &digest);
}

/* What a signer has seen counts, whether it leaves or not. */
void check_signing_request(struct sim_node *node, const struct core_action *action)
{
    struct reader reader = reader_make(action->message.data, action->message.len);
    const uint8_t scope = reader_u8(&reader);
    struct preblock preblock;
    struct vote_list list;
    struct header header;

    if (scope == SCOPE_HEADER) {
        header_decode(&header, &reader);
        record(node, SIGNED_VOTE, header.round, header.author, &action->digest);
    } else if (scope == SCOPE_PREBLOCK) {
        preblock_decode(&preblock, &reader);
        record(node, SIGNED_ATTESTATION, preblock_tagged_index(&preblock), 0, &action->digest);
    } else if (scope == SCOPE_VOTES) {
        vote_list_decode(&list, &reader);
        for (authority_t a = 0; a < node->world->committee.count; a++)
            if (vote_is_given(&list.headers[a]))
                record(node, SIGNED_VOTE, list.round, a, &list.headers[a]);
    }
}

void check_signing_message(struct sim_node *node, const struct packet *packet)
{
    if (packet->len == 0) return;
    if (packet->data[0] == WIRE_HEADER) check_header(node, packet);
    if (packet->data[0] == WIRE_VOTES) check_list(node, packet);
    if (packet->data[0] == WIRE_CERTIFICATES) check_certificates(node, packet);
    if (packet->data[0] == WIRE_ATTESTATION) check_attestation(node, packet);
}
