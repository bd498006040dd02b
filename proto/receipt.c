#include "proto/receipt.h"

#include "proto/pb.h"

enum {
    RECEIPT_DIGEST = 1,
    RECEIPT_INDEX = 2,
    RECEIPT_POSITION = 3,
    RECEIPT_LEVEL = 4,
    RECEIPT_OFFSET = 5,
    RECEIPT_HASH = 6,
    RECEIPT_SIGNER = 7,
    RECEIPT_SIGNATURE = 8,
    RECEIPT_EPOCH = 9,
    RECEIPT_NAMESPACE = 10,
    RECEIPTS_ENTRY = 1,
    SUMMARY_ACCEPTED = 1,
    SUMMARY_BYTES = 2,
};

/* What is all 0 is not there. */
static void write_bytes(struct writer *writer, uint32_t number, const uint8_t *data, size_t len)
{
    uint8_t any = 0;

    for (size_t i = 0; i < len; i++)
        any |= data[i];
    if (any != 0) pb_write_bytes(writer, number, (struct bytes){data, len});
}

/* False: it is longer or shorter. */
static bool read_bytes(uint8_t *ret, size_t len, struct bytes bytes)
{
    if (bytes.len == len) memcpy(ret, bytes.data, len);
    return bytes.len == len;
}

/* What is no number. */
static bool read_field(struct receipt *receipt, const struct pb_field *field)
{
    if (field->number == RECEIPT_DIGEST)
        return read_bytes(receipt->digest.bytes, sizeof receipt->digest.bytes, field->bytes);
    if (field->number == RECEIPT_HASH)
        return read_bytes(receipt->hash.bytes, sizeof receipt->hash.bytes, field->bytes);
    if (field->number == RECEIPT_SIGNATURE)
        return read_bytes(receipt->signature.bytes, sizeof receipt->signature.bytes, field->bytes);
    return true;
}

void receipt_write(struct writer *writer, const struct receipt *receipt)
{
    write_bytes(writer, RECEIPT_DIGEST, receipt->digest.bytes, sizeof receipt->digest.bytes);
    pb_write_uint(writer, RECEIPT_INDEX, receipt->index);
    pb_write_uint(writer, RECEIPT_POSITION, receipt->position);
    pb_write_uint(writer, RECEIPT_LEVEL, receipt->level);
    pb_write_uint(writer, RECEIPT_OFFSET, receipt->offset);
    write_bytes(writer, RECEIPT_HASH, receipt->hash.bytes, sizeof receipt->hash.bytes);
    pb_write_uint(writer, RECEIPT_SIGNER, receipt->signer);
    write_bytes(writer, RECEIPT_SIGNATURE, receipt->signature.bytes,
                sizeof receipt->signature.bytes);
    pb_write_uint(writer, RECEIPT_EPOCH, receipt->epoch);
    pb_write_uint(writer, RECEIPT_NAMESPACE, receipt->namespace);
}

/* A number of 32 bits; larger ones fail the reader. */
static uint32_t narrow(struct reader *reader, uint64_t value)
{
    if (value > UINT32_MAX) reader_fail(reader);
    return (uint32_t)value;
}

enum status receipt_read(struct receipt *ret_receipt, struct bytes bytes)
{
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct receipt receipt = {.index = 0};
    struct pb_field field;

    while (pb_next(&field, &reader)) {
        if (field.kind == PB_BYTES && !read_field(&receipt, &field)) return ERR_MALFORMED;
        if (field.kind != PB_VARINT) continue;
        if (field.number == RECEIPT_INDEX) receipt.index = field.value;
        if (field.number == RECEIPT_EPOCH) receipt.epoch = field.value;
        if (field.number == RECEIPT_POSITION) receipt.position = narrow(&reader, field.value);
        if (field.number == RECEIPT_LEVEL) receipt.level = narrow(&reader, field.value);
        if (field.number == RECEIPT_OFFSET) receipt.offset = narrow(&reader, field.value);
        if (field.number == RECEIPT_SIGNER) receipt.signer = narrow(&reader, field.value);
        if (field.number != RECEIPT_NAMESPACE) continue;
        if (field.value >= NAMESPACES_MAX) return ERR_MALFORMED;
        receipt.namespace = (namespace_t)field.value;
    }
    if (!reader_done(&reader)) return ERR_MALFORMED;
    *ret_receipt = receipt;
    return OK;
}

void receipts_append(struct writer *writer, const struct receipt *receipt)
{
    uint8_t memory[RECEIPT_BYTES_MAX];
    struct writer entry = writer_make(memory, sizeof memory);

    receipt_write(&entry, receipt);
    CHECK(!entry.failed);
    pb_write_bytes(writer, RECEIPTS_ENTRY, writer_view(&entry));
}

enum status receipts_read(struct receipt *ret_receipts, uint32_t count, struct bytes bytes)
{
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct pb_field field;
    uint32_t found = 0;

    while (pb_next(&field, &reader)) {
        if (field.number != RECEIPTS_ENTRY || field.kind != PB_BYTES) continue;
        if (found == count || receipt_read(&ret_receipts[found++], field.bytes) != OK)
            return ERR_MALFORMED;
    }
    return reader_done(&reader) && found == count ? OK : ERR_MALFORMED;
}

void summary_write(struct writer *writer, const struct summary *summary)
{
    pb_write_uint(writer, SUMMARY_ACCEPTED, summary->accepted);
    pb_write_uint(writer, SUMMARY_BYTES, summary->bytes);
}

enum status summary_read(struct summary *ret_summary, struct bytes bytes)
{
    struct reader reader = reader_make(bytes.data, bytes.len);
    struct summary summary = {0, 0};
    struct pb_field field;

    while (pb_next(&field, &reader)) {
        if (field.kind != PB_VARINT) continue;
        if (field.number == SUMMARY_ACCEPTED) summary.accepted = field.value;
        if (field.number == SUMMARY_BYTES) summary.bytes = field.value;
    }
    if (!reader_done(&reader)) return ERR_MALFORMED;
    *ret_summary = summary;
    return OK;
}
