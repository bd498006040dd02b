#include "common/format/codec.h"

#include "common/format/batch.h"
#include "common/format/bcs.h"
#include "common/format/crypto.h"
#include "common/format/votes.h"

_Static_assert(HEADER_BATCHES_MAX < 128 && AUTHORITIES_MAX < 128,
               "the byte bounds count one byte for each length");

/* The only system message. */
enum system_message { SYSTEM_REPORT = 1, SYSTEM_WISH, SYSTEM_DRAINED };

static void write_system_messages(struct writer *writer, const struct header *header)
{
    const bool wishes = !digest_is_zero(&header->wish);

    bcs_write_length(writer, (uint32_t)(header->report > 0) + wishes + header->drained);
    if (header->report > 0) {
        writer_u8(writer, SYSTEM_REPORT);
        writer_u64(writer, header->report);
    }
    if (wishes) {
        writer_u8(writer, SYSTEM_WISH);
        writer_copy(writer, &header->wish, sizeof header->wish);
    }
    if (header->drained) writer_u8(writer, SYSTEM_DRAINED);
}

void header_encode(struct writer *writer, const struct header *header)
{
    CHECK(header->payload_count <= HEADER_BATCHES_MAX);
    CHECK(header->parents_count <= AUTHORITIES_MAX);

    writer_u16(writer, header->author);
    writer_u64(writer, header->round);
    writer_u64(writer, header->epoch);
    writer_u64(writer, header->created_at);
    bcs_write_length(writer, header->payload_count);
    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_info *batch = &header->payload[i];
        writer_copy(writer, batch->digest.bytes, sizeof batch->digest.bytes);
        writer_u32(writer, batch->id.author);
        writer_u64(writer, batch->id.number);
    }
    write_system_messages(writer, header);
    bcs_write_length(writer, header->parents_count);
    writer_copy(writer, header->parents, header->parents_count * sizeof header->parents[0]);
}

/* False when it says nothing, or is of no kind. */
static bool read_system_message(struct header *header, struct reader *reader, uint8_t kind)
{
    if (kind == SYSTEM_REPORT) {
        header->report = reader_u64(reader);
        return header->report > 0;
    }
    if (kind == SYSTEM_WISH) {
        reader_copy(reader, &header->wish, sizeof header->wish);
        return !digest_is_zero(&header->wish);
    }
    header->drained = true;
    return kind == SYSTEM_DRAINED;
}

static void read_system_messages(struct header *header, struct reader *reader)
{
    uint8_t last = 0;

    header->report = 0;
    header->wish = (struct digest){{0}};
    header->drained = false;
    for (uint32_t left = bcs_read_length(reader, SYSTEM_DRAINED); left > 0; left--) {
        const uint8_t kind = reader_u8(reader);

        if (kind <= last || !read_system_message(header, reader, kind)) reader_fail(reader);
        last = kind;
    }
}

void header_decode(struct header *ret_header, struct reader *reader)
{
    ret_header->author = reader_u16(reader);
    if (ret_header->author >= AUTHORITIES_MAX) reader_fail(reader);
    ret_header->round = reader_u64(reader);
    ret_header->epoch = reader_u64(reader);
    ret_header->created_at = reader_u64(reader);

    ret_header->payload_count = bcs_read_length(reader, HEADER_BATCHES_MAX);
    for (uint32_t i = 0; i < ret_header->payload_count; i++) {
        struct batch_info *batch = &ret_header->payload[i];
        reader_copy(reader, batch->digest.bytes, sizeof batch->digest.bytes);
        batch->id.author = reader_u32(reader);
        batch->id.number = reader_u64(reader);
    }

    read_system_messages(ret_header, reader);
    ret_header->parents_count = bcs_read_length(reader, AUTHORITIES_MAX);
    reader_copy(reader, ret_header->parents,
                ret_header->parents_count * sizeof ret_header->parents[0]);
    for (uint32_t i = 1; i < ret_header->parents_count; i++) {
        const struct digest *parents = ret_header->parents;
        if (memcmp(parents[i - 1].bytes, parents[i].bytes, sizeof parents[i].bytes) >= 0) {
            reader_fail(reader);
        }
    }
}

void vote_list_encode(struct writer *writer, const struct vote_list *list)
{
    writer_u64(writer, list->round);
    writer_u16(writer, list->voter);
    bcs_write_length(writer, vote_list_count(list, AUTHORITIES_MAX));
    for (authority_t author = 0; author < AUTHORITIES_MAX; author++) {
        if (!vote_is_given(&list->headers[author])) continue;
        writer_u16(writer, author);
        writer_copy(writer, &list->headers[author], sizeof list->headers[author]);
    }
    writer_copy(writer, list->signature.bytes, sizeof list->signature.bytes);
}

void vote_list_decode(struct vote_list *ret_list, struct reader *reader)
{
    uint32_t lowest = 0;

    ret_list->round = reader_u64(reader);
    ret_list->voter = reader_u16(reader);
    if (ret_list->voter >= AUTHORITIES_MAX) reader_fail(reader);
    memset(ret_list->headers, 0, sizeof ret_list->headers);
    for (uint32_t left = bcs_read_length(reader, AUTHORITIES_MAX); left > 0; left--) {
        const authority_t author = reader_u16(reader);

        if (author < lowest || author >= AUTHORITIES_MAX) reader_fail(reader);
        if (reader->failed) return;
        reader_copy(reader, &ret_list->headers[author], sizeof ret_list->headers[author]);
        if (!vote_is_given(&ret_list->headers[author])) reader_fail(reader);
        lowest = author + 1u;
    }
    reader_copy(reader, ret_list->signature.bytes, sizeof ret_list->signature.bytes);
}

static size_t siblings_bytes(const struct vote_paths *paths)
{
    CHECK(paths->count <= AUTHORITIES_MAX);
    CHECK(paths->depth <= VOTE_DEPTH_MAX);
    return sizeof paths->siblings[0] * paths->count * paths->depth;
}

size_t vote_paths_bytes(const struct vote_paths *paths, uint32_t signers)
{
    return 2 + siblings_bytes(paths) + signers;
}

void vote_paths_encode(struct writer *writer, const struct vote_paths *paths, uint32_t signers)
{
    writer_u8(writer, paths->depth);
    writer_u8(writer, paths->count);
    writer_copy(writer, paths->siblings, siblings_bytes(paths));
    writer_copy(writer, paths->numbers, signers);
}

void vote_paths_decode(struct vote_paths *ret_paths, struct reader *reader, uint32_t signers)
{
    uint32_t used = 0;

    CHECK(signers <= AUTHORITIES_MAX);
    ret_paths->depth = (uint8_t)bcs_read_length(reader, VOTE_DEPTH_MAX);
    ret_paths->count = (uint8_t)bcs_read_length(reader, signers);
    reader_copy(reader, ret_paths->siblings, siblings_bytes(ret_paths));
    for (uint32_t i = 0; i < signers; i++) {
        ret_paths->numbers[i] = reader_u8(reader);
        if (ret_paths->numbers[i] == used + 1) used++;
        if (ret_paths->numbers[i] > used) reader_fail(reader);
    }
    if (used != ret_paths->count) reader_fail(reader);
}

void quorum_encode(struct writer *writer, const struct quorum *quorum)
{
    CHECK(quorum->count <= AUTHORITIES_MAX);

    bcs_write_length(writer, quorum->count);
    writer_copy(writer, quorum->signers, quorum->count);
    bcs_write_length(writer, quorum->count);
    writer_copy(writer, quorum->signatures, quorum->count * sizeof quorum->signatures[0]);
}

void quorum_decode(struct quorum *ret_quorum, struct reader *reader)
{
    ret_quorum->count = bcs_read_length(reader, AUTHORITIES_MAX);
    reader_copy(reader, ret_quorum->signers, ret_quorum->count);
    for (uint32_t i = 0; i < ret_quorum->count; i++) {
        const uint8_t *signers = ret_quorum->signers;
        if (signers[i] >= AUTHORITIES_MAX) reader_fail(reader);
        if (i > 0 && signers[i - 1] >= signers[i]) reader_fail(reader);
    }
    if (bcs_read_length(reader, AUTHORITIES_MAX) != ret_quorum->count) reader_fail(reader);
    reader_copy(reader, ret_quorum->signatures,
                ret_quorum->count * sizeof ret_quorum->signatures[0]);
}

void certificate_encode(struct writer *writer, const struct certificate *certificate)
{
    header_encode(writer, &certificate->header);
    quorum_encode(writer, &certificate->quorum);
    vote_paths_encode(writer, &certificate->paths, certificate->quorum.count);
}

void certificate_decode(struct certificate *ret_certificate, struct reader *reader)
{
    header_decode(&ret_certificate->header, reader);
    quorum_decode(&ret_certificate->quorum, reader);
    vote_paths_decode(&ret_certificate->paths, reader, ret_certificate->quorum.count);
}

void certificate_copy(struct certificate *ret_certificate, const struct certificate *certificate)
{
    memcpy(ret_certificate, certificate,
           offsetof(struct certificate, paths.siblings) + siblings_bytes(&certificate->paths));
}

void header_digest(struct digest *ret_digest, const struct header *header)
{
    uint8_t bytes[HEADER_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);

    header_encode(&writer, header);
    CHECK(!writer.failed);
    crypto_hash_one(ret_digest, bytes, writer.len);
}

/* At most 64 entries, so comparing every pair is cheaper than sorting a copy. */
static bool payload_is_distinct(const struct header *header)
{
    for (uint32_t i = 1; i < header->payload_count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            if (digest_equal(&header->payload[i].digest, &header->payload[j].digest)) return false;
        }
    }
    return true;
}

/* Members of this epoch, and not more batches of others than one header may name. */
static bool payload_has_authors(const struct header *header, const struct committee *committee)
{
    uint32_t adopted = 0;

    for (uint32_t i = 0; i < header->payload_count; i++) {
        const struct batch_id *id = &header->payload[i].id;
        const authority_t member = batch_member(id);

        if (member >= committee->count || id->number == 0) return false;
        if (id->author != batch_author(member, committee->epoch)) return false;
        adopted += member != header->author;
    }
    return adopted <= HEADER_ADOPTED_MAX;
}

enum status header_validate(const struct header *header, const struct committee *committee)
{
    if (header->author >= committee->count) return ERR_UNKNOWN_AUTHORITY;
    if (header->epoch != committee->epoch) return ERR_EPOCH;
    if (header->round == 0) return ERR_STALE;
    if (header->parents_count > committee->count) return ERR_MALFORMED;
    if (!payload_has_authors(header, committee)) return ERR_MALFORMED;
    return payload_is_distinct(header) ? OK : ERR_MALFORMED;
}
