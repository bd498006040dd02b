/* No two statements of an honest member satisfy the rule of the bond contract, in all its lives. Unlike check_signing, this
 * also holds for a member that started from an old copy of its store. No guard is simulated.
 *
 * Statements are the attestations that it sends or asks a signer for, and what a node may sign for a delivered pre-block: a
 * late attestation, and committed receipts for its own batches. Conflicting statements share a subject (statement.h), which
 * includes the namespace. So the checker demands one digest for each subject. */
#include "consensus/core/records.h"
#include "consensus/core/wire.h"
#include "proto/bond/statement.h"
#include "tests/sim/world.h"

static void record_digest(struct sim_node *node,
                          const struct statement *statement,
                          const struct digest *digest,
                          const struct preblock *header)
{
    struct slot_map *map = &node->world->checkers.statements[node->index];
    struct digest subjects[STATEMENT_SUBJECTS_MAX];
    const size_t count = statement_subjects(subjects, statement);

    for (size_t i = 0; i < count; i++) {
        struct reader subject = reader_make(subjects[i].bytes, sizeof subjects[i]);

        if (digest_equal(slot_map_add(map, reader_u64(&subject) >> 1, digest), digest)) continue;
        world_fail(node->world, FAILURE_SAFETY,
                   "node %u can be slashed for %s of pre-block %llu in namespace %u", node->index,
                   statement->len == PREBLOCK_HEADER_BYTES ? "attestations" : "receipts",
                   (unsigned long long)header->index, header->namespace);
    }
}

static void record(struct sim_node *node, struct statement statement, const struct preblock *header)
{
    struct digest digest;

    crypto_hash_one(&digest, statement.bytes, statement.len);
    record_digest(node, &statement, &digest, header);
}

/* The message has only the header's position and digest. */
static void check_message(struct sim_node *node, struct reader reader)
{
    struct digest digest;

    if (reader_u8(&reader) != WIRE_ATTESTATION) return;
    const uint64_t index = reader_u64(&reader);
    const struct preblock header = {.epoch = node->world->committee.epoch,
                                    .namespace = tagged_namespace(index),
                                    .index = tagged_number(index)};
    const struct statement position = statement_of_header(&header);
    reader_copy(&reader, digest.bytes, sizeof digest);
    if (reader_u16(&reader) == node->index) record_digest(node, &position, &digest, &header);
}

static void check_request(struct sim_node *node, struct reader reader)
{
    struct preblock header;

    if (reader_u8(&reader) != SCOPE_PREBLOCK) return;
    preblock_decode(&header, &reader);
    record(node, statement_of_header(&header), &header);
}

/* The receipts of a batch's first and last transaction stand for all. */
static void check_delivery(struct sim_node *node, struct bytes bytes)
{
    struct world *world = node->world;
    struct preblock_record block;
    uint32_t position = 0;

    CHECK(preblock_record_open(&block, bytes) == OK);
    record(node, statement_of_header(&block.header), &block.header);
    for (uint32_t i = 0; i < block.batches_count; i++) {
        const struct preblock_batch batch = preblock_record_batch(&block, i);
        const uint64_t known = registry_find_batch(&world->registry, &batch.digest);
        struct receipt receipt = {.namespace = block.header.namespace,
                                  .level = STATEMENT_COMMITTED,
                                  .digest = batch.digest,
                                  .index = block.header.index,
                                  .position = position};

        position += batch.transactions;
        if (known == UINT64_MAX || batch.transactions == 0 ||
            batch_member(&registry_batch(&world->registry, known)->id) != node->index)
            continue;
        record(node, statement_of_receipt(&receipt, &world->committee.digest), &block.header);
        receipt.offset = batch.transactions - 1;
        receipt.position = position - 1;
        record(node, statement_of_receipt(&receipt, &world->committee.digest), &block.header);
    }
}

void check_slashing_action(struct sim_node *node, const struct core_action *action)
{
    if (node->byzantine) return;
    if (action->kind == CORE_ACTION_SEND || action->kind == CORE_ACTION_BROADCAST)
        check_message(node, reader_make(action->message.data, action->message.len));
    if (action->kind == CORE_ACTION_SIGN)
        check_request(node, reader_make(action->message.data, action->message.len));
    if (action->kind == CORE_ACTION_DELIVER) check_delivery(node, action->record);
}
