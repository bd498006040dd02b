#include "common/legacy/legacy.h"

#define VERTEX_BYTES   (8u + 2u + 32u + 4u)
#define BATCH_BYTES    (32u + 4u + 4u + 4u)

#define SEGMENT_MAGIC  0x474f4c4854414244u /* "DBATHLOG" */
#define RECORD_MAGIC   0x54414244u         /* "DBAT" */
#define LOG_VERSION    1u
#define CHECKSUM_BYTES 8u

bool legacy_certificate_row_read(struct certificate *ret, bool *ret_checked, struct bytes row)
{
    struct reader reader = reader_make(row.data, row.len);
    const uint8_t flag = reader_u8(&reader);

    header_decode(&ret->header, &reader);
    quorum_decode(&ret->quorum, &reader);
    *ret_checked = flag == 1;
    return flag <= 1 && reader_done(&reader);
}

static void read_vertex(struct vertex_ref *ret, struct reader *reader)
{
    ret->round = reader_u64(reader);
    ret->author = reader_u16(reader);
    reader_copy(reader, &ret->digest, sizeof ret->digest);
}

static struct reader read_list(struct reader *reader, size_t item_bytes)
{
    const struct bytes items =
        reader_view(reader, bcs_read_length(reader, UINT32_MAX) * item_bytes);

    return reader_make(items.data, items.len);
}

bool legacy_record_open(struct legacy_record *ret, struct bytes row)
{
    struct reader reader = reader_make(row.data, row.len);

    preblock_decode(&ret->header, &reader);
    read_vertex(&ret->leader, &reader);
    ret->vertices = read_list(&reader, VERTEX_BYTES);
    ret->batches = read_list(&reader, BATCH_BYTES);
    return reader_done(&reader) && ret->batches.left / BATCH_BYTES == ret->header.batches;
}

bool legacy_record_next_vertex(struct legacy_record *record,
                               struct vertex_ref *ret,
                               uint32_t *ret_batches)
{
    read_vertex(ret, &record->vertices);
    *ret_batches = reader_u32(&record->vertices);
    return !record->vertices.failed;
}

bool legacy_record_next_batch(struct legacy_record *record, struct digest *ret)
{
    reader_copy(&record->batches, ret, sizeof *ret);
    (void)reader_view(&record->batches, BATCH_BYTES - sizeof *ret);
    return !record->batches.failed;
}

bool legacy_checkpoint_row_read(struct preblock *ret, struct bytes row)
{
    struct reader reader = reader_make(row.data, row.len);
    const uint8_t version = reader_u8(&reader);

    (void)reader_view(&reader, 8 + 8 + 8 + 32);
    preblock_decode(ret, &reader);
    return version == 1 && !reader.failed;
}

bool legacy_segment_read(struct legacy_segment *ret, const uint8_t head[LEGACY_LOG_HEAD_BYTES])
{
    struct reader reader = reader_make(head, LEGACY_LOG_HEAD_BYTES);
    struct digest checksum;

    if (reader_u64(&reader) != SEGMENT_MAGIC || reader_u32(&reader) != LOG_VERSION) return false;
    ret->number = reader_u32(&reader);
    (void)reader_u64(&reader); /* bytes of the previous segment */
    reader_copy(&reader, ret->salt, sizeof ret->salt);
    crypto_hash_one(&checksum, head, LEGACY_LOG_HEAD_BYTES - reader.left);
    return memcmp(&checksum, reader.next, sizeof checksum) == 0;
}

bool legacy_log_header_read(struct legacy_log_header *ret,
                            const struct legacy_segment *segment,
                            uint64_t offset,
                            const uint8_t head[LEGACY_LOG_HEAD_BYTES])
{
    struct reader reader = reader_make(head, LEGACY_LOG_HEAD_BYTES);
    uint8_t memory[sizeof segment->salt + 4 + 8 + LEGACY_LOG_HEAD_BYTES];
    struct writer hashed = writer_make(memory, sizeof memory);
    struct digest checksum;

    if (reader_u32(&reader) != RECORD_MAGIC || reader_u16(&reader) != LOG_VERSION) return false;
    (void)reader_u16(&reader); /* author */
    ret->bytes = reader_u32(&reader);
    (void)reader_u32(&reader); /* transactions */
    ret->created_at = reader_u64(&reader);
    (void)reader_u32(&reader); /* worker */
    ret->is_own = reader_u32(&reader) == 1;
    (void)reader_u64(&reader); /* synced below */
    reader_copy(&reader, &ret->digest, sizeof ret->digest);

    writer_copy(&hashed, segment->salt, sizeof segment->salt);
    writer_u32(&hashed, segment->number);
    writer_u64(&hashed, offset);
    writer_copy(&hashed, head, LEGACY_LOG_HEAD_BYTES - reader.left);
    crypto_hash_one(&checksum, memory, hashed.len);
    return memcmp(&checksum, reader.next, CHECKSUM_BYTES) == 0 && ret->bytes > 0 &&
           ret->bytes <= BATCH_BYTES_MAX;
}
