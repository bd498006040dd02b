/* Agreement: the record of a pre-block, and the ordering record of a round, are the same
 * bytes at every honest node that ever makes one, over all its lives. The first node to come sets
 * the value. */
#include <stdlib.h>

#include "common/format/crypto.h"
#include "consensus/core/records.h"
#include "tests/sim/world.h"

/* Pre-blocks come without gaps; after a restart some may come again, after a wipe all do. */
static void check_sequence(struct sim_node *node, namespace_t ns, uint64_t index)
{
    if (index == node->delivered[ns] + 1) {
        node->delivered[ns] = index;
        node->read_again = false;
        return;
    }
    if (index <= node->delivered[ns]) return;
    world_fail(node->world, FAILURE_SAFETY, "node %u delivers pre-block %llu after %llu",
               node->index, (unsigned long long)index, (unsigned long long)node->delivered[ns]);
}

void check_agreement_preblock(struct sim_node *node, uint64_t index, struct bytes record)
{
    struct checkers *checkers = &node->world->checkers;
    struct preblock_record opened;
    struct digest digest;

    if (preblock_record_open(&opened, record) != OK ||
        preblock_tagged_index(&opened.header) != index)
        world_fail(node->world, FAILURE_SAFETY, "node %u: record of pre-block %llu is broken",
                   node->index, (unsigned long long)index);
    crypto_hash_one(&digest, record.data, record.len);
    struct checked_chain *chain = &checkers->chains[opened.header.namespace];
    check_sequence(node, opened.header.namespace, opened.header.index);
    if (opened.header.index == chain->last.index + 1) check_order_preblock(node, index, record);
    if (!digest_equal(&digest, slot_map_add(&chain->records, opened.header.index, &digest)))
        world_fail(node->world, FAILURE_SAFETY, "fork: node %u has another pre-block %llu",
                   node->index, (unsigned long long)index);
}

void check_agreement_certificate(struct sim_node *node, uint64_t index, struct bytes quorum)
{
    struct world *world = node->world;
    static struct quorum decoded;
    struct preblock_record opened;
    struct digest digest;
    uint8_t key[CORE_KEY_BYTES_MAX];
    size_t len = key_of_number(key, index);
    struct bytes record = table_get(&node->disk.tables[TABLE_PREBLOCKS], (struct bytes){key, len});

    if (record.len == 0 || preblock_record_open(&opened, record) != OK)
        world_fail(world, FAILURE_SAFETY,
                   "node %u certifies pre-block %llu without having it durable", node->index,
                   (unsigned long long)index);
    struct reader reader = reader_make(quorum.data, quorum.len);
    quorum_decode(&decoded, &reader);
    preblock_digest(&digest, &opened.header);
    if (!reader_done(&reader) ||
        committee_verify_quorum(&world->committee, SCOPE_PREBLOCK, &digest, &decoded) != OK)
        world_fail(world, FAILURE_SAFETY, "node %u: certificate of pre-block %llu does not verify",
                   node->index, (unsigned long long)index);
}

/* The first one to come sets the value. */
static void check_equal(struct sim_node *node, round_t round, struct bytes value)
{
    struct digest digest;

    crypto_hash_one(&digest, value.data, value.len);
    if (!digest_equal(slot_map_add(&node->world->checkers.orderings, round, &digest), &digest))
        world_fail(node->world, FAILURE_SAFETY, "fork: node %u orders otherwise at %llu",
                   node->index, (unsigned long long)round);
}

void check_agreement_made(struct sim_node *node, struct bytes key, struct bytes value)
{
    struct checkers *checkers = &node->world->checkers;
    round_t round;

    CHECK(number_of_key(&round, key) == OK);
    if (node->world->options.steady) check_latency_ordering(node, value);
    if (round <= checkers->ordered_count) check_equal(node, round, value);
    if (round == checkers->made_count + 1) checkers->made_count = round;
}

static void check_ordering(struct sim_node *node, struct bytes key, struct bytes value)
{
    struct checkers *checkers = &node->world->checkers;
    round_t round;

    CHECK(number_of_key(&round, key) == OK);
    if (round == checkers->ordered_count + 1) {
        checkers->ordered_count = round;
        check_order_ordering(node, key, value);
    }
    if (round > checkers->ordered_count)
        world_fail(node->world, FAILURE_SAFETY, "node %u orders %llu when %llu is the last",
                   node->index, (unsigned long long)round,
                   (unsigned long long)checkers->ordered_count);
    check_equal(node, round, value);
    node->ordered = round;
}

void check_agreement_durable(struct sim_node *node)
{
    const struct table *records = &node->disk.tables[TABLE_ORDERING];
    uint8_t key[CORE_KEY_BYTES_MAX];
    size_t len = key_of_number(key, node->ordered + 1);
    size_t position = table_seek(records, (struct bytes){key, len});

    for (; position < records->count; position++)
        check_ordering(node, table_key(records, position), table_value(records, position));
}

void checkers_close(struct checkers *checkers)
{
    for (size_t i = 0; i < SIM_NAMESPACES_MAX; i++)
        slot_map_close(&checkers->chains[i].records);
    slot_map_close(&checkers->orderings);
    for (size_t i = 0; i < SIM_NODES_MAX; i++)
        slot_map_close(&checkers->signed_slots[i]);
    for (size_t i = 0; i < SIM_NODES_MAX; i++)
        slot_map_close(&checkers->known_slots[i]);
    for (size_t i = 0; i < SIM_NODES_MAX; i++)
        slot_map_close(&checkers->statements[i]);
}
