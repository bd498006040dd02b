#include "common/wallet/receiver.h"

#include "common/wallet/call.h"

#define TEZOS_TEXT_LEN 36u
#define BURN_ZEROS     16u

#define CANNOT_SIGN    "the receiver cannot sign calls: "

static bool begins(struct bytes text, const char *prefix, size_t len)
{
    return text.len >= len && memcmp(text.data, prefix, len) == 0;
}

const char *wallet_address_problem(struct bytes text)
{
    uint8_t hash[L1_HASH_BYTES];

    if (begins(text, "0x", 2))
        return hex_decode(hash, sizeof hash, (const char *)text.data + 2, text.len - 2)
                   ? "expected an address with a valid checksum (EIP-55); a digit may be mistyped"
                   : "expected an address with 40 hex digits after 0x";
    if (begins(text, "sr1", 3))
        return "expected an address of an account or contract, not of a rollup";
    if (!begins(text, "tz", 2) && !begins(text, "KT1", 3)) return "expected an address";
    return text.len == TEZOS_TEXT_LEN
               ? "expected an address with a valid checksum; a character may be mistyped"
               : "expected an address of 36 characters";
}

bool wallet_is_burn_address(const struct dsn_address *address)
{
    static const uint8_t zeros[BURN_ZEROS];
    static const struct dsn_address spelled[] = {
        /* Written by scripts/fingerprints.py. */
        /* tz1burnburnburnburnburnburnburjAYjjX */
        {{0x00, 0x00, 0xb2, 0x80, 0x66, 0x36, 0x9a, 0x8e, 0xd0, 0x9b, 0xa9,
          0xd3, 0xd4, 0x7f, 0x19, 0x59, 0x84, 0x40, 0x26, 0x60, 0x13, 0xf0}},
        /* tz1ZZZZZZZZZZZZZZZZZZZZZZZZZZZZNkiRg */
        {{0x00, 0x00, 0x98, 0xb9, 0x73, 0x2c, 0x83, 0x01, 0x7e, 0x93, 0x8b,
          0xa4, 0x8c, 0xb9, 0x1c, 0xf5, 0x3e, 0x5f, 0x91, 0x9d, 0xc8, 0x44}},
        /* 0xdead000000000000000042069420694206942069 */
        {{0xff, 0x00, 0xde, 0xad, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
          0x00, 0x42, 0x06, 0x94, 0x20, 0x69, 0x42, 0x06, 0x94, 0x20, 0x69}},
        /* 0xeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee */
        {{0xff, 0x00, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee,
          0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee, 0xee}},
        /* 0xffffffffffffffffffffffffffffffffffffffff */
        {{0xff, 0x00, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
          0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}},
        /* End of the burn addresses. */
    };

    for (size_t i = 0; i < sizeof spelled / sizeof spelled[0]; i++)
        if (memcmp(address, &spelled[i], sizeof *address) == 0) return true;
    return address->bytes[0] != 1 && memcmp(address->bytes + 2, zeros, sizeof zeros) == 0;
}

const char *wallet_signer_problem(const struct dsn_address *address, uint8_t schemes)
{
    const uint8_t *bytes = address->bytes;
    const bool is_ethereum = bytes[0] == WALLET_ADDRESS_ETHEREUM && bytes[1] == 0;
    const bool has_scheme = is_ethereum || (bytes[0] == 0 && bytes[1] <= WALLET_TZ3);

    if (bytes[0] == 1) return CANNOT_SIGN "it is a contract";
    if (!has_scheme || (schemes >> (is_ethereum ? WALLET_ETHEREUM : bytes[1]) & 1) == 0)
        return CANNOT_SIGN "this rollup accepts no wallet of its kind";
    if (wallet_is_burn_address(address)) return CANNOT_SIGN "it is a burn address";
    return NULL;
}

const char *wallet_payout_problem(const struct dsn_address *address, const struct dsn_token *token)
{
    if (address->bytes[0] > 1) return "the receiver is no address on Tezos";
    if (wallet_is_burn_address(address)) return "the receiver is a burn address";
    if (address->bytes[0] == 0 && address->bytes[1] == DSN_ACCOUNT_KIND_TZ5)
        return "the receiver is a tz5 account, which Tezos abolishes";
    if (token != NULL && token->kind == TOKEN_FA2 && address->bytes[0] == 1 &&
        memcmp(address->bytes + 1, token->contract, sizeof token->contract) == 0)
        return "the receiver is the token's own contract";
    return NULL;
}
