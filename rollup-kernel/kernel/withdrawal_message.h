/* Writes the outbox message for consecutive withdrawals: an atomic batch with one call of the bridge's `withdraw` for each asset,
 * in the order in which the assets first appear. A call's first number is that of its asset's first withdrawal.
 *
 *   message   00 | length u32 BE | calls
 *   call      Pair ticket (Pair FIRST {Pair ADDRESS AMOUNT; ...}) | bridge 22 | length u32 BE | "withdraw"
 *
 * L1 executes all calls or none, so the first call's number identifies the message. */
#ifndef KERNEL_WITHDRAWAL_MESSAGE_H
#define KERNEL_WITHDRAWAL_MESSAGE_H

#include "common/wallet/wallet.h"

#define WITHDRAWALS_PER_MESSAGE 16u

/* A call with one receiver has at most 218 bytes. */
#define WITHDRAWAL_MESSAGE_BYTES_MAX (5u + 218u * WITHDRAWALS_PER_MESSAGE)

/* `records` has 1 to WITHDRAWALS_PER_MESSAGE withdrawals, from number `first` on. */
void withdrawal_message_write(struct writer *writer,
                              const uint8_t contract[L1_HASH_BYTES],
                              uint64_t first,
                              const struct withdrawal_record *records,
                              uint32_t count);

#endif
