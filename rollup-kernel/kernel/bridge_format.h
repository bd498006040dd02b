/* The Micheline that version 2 of the bridge contract and the `Ticket` constructor add to common/format/micheline.h. The kernel
 * and the local L1 (rollup-kernel/node/ledger.h) share it. docs/rollup/bridge.md, "Messages". */
#ifndef KERNEL_BRIDGE_FORMAT_H
#define KERNEL_BRIDGE_FORMAT_H

#include "common/format/format.h"

/* Limits that both versions of the contract enforce. */
#define BRIDGE_MUTEZ_MIN             1000000u
#define BRIDGE_RECEIVER_BYTES_MAX    256u
#define BRIDGE_TRANSACTION_BYTES_MAX 4000u

/* `Ticket`, as reader_u16 has it. A length u32 BE, four arguments and an empty annotation follow. */
#define BRIDGE_TICKET 0x9d09u

/* Its second and third argument: `pair nat (option bytes)` and `Pair 0 None`. */
#define BRIDGE_TICKET_CONTENTS "\x07\x65\x03\x62\x05\x63\x03\x69\x07\x07\0\0\x03\x06"

/* micheline_is_address leaves these out, because a network may have them disabled. */
static inline bool bridge_is_tz5(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 0 && address[1] == 4;
}

static inline void bridge_write_ticket(struct writer *writer,
                                       const uint8_t contract[L1_HASH_BYTES],
                                       uint64_t mutez)
{
    uint8_t address[L1_ADDRESS_BYTES], memory[64];
    struct writer arguments = writer_make(memory, sizeof memory);

    micheline_contract(address, contract);
    micheline_write_list(&arguments, MICHELINE_BYTES, address, sizeof address);
    writer_copy(&arguments, BRIDGE_TICKET_CONTENTS, sizeof BRIDGE_TICKET_CONTENTS - 1);
    micheline_write_nat(&arguments, mutez);
    writer_u16(writer, BRIDGE_TICKET);
    writer_u32_be(writer, (uint32_t)arguments.len);
    writer_copy(writer, arguments.data, arguments.len);
    writer_u32_be(writer, 0);
}

/* True when `primitive` comes next; the reader is then behind it. */
static inline bool bridge_accept(struct reader *reader, uint16_t primitive)
{
    struct reader ahead = *reader;

    if (reader_u16(&ahead) != primitive) return false;
    *reader = ahead;
    return true;
}

/* The amount of a ticket of `contract`, written with `Ticket` or with `Pair`. Anything else fails the reader. */
static inline uint64_t bridge_read_ticket(struct reader *reader,
                                          const uint8_t contract[L1_HASH_BYTES])
{
    uint8_t memory[80];
    struct writer expected = writer_make(memory, sizeof memory);
    struct reader ahead = *reader;

    if (!bridge_accept(&ahead, BRIDGE_TICKET)) return micheline_read_ticket(reader, contract);
    reader_u32_be(&ahead);
    micheline_read_list(&ahead, MICHELINE_BYTES);
    reader_view(&ahead, sizeof BRIDGE_TICKET_CONTENTS - 1);
    const uint64_t mutez = micheline_read_nat(&ahead);
    bridge_write_ticket(&expected, contract, mutez);
    const struct bytes found = reader_view(reader, expected.len);
    if (ahead.failed || reader->failed || memcmp(found.data, memory, found.len) != 0)
        reader_fail(reader);
    return mutez;
}

#endif
