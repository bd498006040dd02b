#include "consensus/order/ordering_record.h"

#include "common/format/format.h"

/* ---- encoding -------------------------------------------------------------------------------- */

static void ordering_write_ref(struct writer *writer, const struct vertex_ref *ref)
{
    writer_u64(writer, ref->round);
    writer_u16(writer, ref->author);
    writer_copy(writer, ref->digest.bytes, sizeof ref->digest.bytes);
}

static void ordering_write_set(struct writer *writer, const struct authority_set *set)
{
    writer_u64(writer, set->words[0]);
    writer_u64(writer, set->words[1]);
}

/* The head takes its place when the counts are known. */
void ordering_encoder_begin(struct ordering_encoder *encoder, void *memory, size_t capacity)
{
    static const uint8_t head[ORDERING_HEAD_BYTES];

    encoder->writer = writer_make(memory, capacity);
    writer_copy(&encoder->writer, head, sizeof head);
    encoder->batches = 0;
    encoder->vertices = 0;
    CHECK(!encoder->writer.failed);
}

void ordering_encoder_vertex(struct ordering_encoder *encoder,
                             const struct vertex_ref *ref,
                             const struct batch_info *batches,
                             uint32_t count)
{
    struct writer *writer = &encoder->writer;

    CHECK(count <= HEADER_BATCHES_MAX);
    ordering_write_ref(writer, ref);
    bcs_write_length(writer, count);
    for (uint32_t i = 0; i < count; i++) {
        writer_copy(writer, batches[i].digest.bytes, sizeof batches[i].digest.bytes);
        writer_u32(writer, batches[i].id.author);
        writer_u64(writer, batches[i].id.number);
    }
    encoder->batches += count;
    encoder->vertices++;
    CHECK(!writer->failed);
}

static uint8_t ordering_version(const struct ordering_record *head)
{
    const bool has_list = head->reports_list.len > 0;

    if (head->earlier.count > 0)
        return has_list ? ORDERING_RECORD_VERSION_BOTH : ORDERING_RECORD_VERSION_EARLIER;
    return has_list ? ORDERING_RECORD_VERSION_NAMESPACES : ORDERING_RECORD_VERSION;
}

static void ordering_write_earlier(struct writer *writer, const struct earlier_faults *earlier)
{
    CHECK(earlier->count < LANES_MAX);
    bcs_write_length(writer, earlier->count);
    for (uint32_t i = 0; i < earlier->count; i++) {
        ordering_write_set(writer, &earlier->of[i].skipped);
        ordering_write_set(writer, &earlier->of[i].weak);
    }
}

static void ordering_write_head(struct ordering_encoder *encoder,
                                const struct ordering_record *head)
{
    struct writer writer = writer_make(encoder->writer.data, ORDERING_HEAD_BYTES);

    CHECK(head->round >= 1);
    writer_u8(&writer, ordering_version(head));
    writer_u64(&writer, head->round);
    writer_copy(&writer, head->previous.bytes, sizeof head->previous.bytes);
    writer_u64(&writer, head->created_at);
    ordering_write_set(&writer, &head->skipped);
    ordering_write_set(&writer, &head->weak);
    ordering_write_set(&writer, &head->excluded);
    writer_u32(&writer, encoder->batches);
    writer_u32(&writer, encoder->vertices);
    CHECK(!writer.failed);
    CHECK(writer.len == ORDERING_HEAD_BYTES);
}

struct bytes ordering_encoder_finish(struct ordering_encoder *encoder,
                                     const struct ordering_record *head,
                                     const struct executed *executed,
                                     uint32_t members)
{
    ordering_write_head(encoder, head);
    bcs_write_length(&encoder->writer, members);
    for (uint32_t i = 0; i < members; i++)
        executed_encode(&encoder->writer, &executed[i]);
    if (head->earlier.count > 0) ordering_write_earlier(&encoder->writer, &head->earlier);
    if (head->reports_list.len > 0)
        writer_copy(&encoder->writer, head->reports_list.data, head->reports_list.len);
    reports_encode(&encoder->writer, &head->reports);
    CHECK(head->closing.decided == 0 || head->reports.members > 0);
    closing_encode(&encoder->writer, &head->closing);
    CHECK(!encoder->writer.failed);
    return writer_view(&encoder->writer);
}

/* ---- decoding -------------------------------------------------------------------------------- */

static void ordering_read_digest(struct reader *reader, struct digest *ret_digest)
{
    reader_copy(reader, ret_digest->bytes, sizeof ret_digest->bytes);
}

static struct vertex_ref ordering_read_ref(struct reader *reader)
{
    struct vertex_ref ref;

    ref.round = reader_u64(reader);
    ref.author = reader_u16(reader);
    ordering_read_digest(reader, &ref.digest);
    return ref;
}

static struct authority_set ordering_read_set(struct reader *reader)
{
    struct authority_set set;

    set.words[0] = reader_u64(reader);
    set.words[1] = reader_u64(reader);
    return set;
}

static void ordering_read_head(struct ordering_record *record, struct reader *reader)
{
    const uint8_t version = reader_u8(reader);

    if (version < ORDERING_RECORD_VERSION || version > ORDERING_RECORD_VERSION_BOTH)
        reader_fail(reader);
    record->round = reader_u64(reader);
    ordering_read_digest(reader, &record->previous);
    record->created_at = reader_u64(reader);
    record->skipped = ordering_read_set(reader);
    record->weak = ordering_read_set(reader);
    record->excluded = ordering_read_set(reader);
    record->batches_count = reader_u32(reader);
    record->vertices_count = reader_u32(reader);
    if (record->round == 0) reader_fail(reader);
}

/* True when `ref` may come behind `last`: a vertex of the record's round ends a group. */
static bool ordering_goes_on(const struct ordering_record *record,
                             const struct vertex_ref *last,
                             const struct vertex_ref *ref)
{
    if (ref->round == 0 || ref->round > record->round || ref->author >= AUTHORITIES_MAX)
        return false;
    if (last->round == 0 || last->round == record->round) return true;
    return ref->round > last->round || (ref->round == last->round && ref->author > last->author);
}

/* Reads the vertices: groups in order, each slot once and not among the skipped, batches as many as said. `ret_rest`
 * reads on behind them. */
static bool ordering_read_groups(struct ordering_record *record, struct reader *ret_rest)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    struct vertex_ref *last = &record->leader;
    uint64_t batches = 0;

    while (ordering_record_next(&cursor, &vertex)) {
        if (!ordering_goes_on(record, last, &vertex.ref)) return false;
        *last = vertex.ref;
        batches += vertex.batches;
        if (last->round < record->round) continue;
        if (authority_set_has(&record->slots, last->author)) return false;
        if (authority_set_has(&record->skipped, last->author)) return false;
        authority_set_add(&record->slots, last->author);
    }
    *ret_rest = cursor.reader;
    return !cursor.reader.failed && cursor.vertices_left == 0 && batches == record->batches_count &&
           (record->vertices_count == 0 || last->round == record->round);
}

static void ordering_read_earlier(struct earlier_faults *ret_earlier, struct reader *reader)
{
    ret_earlier->count = bcs_read_length(reader, LANES_MAX - 1);
    for (uint32_t i = 0; i < ret_earlier->count; i++) {
        ret_earlier->of[i].skipped = ordering_read_set(reader);
        ret_earlier->of[i].weak = ordering_read_set(reader);
    }
    if (ret_earlier->count == 0 || slot_faults_are_empty(&ret_earlier->of[ret_earlier->count - 1]))
        reader_fail(reader);
}

/* The last part of a record. */
static bool ordering_read_tail(struct ordering_record *record, struct reader *reader)
{
    const uint8_t version = record->bytes.data[0];

    record->executed_count = bcs_read_length(reader, AUTHORITIES_MAX);
    record->executed = (struct bytes){reader->next, reader->left};
    for (uint32_t i = 0; i < record->executed_count && !reader->failed; i++) {
        struct executed executed;
        executed_decode(&executed, reader);
    }
    record->executed.len -= reader->left;
    if (version >= ORDERING_RECORD_VERSION_EARLIER) ordering_read_earlier(&record->earlier, reader);
    if (version == ORDERING_RECORD_VERSION_NAMESPACES || version == ORDERING_RECORD_VERSION_BOTH) {
        record->reports_list = (struct bytes){reader->next, reader->left};
        reports_decode_list(&record->reports, reader, 0);
        record->reports_list.len -= reader->left;
    }
    reports_decode(&record->reports, reader);
    closing_decode(&record->closing, reader);
    return reader_done(reader);
}

enum status ordering_record_open(struct ordering_record *ret_record, struct bytes bytes)
{
    struct ordering_record record = {.bytes = bytes};
    struct reader reader = reader_make(bytes.data, bytes.len);

    ordering_read_head(&record, &reader);
    if (reader.failed) return ERR_CORRUPT;
    record.vertices = reader_view(&reader, reader.left);
    if (!ordering_read_groups(&record, &reader)) return ERR_CORRUPT;
    record.vertices.len -= reader.left;
    if (!ordering_read_tail(&record, &reader)) return ERR_CORRUPT;
    *ret_record = record;
    return OK;
}

struct reports ordering_record_reports(const struct ordering_record *record, namespace_t ns)
{
    if (ns == 0) return record->reports;
    struct reader reader = reader_make(record->reports_list.data, record->reports_list.len);
    struct reports reports = {0};

    if (reader.left > 0) reports_decode_list(&reports, &reader, ns);
    return reports;
}

void ordering_record_digest(struct digest *ret_digest, const struct ordering_record *record)
{
    crypto_hash_one(ret_digest, record->bytes.data, record->bytes.len);
}

struct ordering_cursor ordering_record_begin(const struct ordering_record *record)
{
    struct ordering_cursor cursor = {
        .reader = reader_make(record->vertices.data, record->vertices.len),
        .vertices_left = record->vertices_count,
    };
    return cursor;
}

bool ordering_record_next(struct ordering_cursor *cursor, struct ordering_vertex *ret_vertex)
{
    (void)reader_view(&cursor->reader, (size_t)cursor->batches_left * ORDERING_BATCH_BYTES);
    cursor->batches_left = 0;
    if (cursor->vertices_left == 0) return false;

    struct ordering_vertex vertex;
    vertex.ref = ordering_read_ref(&cursor->reader);
    vertex.batches = bcs_read_length(&cursor->reader, HEADER_BATCHES_MAX);
    if (cursor->reader.failed) return false;
    cursor->vertices_left--;
    cursor->batches_left = vertex.batches;
    *ret_vertex = vertex;
    return true;
}

bool ordering_record_next_batch(struct ordering_cursor *cursor, struct batch_info *ret_batch)
{
    if (cursor->batches_left == 0) return false;

    struct batch_info batch;
    ordering_read_digest(&cursor->reader, &batch.digest);
    batch.id.author = reader_u32(&cursor->reader);
    batch.id.number = reader_u64(&cursor->reader);
    if (cursor->reader.failed) return false;
    cursor->batches_left--;
    *ret_batch = batch;
    return true;
}
