/* A proof that a transaction was ordered: what leads from its bytes to a quorum's signatures, for who has nothing but the
 * first committee's record. Handovers lead from that to the committee that signed.
 *
 *     transaction --is the o-th of--> batch --is the b-th of--> manifest --is named by--> headers[0]
 *       <-- previous -- headers[1] <-- ... <-- headers[n] <-- signatures of a quorum
 *
 * Batch and manifest are page trees (common/format/page.h), read from their beginning up to what is proven: with a later page
 * alone, bytes inside of a larger transaction could pose as one. So a proof has as many kB as its batch has up to the
 * transaction: a few, and at the most 480. Pages come in any order, as each is found by its hash. */
#ifndef PROTO_PROOF_H
#define PROTO_PROOF_H

#include "common/format/format.h"
#include "common/lineage.h"

#define PROOF_PAGES_MAX  1000u
#define PROOF_TEXT_BYTES 160u

struct proof {
    struct bytes transaction;
    uint32_t batch;              /* its place in the pre-block */
    uint32_t offset;             /* the transaction's place in the batch */
    const struct bytes *headers; /* encoded, the transaction's pre-block first */
    uint32_t headers_count;
    struct bytes certificate; /* a quorum's, of the last header */
    const struct bytes *pages;
    uint32_t pages_count;
    struct bytes handovers; /* of the epochs before the last header's */
};

/* Whether it holds; then the pre-block is the transaction's. Else `ret_text` (PROOF_TEXT_BYTES) says what is wrong.
 * Its handovers are added to the lineage; a committee whose end is known there proves nothing behind it.
 * `ret_retired`: the epoch of the committee that signed has ended and the headers do not reach its handover, so
 * retired keys could have forged the proof.
 * ERR_MALFORMED, ERR_EPOCH, ERR_CHAIN, ERR_MISSING, ERR_CONFLICT, or what committee_verify_quorum says. */
enum status proof_check(struct preblock *ret_preblock,
                        bool *ret_retired,
                        char *ret_text,
                        const struct proof *proof,
                        struct lineage *lineage);

/* Where in its pre-block a transaction is. */
struct proof_place {
    struct bytes transaction; /* a view */
    uint32_t batch;
    uint32_t offset;
};

/* Makes the part of a proof that is in a sub-DAG: of its transaction at `position`, and each page that is needed to `emit`,
 * children before parents. ERR_NOT_FOUND: there is none. */
enum status proof_make(struct proof_place *ret,
                       struct bytes subdag,
                       uint32_t position,
                       page_emit *emit,
                       void *context);

#endif
