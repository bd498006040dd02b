/* What goes between a rollup and its bridge contract on Tezos (rollup-kernel/contracts), in binary Micheline.
 *
 *   ticket        Pair BRIDGE (Pair (Pair 0 None) MUTEZ)
 *   in            Left TRANSACTION, or Right (Pair RECEIVER ticket)
 *   out           Pair ticket (Pair FIRST {Pair ADDRESS MUTEZ; ...})       withdrawals from number FIRST on
 *
 * Readers take exactly what the writers make, which is what L1 makes. Source: Tezos, Micheline_encoding; the kernel SDK. */
#ifndef COMMON_FORMAT_MICHELINE_H
#define COMMON_FORMAT_MICHELINE_H

#include "common/format/bytes.h"

#define L1_HASH_BYTES    20u /* of a KT1 contract, or of a rollup */
#define L1_ACCOUNT_BYTES 21u /* tz1 to tz4: kind u8 | hash */
#define L1_ADDRESS_BYTES 22u /* 00 | account, or 01 | contract | 00 */

/* Two bytes each, as reader_u16 and writer_u16 have them; their arguments follow. */
enum micheline_primitive {
    MICHELINE_LEFT = 0x0505,
    MICHELINE_RIGHT = 0x0805,
    MICHELINE_PAIR = 0x0707,
    MICHELINE_NONE = 0x0603,
};

/* One byte each; a length u32 BE follows. */
enum micheline_list { MICHELINE_SEQUENCE = 2, MICHELINE_BYTES = 10 };

/* True for tz1 to tz4 and KT1, which every protocol takes in an outbox message. */
bool micheline_is_address(const uint8_t address[L1_ADDRESS_BYTES]);
void micheline_contract(uint8_t ret_address[L1_ADDRESS_BYTES], const uint8_t hash[L1_HASH_BYTES]);

/* Each fails the reader when something else comes: numbers from 2^62 on, too, and a ticket of another contract. */
void micheline_expect(struct reader *reader, enum micheline_primitive primitive);
struct bytes micheline_read_list(struct reader *reader, enum micheline_list kind);
uint64_t micheline_read_nat(struct reader *reader);
uint64_t micheline_read_ticket(struct reader *reader, const uint8_t bridge[L1_HASH_BYTES]);

void micheline_write_list(struct writer *writer,
                          enum micheline_list kind,
                          const void *data,
                          size_t len);
void micheline_write_nat(struct writer *writer, uint64_t value);
void micheline_write_ticket(struct writer *writer,
                            const uint8_t bridge[L1_HASH_BYTES],
                            uint64_t mutez);

#endif
