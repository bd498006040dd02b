#include "common/format/batch.h"

#include "common/format/bcs.h"

/* Protobuf keys: field 1, length-delimited; fields 14 and 15, of 32 and 64 bits. */
#define BATCH_ENTRY_KEY  0x0au
#define BATCH_AUTHOR_KEY 0x75u
#define BATCH_NUMBER_KEY 0x79u

/* Field 13, of 32 bits. */
#define BATCH_NAMESPACE_KEY 0x6du

uint32_t batch_author(authority_t member, uint64_t epoch)
{
    return (uint32_t)(epoch & 0xffffu) << 16 | member;
}

authority_t batch_member(const struct batch_id *id)
{
    return (authority_t)(id->author & 0xffffu);
}

bool batch_id_equal(const struct batch_id *a, const struct batch_id *b)
{
    return a->author == b->author && a->number == b->number;
}

bool batch_next_entry(struct bytes *ret_transaction, struct reader *reader)
{
    if (reader->failed || reader->left == 0) return false;

    if (reader_u8(reader) != BATCH_ENTRY_KEY) {
        reader_fail(reader);
        return false;
    }
    /* A minimal protobuf varint of at most 32 bits is a BCS length. */
    uint32_t len = bcs_read_length(reader, TRANSACTION_BYTES_MAX);
    if (len == 0) reader_fail(reader);

    struct bytes transaction = reader_view(reader, len);
    if (reader->failed) return false;
    *ret_transaction = transaction;
    return true;
}

static struct batch_id read_id(struct reader *reader)
{
    struct batch_id id;

    if (reader_u8(reader) != BATCH_AUTHOR_KEY) reader_fail(reader);
    id.author = reader_u32(reader);
    if (reader_u8(reader) != BATCH_NUMBER_KEY) reader_fail(reader);
    id.number = reader_u64(reader);
    return id;
}

static bool is_at_namespace(const struct reader *reader)
{
    return reader->left == BATCH_NAMESPACE_BYTES + BATCH_ID_BYTES &&
           reader->next[0] == BATCH_NAMESPACE_KEY;
}

/* Reads what follows the last transaction. */
static namespace_t read_end(struct reader *reader)
{
    uint32_t ns = 0;

    if (is_at_namespace(reader)) {
        (void)reader_u8(reader);
        ns = reader_u32(reader);
        if (ns == 0 || ns >= NAMESPACES_MAX) reader_fail(reader);
    }
    (void)read_id(reader);
    return (namespace_t)ns;
}

static uint32_t skip_transactions(struct reader *reader)
{
    struct bytes transaction;
    uint32_t count = 0;

    while (reader->left > BATCH_ID_BYTES && !is_at_namespace(reader) &&
           batch_next_entry(&transaction, reader))
        count++;
    return count;
}

bool batch_next(struct bytes *ret_transaction, struct reader *reader)
{
    /* A batch of release 5b4c319 ends without an identity. Only batch_validate requires one. */
    if ((reader->left != BATCH_ID_BYTES || reader->next[0] != BATCH_AUTHOR_KEY) &&
        !is_at_namespace(reader))
        return batch_next_entry(ret_transaction, reader);
    (void)read_end(reader);
    return false;
}

enum status batch_validate(uint32_t *ret_transactions, const uint8_t *data, size_t len)
{
    if (len > BATCH_BYTES_MAX) return ERR_TOO_LARGE;

    struct reader reader = reader_make(data, len);
    const uint32_t count = skip_transactions(&reader);
    (void)read_end(&reader);
    if (reader.failed || count == 0) return ERR_MALFORMED;
    *ret_transactions = count;
    return OK;
}

struct batch_id batch_get_id(const uint8_t *data, size_t len)
{
    CHECK(len > BATCH_ID_BYTES);
    struct reader reader = reader_make(data + len - BATCH_ID_BYTES, BATCH_ID_BYTES);
    struct batch_id id = read_id(&reader);
    CHECK(reader_done(&reader));
    return id;
}

namespace_t batch_get_namespace(const uint8_t *data, size_t len)
{
    const size_t end_bytes = BATCH_NAMESPACE_BYTES + BATCH_ID_BYTES;
    struct reader reader = reader_make(data, len);

    if (len < end_bytes || data[len - end_bytes] != BATCH_NAMESPACE_KEY) return 0;
    (void)skip_transactions(&reader); /* that byte may be part of one */
    return read_end(&reader);
}

size_t batch_entry_bytes(size_t len)
{
    size_t bytes = 2 + len;
    for (size_t rest = len >> 7; rest > 0; rest >>= 7) {
        bytes++;
    }
    return bytes;
}

void batch_append(struct writer *writer, const uint8_t *transaction, size_t len)
{
    CHECK(len >= 1);
    CHECK(len <= TRANSACTION_BYTES_MAX);
    writer_u8(writer, BATCH_ENTRY_KEY);
    bcs_write_length(writer, (uint32_t)len);
    writer_copy(writer, transaction, len);
}

void batch_append_namespace(struct writer *writer, namespace_t ns)
{
    if (ns == 0) return;
    writer_u8(writer, BATCH_NAMESPACE_KEY);
    writer_u32(writer, ns);
}

void batch_finish(struct writer *writer, const struct batch_id *id)
{
    writer_u8(writer, BATCH_AUTHOR_KEY);
    writer_u32(writer, id->author);
    writer_u8(writer, BATCH_NUMBER_KEY);
    writer_u64(writer, id->number);
}
