/* Receipts as promises. */
#include "proto/receipt.h"

#define COMMITTED 3u /* as in dsn.proto */

static void signed_digest(struct digest *ret,
                          const struct receipt *receipt,
                          const struct digest *committee)
{
    uint8_t memory[3 * sizeof(struct digest) + 1 + 8 + 4 + 4];
    struct writer writer = writer_make(memory, sizeof memory);
    const struct digest chain = namespace_chain_id(committee, receipt->namespace);

    writer_copy(&writer, chain.bytes, sizeof chain.bytes);
    writer_copy(&writer, receipt->hash.bytes, sizeof receipt->hash.bytes);
    writer_copy(&writer, receipt->digest.bytes, sizeof receipt->digest.bytes);
    writer_u8(&writer, (uint8_t)receipt->level);
    writer_u64(&writer, receipt->index);
    writer_u32(&writer, receipt->position);
    writer_u32(&writer, receipt->offset);
    CHECK(!writer.failed);
    crypto_hash_one(ret, memory, writer.len);
}

void receipt_digest(struct digest *ret,
                    const struct receipt *receipt,
                    const struct digest *committee)
{
    signed_digest(ret, receipt, committee);
}

void receipt_sign(struct receipt *receipt,
                  const struct digest *committee,
                  uint32_t signer,
                  const struct secret_key *key)
{
    struct digest digest;

    signed_digest(&digest, receipt, committee);
    receipt->signer = signer;
    crypto_sign(&receipt->signature, SCOPE_RECEIPT, &digest, key);
}

/* NULL: it names nobody who is known. */
static const struct public_key *key_of(const struct receipt *receipt, const struct lineage *lineage)
{
    const struct committee *committee = lineage_committee(lineage, receipt->epoch);

    if (committee == NULL || receipt->signer >= committee->count) return NULL;
    return &committee->members[receipt->signer].key;
}

bool receipt_is_signed(const struct receipt *receipt, const struct lineage *lineage)
{
    const struct public_key *key = key_of(receipt, lineage);
    struct digest digest;

    if (key == NULL || receipt->level > COMMITTED) return false;
    signed_digest(&digest, receipt, &lineage_first(lineage)->digest);
    return crypto_verify(SCOPE_RECEIPT, &digest, key, &receipt->signature);
}

static bool has_key(const struct committee *committee, const struct public_key *key)
{
    for (uint32_t i = 0; i < committee->count; i++)
        if (memcmp(&committee->members[i].key, key, sizeof *key) == 0) return true;
    return false;
}

const struct handover *receipt_key_retirement(const struct receipt *receipt,
                                              const struct lineage *lineage)
{
    const struct public_key *key = key_of(receipt, lineage);
    const struct handover *end;

    if (key == NULL) return NULL;
    /* A later return of the key does not count: any member can name a retired key as its own. */
    for (uint64_t epoch = receipt->epoch; (end = lineage_end(lineage, epoch)) != NULL; epoch++)
        if (!has_key(&end->change.next, key)) return end;
    return NULL;
}

const char *receipt_contradiction(const struct receipt *a,
                                  const struct receipt *b,
                                  const struct lineage *lineage)
{
    const struct public_key *of_a = key_of(a, lineage), *of_b = key_of(b, lineage);
    const bool same_entry = digest_equal(&a->digest, &b->digest) && a->offset == b->offset;
    const bool both_placed = a->level == COMMITTED && b->level == COMMITTED;
    const bool same_place = a->index == b->index && a->position == b->position;

    if (of_a == NULL || of_b == NULL || memcmp(of_a, of_b, sizeof *of_a) != 0) return NULL;
    if (a->namespace != b->namespace) return NULL;
    if (same_entry && !digest_equal(&a->hash, &b->hash))
        return "two transactions in one entry of one batch";
    if (both_placed && same_entry && !same_place) return "one transaction at two places";
    if (both_placed && same_place && !same_entry) return "two transactions at one place";
    return NULL;
}
