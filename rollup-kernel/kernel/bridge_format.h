/* The Micheline that later versions of the bridge contract and the `Ticket` constructor add to common/format/micheline.h. The kernel
 * and the local L1 (devnet/l1/ledger.h) share it. docs/spec/kernel.md#the-contract. */
#ifndef KERNEL_BRIDGE_FORMAT_H
#define KERNEL_BRIDGE_FORMAT_H

#include "common/wallet/wallet.h"

/* Limits that all versions of the contract enforce. */
#define BRIDGE_MUTEZ_MIN             1000000u
#define BRIDGE_RECEIVER_BYTES_MAX    256u
#define BRIDGE_TRANSACTION_BYTES_MAX 4000u

/* What version 3 burns for each deposit of a token. */
#define BRIDGE_TOKEN_FEE_MUTEZ 100000u

/* `Ticket`, as reader_u16 has it. A length u32 BE, four arguments and an empty annotation follow. */
#define BRIDGE_TICKET 0x9d09u

/* Its second argument: `pair nat (option bytes)`. */
#define BRIDGE_TICKET_TYPE      "\x07\x65\x03\x62\x05\x63\x03\x69"

#define BRIDGE_SOME             0x0905u

#define BRIDGE_TICKET_BYTES_MAX 128u

/* micheline_write_nat and micheline_read_nat for amounts below 2^125. */
static inline void bridge_write_amount(struct writer *writer, dsn_amount amount)
{
    uint8_t byte = amount & 0x3f;

    writer_u8(writer, 0);
    for (amount >>= 6; amount > 0; amount >>= 7) {
        writer_u8(writer, byte | 0x80);
        byte = amount & 0x7f;
    }
    writer_u8(writer, byte);
}

static inline dsn_amount bridge_read_amount(struct reader *reader)
{
    uint8_t bytes[18];
    size_t len = 0;
    dsn_amount amount = 0;

    if (reader_u8(reader) != 0) reader_fail(reader);
    do
        bytes[len] = reader_u8(reader);
    while (bytes[len++] & 0x80 && len < sizeof bytes);
    if (bytes[0] & 0x40 || bytes[len - 1] & 0x80 || (len > 1 && bytes[len - 1] == 0))
        reader_fail(reader);
    while (len > 1)
        amount = amount << 7 | (bytes[--len] & 0x7f);
    return amount << 6 | (bytes[0] & 0x3f);
}

/* A ticket of `contract`. Its contents are `Pair 0 None` for tez, and `Pair 1 (Some TOKEN)` for a token. L1 writes it with `Pair`,
 * and the kernel with `Ticket`. */
static inline void bridge_write_funds(struct writer *writer,
                                      const uint8_t contract[L1_HASH_BYTES],
                                      const struct funds *funds,
                                      bool is_pair)
{
    uint8_t address[L1_ADDRESS_BYTES], memory[BRIDGE_TICKET_BYTES_MAX];
    struct writer arguments = writer_make(memory, sizeof memory);

    micheline_contract(address, contract);
    micheline_write_list(&arguments, MICHELINE_BYTES, address, sizeof address);
    if (is_pair)
        writer_u16(&arguments, MICHELINE_PAIR);
    else
        writer_copy(&arguments, BRIDGE_TICKET_TYPE, sizeof BRIDGE_TICKET_TYPE - 1);
    writer_u16(&arguments, MICHELINE_PAIR);
    micheline_write_nat(&arguments, funds->is_token);
    writer_u16(&arguments, funds->is_token ? BRIDGE_SOME : MICHELINE_NONE);
    if (funds->is_token)
        micheline_write_list(&arguments, MICHELINE_BYTES, &funds->token, sizeof funds->token);
    bridge_write_amount(&arguments, funds->amount);

    writer_u16(writer, is_pair ? MICHELINE_PAIR : BRIDGE_TICKET);
    if (!is_pair) writer_u32_be(writer, (uint32_t)arguments.len);
    writer_copy(writer, arguments.data, arguments.len);
    if (!is_pair) writer_u32_be(writer, 0);
}

/* True when `primitive` comes next; the reader is then behind it. */
static inline bool bridge_accept(struct reader *reader, uint16_t primitive)
{
    struct reader ahead = *reader;

    if (reader_u16(&ahead) != primitive) return false;
    *reader = ahead;
    return true;
}

/* Takes exactly what bridge_write_funds writes, with less than 2^62 mutez or TOKEN_AMOUNT_LIMIT of a token. */
static inline struct funds bridge_read_funds(struct reader *reader,
                                             const uint8_t contract[L1_HASH_BYTES])
{
    uint8_t memory[BRIDGE_TICKET_BYTES_MAX];
    struct writer expected = writer_make(memory, sizeof memory);
    struct reader ahead = *reader;
    struct funds funds = {0};

    /* Skips the fixed parts; the comparison at the end checks them. */
    const bool is_pair = reader_u16(&ahead) == MICHELINE_PAIR;
    if (!is_pair) reader_u32_be(&ahead);
    micheline_read_list(&ahead, MICHELINE_BYTES);
    reader_view(&ahead, is_pair ? 2 : sizeof BRIDGE_TICKET_TYPE - 1);
    reader_u16(&ahead);
    micheline_read_nat(&ahead);
    funds.is_token = reader_u16(&ahead) == BRIDGE_SOME;
    if (funds.is_token) {
        reader_u8(&ahead);
        reader_u32_be(&ahead);
        reader_copy(&ahead, &funds.token, sizeof funds.token);
    }
    funds.amount = bridge_read_amount(&ahead);

    bridge_write_funds(&expected, contract, &funds, is_pair);
    const struct bytes found = reader_view(reader, expected.len);
    if (ahead.failed || reader->failed || memcmp(found.data, memory, found.len) != 0 ||
        funds.amount >= (funds.is_token ? TOKEN_AMOUNT_LIMIT : (dsn_amount)1 << 62))
        reader_fail(reader);
    return funds;
}

#endif
