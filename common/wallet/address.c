#include "common/wallet/address.h"

#include "common/wallet/base58.h"
#include "common/wallet/keccak.h"

#define TEZOS_TEXT_LEN 36u

/* Source: Octez, account_hash.ml. tz6 names a key, but never an account. */
static const struct account_kind {
    char letter; /* after "tz" */
    uint8_t tag;
    enum base58_kind base58;
} account_kinds[] = {
    {'1', 0, BASE58_ACCOUNT_1},
    {'2', 1, BASE58_ACCOUNT_2},
    {'3', 2, BASE58_ACCOUNT_3},
    {'4', 3, BASE58_ACCOUNT_4},
    {'5', DSN_ACCOUNT_KIND_TZ5, BASE58_ACCOUNT_5},
    {'7', 7, DSN_BASE58_ACCOUNT_7},
    {'a', 255, DSN_BASE58_ACCOUNT_A},
};

#define ACCOUNT_KINDS (sizeof account_kinds / sizeof account_kinds[0])

_Static_assert(WALLET_ADDRESS_TEXT_MAX >= BASE58_TEXT_MAX, "base58_encode writes there");

static bool parse_tezos(struct dsn_address *address, struct bytes text)
{
    char terminated[TEZOS_TEXT_LEN + 1] = "";

    if (text.len != TEZOS_TEXT_LEN) return false;
    memcpy(terminated, text.data, text.len);
    if (terminated[0] == 'K') {
        address->bytes[0] = 1;
        return base58_decode(address->bytes + 1, BASE58_CONTRACT, terminated) == OK;
    }
    for (size_t i = 0; i < ACCOUNT_KINDS; i++) {
        if (account_kinds[i].letter != terminated[2]) continue;
        address->bytes[1] = account_kinds[i].tag;
        return base58_decode(address->bytes + 2, account_kinds[i].base58, terminated) == OK;
    }
    return false;
}

/* EIP-55: a letter is a capital if its half byte of the hash of the lower-case digits is 8 or more. */
static bool has_valid_case(const uint8_t digits[2 * L1_HASH_BYTES])
{
    uint8_t lower[2 * L1_HASH_BYTES];
    bool has_small = false, has_capital = false;

    for (size_t i = 0; i < sizeof lower; i++) {
        lower[i] = digits[i] | 0x20;
        has_small |= digits[i] >= 'a';
        has_capital |= digits[i] != lower[i];
    }
    if (!has_small || !has_capital) return true;
    const struct digest hash = wallet_keccak(lower, sizeof lower);
    for (size_t i = 0; i < sizeof lower; i++) {
        const bool is_high = (hash.bytes[i / 2] & (i % 2 == 0 ? 0x80 : 0x08)) != 0;

        if (lower[i] >= 'a' && is_high != (digits[i] != lower[i])) return false;
    }
    return true;
}

bool wallet_address_parse(struct dsn_address *ret_address, struct bytes text)
{
    struct dsn_address address = {{0}};

    if (text.len >= 2 && memcmp(text.data, "0x", 2) == 0) {
        address.bytes[0] = WALLET_ADDRESS_ETHEREUM;
        if (!hex_decode(address.bytes + 2, L1_HASH_BYTES, (const char *)text.data + 2,
                        text.len - 2) ||
            !has_valid_case(text.data + 2))
            return false;
    } else if (!parse_tezos(&address, text)) {
        return false;
    }
    *ret_address = address;
    return true;
}

bool wallet_address_text(char ret_text[WALLET_ADDRESS_TEXT_MAX], const struct dsn_address *address)
{
    const uint8_t *bytes = address->bytes;

    for (size_t i = 0; bytes[0] == 0 && i < ACCOUNT_KINDS; i++) {
        if (account_kinds[i].tag != bytes[1]) continue;
        base58_encode(ret_text, account_kinds[i].base58, bytes + 2);
        return true;
    }
    if (bytes[0] == 1 && bytes[L1_ADDRESS_BYTES - 1] == 0) {
        base58_encode(ret_text, BASE58_CONTRACT, bytes + 1);
    } else if (bytes[0] == WALLET_ADDRESS_ETHEREUM && bytes[1] == 0) {
        ret_text[0] = '0';
        ret_text[1] = 'x';
        hex_encode(ret_text + 2, bytes + 2, L1_HASH_BYTES);
    } else {
        return false;
    }
    return true;
}
