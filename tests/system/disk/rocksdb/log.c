#include "tests/system/disk/rocksdb/log.h"

#include <stdlib.h>

#define BLOCK_BYTES  32768u
#define HEADER_BYTES 7u

enum piece_type { PIECE_UNWRITTEN, PIECE_WHOLE, PIECE_FIRST, PIECE_MIDDLE, PIECE_LAST };

void pile_add(struct pile *pile, const void *data, size_t len)
{
    if (pile->len + len > pile->capacity) {
        pile->capacity = 2 * (pile->len + len);
        pile->data = realloc(pile->data, pile->capacity);
        CHECK(pile->data != NULL);
    }
    if (len > 0) memcpy(pile->data + pile->len, data, len);
    pile->len += len;
}

struct bytes pile_bytes(const struct pile *pile)
{
    return (struct bytes){pile->data, pile->len};
}

/* tables[k][b] is the remainder of the byte b and k zero bytes, so eight bytes take one step. */
static uint32_t tables[8][256];

static void make_tables(void)
{
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t rest = byte;

        for (size_t k = 0; k < 8; k++) {
            for (int bit = 0; bit < 8; bit++)
                rest = rest >> 1 ^ ((rest & 1) != 0 ? 0x82f63b78u : 0);
            tables[k][byte] = rest;
        }
    }
}

static uint32_t checksum(const uint8_t *data, size_t len)
{
    uint32_t crc = UINT32_MAX;

    if (tables[0][1] == 0) make_tables();
    for (uint64_t word; len >= sizeof word; data += sizeof word, len -= sizeof word) {
        memcpy(&word, data, sizeof word);
        word ^= crc;
        crc = 0;
#pragma GCC unroll 8
        for (size_t k = 0; k < 8; k++)
            crc ^= tables[7 - k][word >> 8 * k & 0xff];
    }
    for (size_t i = 0; i < len; i++)
        crc = tables[0][(crc ^ data[i]) & 0xff] ^ crc >> 8;
    return (~crc >> 15 | ~crc << 17) + 0xa282ead8u;
}

static void add_piece(struct pile *out, enum piece_type type, const uint8_t *data, size_t len)
{
    const uint8_t header[HEADER_BYTES] = {[4] = (uint8_t)len, (uint8_t)(len >> 8), (uint8_t)type};
    const size_t begin = out->len;

    pile_add(out, header, sizeof header);
    pile_add(out, data, len);
    const uint32_t sum = checksum(out->data + begin + HEADER_BYTES - 1, 1 + len);
    memcpy(out->data + begin, &sum, sizeof sum);
}

void log_encode(struct pile *out, uint64_t size, struct bytes record)
{
    size_t left = BLOCK_BYTES - size % BLOCK_BYTES;

    for (bool is_first = true, is_last = false; !is_last; is_first = false) {
        if (left < HEADER_BYTES) {
            pile_add(out, (uint8_t[HEADER_BYTES]){0}, left);
            left = BLOCK_BYTES;
        }
        const size_t len = u64_min(record.len, left - HEADER_BYTES);
        is_last = len == record.len;
        add_piece(out,
                  is_first ? (is_last ? PIECE_WHOLE : PIECE_FIRST)
                           : (is_last ? PIECE_LAST : PIECE_MIDDLE),
                  record.data, len);
        record = (struct bytes){record.data + len, record.len - len};
        left -= HEADER_BYTES + len;
    }
}

static enum log_end decode_into(struct pile *record,
                                struct bytes file,
                                void (*visit)(void *, struct bytes),
                                void *argument)
{
    bool is_within_record = false;

    for (size_t at = 0; at < file.len;) {
        const size_t left = BLOCK_BYTES - at % BLOCK_BYTES;
        const uint8_t *header = file.data + at;

        if (left < HEADER_BYTES) {
            at += left;
            continue;
        }
        if (file.len - at < HEADER_BYTES) return LOG_CUT_OFF;
        const size_t len = header[4] | (size_t)header[5] << 8;
        if (len == 0 && header[6] == PIECE_UNWRITTEN && !is_within_record) {
            at += left; /* RocksDB takes it for preallocated space, and skips the block */
            continue;
        }
        const bool begins = header[6] == PIECE_WHOLE || header[6] == PIECE_FIRST;
        if (HEADER_BYTES + len > left || begins == is_within_record) return LOG_DAMAGED;
        if (HEADER_BYTES + len > file.len - at) return LOG_CUT_OFF;
        const uint32_t sum = checksum(header + HEADER_BYTES - 1, 1 + len);
        if (memcmp(header, &sum, sizeof sum) != 0) return LOG_DAMAGED;
        if (begins) record->len = 0;
        pile_add(record, header + HEADER_BYTES, len);
        is_within_record = header[6] == PIECE_FIRST || header[6] == PIECE_MIDDLE;
        if (!is_within_record) visit(argument, pile_bytes(record));
        at += HEADER_BYTES + len;
    }
    return is_within_record ? LOG_CUT_OFF : LOG_WHOLE;
}

enum log_end log_decode(struct bytes file, void (*visit)(void *, struct bytes), void *argument)
{
    struct pile record = {0};
    const enum log_end end = decode_into(&record, file, visit, argument);

    free(record.data);
    return end;
}
