#ifndef TESTS_UNIT_COMMON_ELECTION_GOLDEN_H
#define TESTS_UNIT_COMMON_ELECTION_GOLDEN_H

#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

/* The golden file of a format, which must equal sample_bytes. */
static inline struct reader golden_read(const char *format)
{
    static uint8_t memory[MOTION_BYTES_MAX];
    const struct bytes written = sample_bytes(format);
    char path[sizeof GOLDEN + 64];

    snprintf(path, sizeof path, GOLDEN "/election_%s_v2.bin", format);
    FILE *stream = fopen(path, "rb");
    assert_non_null(stream);
    const size_t len = fread(memory, 1, sizeof memory, stream);
    fclose(stream);
    assert_int_equal(len, written.len);
    assert_memory_equal(memory, written.data, len);
    return reader_make(memory, len);
}

#endif
