#include "clients/grpc/receipt_check.h"

#include <stdlib.h>

#include "clients/grpc/client.h"
#include "common/crypto/hash_pages.h"

struct entry {
    struct bytes transaction; /* in the check's `subdag` */
    uint32_t batch;
    uint32_t offset;
};

struct receipt_check {
    struct preblock preblock;
    struct digest *batches;
    uint32_t batches_count;
    struct entry *entries; /* by position */
    uint32_t next_offset;
    uint8_t subdag[];
};

bool receipt_check_is_possible(const struct receipt *receipt, uint64_t known)
{
    return receipt->level == CLIENT_LEVEL_COMMITTED && receipt->index > known &&
           receipt->index <= INT64_MAX;
}

static void add_batch(void *context, struct bytes batch)
{
    struct receipt_check *check = context;

    CHECK(check->batches_count < check->preblock.batches);
    hash_pages_root(&check->batches[check->batches_count++], batch.data, batch.len);
    check->next_offset = 0;
}

static bool add_transaction(void *context, uint32_t position, struct bytes transaction)
{
    struct receipt_check *check = context;

    CHECK(position < check->preblock.transactions);
    check->entries[position] =
        (struct entry){transaction, check->batches_count - 1, check->next_offset++};
    return true;
}

struct receipt_check *receipt_check_new(const struct preblock *preblock, struct bytes subdag)
{
    struct receipt_check *check = malloc(sizeof *check + subdag.len);

    CHECK(check != NULL);
    *check = (struct receipt_check){
        .preblock = *preblock,
        .batches = calloc(preblock->batches + 1u, sizeof *check->batches),
        .entries = calloc(preblock->transactions + 1u, sizeof *check->entries),
    };
    CHECK(check->batches != NULL && check->entries != NULL);
    memcpy(check->subdag, subdag.data, subdag.len);
    content_read((struct bytes){check->subdag, subdag.len},
                 &(struct content_reader){
                     .on_batch = add_batch, .on_transaction = add_transaction, .context = check});
    return check;
}

void receipt_check_free(struct receipt_check *check)
{
    if (check == NULL) return;
    free(check->batches);
    free(check->entries);
    free(check);
}

uint64_t receipt_check_index(const struct receipt_check *check)
{
    return check != NULL ? check->preblock.index : 0;
}

static bool is_at(const struct receipt_check *check, uint32_t position, struct bytes transaction)
{
    return position < check->preblock.transactions &&
           check->entries[position].transaction.len == transaction.len &&
           memcmp(check->entries[position].transaction.data, transaction.data, transaction.len) ==
               0;
}

enum receipt_verdict receipt_check_judge(const struct receipt_check *check,
                                         struct receipt *receipt,
                                         struct bytes transaction,
                                         const struct lineage *lineage)
{
    struct receipt truth = {.index = check->preblock.index,
                            .position = receipt->position,
                            .namespace = check->preblock.namespace};

    CHECK(receipt->index == truth.index);
    for (uint32_t position = 0; !is_at(check, truth.position, transaction); position++) {
        if (position == check->preblock.transactions) return RECEIPT_FALSE;
        truth.position = position;
    }
    truth.digest = check->batches[check->entries[truth.position].batch];
    truth.offset = check->entries[truth.position].offset;
    crypto_hash_one(&truth.hash, transaction.data, transaction.len);
    if (receipt->position == truth.position && receipt->offset == truth.offset &&
        digest_equal(&receipt->digest, &truth.digest) &&
        digest_equal(&receipt->hash, &truth.hash) && receipt_is_signed(receipt, lineage))
        return RECEIPT_TRUE;
    *receipt = truth;
    return RECEIPT_MISSTATED;
}
