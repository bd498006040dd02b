#include "common/format/micheline.h"

#define NUMBER 0u

/* A ticket up to its amount. */
#define TICKET_HEAD_BYTES (2u + 5u + L1_ADDRESS_BYTES + 8u)

bool micheline_is_address(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 0 ? address[1] <= 3
                           : address[0] == 1 && address[L1_ADDRESS_BYTES - 1] == 0;
}

void micheline_contract(uint8_t ret_address[L1_ADDRESS_BYTES], const uint8_t hash[L1_HASH_BYTES])
{
    ret_address[0] = 1;
    memcpy(ret_address + 1, hash, L1_HASH_BYTES);
    ret_address[L1_ADDRESS_BYTES - 1] = 0;
}

void micheline_write_list(struct writer *writer,
                          enum micheline_list kind,
                          const void *data,
                          size_t len)
{
    writer_u8(writer, (uint8_t)kind);
    writer_u32_be(writer, (uint32_t)len);
    writer_copy(writer, data, len);
}

/* The first byte has six bits and the sign, the others seven; the highest bit says that more follow. */
void micheline_write_nat(struct writer *writer, uint64_t value)
{
    uint8_t byte = value & 0x3f;

    writer_u8(writer, NUMBER);
    for (value >>= 6; value > 0; value >>= 7) {
        writer_u8(writer, byte | 0x80);
        byte = value & 0x7f;
    }
    writer_u8(writer, byte);
}

void micheline_write_ticket(struct writer *writer,
                            const uint8_t bridge[L1_HASH_BYTES],
                            uint64_t mutez)
{
    uint8_t address[L1_ADDRESS_BYTES];

    micheline_contract(address, bridge);
    writer_u16(writer, MICHELINE_PAIR);
    micheline_write_list(writer, MICHELINE_BYTES, address, sizeof address);
    writer_u16(writer, MICHELINE_PAIR);
    writer_u16(writer, MICHELINE_PAIR);
    micheline_write_nat(writer, 0);
    writer_u16(writer, MICHELINE_NONE);
    micheline_write_nat(writer, mutez);
}

void micheline_expect(struct reader *reader, enum micheline_primitive primitive)
{
    if (reader_u16(reader) != primitive) reader_fail(reader);
}

struct bytes micheline_read_list(struct reader *reader, enum micheline_list kind)
{
    if (reader_u8(reader) != kind) reader_fail(reader);
    return reader_view(reader, reader_u32_be(reader));
}

uint64_t micheline_read_nat(struct reader *reader)
{
    if (reader_u8(reader) != NUMBER) reader_fail(reader);
    uint8_t byte = reader_u8(reader);
    uint64_t value = byte & 0x3f;

    if (byte & 0x40) reader_fail(reader);
    for (unsigned shift = 6; byte & 0x80; shift += 7) {
        if (shift == 62) reader_fail(reader);
        byte = reader_u8(reader);
        if (byte == 0) reader_fail(reader);
        value |= (uint64_t)(byte & 0x7f) << shift;
    }
    return value;
}

uint64_t micheline_read_ticket(struct reader *reader, const uint8_t bridge[L1_HASH_BYTES])
{
    uint8_t expected[TICKET_HEAD_BYTES + 2];
    struct writer writer = writer_make(expected, sizeof expected);
    const struct bytes head = reader_view(reader, TICKET_HEAD_BYTES);

    micheline_write_ticket(&writer, bridge, 0);
    if (!reader->failed && memcmp(head.data, expected, head.len) != 0) reader_fail(reader);
    return micheline_read_nat(reader);
}
