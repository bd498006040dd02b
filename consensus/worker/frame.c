#include "consensus/worker/frame.h"

#include "common/crypto/hash_pages.h"
#include "common/format/format.h"
#include "consensus/mesh/mesh.h"

_Static_assert(MESH_BODY + WORKER_BATCH_FIELDS_BYTES == BUFFER_BATCH,
               "a batch that comes in is where the disk and the next peer want it");

void worker_frame_batch(struct buffer *buffer, const struct batch_record *record, bool fetched)
{
    size_t begin = BUFFER_BATCH - WORKER_BATCH_FIELDS_BYTES - MESH_PREFIX_BYTES;
    struct writer writer = writer_make(buffer->data + begin, BUFFER_BATCH - begin);

    writer_u32(&writer, WORKER_BATCH_FIELDS_BYTES + record->bytes);
    writer_u8(&writer, WIRE_BATCH);
    writer_u8(&writer, fetched);
    CHECK(!writer.failed);
    buffer->begin = begin;
    buffer->len = MESH_PREFIX_BYTES + WORKER_BATCH_FIELDS_BYTES + record->bytes;
}

const char *worker_frame_read_batch(struct batch_record *ret_record,
                                    bool *ret_fetched,
                                    struct bytes *ret_batch,
                                    struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct batch_record record = {.own = false};

    CHECK(reader_u8(&reader) == WIRE_BATCH);
    const uint8_t fetched = reader_u8(&reader);
    if (reader.failed || fetched > 1 || reader.left > BATCH_BYTES_MAX) return "malformed fields";
    record.bytes = (uint32_t)reader.left;
    /* The hash first: it brings the batch into the cache, where the walk would wait at each transaction. */
    if (reader.left > 0) hash_pages_root(&record.digest, reader.next, reader.left);
    if (batch_validate(&record.transactions, reader.next, reader.left) != OK)
        return "not a canonical batch";
    record.id = batch_get_id(reader.next, reader.left);
    record.namespace = batch_get_namespace(reader.next, reader.left);
    *ret_record = record;
    *ret_fetched = fetched == 1;
    *ret_batch = (struct bytes){reader.next, reader.left};
    return NULL;
}

void worker_frame_write_digest(struct writer *writer,
                               enum wire_kind kind,
                               const struct digest *digest)
{
    writer_u8(writer, (uint8_t)kind);
    writer_copy(writer, digest->bytes, sizeof digest->bytes);
}

bool worker_frame_read_want(struct digest *ret_digest, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);

    CHECK(reader_u8(&reader) == WIRE_WANT_BATCH);
    reader_copy(&reader, ret_digest->bytes, sizeof ret_digest->bytes);
    return reader_done(&reader);
}
