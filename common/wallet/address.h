/* An account or contract, in the 22 bytes that Tezos uses. Ethereum accounts have a tag that Tezos does not use.
 *
 *   00 | kind u8 | hash 20     tz1 to tz5 of kind 0 to 4, tz7 of kind 7, and tza of kind 255
 *   01 | hash 20 | 00          KT1
 *   ff 00 | address 20         0x */
#ifndef COMMON_WALLET_ADDRESS_H
#define COMMON_WALLET_ADDRESS_H

#include "common/format/format.h"

#define WALLET_ADDRESS_ETHEREUM 0xffu

/* Only test networks had these accounts, and protocol 027 abolishes them. */
#define DSN_ACCOUNT_KIND_TZ5 4u

/* With the final zero. */
#define WALLET_ADDRESS_TEXT_MAX 64u

struct dsn_address {
    uint8_t bytes[L1_ADDRESS_BYTES];
};

/* False if the text is no address, or its checksum is wrong. Hex digits of one case have no checksum; mixed case has that of
 * EIP-55. */
bool wallet_address_parse(struct dsn_address *ret_address, struct bytes text);

/* False if the bytes are no address. Hex digits are in lower case. */
bool wallet_address_text(char ret_text[WALLET_ADDRESS_TEXT_MAX], const struct dsn_address *address);

#endif
