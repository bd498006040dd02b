#include "proto/subdag.h"

#include "common/format/format.h"
#include "proto/pb.h"

/* Field numbers of exporter.proto. */
enum {
    SUBDAG_ID = 1,
    SUBDAG_LEADER = 2,
    SUBDAG_CERTIFICATES = 3,
    SUBDAG_PAYLOADS = 4,
    SUBDAG_PREBLOCK_HEADER = 5,
    SUBDAG_PREBLOCK_CERTIFICATE = 6,
    SUBDAG_HANDOVERS = 7,
    CERTIFICATE_HEADER = 1,
    CERTIFICATE_SIGNATURE = 2,
    CERTIFICATE_SIGNERS = 3,
    CERTIFICATE_PATHS = 4,
    HEADER_AUTHOR = 1,
    HEADER_ROUND = 2,
    HEADER_EPOCH = 3,
    HEADER_CREATED_AT = 4,
    HEADER_PAYLOAD_INFO = 5,
    HEADER_SYSTEM_MESSAGES = 6,
    HEADER_PARENTS = 7,
    SYSTEM_REPORT = 4,
    SYSTEM_WISH = 5,
    SYSTEM_DRAINED = 6,
    INFO_DIGEST = 1,
    INFO_AUTHOR = 2,
    INFO_NUMBER = 3,
    PAYLOAD_BATCHES = 1,
};

/* ---- writing --------------------------------------------------------------------------------- */

static size_t info_bytes(const struct batch_info *info)
{
    return pb_bytes_bytes(sizeof info->digest) + pb_uint_bytes(info->id.author) +
           pb_uint_bytes(info->id.number);
}

static size_t header_bytes(const struct header *header)
{
    size_t bytes = pb_uint_bytes(header->author) + pb_uint_bytes(header->round) +
                   pb_uint_bytes(header->epoch) + pb_uint_bytes(header->created_at) +
                   header->parents_count * pb_bytes_bytes(sizeof(struct digest));
    for (uint32_t i = 0; i < header->payload_count; i++)
        bytes += pb_bytes_bytes(info_bytes(&header->payload[i]));
    if (header->report > 0) bytes += pb_bytes_bytes(pb_uint_bytes(header->report));
    if (!digest_is_zero(&header->wish))
        bytes += pb_bytes_bytes(pb_bytes_bytes(sizeof header->wish));
    if (header->drained) bytes += pb_bytes_bytes(pb_uint_bytes(true));
    return bytes;
}

static size_t certificate_bytes(const struct certificate *certificate)
{
    const uint32_t signers = certificate->quorum.count;
    const size_t bytes = pb_bytes_bytes(header_bytes(&certificate->header));

    if (signers == 0) return bytes; /* proto3 leaves out what is empty */
    return bytes + pb_bytes_bytes(signers * sizeof(struct signature)) + pb_bytes_bytes(signers) +
           (certificate->paths.depth == SUBDAG_NO_PATHS
                ? 0
                : pb_bytes_bytes(vote_paths_bytes(&certificate->paths, signers)));
}

size_t subdag_certificate_bytes(const struct certificate *certificate)
{
    return pb_bytes_bytes(certificate_bytes(certificate));
}

size_t subdag_bytes_max(uint32_t vertices, uint32_t batches, uint64_t bytes)
{
    /* id, header and its certificate; 6 bytes of key and length per payload and batch. */
    return 11 + (2 + PREBLOCK_HEADER_BYTES) + (4 + QUORUM_BYTES_MAX) +
           6 * ((size_t)vertices + batches) + (size_t)bytes;
}

static void write_header(struct writer *writer, const struct header *header)
{
    pb_write_uint(writer, HEADER_AUTHOR, header->author);
    pb_write_uint(writer, HEADER_ROUND, header->round);
    pb_write_uint(writer, HEADER_EPOCH, header->epoch);
    pb_write_uint(writer, HEADER_CREATED_AT, header->created_at);
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_info *info = &header->payload[i];
        pb_write_head(writer, HEADER_PAYLOAD_INFO, info_bytes(info));
        pb_write_bytes(writer, INFO_DIGEST, (struct bytes){info->digest.bytes, 32});
        pb_write_uint(writer, INFO_AUTHOR, info->id.author);
        pb_write_uint(writer, INFO_NUMBER, info->id.number);
    }
    if (header->report > 0) {
        pb_write_head(writer, HEADER_SYSTEM_MESSAGES, pb_uint_bytes(header->report));
        pb_write_uint(writer, SYSTEM_REPORT, header->report);
    }
    if (!digest_is_zero(&header->wish)) {
        pb_write_head(writer, HEADER_SYSTEM_MESSAGES, pb_bytes_bytes(sizeof header->wish));
        pb_write_bytes(writer, SYSTEM_WISH,
                       (struct bytes){header->wish.bytes, sizeof header->wish});
    }
    if (header->drained) {
        pb_write_head(writer, HEADER_SYSTEM_MESSAGES, pb_uint_bytes(true));
        pb_write_uint(writer, SYSTEM_DRAINED, true);
    }
    for (uint32_t i = 0; i < header->parents_count; i++)
        pb_write_bytes(writer, HEADER_PARENTS, (struct bytes){header->parents[i].bytes, 32});
}

static void write_certificate(struct writer *writer,
                              uint32_t number,
                              const struct certificate *certificate)
{
    const struct quorum *quorum = &certificate->quorum;
    pb_write_head(writer, number, certificate_bytes(certificate));
    pb_write_head(writer, CERTIFICATE_HEADER, header_bytes(&certificate->header));
    write_header(writer, &certificate->header);
    if (quorum->count == 0) return;
    pb_write_head(writer, CERTIFICATE_SIGNATURE, quorum->count * sizeof(struct signature));
    writer_copy(writer, quorum->signatures, quorum->count * sizeof(struct signature));
    pb_write_bytes(writer, CERTIFICATE_SIGNERS, (struct bytes){quorum->signers, quorum->count});
    if (certificate->paths.depth == SUBDAG_NO_PATHS) return;
    pb_write_head(writer, CERTIFICATE_PATHS, vote_paths_bytes(&certificate->paths, quorum->count));
    vote_paths_encode(writer, &certificate->paths, quorum->count);
}

void subdag_write_start(struct writer *writer, uint64_t id, const struct certificate *leader)
{
    pb_write_uint(writer, SUBDAG_ID, id);
    if (leader != NULL) write_certificate(writer, SUBDAG_LEADER, leader);
}

void subdag_write_certificate(struct writer *writer, const struct certificate *certificate)
{
    write_certificate(writer, SUBDAG_CERTIFICATES, certificate);
}

void subdag_write_payload(struct writer *writer, const uint32_t *batch_bytes, uint32_t count)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < count; i++)
        bytes += pb_bytes_bytes(batch_bytes[i]);
    pb_write_head(writer, SUBDAG_PAYLOADS, bytes);
}

void subdag_write_batch(struct writer *writer, struct bytes batch)
{
    pb_write_bytes(writer, PAYLOAD_BATCHES, batch);
}

void subdag_begin_batch(struct writer *writer, uint32_t len)
{
    pb_write_head(writer, PAYLOAD_BATCHES, len);
}

void subdag_write_end(struct writer *writer,
                      const struct preblock *preblock,
                      const struct quorum *quorum)
{
    pb_write_head(writer, SUBDAG_PREBLOCK_HEADER, PREBLOCK_HEADER_BYTES);
    preblock_encode(writer, preblock);
    if (quorum != NULL) subdag_write_quorum(writer, quorum);
}

void subdag_write_quorum(struct writer *writer, const struct quorum *quorum)
{
    uint8_t memory[QUORUM_BYTES_MAX];
    struct writer encoded = writer_make(memory, sizeof memory);
    quorum_encode(&encoded, quorum);
    CHECK(!encoded.failed);
    pb_write_bytes(writer, SUBDAG_PREBLOCK_CERTIFICATE, writer_view(&encoded));
}

void subdag_write_handover(struct writer *writer, struct bytes handover)
{
    pb_write_bytes(writer, SUBDAG_HANDOVERS, handover);
}

static void write_without(struct writer *writer, struct bytes subdag, uint32_t number)
{
    struct reader reader = reader_make(subdag.data, subdag.len);
    struct pb_field field;

    for (struct reader before = reader; pb_next(&field, &reader); before = reader)
        if (field.number != number) writer_copy(writer, before.next, before.left - reader.left);
}

void subdag_write_bare(struct writer *writer, struct bytes subdag)
{
    write_without(writer, subdag, SUBDAG_HANDOVERS);
}

void subdag_write_uncertified(struct writer *writer, struct bytes subdag)
{
    write_without(writer, subdag, SUBDAG_PREBLOCK_CERTIFICATE);
}

/* ---- reading --------------------------------------------------------------------------------- */

enum status subdag_open(struct subdag *ret_subdag, struct bytes bytes)
{
    struct subdag subdag = {.bytes = bytes};
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct pb_field field;
    while (pb_next(&field, &reader)) {
        bool is_bytes = field.kind == PB_BYTES;
        if (field.number == SUBDAG_ID && field.kind == PB_VARINT) subdag.id = field.value;
        if (!is_bytes) continue;
        if (field.number == SUBDAG_LEADER) subdag.leader = field.bytes;
        if (field.number == SUBDAG_CERTIFICATES) subdag.certificates_count++;
        if (field.number == SUBDAG_PAYLOADS) subdag.payloads_count++;
        if (field.number == SUBDAG_PREBLOCK_HEADER) subdag.preblock_header = field.bytes;
        if (field.number == SUBDAG_PREBLOCK_CERTIFICATE) subdag.preblock_certificate = field.bytes;
    }
    if (!reader_done(&reader)) return ERR_MALFORMED;
    *ret_subdag = subdag;
    return OK;
}

static bool next_bytes(struct bytes *ret, struct reader *cursor, uint32_t number)
{
    struct pb_field field;
    while (pb_next(&field, cursor)) {
        if (field.number != number || field.kind != PB_BYTES) continue;
        *ret = field.bytes;
        return true;
    }
    return false;
}

bool subdag_next_certificate(struct bytes *ret_certificate, struct reader *cursor)
{
    return next_bytes(ret_certificate, cursor, SUBDAG_CERTIFICATES);
}

bool subdag_next_payload(struct bytes *ret_payload, struct reader *cursor)
{
    return next_bytes(ret_payload, cursor, SUBDAG_PAYLOADS);
}

bool subdag_next_handover(struct bytes *ret_handover, struct reader *cursor)
{
    return next_bytes(ret_handover, cursor, SUBDAG_HANDOVERS);
}

bool subdag_next_batch(struct bytes *ret_batch, struct reader *cursor)
{
    return next_bytes(ret_batch, cursor, PAYLOAD_BATCHES);
}

bool subdag_is_legacy(struct bytes certificate)
{
    struct reader cursor = reader_make(certificate.data, certificate.len);
    struct bytes paths;

    return !next_bytes(&paths, &cursor, CERTIFICATE_PATHS);
}

static bool read_digest(struct digest *ret_digest, struct bytes bytes)
{
    if (bytes.len != sizeof ret_digest->bytes) return false;
    memcpy(ret_digest->bytes, bytes.data, bytes.len);
    return true;
}

static bool read_info(struct batch_info *ret_info, struct bytes bytes)
{
    struct batch_info info = {0};
    bool has_digest = false;
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct pb_field field;
    while (pb_next(&field, &reader)) {
        if (field.number == INFO_DIGEST && field.kind == PB_BYTES)
            has_digest = read_digest(&info.digest, field.bytes);
        if (field.number == INFO_AUTHOR && field.kind == PB_VARINT) {
            if (field.value > UINT32_MAX) return false;
            info.id.author = (uint32_t)field.value;
        }
        if (field.number == INFO_NUMBER && field.kind == PB_VARINT) info.id.number = field.value;
    }
    *ret_info = info;
    return reader_done(&reader) && has_digest;
}

static bool read_header_number(struct header *header, const struct pb_field *field)
{
    if (field->number == HEADER_AUTHOR) {
        if (field->value >= AUTHORITIES_MAX) return false;
        header->author = (authority_t)field->value;
    }
    if (field->number == HEADER_ROUND) header->round = field->value;
    if (field->number == HEADER_EPOCH) header->epoch = field->value;
    if (field->number == HEADER_CREATED_AT) header->created_at = field->value;
    return true;
}

/* Each kind once, and saying something. */
static bool read_system_message(struct header *header, struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    struct pb_field field;

    if (!pb_next(&field, &reader) || !reader_done(&reader)) return false;
    if (field.number == SYSTEM_WISH && field.kind == PB_BYTES && digest_is_zero(&header->wish))
        return read_digest(&header->wish, field.bytes) && !digest_is_zero(&header->wish);
    if (field.kind != PB_VARINT || field.value == 0) return false;
    if (field.number == SYSTEM_REPORT && header->report == 0)
        header->report = field.value;
    else if (field.number == SYSTEM_DRAINED && !header->drained)
        header->drained = true;
    else
        return false;
    return true;
}

static bool read_header_bytes(struct header *header, const struct pb_field *field)
{
    if (field->number == HEADER_SYSTEM_MESSAGES) return read_system_message(header, field->bytes);
    if (field->number == HEADER_PAYLOAD_INFO) {
        if (header->payload_count == HEADER_BATCHES_MAX) return false;
        return read_info(&header->payload[header->payload_count++], field->bytes);
    }
    if (field->number == HEADER_PARENTS) {
        if (header->parents_count == AUTHORITIES_MAX) return false;
        return read_digest(&header->parents[header->parents_count++], field->bytes);
    }
    return true;
}

static bool read_header(struct header *ret_header, struct bytes bytes)
{
    *ret_header = (struct header){0};
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct pb_field field;
    while (pb_next(&field, &reader)) {
        bool good = true;
        if (field.kind == PB_VARINT) good = read_header_number(ret_header, &field);
        if (field.kind == PB_BYTES) good = read_header_bytes(ret_header, &field);
        if (!good) return false;
    }
    return reader_done(&reader);
}

/* A server that knows of none leaves the field out. */
static bool read_paths(struct vote_paths *ret_paths, struct bytes bytes, uint32_t signers)
{
    struct reader reader = reader_make(bytes.data, bytes.len);

    memset(ret_paths, 0, offsetof(struct vote_paths, siblings));
    if (bytes.len > 0 && signers > 0) vote_paths_decode(ret_paths, &reader, signers);
    return reader_done(&reader);
}

enum status subdag_read_certificate(struct certificate *ret_certificate, struct bytes bytes)
{
    struct bytes header = {NULL, 0};
    struct bytes signatures = {NULL, 0};
    struct bytes signers = {NULL, 0};
    struct bytes paths = {NULL, 0};
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct pb_field field;
    while (pb_next(&field, &reader)) {
        if (field.kind != PB_BYTES) continue;
        if (field.number == CERTIFICATE_HEADER) header = field.bytes;
        if (field.number == CERTIFICATE_SIGNATURE) signatures = field.bytes;
        if (field.number == CERTIFICATE_SIGNERS) signers = field.bytes;
        if (field.number == CERTIFICATE_PATHS) paths = field.bytes;
    }
    if (!reader_done(&reader) || header.len == 0) return ERR_MALFORMED;
    if (signers.len > AUTHORITIES_MAX) return ERR_MALFORMED;
    if (signatures.len != signers.len * sizeof(struct signature)) return ERR_MALFORMED;
    if (!read_header(&ret_certificate->header, header)) return ERR_MALFORMED;
    struct quorum *quorum = &ret_certificate->quorum;
    quorum->count = (uint32_t)signers.len;
    if (signers.len > 0) memcpy(quorum->signers, signers.data, signers.len);
    if (signatures.len > 0) memcpy(quorum->signatures, signatures.data, signatures.len);
    return read_paths(&ret_certificate->paths, paths, quorum->count) ? OK : ERR_MALFORMED;
}
