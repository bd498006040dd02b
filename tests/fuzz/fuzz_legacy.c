/* The batches and store rows of release 5b4c319. Every decoder gets every input. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

#include "common/legacy/legacy.h"

static void check_same(struct bytes input, const struct writer *again)
{
    CHECK(!again->failed && again->len == input.len);
    CHECK(memcmp(writer_view(again).data, input.data, input.len) == 0);
}

static void check_batch(struct bytes input, struct writer again)
{
    struct reader reader = reader_make(input.data, input.len);
    struct bytes transaction;
    uint32_t count = 0;

    if (legacy_batch_validate(&count, input.data, input.len) != OK) return;
    for (uint32_t i = 0; i < count; i++) {
        CHECK(batch_next_entry(&transaction, &reader));
        batch_append(&again, transaction.data, transaction.len);
    }
    check_same(input, &again);
    CHECK(batch_validate(&count, input.data, input.len) != OK);
}

static void check_certificate(struct bytes input, struct writer again)
{
    static struct certificate certificate;
    bool is_checked = false;

    if (!legacy_certificate_row_read(&certificate, &is_checked, input)) return;
    writer_u8(&again, is_checked);
    header_encode(&again, &certificate.header);
    quorum_encode(&again, &certificate.quorum);
    check_same(input, &again);
}

static void check_record(struct bytes input)
{
    struct legacy_record record;
    struct vertex_ref vertex;
    struct digest digest;
    uint32_t batches = 0;

    if (!legacy_record_open(&record, input)) return;
    while (record.vertices.left > 0)
        CHECK(legacy_record_next_vertex(&record, &vertex, &batches));
    for (uint32_t i = 0; i < record.header.batches; i++)
        CHECK(legacy_record_next_batch(&record, &digest));
    CHECK(!legacy_record_next_batch(&record, &digest));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct bytes input = {data, size};
    uint8_t *memory = malloc(size + 1);
    struct preblock header;

    CHECK(memory != NULL);
    check_batch(input, writer_make(memory, size));
    check_certificate(input, writer_make(memory, size));
    check_record(input);
    if (legacy_checkpoint_row_read(&header, input)) CHECK(size > PREBLOCK_HEADER_BYTES);
    free(memory);
    return 0;
}
