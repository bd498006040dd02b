#include "consensus/core/pending.h"

void pending_place(struct pending *pending, struct region *region, size_t record_bytes_max)
{
    *pending = (struct pending){.ring_capacity = PENDING_RING_RECORDS * record_bytes_max,
                                .record_bytes_max = record_bytes_max};
    pending->ring = region_take(region, pending->ring_capacity);
    pending->records = region_take(region, sizeof *pending->records * PENDING_RECORDS_MAX);
}

void pending_begin_step(struct pending *pending)
{
    pending->has_popped = false;
    if (pending->count > 0) return;
    /* Rewinding an empty ring keeps most of its pages untouched. */
    pending->ring_begin = 0;
    CHECK(pending->ring_used == 0);
}

static struct pending_record *record_at(const struct pending *pending, uint64_t position)
{
    CHECK(position < pending->count);
    return &pending->records[(pending->first + position) % PENDING_RECORDS_MAX];
}

bool pending_has_room(const struct pending *pending)
{
    if (pending->count == 0) return true;
    if (pending->count == PENDING_RECORDS_MAX) return false;
    /* A record may have to skip almost its own length at the ring's end. */
    return pending->ring_capacity - pending->ring_used >= 2 * pending->record_bytes_max;
}

void pending_push(struct pending *pending, round_t round, struct bytes bytes)
{
    const size_t end = (pending->ring_begin + pending->ring_used) % pending->ring_capacity;
    const size_t skip = bytes.len > pending->ring_capacity - end ? pending->ring_capacity - end : 0;
    const size_t offset = skip > 0 ? 0 : end;

    CHECK(pending->count < PENDING_RECORDS_MAX);
    CHECK(pending->count == 0 || record_at(pending, pending->count - 1)->round + 1 == round);
    CHECK(skip + bytes.len <= pending->ring_capacity - pending->ring_used);
    memcpy(pending->ring + offset, bytes.data, bytes.len);
    pending->ring_used += skip + bytes.len;
    pending->count++;
    *record_at(pending, pending->count - 1) =
        (struct pending_record){.round = round, .offset = offset, .len = bytes.len, .skip = skip};
}

struct bytes pending_get(const struct pending *pending, round_t round)
{
    const struct pending_record *record = record_at(pending, round - record_at(pending, 0)->round);

    CHECK(record->round == round);
    return (struct bytes){pending->ring + record->offset, record->len};
}

struct digest pending_digest(const struct pending *pending, round_t round)
{
    const struct bytes bytes = pending_get(pending, round);
    struct digest digest;

    crypto_hash_one(&digest, bytes.data, bytes.len);
    return digest;
}

struct bytes pending_oldest(const struct pending *pending)
{
    return pending_get(pending, record_at(pending, 0)->round);
}

void pending_note_missing(struct pending *pending, const struct digest *batch)
{
    struct pending_record *record = record_at(pending, 0);

    record->waits = true;
    record->missing = *batch;
}

bool pending_waits(const struct pending *pending, struct digest *ret_missing)
{
    if (pending->count == 0 || !record_at(pending, 0)->waits) return false;
    *ret_missing = record_at(pending, 0)->missing;
    return true;
}

round_t pending_pop(struct pending *pending)
{
    const struct pending_record *record = record_at(pending, 0);

    pending->ring_begin = (record->offset + record->len) % pending->ring_capacity;
    pending->ring_used -= record->skip + record->len;
    pending->first = (pending->first + 1) % PENDING_RECORDS_MAX;
    pending->count--;
    pending->has_popped = true;
    return record->round;
}

void pending_check(const struct pending *pending)
{
    CHECK(pending->count <= PENDING_RECORDS_MAX);
    CHECK(pending->ring_used <= pending->ring_capacity);
}
