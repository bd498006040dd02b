/* What a wallet's user sends to a rollup and gets back, byte for byte.
 *
 *   address.h  accounts and contracts, as bytes and as text      base58.h  Tezos' text form of hashes
 *   call.h     a signed call, and the message that its wallet shows
 *   outcome.h  what a kernel tells a sequencer about each transaction
 *   receiver.h who can receive a transfer                         keccak.h  Ethereum's hash
 *   text.h     numbers and times as text                          timers.h  wake-ups, and the earliest timer
 *   layout.h   the version of the state's layout, and the progress of a migration
 *   token.h    FA2 tokens, tickets, their amounts, and withdrawals
 *
 * Freestanding, like common/format. */
#ifndef COMMON_WALLET_WALLET_H
#define COMMON_WALLET_WALLET_H

#include "common/wallet/address.h"
#include "common/wallet/base58.h"
#include "common/wallet/call.h"
#include "common/wallet/keccak.h"
#include "common/wallet/layout.h"
#include "common/wallet/outcome.h"
#include "common/wallet/receiver.h"
#include "common/wallet/text.h"
#include "common/wallet/timers.h"
#include "common/wallet/token.h"

#endif
