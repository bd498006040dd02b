/* Order: checked once, on the first node to make a record (agreement covers the others). The
 * parents of an ordered vertex were ordered before it, or lie at or below the floor of its sub-DAG;
 * no vertex comes twice; every vertex is certified; pre-blocks execute exactly
 * the new batches of the ordering records, in their order, each batch once. */
#include <stdio.h>

#include "consensus/core/records.h"
#include "consensus/order/ordering_record.h"
#include "tests/sim/world.h"

static _Noreturn void fail(struct sim_node *node, uint64_t number, const char *what)
{
    world_fail(node->world, FAILURE_SAFETY, "node %u, record %llu: %s", node->index,
               (unsigned long long)number, what);
}

static void check_parents(struct sim_node *node,
                          round_t round,
                          const struct known_header *header,
                          round_t floor)
{
    if (world_parents_round(node->world, header->round) <= floor) return;
    for (uint32_t i = 0; i < header->parents_count; i++) {
        const struct known_header *parent =
            registry_find(&node->world->registry, &header->parents[i]);
        if (parent == NULL) fail(node, round, "a parent that nobody ever sent");
        if (parent->ordered == 0) fail(node, round, "a vertex is ordered before its parent");
    }
}

/* By what was sent, and by the vote of this node, which is durable before the record and may not have left
 * yet. */
static bool is_certified(const struct sim_node *node, const struct known_header *header)
{
    const struct world *world = node->world;
    uint8_t key[CORE_KEY_BYTES_MAX];
    size_t len = key_of_slot(key, header->round, header->author);
    struct bytes vote = table_get(&node->disk.tables[TABLE_VOTES], (struct bytes){key, len});
    struct authority_set voters = header->voters;

    if (vote.len == sizeof header->digest.bytes &&
        memcmp(vote.data, header->digest.bytes, vote.len) == 0)
        authority_set_add(&voters, node->index);
    return committee_stake(&world->committee, &voters) >= world->quorum;
}

static void order_vertex(struct sim_node *node,
                         round_t round,
                         const struct ordering_vertex *vertex,
                         round_t floor)
{
    struct world *world = node->world;
    struct known_header *header = registry_find(&world->registry, &vertex->ref.digest);

    if (header == NULL) fail(node, round, "a vertex that nobody ever sent");
    if (header->round != vertex->ref.round || header->author != vertex->ref.author)
        fail(node, round, "round or author of a vertex is not its header's");
    if (!is_certified(node, header)) fail(node, round, "a vertex without a quorum");
    if (header->ordered != 0) fail(node, round, "a vertex is ordered twice");
    if (header->round <= floor) fail(node, round, "a vertex at or below the floor");
    check_parents(node, round, header, floor);
    header->ordered = round;
    world->checkers.vertices_ordered++;
}

void check_order_ordering(struct sim_node *node, struct bytes key, struct bytes value)
{
    struct checkers *checkers = &node->world->checkers;
    struct ordering_record record;
    struct ordering_vertex vertex = {0};
    round_t round = checkers->ordered_count;

    (void)key;
    if (ordering_record_open(&record, value) != OK || record.round != round)
        fail(node, round, "a broken ordering record");
    round_t floor = u64_minus(round, 1 + GC_DEPTH);
    struct ordering_cursor cursor = ordering_record_begin(&record);
    while (ordering_record_next(&cursor, &vertex))
        order_vertex(node, round, &vertex, floor);
    checkers->excluded = record.excluded;
    checkers->closing = record.closing;
    if (record.closing.change.bytes[0] == WORLD_BAD_WISH)
        fail(node, round, "a change that no honest member wished for");
}

/* One chain through all epochs, and nothing of this one behind its handover. */
static void check_chain(struct sim_node *node, const struct preblock *next)
{
    struct preblock *last = &node->world->checkers.chains[next->namespace].last;
    struct digest digest = namespace_chain_id(&node->world->committee.digest, next->namespace);

    if (last->index > 0) preblock_digest(&digest, last);
    if (!digest_equal(&next->previous, &digest) || next->timestamp <= last->timestamp)
        fail(node, next->index, "a pre-block that does not follow the last one");
    if (last->index > 0 && next->epoch != last->epoch + preblock_is_handover(last))
        fail(node, next->index, "a pre-block outside of its epoch");
    *last = *next;
}

static void check_size(struct sim_node *node, const struct preblock_record *record)
{
    uint32_t batches = 0;

    for (uint32_t i = 0; i < record->vertices_count; i++)
        batches += preblock_record_vertex(record, i).batches;
    if (batches != (record->header.namespace == 0 ? record->batches_count : 0))
        fail(node, record->header.index, "batches and vertices of a pre-block differ");
    if (record->header.bytes > PREBLOCK_BYTES_MAX)
        fail(node, record->header.index, "a pre-block over its limit");
}

void check_order_preblock(struct sim_node *node, uint64_t index, struct bytes bytes)
{
    struct world *world = node->world;
    struct preblock_record record;

    if (preblock_record_open(&record, bytes) != OK) fail(node, index, "a broken pre-block record");
    const namespace_t ns = record.header.namespace;
    const uint64_t delayed = world->checkers.chains[ns].last.delayed;
    check_chain(node, &record.header);
    check_size(node, &record);
    if (digest_is_zero(&record.header.payload) && record.header.delayed == delayed)
        fail(node, index, "a pre-block with nothing new");
    if (record.header.delayed < delayed) fail(node, index, "delayed goes back");
    if (record.header.delayed >
        u64_max(world_namespace_items(world, ns, 0), world->after[ns].delayed))
        fail(node, index, "an item that L1 does not have");
    for (uint32_t i = 0; i < record.batches_count; i++) {
        struct preblock_batch executed = preblock_record_batch(&record, i);
        uint64_t number = registry_find_batch(&world->registry, &executed.digest);
        if (number == UINT64_MAX) fail(node, index, "a batch that nobody sealed");
        struct sim_batch *batch = registry_batch(&world->registry, number);
        if (batch->executed != 0) {
            fprintf(stderr, "  executed before by pre-block %llu\n",
                    (unsigned long long)batch->executed);
            check_print_batch(world, batch);
            fail(node, index, "a batch is executed twice");
        }
        if (batch->bytes != executed.bytes || batch->transactions != executed.transactions)
            fail(node, index, "size of a batch");
        if (world_batch_namespace(world, batch) != ns)
            fail(node, index, "a batch of another namespace");
        batch->executed = index;
        world->checkers.executed++;
    }
}
