#include "sequencer/outcomes/row.h"

#include <stdlib.h>

#define CANONICAL_VERSION 1u

struct outcome_changes outcome_changes_of(struct bytes *changes)
{
    struct outcome_changes summary = {.parts = changes->len > 0};

    summary.first = changes_next_part(changes);
    summary.further_bytes = changes->len;
    if (changes->len > 0) crypto_hash(&summary.further, changes, 1);
    for (struct bytes rest = *changes; rest.len > 0; summary.parts++)
        (void)changes_next_part(&rest);
    return summary;
}

bool outcome_changes_equal(const struct outcome_changes *a, const struct outcome_changes *b)
{
    return a->first.len == b->first.len && digest_equal(&a->further, &b->further) &&
           (a->first.len == 0 || memcmp(a->first.data, b->first.data, a->first.len) == 0);
}

size_t outcome_changes_bytes(const struct outcome_changes *changes)
{
    return 2 * sizeof(uint32_t) + changes->first.len +
           (changes->parts > 1 ? sizeof changes->further_bytes + sizeof changes->further : 0);
}

void outcome_changes_encode(struct writer *writer, const struct outcome_changes *changes)
{
    writer_u32(writer, changes->parts);
    writer_u32(writer, (uint32_t)changes->first.len);
    if (changes->first.len > 0) writer_copy(writer, changes->first.data, changes->first.len);
    if (changes->parts <= 1) return;
    writer_u64(writer, changes->further_bytes);
    writer_copy(writer, changes->further.bytes, sizeof changes->further);
}

struct outcome_changes outcome_changes_decode(struct reader *reader)
{
    struct outcome_changes changes = {.parts = reader_u32(reader)};

    changes.first = reader_view(reader, reader_u32(reader));
    if (changes.parts <= 1) return changes;
    changes.further_bytes = reader_u64(reader);
    reader_copy(reader, changes.further.bytes, sizeof changes.further);
    return changes;
}

/* The kernel records no end that was applied without entries, and no timer without what it was set with. */
bool outcome_is_blank(const struct outcome *outcome)
{
    return outcome->entries.len == 0 &&
           ((outcome->kind == OUTCOME_END_BLOCK && outcome->status == OUTCOME_APPLIED) ||
            (outcome->kind == OUTCOME_TIMER && outcome->status == OUTCOME_REFUSED));
}

uint8_t *outcome_canonical(size_t *ret_len, const struct outcome_row *row)
{
    const size_t record_bytes = OUTCOME_HEAD_BYTES + row->outcome.entries.len;

    if (outcome_is_blank(&row->outcome) && row->changes.parts == 0) return NULL;
    *ret_len =
        1 + PLACE_BYTES + sizeof(uint32_t) + record_bytes + outcome_changes_bytes(&row->changes);
    uint8_t *bytes = malloc(*ret_len);
    CHECK(bytes != NULL);
    struct writer writer = writer_make(bytes, *ret_len);

    writer_u8(&writer, CANONICAL_VERSION);
    place_encode(&writer, row->place);
    writer_u32(&writer, (uint32_t)record_bytes);
    outcome_encode(&writer, &row->outcome);
    outcome_changes_encode(&writer, &row->changes);
    CHECK(!writer.failed && writer.len == *ret_len);
    return bytes;
}
