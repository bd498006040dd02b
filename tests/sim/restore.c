#include "tests/sim/restore.h"

#include <stdio.h>

#include "consensus/core/checkpoint.h"
#include "consensus/core/records.h"
#include "tests/sim/world.h"

/* ---- forgetting ------------------------------------------------------------------------------ */

static void forget_batches(struct sim_node *node, struct bytes value)
{
    struct preblock_record record;

    CHECK(preblock_record_open(&record, value) == OK);
    for (uint32_t i = 0; i < record.batches_count; i++) {
        struct preblock_batch batch = preblock_record_batch(&record, i);
        uint64_t number = registry_find_batch(&node->world->registry, &batch.digest);

        if (number != UINT64_MAX) disk_drop_batch(&node->disk, number);
    }
}

/* The oldest final checkpoint that stays, once the rows of this step are written; false: none. */
static bool oldest_kept(const struct sim_node *node, struct checkpoint *ret_checkpoint)
{
    const struct table *rows = &node->disk.tables[TABLE_CHECKPOINTS];
    struct checkpoint_proof proof;

    for (size_t i = rows->count; i > 0; i--) {
        CHECK(checkpoint_row_read(&proof, table_value(rows, i - 1)) == OK);
        if (proof.quorum.count == 0) continue;
        *ret_checkpoint = proof.checkpoint;
        return true;
    }
    return false;
}

/* What is owed is proven by headers and certificates, which stay with the pre-blocks of their time. */
static bool is_owed_above(const struct sim_node *node, round_t round)
{
    const struct table *rows = &node->disk.tables[TABLE_META];
    struct bytes value = table_get(rows, META_OWED);
    struct reader reader = reader_make(value.data, value.len);

    return reader_u64(&reader) >= round && !reader.failed;
}

static void forget_chain(struct sim_node *node, namespace_t ns, uint64_t checkpointed)
{
    const struct table *preblocks = &node->disk.tables[TABLE_PREBLOCKS];
    const uint64_t certified = core_chain_status(node->core, ns).certified;
    const uint64_t index = tagged(ns, u64_min(checkpointed, u64_minus(certified, 1)));

    for (size_t i = 0; i < preblocks->count; i++) {
        uint64_t number = 0;

        CHECK(number_of_key(&number, table_key(preblocks, i)) == OK);
        if (number > index) break;
        if (tagged_namespace(number) == ns) forget_batches(node, table_value(preblocks, i));
    }
}

void node_prune(struct sim_node *node, struct bytes value)
{
    struct checkpoint_proof written;
    struct checkpoint oldest;
    uint8_t key[CORE_KEY_BYTES_MAX];

    CHECK(checkpoint_row_read(&written, value) == OK);
    /* The durable one of before is the older of two now. */
    if (written.quorum.count == 0 || !oldest_kept(node, &oldest)) return;
    if (!is_owed_above(node, oldest.round)) return;
    for (namespace_t ns = 0; ns <= world_last_namespace(node->world); ns++)
        forget_chain(node, ns, oldest.heads[ns].index);
    const size_t len = key_of_number(key, u64_minus(oldest.round, GC_DEPTH) + 1);
    disk_write(&node->disk, DISK_ERASE_BELOW, TABLE_CERTIFICATES, (struct bytes){key, len},
               (struct bytes){NULL, 0});
}

/* ---- starting again -------------------------------------------------------------------------- */

void node_restore(struct sim_node *node)
{
    const struct table *rows = &node->disk.tables[TABLE_CHECKPOINTS];
    struct checkpoint_proof proof;

    CHECK(rows->count == 1);
    CHECK(checkpoint_row_read(&proof, table_value(rows, 0)) == OK);
    node->disk.keeps = DISK_KEEPS_ALL;
    node_crash(node);
    node->disk.keeps = DISK_KEEPS_SOME;
    for (namespace_t ns = 0; ns <= world_last_namespace(node->world); ns++) {
        node->checkpointed[ns] = u64_max(node->checkpointed[ns], proof.checkpoint.heads[ns].index);
        node->delivered[ns] = u64_max(node->delivered[ns], node->checkpointed[ns]);
    }
    node->world->faults.restores++;
    node_start(node);
}
