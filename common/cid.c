#include "common/cid.h"

void cid_encode(uint8_t ret[CID_BYTES], enum cid_codec codec, const struct digest *digest)
{
    const uint8_t prefix[] = {1, (uint8_t)codec, 0xa0, 0xe4, 0x02, sizeof digest->bytes};

    memcpy(ret, prefix, sizeof prefix);
    memcpy(ret + sizeof prefix, digest->bytes, sizeof digest->bytes);
}

void cid_format(char ret[CID_TEXT_BYTES], enum cid_codec codec, const struct digest *digest)
{
    static const char digits[] = "abcdefghijklmnopqrstuvwxyz234567";
    uint8_t bytes[CID_BYTES + 1] = {0}; /* the last digit reaches into the extra byte */
    size_t len = 0;

    cid_encode(bytes, codec, digest);
    ret[len++] = 'b';
    for (uint32_t bit = 0; bit < 8 * CID_BYTES; bit += 5) {
        const uint32_t pair = (uint32_t)bytes[bit / 8] << 8 | bytes[bit / 8 + 1];
        ret[len++] = digits[pair >> (11 - bit % 8) & 31];
    }
    ret[len] = '\0';
}
