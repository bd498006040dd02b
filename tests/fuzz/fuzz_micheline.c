#include "tests/fuzz/fuzz.h"

#include "common/format/micheline.h"

static const uint8_t bridge[L1_HASH_BYTES];
static struct bytes receiver;
static uint64_t mutez;

static void decode(struct reader *reader)
{
    micheline_expect(reader, MICHELINE_PAIR);
    receiver = micheline_read_list(reader, MICHELINE_BYTES);
    mutez = micheline_read_ticket(reader, bridge);
}

static void encode(struct writer *writer)
{
    writer_u16(writer, MICHELINE_PAIR);
    micheline_write_list(writer, MICHELINE_BYTES, receiver.data, receiver.len);
    micheline_write_ticket(writer, bridge, mutez);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_round_trip(data, size, size, decode, encode);
    return 0;
}
