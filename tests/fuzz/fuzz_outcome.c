#include "tests/fuzz/fuzz.h"

#include "common/wallet/wallet.h"

static struct outcome value;

static void decode(struct reader *reader)
{
    struct outcome_entry entry;

    if (!outcome_decode(&value, reader_view(reader, reader->left))) {
        reader_fail(reader);
        return;
    }
    CHECK(outcome_kind_name(value.kind) && outcome_status_name(value.status));
    CHECK(outcome_cause_name(value.cause));
    for (struct bytes rest = value.entries; outcome_next_entry(&entry, &rest);)
        CHECK(entry.bytes.len + rest.len < value.entries.len);
}

static void encode(struct writer *writer)
{
    outcome_encode(writer, &value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct outcome_features features;

    (void)outcome_decode_features(&features, (struct bytes){data, size});
    fuzz_round_trip(data, size, size, decode, encode);
    return 0;
}
