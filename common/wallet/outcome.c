#include "common/wallet/outcome.h"

static uint8_t version_of(enum outcome_kind kind)
{
    return kind == OUTCOME_TIMER ? OUTCOME_VERSION_TIMERS : OUTCOME_VERSION;
}

void outcome_encode(struct writer *writer, const struct outcome *outcome)
{
    writer_u8(writer, version_of(outcome->kind));
    writer_u8(writer, (uint8_t)outcome->kind);
    writer_u8(writer, (uint8_t)outcome->status);
    writer_u8(writer, (uint8_t)outcome->cause);
    writer_u64(writer, outcome->preblock);
    writer_u32(writer, outcome->position);
    writer_u64(writer, outcome->item);
    writer_copy(writer, outcome->hash.bytes, sizeof outcome->hash.bytes);
    writer_u64(writer, outcome->fee);
    writer_u64(writer, outcome->steps);
    writer_copy(writer, outcome->entries.data, outcome->entries.len);
}

static uint8_t read_below(struct reader *reader, uint8_t limit)
{
    const uint8_t value = reader_u8(reader);

    if (value < limit) return value;
    reader_fail(reader);
    return 0;
}

bool outcome_decode(struct outcome *ret_outcome, struct bytes record)
{
    struct reader reader = reader_make(record.data, record.len);
    struct outcome_entry entry;
    struct outcome outcome;

    const uint8_t version = reader_u8(&reader);
    outcome.kind = read_below(&reader, OUTCOME_KINDS);
    if (record.len > OUTCOME_BYTES_MAX || version != version_of(outcome.kind)) return false;
    outcome.status = read_below(&reader, OUTCOME_STATUSES);
    outcome.cause = read_below(&reader, OUTCOME_CAUSES);
    outcome.preblock = reader_u64(&reader);
    outcome.position = reader_u32(&reader);
    outcome.item = reader_u64(&reader);
    reader_copy(&reader, outcome.hash.bytes, sizeof outcome.hash.bytes);
    outcome.fee = reader_u64(&reader);
    outcome.steps = reader_u64(&reader);
    outcome.entries = reader_view(&reader, reader.left);

    struct bytes rest = outcome.entries;
    while (outcome_next_entry(&entry, &rest))
        continue;
    if (!reader_done(&reader) || rest.len > 0) return false;
    *ret_outcome = outcome;
    return true;
}

bool outcome_next_entry(struct outcome_entry *ret_entry, struct bytes *entries)
{
    struct reader reader = reader_make(entries->data, entries->len);
    const uint8_t tag = reader_u8(&reader);
    const struct bytes bytes = reader_view(&reader, reader_u16(&reader));

    if (reader.failed) return false;
    *ret_entry = (struct outcome_entry){tag, bytes};
    *entries = (struct bytes){reader.next, reader.left};
    return true;
}

void outcome_encode_features(struct writer *writer, const struct outcome_features *features)
{
    writer_u8(writer, OUTCOME_VERSION);
    writer_u8(writer, features->flags);
    writer_u8(writer, features->schemes);
    writer_u64(writer, features->fees.call);
    writer_u64(writer, features->fees.byte);
    writer_u64(writer, features->fees.million_steps);
}

bool outcome_decode_features(struct outcome_features *ret_features, struct bytes value)
{
    struct reader reader = reader_make(value.data, value.len);
    struct outcome_features features = {0};

    if (reader_u8(&reader) != OUTCOME_VERSION) return false;
    features.flags = reader_u8(&reader);
    features.schemes = reader_u8(&reader);
    features.fees.call = reader_u64(&reader);
    features.fees.byte = reader_u64(&reader);
    features.fees.million_steps = reader_u64(&reader);
    if (!reader_done(&reader)) return false;
    *ret_features = features;
    return true;
}

bool outcome_features_take(const struct outcome_features *features, enum wallet_version version)
{
    return features->schemes != 0 &&
           (version == WALLET_V1 || (features->flags & OUTCOME_HAS_CALLS_V2) != 0);
}

const char *outcome_kind_name(enum outcome_kind kind)
{
    static const char *const names[OUTCOME_KINDS] = {"transaction", "forced", "deposit",
                                                     "end_block", "timer"};

    CHECK(kind < OUTCOME_KINDS);
    return names[kind];
}

const char *outcome_status_name(enum outcome_status status)
{
    static const char *const names[OUTCOME_STATUSES] = {"applied", "failed", "refused",
                                                        "duplicate"};

    CHECK(status < OUTCOME_STATUSES);
    return names[status];
}

const char *outcome_cause_name(enum outcome_cause cause)
{
    static const char *const names[OUTCOME_CAUSES] = {
#define OUTCOME_CAUSE_NAME(name, text) text,
        OUTCOME_CAUSE_TABLE(OUTCOME_CAUSE_NAME)
#undef OUTCOME_CAUSE_NAME
    };

    CHECK(cause < OUTCOME_CAUSES);
    return names[cause];
}
