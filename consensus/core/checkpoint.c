#include "consensus/core/checkpoint.h"

#include "common/format/format.h"

/* ---- the bytes ------------------------------------------------------------------------------- */

void checkpoint_encode(struct writer *writer, const struct checkpoint *checkpoint)
{
    const namespace_t last = checkpoint->last_namespace;

    writer_u8(writer, last > 0 ? CHECKPOINT_VERSION_NAMESPACES : CHECKPOINT_VERSION);
    writer_u64(writer, checkpoint->epoch);
    writer_u64(writer, checkpoint->round);
    writer_copy(writer, checkpoint->record.bytes, sizeof checkpoint->record.bytes);
    preblock_encode(writer, &checkpoint->heads[0]);
    if (last > 0) writer_u8(writer, last);
    for (namespace_t ns = 1; ns <= last; ns++)
        preblock_encode(writer, &checkpoint->heads[ns]);
}

/* "None" has one form. */
static bool preblock_is_zero(const struct preblock *preblock)
{
    static const struct preblock zero;
    uint8_t memory[2][PREBLOCK_HEADER_BYTES];
    struct writer given = writer_make(memory[0], sizeof memory[0]);
    struct writer none = writer_make(memory[1], sizeof memory[1]);

    preblock_encode(&given, preblock);
    preblock_encode(&none, &zero);
    CHECK(!given.failed && !none.failed);
    return memcmp(memory[0], memory[1], PREBLOCK_HEADER_BYTES) == 0;
}

static bool preblock_fits(const struct checkpoint *checkpoint, namespace_t ns)
{
    const struct preblock *preblock = &checkpoint->heads[ns];

    if (preblock->index == 0) return preblock_is_zero(preblock);
    return preblock->namespace == ns && preblock->epoch == checkpoint->epoch &&
           preblock->round <= checkpoint->round;
}

void checkpoint_decode(struct checkpoint *ret_checkpoint, struct reader *reader)
{
    struct checkpoint *checkpoint = ret_checkpoint;
    const uint8_t version = reader_u8(reader);

    if (version != CHECKPOINT_VERSION && version != CHECKPOINT_VERSION_NAMESPACES)
        reader_fail(reader);
    checkpoint->epoch = reader_u64(reader);
    checkpoint->round = reader_u64(reader);
    reader_copy(reader, checkpoint->record.bytes, sizeof checkpoint->record.bytes);
    preblock_decode(&checkpoint->heads[0], reader);
    checkpoint->last_namespace = 0;
    if (version == CHECKPOINT_VERSION_NAMESPACES) {
        checkpoint->last_namespace = (namespace_t)bcs_read_length(reader, NAMESPACES_MAX - 1);
        if (checkpoint->last_namespace == 0) reader_fail(reader);
    }
    for (namespace_t ns = 1; ns <= checkpoint->last_namespace; ns++)
        preblock_decode(&checkpoint->heads[ns], reader);
    if (reader->failed) return;
    if (checkpoint->round == 0 || checkpoint->round % CHECKPOINT_INTERVAL != 0) reader_fail(reader);
    for (namespace_t ns = 0; ns <= checkpoint->last_namespace; ns++)
        if (!preblock_fits(checkpoint, ns)) reader_fail(reader);
}

void checkpoint_digest(struct digest *ret_digest, const struct checkpoint *checkpoint)
{
    uint8_t memory[CHECKPOINT_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    checkpoint_encode(&writer, checkpoint);
    CHECK(!writer.failed);
    crypto_hash_one(ret_digest, memory, writer.len);
}

void checkpoint_row_write(struct writer *writer, const struct checkpoint_proof *proof)
{
    checkpoint_encode(writer, &proof->checkpoint);
    quorum_encode(writer, &proof->quorum);
}

enum status checkpoint_row_read(struct checkpoint_proof *ret_proof, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);

    checkpoint_decode(&ret_proof->checkpoint, &reader);
    quorum_decode(&ret_proof->quorum, &reader);
    if (!reader_done(&reader)) return ERR_CORRUPT;
    checkpoint_digest(&ret_proof->digest, &ret_proof->checkpoint);
    return OK;
}
