#include "common/wallet/base58.h"

/* libsodium's. The kernel has no system headers. */
int crypto_hash_sha256(unsigned char *out, const unsigned char *in, unsigned long long inlen);

#define CHECK_BYTES 4u
#define BYTES_MAX   (4u + 64u + CHECK_BYTES)

static const char alphabet[] = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

struct kind {
    uint8_t prefix[5];
    size_t prefix_len;
    size_t payload_len;
};

static const struct kind kinds[] = {
    [BASE58_ROLLUP] = {{0x06, 0x7c, 0x75}, 3, 20},
    [BASE58_BLOCK] = {{0x01, 0x34}, 2, 32},
    [BASE58_OPERATION] = {{0x05, 0x74}, 2, 32},
    [BASE58_MESSAGE] = {{0x03, 0xfa, 0xb3, 0xf7, 0xc4}, 5, 32},
    [BASE58_STATE] = {{0x11, 0xa5, 0xeb, 0xf0}, 4, 32},
    [BASE58_CONTRACT] = {{0x02, 0x5a, 0x79}, 3, 20},
    [BASE58_ACCOUNT_1] = {{0x06, 0xa1, 0x9f}, 3, 20},
    [BASE58_ACCOUNT_2] = {{0x06, 0xa1, 0xa1}, 3, 20},
    [BASE58_ACCOUNT_3] = {{0x06, 0xa1, 0xa4}, 3, 20},
    [BASE58_ACCOUNT_4] = {{0x06, 0xa1, 0xa6}, 3, 20},
    [BASE58_ACCOUNT_5] = {{0x06, 0xa1, 0xa9}, 3, 20},
    [DSN_BASE58_ACCOUNT_7] = {{0x06, 0xa1, 0xae}, 3, 20},
    [DSN_BASE58_ACCOUNT_A] = {{0x06, 0xa1, 0xf1}, 3, 20},
    [BASE58_EXPRESSION] = {{0x0d, 0x2c, 0x40, 0x1b}, 4, 32},
    [BASE58_SEED] = {{0x0d, 0x0f, 0x3a, 0x07}, 4, 32},
    [BASE58_KEY_PAIR] = {{0x2b, 0xf6, 0x4e, 0x07}, 4, 64},
};

static void checksum(uint8_t ret[CHECK_BYTES], const uint8_t *data, size_t len)
{
    uint8_t once[32], twice[32];

    crypto_hash_sha256(once, data, len);
    crypto_hash_sha256(twice, once, sizeof once);
    memcpy(ret, twice, CHECK_BYTES);
}

/* Four digits at a time: 256 times this still fits into 32 bits. */
#define DIVISOR (58u * 58u * 58u * 58u)

/* Divides the big-endian number in place and returns the rest. */
static uint32_t divide(uint8_t *number, size_t len)
{
    uint32_t rest = 0;

    for (size_t i = 0; i < len; i++) {
        const uint32_t value = rest * 256 + number[i];
        number[i] = (uint8_t)(value / DIVISOR);
        rest = value % DIVISOR;
    }
    return rest;
}

void base58_encode(char ret[BASE58_TEXT_MAX], enum base58_kind kind, const uint8_t *payload)
{
    const struct kind *is = &kinds[kind];
    uint8_t number[BYTES_MAX];
    size_t len = is->prefix_len + is->payload_len;
    char digits[BASE58_TEXT_MAX];
    size_t count = 0;

    /* No prefix begins with a zero byte, so there are no leading zeros to keep. */
    memcpy(number, is->prefix, is->prefix_len);
    memcpy(number + is->prefix_len, payload, is->payload_len);
    checksum(number + len, number, len);
    len += CHECK_BYTES;
    for (size_t first = 0; first < len;) {
        uint32_t rest = divide(number + first, len - first);

        while (first < len && number[first] == 0)
            first++;
        for (int i = 0; i < 4 && (first < len || rest > 0); i++, rest /= 58) {
            CHECK(count < sizeof digits - 1);
            digits[count++] = alphabet[rest % 58];
        }
    }
    for (size_t i = 0; i < count; i++) {
        ret[i] = digits[count - 1 - i];
    }
    ret[count] = '\0';
}

enum status base58_decode(uint8_t *ret_payload, enum base58_kind kind, const char *text)
{
    const struct kind *is = &kinds[kind];
    const size_t len = is->prefix_len + is->payload_len;
    uint8_t number[BYTES_MAX] = {0};
    uint8_t check[CHECK_BYTES];

    /* A leading 1 is a zero byte in front of the prefix: no kind has one, so there is one text for each payload. */
    if (text[0] == alphabet[0]) return ERR_MALFORMED;
    for (; *text != '\0'; text++) {
        unsigned carry = 0;
        while (alphabet[carry] != *text)
            if (alphabet[++carry] == '\0') return ERR_MALFORMED;
        for (size_t i = len + CHECK_BYTES; i-- > 0;) {
            carry += number[i] * 58u;
            number[i] = (uint8_t)carry;
            carry >>= 8;
        }
        if (carry != 0) return ERR_MALFORMED;
    }
    if (memcmp(number, is->prefix, is->prefix_len) != 0) return ERR_MALFORMED;
    checksum(check, number, len);
    if (memcmp(check, number + len, CHECK_BYTES) != 0) return ERR_MALFORMED;
    memcpy(ret_payload, number + is->prefix_len, is->payload_len);
    return OK;
}
