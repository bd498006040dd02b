/* The answers to submissions (dsn.proto), as bytes: what the node writes and what a client reads.
 *
 *   Receipt         digest 1 | index 2 | position 3 | level 4 | offset 5 | hash 6 | signer 7 | signature 8 | epoch 9
 *                   | namespace 10
 *   SubmitReceipts  receipts 1
 *   SubmitSummary   accepted 1 | bytes 2
 *
 * Fields that are 0 are not written, fields that are not known are skipped.
 *
 * A receipt is a promise, signed by the member that gave it: over BLAKE2b-256 of
 *
 *   chain id 32 (common/format/namespace.h) | hash 32 | digest 32 | level u8 | index u64 | position u32 | offset u32
 *
 * Two of one current key that cannot both be true are evidence against it, for everybody who has the committee record. */
#ifndef PROTO_RECEIPT_H
#define PROTO_RECEIPT_H

#include "common/format/format.h"
#include "common/lineage.h"

/* The texts with UNAVAILABLE when a submission was refused; with another one it may have been taken. */
#define ANSWER_NOT_READY "the node is not ready"
#define ANSWER_CLOSED    "the node is stopping, and takes no more"
#define ANSWER_REPLACED  "the rollup has replaced this committee"

/* Of dsn.Transactions/Recover: the id, and the text with ABORTED, before its number. */
#define SUBMIT_ID_BYTES  16u
#define ANSWER_NOT_TAKEN "no call with this id was taken; milliseconds remembered: "

/* As written here, at the most. */
#define RECEIPT_BYTES_MAX 192u
#define SUMMARY_BYTES_MAX 32u

/* Transactions of one SubmitManyAndWait. Its answer then has at most 50 KB. */
#define SUBMIT_MANY_MAX 256u

struct receipt {
    struct digest digest; /* of the batch */
    uint64_t index;       /* of the pre-block, when committed */
    uint32_t position;    /* in the pre-block, when committed */
    uint32_t level;       /* as in dsn.proto; 0: not said */
    uint32_t offset;      /* in the batch */
    struct digest hash;   /* of the transaction, BLAKE2b-256 */
    uint32_t signer;      /* the member, from 0; there is one when the signature is not all 0 */
    struct signature signature;
    uint64_t
        epoch; /* whose committee has the signer at that place; not signed: it says where to find the key */
    namespace_t namespace;
};

void receipt_write(struct writer *writer, const struct receipt *receipt);

/* ERR_MALFORMED: no message, or a number or digest that is none. */
enum status receipt_read(struct receipt *ret_receipt, struct bytes bytes);

/* One more entry of SubmitReceipts, in at most RECEIPTS_ENTRY_BYTES_MAX. */
#define RECEIPTS_ENTRY_BYTES_MAX (RECEIPT_BYTES_MAX + 3u)
void receipts_append(struct writer *writer, const struct receipt *receipt);

/* ERR_MALFORMED also if it has more or fewer than `count`. */
enum status receipts_read(struct receipt *ret_receipts, uint32_t count, struct bytes bytes);

/* ---- as promises ----------------------------------------------------------------------------- */

/* `committee`: digest of the committee record. */
void receipt_sign(struct receipt *receipt,
                  const struct digest *committee,
                  uint32_t signer,
                  const struct secret_key *key);

/* Whether the member that it names has signed it; false, too, while its epoch is not known. */
bool receipt_is_signed(const struct receipt *receipt, const struct lineage *lineage);

/* The first handover since the receipt's epoch to a committee without its key. NULL: none, or the key is not known.
 * Whoever has a retired key can sign receipts at any time, so those are no evidence against its member. */
const struct handover *receipt_key_retirement(const struct receipt *receipt,
                                              const struct lineage *lineage);

/* Why two signed receipts cannot both be true. NULL: they can, or two keys signed them. */
const char *receipt_contradiction(const struct receipt *a,
                                  const struct receipt *b,
                                  const struct lineage *lineage);

/* What receipt_sign signs. */
void receipt_digest(struct digest *ret,
                    const struct receipt *receipt,
                    const struct digest *committee);

/* ---- summaries ------------------------------------------------------------------------------- */

struct summary {
    uint64_t accepted; /* transactions */
    uint64_t bytes;    /* of them */
};

void summary_write(struct writer *writer, const struct summary *summary);

/* ERR_MALFORMED. */
enum status summary_read(struct summary *ret_summary, struct bytes bytes);

#endif
