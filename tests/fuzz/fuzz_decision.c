/* The value of a transfer from a rollup's governance. */
#include "common/format/governance.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t record[COMMITTEE_RECORD_BYTES_MAX];
    static struct successor successor;
    struct writer writer = writer_make(record, sizeof record);
    struct bytes body;

    if (governance_decode(&body, (struct bytes){data, size}) == GOVERNANCE_NONE) return 0;
    CHECK(body.data > data && body.data + body.len == data + size);
    struct reader reader = reader_make(body.data, body.len);
    if (!successor_decode(&successor, &reader)) return 0;

    /* The kernel stores these bytes, and must be able to read them in every run. */
    committee_encode(&writer, &successor.committee);
    CHECK(body.len == sizeof successor.chain_id + 1 + writer.len);
    CHECK(memcmp(body.data + body.len - writer.len, record, writer.len) == 0);
    CHECK(successor.committee.quorum > 0 && successor.ns < NAMESPACES_MAX);
    return 0;
}
