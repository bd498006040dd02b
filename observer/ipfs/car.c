#include "observer/ipfs/car.h"

#include <event2/buffer.h>

#include "common/cid.h"

enum cbor_type {
    CBOR_NUMBER = 0x00,
    CBOR_BYTES = 0x40,
    CBOR_TEXT = 0x60,
    CBOR_ARRAY = 0x80,
    CBOR_MAP = 0xa0,
    CBOR_TAG = 0xc0,
};
#define CBOR_TAG_LINK        42u

#define LINKING_ROOT_VERSION 2u

static struct evbuffer *new_buffer(void)
{
    struct evbuffer *buffer = evbuffer_new();

    CHECK(buffer != NULL);
    return buffer;
}

static void put(struct evbuffer *out, const void *data, size_t len)
{
    CHECK(evbuffer_add(out, data, len) == 0);
}

/* DAG-CBOR demands the shortest form: below 24 in the first byte, else in 1, 2, 4 or 8 more. */
static void put_head(struct evbuffer *out, enum cbor_type type, uint64_t value)
{
    const int width_log2 = (value > UINT8_MAX) + (value > UINT16_MAX) + (value > UINT32_MAX);

    if (value < 24) {
        put(out, &(uint8_t){(uint8_t)(type | value)}, 1);
        return;
    }
    put(out, &(uint8_t){(uint8_t)((int)type + 24 + width_log2)}, 1);
    for (int shift = (8 << width_log2) - 8; shift >= 0; shift -= 8)
        put(out, &(uint8_t){(uint8_t)(value >> shift)}, 1);
}

static void put_entry(struct evbuffer *out, const char *key, enum cbor_type type, uint64_t value)
{
    put_head(out, CBOR_TEXT, strlen(key));
    put(out, key, strlen(key));
    put_head(out, type, value);
}

static void put_link(struct evbuffer *out, enum cid_codec codec, const struct digest *digest)
{
    uint8_t link[1 + CID_BYTES] = {0};

    cid_encode(link + 1, codec, digest);
    put_head(out, CBOR_TAG, CBOR_TAG_LINK);
    put_head(out, CBOR_BYTES, sizeof link);
    put(out, link, sizeof link);
}

static void put_block(struct evbuffer *out,
                      enum cid_codec codec,
                      const struct digest *digest,
                      struct bytes block)
{
    uint8_t length[5], cid[CID_BYTES];
    struct writer writer = writer_make(length, sizeof length);

    bcs_write_length(&writer, (uint32_t)(sizeof cid + block.len));
    cid_encode(cid, codec, digest);
    put(out, length, writer.len);
    put(out, cid, sizeof cid);
    put(out, block.data, block.len);
}

void car_init(struct car *car)
{
    *car = (struct car){.file = new_buffer(), .links = new_buffer()};
}

void car_add(struct car *car, const struct digest *digest, struct bytes page)
{
    put_block(car->file, CID_RAW, digest, page);
    put_link(car->links, CID_RAW, digest);
    car->pages++;
}

static void prepend_header(struct car *car)
{
    struct evbuffer *header = new_buffer();

    put_head(header, CBOR_MAP, 2);
    put_entry(header, "roots", CBOR_ARRAY, 1);
    put_link(header, CID_DAG_CBOR, &car->root);
    put_entry(header, "version", CBOR_NUMBER, 1);
    const uint8_t len = (uint8_t)evbuffer_get_length(header);
    CHECK(len < 128); /* one byte of ULEB128 */
    CHECK(evbuffer_prepend(header, &len, 1) == 0);
    CHECK(evbuffer_prepend_buffer(car->file, header) == 0);
    evbuffer_free(header);
}

void car_finish(struct car *car,
                uint64_t first,
                uint64_t last,
                const struct digest *earlier,
                uint32_t earlier_count)
{
    struct evbuffer *root = new_buffer();

    car->links_roots = earlier_count > 0;
    /* DAG-CBOR orders keys by length, then by their bytes. */
    put_head(root, CBOR_MAP, car->links_roots ? 5 : 3);
    put_entry(root, "last", CBOR_NUMBER, last);
    put_entry(root, "first", CBOR_NUMBER, first);
    put_entry(root, "pages", CBOR_ARRAY, car->pages);
    CHECK(evbuffer_add_buffer(root, car->links) == 0);
    if (car->links_roots) {
        put_entry(root, "earlier", CBOR_ARRAY, earlier_count);
        for (uint32_t i = 0; i < earlier_count; i++)
            put_link(root, CID_DAG_CBOR, &earlier[i]);
        put_entry(root, "version", CBOR_NUMBER, LINKING_ROOT_VERSION);
    }
    const struct bytes block = {evbuffer_pullup(root, -1), evbuffer_get_length(root)};
    crypto_hash_one(&car->root, block.data, block.len);
    put_block(car->file, CID_DAG_CBOR, &car->root, block);
    evbuffer_free(root);
    prepend_header(car);
}

void car_close(struct car *car)
{
    evbuffer_free(car->file);
    evbuffer_free(car->links);
}
