/* Writes an outbox message, an atomic batch of calls of the bridge's `withdraw`. It has one or more parts, and a part is a sequence of
 * consecutive withdrawals. A part has one call for each asset, in the order in which the assets first appear. A call's first number
 * is that of its asset's first withdrawal in the part.
 *
 *   message   00 | length u32 BE | calls
 *   call      Pair ticket (Pair FIRST {Pair ADDRESS AMOUNT; ...}) | bridge 22 | length u32 BE | "withdraw"
 *
 * L1 executes all calls or none, so the number of a part's first call identifies that part. */
#ifndef KERNEL_WITHDRAWAL_MESSAGE_H
#define KERNEL_WITHDRAWAL_MESSAGE_H

#include "common/wallet/wallet.h"

#define WITHDRAWALS_PER_MESSAGE 16u

/* A call with one receiver has at most 218 bytes. */
#define WITHDRAWAL_MESSAGE_BYTES_MAX (5u + 218u * WITHDRAWALS_PER_MESSAGE)

/* Some of the withdrawals from number `first` on. Both arrays count from there. */
struct withdrawal_message {
    uint64_t first;
    uint32_t parts[WITHDRAWALS_PER_MESSAGE]; /* the length of the part that begins here, or 0 */
    struct withdrawal_record records[WITHDRAWALS_PER_MESSAGE];
};

void withdrawal_message_write(struct writer *writer,
                              const uint8_t contract[L1_HASH_BYTES],
                              const struct withdrawal_message *message);

#endif
