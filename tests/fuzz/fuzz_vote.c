#include "tests/fuzz/fuzz.h"

#include "common/format/codec.h"

static struct vote_list value;

static void decode(struct reader *reader)
{
    vote_list_decode(&value, reader);
}

static void encode(struct writer *writer)
{
    vote_list_encode(writer, &value);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_round_trip(data, size, VOTE_LIST_BYTES_MAX, decode, encode);
    return 0;
}
