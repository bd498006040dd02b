#include "proto/bond/statement.h"

#define POSITION_BYTES 17u

/* Offsets in a receipt. */
enum { AT_BATCH = 64, AT_LEVEL = 96, AT_PLACE = 97, AT_OFFSET = 109 };

struct statement statement_of_header(const struct preblock *header)
{
    struct statement statement = {.len = PREBLOCK_HEADER_BYTES};
    struct writer writer = writer_make(statement.bytes, statement.len);

    preblock_encode(&writer, header);
    CHECK(!writer.failed);
    return statement;
}

struct statement statement_of_receipt(const struct receipt *receipt, const struct digest *network)
{
    struct statement statement = {.len = STATEMENT_RECEIPT_BYTES, .signature = receipt->signature};
    struct writer writer = writer_make(statement.bytes, statement.len);

    const struct digest chain = namespace_chain_id(network, receipt->namespace);
    writer_copy(&writer, chain.bytes, sizeof chain);
    writer_copy(&writer, receipt->hash.bytes, sizeof receipt->hash);
    writer_copy(&writer, receipt->digest.bytes, sizeof receipt->digest);
    writer_u8(&writer, (uint8_t)receipt->level);
    writer_u64(&writer, receipt->index);
    writer_u32(&writer, receipt->position);
    writer_u32(&writer, receipt->offset);
    CHECK(!writer.failed);
    return statement;
}

bool statement_is_signed(const struct statement *statement, const struct public_key *key)
{
    struct digest digest;

    crypto_hash_one(&digest, statement->bytes, statement->len);
    return crypto_verify(statement->len == PREBLOCK_HEADER_BYTES ? SCOPE_PREBLOCK : SCOPE_RECEIPT,
                         &digest, key, &statement->signature);
}

size_t statement_subjects(struct digest ret[STATEMENT_SUBJECTS_MAX],
                          const struct statement *statement)
{
    const uint8_t *bytes = statement->bytes;
    const struct bytes place[] = {{bytes, 32}, {bytes + AT_PLACE, AT_OFFSET - AT_PLACE}};
    const struct bytes entry[] = {{bytes, 32}, {bytes + AT_BATCH, 32}, {bytes + AT_OFFSET, 4}};

    if (statement->len == PREBLOCK_HEADER_BYTES) {
        crypto_hash_one(&ret[0], bytes, POSITION_BYTES);
        return 1;
    }
    crypto_hash(&ret[0], place, 2);
    crypto_hash(&ret[1], entry, 3);
    return 2;
}

static bool agree(const struct statement *a, const struct statement *b, size_t at, size_t len)
{
    return memcmp(a->bytes + at, b->bytes + at, len) == 0;
}

static uint64_t index_of(const struct statement *receipt)
{
    struct reader reader = reader_make(receipt->bytes + AT_PLACE, 8);

    return reader_u64(&reader);
}

bool statements_conflict(const struct statement *a, const struct statement *b)
{
    if (a->len != b->len || agree(a, b, 0, a->len)) return false;
    if (a->len == PREBLOCK_HEADER_BYTES) return agree(a, b, 0, POSITION_BYTES);
    if (a->len != STATEMENT_RECEIPT_BYTES || !agree(a, b, 0, 32)) return false;
    if (a->bytes[AT_LEVEL] != STATEMENT_COMMITTED || b->bytes[AT_LEVEL] != STATEMENT_COMMITTED)
        return false;
    if (agree(a, b, AT_PLACE, AT_OFFSET - AT_PLACE)) return true;
    const uint64_t distance = u64_max(index_of(a), index_of(b)) - u64_min(index_of(a), index_of(b));
    return agree(a, b, AT_BATCH, 32) && agree(a, b, AT_OFFSET, 4) &&
           distance <= STATEMENT_ENTRY_WINDOW;
}
