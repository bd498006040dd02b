#include "sequencer/outcomes/header.h"

#define MAGIC       "DSNOUTCM"
#define MAGIC_BYTES (sizeof MAGIC - 1)

void outcome_header_encode(uint8_t ret_bytes[OUTCOME_HEADER_BYTES],
                           const struct outcome_header *header)
{
    struct writer writer = writer_make(ret_bytes, OUTCOME_HEADER_BYTES);

    writer_copy(&writer, MAGIC, MAGIC_BYTES);
    writer_u32(&writer, OUTCOME_STORE_VERSION);
    writer_copy(&writer, header->identity.bytes, sizeof header->identity.bytes);
    writer_u64(&writer, header->forcings);
    writer_u64(&writer, header->stale_until);
    writer_u64(&writer, header->complete_from);
    writer_u64(&writer, header->through);
    writer_u64(&writer, header->finalized);
    place_encode(&writer, header->floor);
    place_encode(&writer, header->last);
    writer_u64(&writer, header->rows);
    writer_u64(&writer, header->bytes);
    writer_u64(&writer, header->final_items);
    writer_copy(&writer, header->anchor.bytes, sizeof header->anchor.bytes);
    writer_u8(&writer, header->has_gap);
    writer_u64(&writer, header->gap_until);
    for (size_t i = 0; i < OUTCOME_RANGES_MAX; i++) {
        place_encode(&writer, header->verified[i].after);
        place_encode(&writer, header->verified[i].until);
    }
    writer_u64(&writer, header->rows_from);
    CHECK(!writer.failed && writer.len == OUTCOME_HEADER_BYTES);
}

static uint64_t first_unstored(const struct outcome_header *header)
{
    const uint64_t last = u64_max(header->through, place_preblock(header->last));

    /* Items that L1 forced before the first pre-block belong to 0. */
    return last == 0 && header->rows == 0 ? 0 : u64_max(last, 1) + 1;
}

enum status outcome_header_decode(struct outcome_header *ret_header,
                                  uint32_t *ret_version,
                                  struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    struct outcome_header header = {.final_items = PLACE_NO_ITEM};
    char magic[MAGIC_BYTES];

    reader_copy(&reader, magic, sizeof magic);
    *ret_version = reader_u32(&reader);
    if (reader.failed || memcmp(magic, MAGIC, sizeof magic) != 0) return ERR_CORRUPT;
    if (*ret_version == 0 || *ret_version > OUTCOME_STORE_VERSION) return ERR_VERSION;
    reader_copy(&reader, header.identity.bytes, sizeof header.identity.bytes);
    header.forcings = reader_u64(&reader);
    header.stale_until = reader_u64(&reader);
    header.complete_from = reader_u64(&reader);
    header.through = reader_u64(&reader);
    header.finalized = reader_u64(&reader);
    header.floor = place_decode(&reader);
    header.last = place_decode(&reader);
    header.rows = reader_u64(&reader);
    header.bytes = reader_u64(&reader);
    if (*ret_version > 1) {
        header.final_items = reader_u64(&reader);
        reader_copy(&reader, header.anchor.bytes, sizeof header.anchor.bytes);
        header.has_gap = reader_u8(&reader) != 0;
        header.gap_until = reader_u64(&reader);
        for (size_t i = 0; i < OUTCOME_RANGES_MAX; i++) {
            header.verified[i].after = place_decode(&reader);
            header.verified[i].until = place_decode(&reader);
        }
    }
    header.rows_from = *ret_version > 2 ? reader_u64(&reader) : first_unstored(&header);
    if (!reader_done(&reader)) return ERR_CORRUPT;
    *ret_header = header;
    return OK;
}

struct place outcome_header_final(const struct outcome_header *header)
{
    return (struct place){header->finalized, PLACE_BETWEEN, header->final_items};
}

bool outcome_header_is_final(const struct outcome_header *header, struct place place)
{
    for (size_t i = 0; i < OUTCOME_RANGES_MAX; i++)
        if (place_compare(place, header->verified[i].after) > 0 &&
            place_compare(place, header->verified[i].until) <= 0)
            return true;
    return place_compare(place, outcome_header_final(header)) <= 0;
}

uint64_t outcome_header_unpruned(const struct outcome_header *header)
{
    return place_preblock(header->floor) + 1;
}

uint64_t outcome_header_complete_from(const struct outcome_header *header)
{
    return u64_max(header->complete_from, header->has_gap ? header->gap_until + 1 : 0);
}
