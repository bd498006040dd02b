/* Write batches. */
#include <stdlib.h>

#include "tests/system/disk/rocksdb/internal.h"

/* RocksDB's tag of each operation: in the default family, and in any other. */
static const uint8_t tags[][2] = {[OPERATION_DELETE] = {0x0, 0x4},
                                  [OPERATION_PUT] = {0x1, 0x5},
                                  [OPERATION_DELETE_RANGE] = {0xf, 0xe}};

/* ---- operations ------------------------------------------------------------------------------ */

static void add_number(struct pile *out, size_t number)
{
    for (; number >= 0x80; number >>= 7)
        pile_add(out, &(uint8_t){(uint8_t)(number | 0x80)}, 1);
    pile_add(out, &(uint8_t){(uint8_t)number}, 1);
}

static void add_bytes(struct pile *out, struct bytes bytes)
{
    add_number(out, bytes.len);
    pile_add(out, bytes.data, bytes.len);
}

void batch_encode(struct pile *out, const struct operation *operation)
{
    pile_add(out, &tags[operation->kind][operation->family != 0], 1);
    if (operation->family != 0) add_number(out, operation->family);
    add_bytes(out, operation->key);
    if (operation->kind != OPERATION_DELETE) add_bytes(out, operation->value);
}

static struct bytes take(struct bytes *rest, size_t len)
{
    const struct bytes taken = {rest->data, len};

    CHECK(len <= rest->len);
    *rest = (struct bytes){rest->data + len, rest->len - len};
    return taken;
}

static uint32_t take_number(struct bytes *rest)
{
    uint32_t number = 0;

    for (unsigned shift = 0;; shift += 7) {
        const uint8_t byte = take(rest, 1).data[0];

        number |= (uint32_t)(byte & 0x7f) << shift;
        if (byte < 0x80) return number;
    }
}

bool batch_decode(struct operation *ret_operation, struct bytes *rest)
{
    if (rest->len == 0) return false;
    const uint8_t tag = take(rest, 1).data[0];
    enum operation_kind kind = OPERATION_DELETE;

    while (tags[kind][0] != tag && tags[kind][1] != tag)
        kind++;
    *ret_operation = (struct operation){.kind = kind};
    if (tag == tags[kind][1]) ret_operation->family = take_number(rest);
    ret_operation->key = take(rest, take_number(rest));
    if (kind != OPERATION_DELETE) ret_operation->value = take(rest, take_number(rest));
    return true;
}

void batch_apply(struct rows **rows, const struct operation *operation)
{
    switch (operation->kind) {
    case OPERATION_DELETE:
        rows_delete(rows, operation->key);
        break;
    case OPERATION_PUT:
        rows_put(rows, operation->key, operation->value);
        break;
    case OPERATION_DELETE_RANGE:
        rows_delete_range(rows, operation->key, operation->value);
        break;
    }
}

void batch_apply_to_family(struct rows **rows, uint32_t family, struct bytes operations)
{
    for (struct operation operation; batch_decode(&operation, &operations);) {
        if (operation.family == family) batch_apply(rows, &operation);
    }
}

/* ---- plain batches --------------------------------------------------------------------------- */

struct bytes batch_operations(const rocksdb_writebatch_t *batch)
{
    return (struct bytes){batch->bytes.data + BATCH_HEADER_BYTES,
                          batch->bytes.len - BATCH_HEADER_BYTES};
}

void rocksdb_writebatch_clear(rocksdb_writebatch_t *batch)
{
    batch->bytes.len = 0;
    pile_add(&batch->bytes, (uint8_t[BATCH_HEADER_BYTES]){0}, BATCH_HEADER_BYTES);
}

rocksdb_writebatch_t *rocksdb_writebatch_create(void)
{
    rocksdb_writebatch_t *batch = sim_allocate(sizeof *batch);

    rocksdb_writebatch_clear(batch);
    return batch;
}

void rocksdb_writebatch_destroy(rocksdb_writebatch_t *batch)
{
    free(batch->bytes.data);
    free(batch);
}

int rocksdb_writebatch_count(rocksdb_writebatch_t *batch)
{
    int count;

    memcpy(&count, batch->bytes.data + sizeof(uint64_t), sizeof count);
    return count;
}

const char *rocksdb_writebatch_data(rocksdb_writebatch_t *batch, size_t *size)
{
    *size = batch->bytes.len;
    return (const char *)batch->bytes.data;
}

static void add(rocksdb_writebatch_t *batch,
                enum operation_kind kind,
                const rocksdb_column_family_handle_t *family,
                struct bytes key,
                struct bytes value)
{
    const int count = rocksdb_writebatch_count(batch) + 1;

    memcpy(batch->bytes.data + sizeof(uint64_t), &count, sizeof count);
    batch_encode(&batch->bytes,
                 &(struct operation){kind, family != NULL ? family->id : 0, key, value});
}

void rocksdb_writebatch_put_cf(rocksdb_writebatch_t *batch,
                               rocksdb_column_family_handle_t *family,
                               const char *key,
                               size_t klen,
                               const char *value,
                               size_t len)
{
    add(batch, OPERATION_PUT, family, bytes_of_chars(key, klen), bytes_of_chars(value, len));
}

void rocksdb_writebatch_put(rocksdb_writebatch_t *batch,
                            const char *key,
                            size_t klen,
                            const char *value,
                            size_t len)
{
    rocksdb_writebatch_put_cf(batch, NULL, key, klen, value, len);
}

void rocksdb_writebatch_delete_cf(rocksdb_writebatch_t *batch,
                                  rocksdb_column_family_handle_t *family,
                                  const char *key,
                                  size_t klen)
{
    add(batch, OPERATION_DELETE, family, bytes_of_chars(key, klen), (struct bytes){0});
}

void rocksdb_writebatch_delete(rocksdb_writebatch_t *batch, const char *key, size_t klen)
{
    rocksdb_writebatch_delete_cf(batch, NULL, key, klen);
}

void rocksdb_writebatch_delete_range_cf(rocksdb_writebatch_t *batch,
                                        rocksdb_column_family_handle_t *family,
                                        const char *start_key,
                                        size_t start_key_len,
                                        const char *end_key,
                                        size_t end_key_len)
{
    add(batch, OPERATION_DELETE_RANGE, family, bytes_of_chars(start_key, start_key_len),
        bytes_of_chars(end_key, end_key_len));
}

void rocksdb_writebatch_iterate(rocksdb_writebatch_t *batch,
                                void *state,
                                void (*on_put)(void *, const char *, size_t, const char *, size_t),
                                void (*deleted)(void *, const char *, size_t))
{
    struct bytes rest = batch_operations(batch);

    for (struct operation next; batch_decode(&next, &rest);) {
        const char *key = (const char *)next.key.data;

        CHECK(next.family == 0 && next.kind != OPERATION_DELETE_RANGE);
        if (next.kind == OPERATION_PUT)
            on_put(state, key, next.key.len, (const char *)next.value.data, next.value.len);
        else
            deleted(state, key, next.key.len);
    }
}

/* ---- batches that can be read ---------------------------------------------------------------- */

rocksdb_writebatch_wi_t *rocksdb_writebatch_wi_create(size_t reserved, unsigned char overwrite_keys)
{
    rocksdb_writebatch_wi_t *indexed = sim_allocate(sizeof *indexed);

    (void)reserved;
    CHECK(overwrite_keys);
    indexed->batch = rocksdb_writebatch_create();
    return indexed;
}

void rocksdb_writebatch_wi_destroy(rocksdb_writebatch_wi_t *indexed)
{
    rocksdb_writebatch_destroy(indexed->batch);
    free(indexed);
}

const char *rocksdb_writebatch_wi_data(rocksdb_writebatch_wi_t *b, size_t *size)
{
    return rocksdb_writebatch_data(b->batch, size);
}

void rocksdb_writebatch_wi_put_cf(rocksdb_writebatch_wi_t *indexed,
                                  rocksdb_column_family_handle_t *family,
                                  const char *key,
                                  size_t klen,
                                  const char *value,
                                  size_t len)
{
    rocksdb_writebatch_put_cf(indexed->batch, family, key, klen, value, len);
}

void rocksdb_writebatch_wi_put(rocksdb_writebatch_wi_t *indexed,
                               const char *key,
                               size_t klen,
                               const char *value,
                               size_t len)
{
    rocksdb_writebatch_put(indexed->batch, key, klen, value, len);
}

void rocksdb_writebatch_wi_delete(rocksdb_writebatch_wi_t *indexed, const char *key, size_t klen)
{
    rocksdb_writebatch_delete(indexed->batch, key, klen);
}
