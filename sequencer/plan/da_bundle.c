#include "sequencer/plan/da_bundle.h"

static void write_number(struct writer *writer, uint64_t value)
{
    for (; value >= 0x80; value >>= 7)
        writer_u8(writer, (uint8_t)(value | 0x80));
    writer_u8(writer, (uint8_t)value);
}

void da_bundle_begin(struct writer *writer,
                     const struct quorum *quorum,
                     const struct preblock *first)
{
    static const struct quorum empty;

    quorum_encode(writer, quorum != NULL ? quorum : &empty);
    write_number(writer, first->index);
    writer_copy(writer, &first->previous, sizeof first->previous);
}

/* A record up to its batches. */
static void write_fields(struct writer *writer,
                         const struct preblock *before,
                         const struct preblock *header,
                         bool with_payload)
{
    static const struct preblock zero;

    CHECK(!with_payload || header->batches > 0);
    if (before == NULL) before = &zero;
    writer_copy(writer, &header->leader, sizeof header->leader);
    write_number(writer, header->round - before->round);
    write_number(writer, header->timestamp - before->timestamp);
    write_number(writer, header->delayed - before->delayed);
    write_number(writer, header->transactions);
    write_number(writer, with_payload ? header->batches : 0);
    if (with_payload) return;
    writer_copy(writer, &header->payload, sizeof header->payload);
    write_number(writer, header->batches);
    write_number(writer, header->bytes);
}

void da_bundle_add(struct writer *writer,
                   const struct preblock *before,
                   const struct da_preblock *preblock,
                   bool with_payload)
{
    write_fields(writer, before, &preblock->header, with_payload);
    for (uint32_t i = 0; with_payload && i < preblock->places_count; i++) {
        const struct da_place *place = &preblock->places[i];
        const struct bytes page = da_page_bytes(preblock, &preblock->pages[place->page]);

        if (place->batch_bytes > 0) write_number(writer, place->batch_bytes);
        writer_copy(writer, page.data + PAGE_HEADER_BYTES, page.len - PAGE_HEADER_BYTES);
    }
}

bool da_bundle_takes_payload(const struct da_preblock *preblock)
{
    for (uint32_t i = 0; i < preblock->places_count; i++) {
        const uint32_t bytes = preblock->places[i].batch_bytes;

        if (bytes > 0 && bytes <= BATCH_ID_BYTES) return false;
    }
    return preblock->header.batches > 0;
}

size_t da_record_bytes(const struct preblock *before,
                       const struct da_preblock *preblock,
                       bool with_payload)
{
    uint8_t numbers[DA_RECORD_HEADER_BYTES_MAX + 3u * PREBLOCK_BATCHES_MAX];
    struct writer writer = writer_make(numbers, sizeof numbers);
    size_t payload = 0;

    write_fields(&writer, before, &preblock->header, with_payload);
    for (uint32_t i = 0; with_payload && i < preblock->places_count; i++) {
        const uint32_t bytes = preblock->places[i].batch_bytes;

        if (bytes > 0) write_number(&writer, bytes);
        payload += bytes;
    }
    CHECK(!writer.failed);
    return writer.len + payload;
}

void da_quorum_trim(struct quorum *quorum, const struct committee *committee)
{
    const struct member *members = committee->members;

    while (quorum->count > 0) {
        uint64_t stake = 0;
        uint32_t least = 0;

        for (uint32_t i = 0; i < quorum->count; i++) {
            stake += members[quorum->signers[i]].stake;
            if (members[quorum->signers[i]].stake <= members[quorum->signers[least]].stake)
                least = i;
        }
        if (stake - members[quorum->signers[least]].stake < committee->quorum) return;
        quorum->count--;
        for (uint32_t i = least; i < quorum->count; i++) {
            quorum->signers[i] = quorum->signers[i + 1];
            quorum->signatures[i] = quorum->signatures[i + 1];
        }
    }
}
