/* Which receivers L1 takes in an outbox message. It refuses a whole message for one address of a kind that it does not have, and the
 * kernel cannot ask it which kinds it has. docs/spec/kernel.md#kinds-of-accounts.
 *
 *   /state/kinds   32 bytes: bit K % 8 of byte K / 8 is set once an item of the log has named an account of kind K, from 5 on */
#ifndef KERNEL_RECEIVERS_H
#define KERNEL_RECEIVERS_H

#include "common/wallet/wallet.h"

/* The group of tz1 to tz4 and KT1, which every Tezos network has. */
#define RECEIVERS_COMMON 0u

/* Receivers share an outbox message only within a group. Each other kind of account is a group of its own. */
static inline uint8_t receivers_group(const uint8_t address[L1_ADDRESS_BYTES])
{
    return micheline_is_address(address) ? RECEIVERS_COMMON : address[1];
}

/* True for a kind that mainnet has under neither protocol 026 nor 027. L1 may refuse it for ever. */
static inline bool receivers_is_doubtful(const uint8_t address[L1_ADDRESS_BYTES])
{
    const uint8_t tza = 255;

    return receivers_group(address) != RECEIVERS_COMMON && receivers_group(address) != tza;
}

/* In the step of an item of the log, with two addresses that L1 has accepted. dsn_refund_address then gives the second. */
void receivers_begin_item(const uint8_t signer[L1_ADDRESS_BYTES],
                          const uint8_t refund[L1_ADDRESS_BYTES]);

/* dsn_refund_address then gives bytes that are no address, so that nothing depends on where a run began. */
void receivers_end_item(void);

/* In a step: true if a withdrawal may name this address. */
bool receivers_allow(const uint8_t address[L1_ADDRESS_BYTES]);

#endif
