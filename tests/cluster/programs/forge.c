#include "tests/cluster/programs/forge.h"

#include <stdlib.h>

#include "common/crypto/hash_pages.h"
#include "proto/subdag.h"

#define FORGED_BATCH_BYTES_MAX 4096u

static struct preblock next_header(const struct subdag *last, uint64_t later_ms)
{
    struct reader reader = reader_make(last->preblock_header.data, last->preblock_header.len);
    struct preblock header;
    struct digest previous;

    preblock_decode(&header, &reader);
    CHECK(reader_done(&reader) && !preblock_is_handover(&header));
    preblock_digest(&previous, &header);
    header.previous = previous;
    header.index++;
    header.timestamp += later_ms;
    header.batches = header.transactions = 1;
    return header;
}

struct buffer *forge_preblock(struct digest *ret_digest,
                              struct bytes last,
                              struct bytes transaction,
                              uint64_t later_ms)
{
    struct certificate *leader = NULL;
    uint8_t memory[FORGED_BATCH_BYTES_MAX];
    struct writer batch = writer_make(memory, sizeof memory);
    struct subdag subdag;

    CHECK(subdag_open(&subdag, last) == OK);
    struct preblock header = next_header(&subdag, later_ms);
    struct batch_info info = {.id = {batch_author(0, header.epoch), header.index}};

    batch_append(&batch, transaction.data, transaction.len);
    batch_append_namespace(&batch, header.namespace);
    batch_finish(&batch, &info.id);
    CHECK(!batch.failed);
    hash_pages_root(&info.digest, batch.data, batch.len);
    preblock_manifest(&header.payload, &info.digest, 1);
    header.bytes = batch.len;
    if (header.namespace == 0) {
        leader = malloc(sizeof *leader);
        CHECK(leader != NULL && subdag_read_certificate(leader, subdag.leader) == OK);
        leader->header.payload_count = 1;
        leader->header.payload[0] = info;
        header_digest(&header.leader, &leader->header);
    }
    preblock_digest(ret_digest, &header);

    const size_t size = subdag_bytes_max(1, 1, batch.len) + 2 * SUBDAG_CERTIFICATE_BYTES_MAX;
    struct buffer *forged = buffer_new(size);
    struct writer writer = writer_make(forged->data, size);

    subdag_write_start(&writer, header.index, leader);
    if (leader != NULL) subdag_write_certificate(&writer, leader);
    subdag_write_payload(&writer, &(uint32_t){(uint32_t)batch.len}, 1);
    subdag_write_batch(&writer, writer_view(&batch));
    subdag_write_end(&writer, &header, NULL);
    CHECK(!writer.failed);
    forged->begin = 0;
    forged->len = writer.len;
    free(leader);
    return forged;
}
