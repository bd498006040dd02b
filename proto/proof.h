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

struct proven {
    struct preblock preblock; /* the transaction's */
    struct preblock last;     /* of the headers */
    bool is_retired;          /* the epoch of `last` has ended, and `last` is not its handover */
    bool is_forgeable;        /* lineage_is_forgeable: not to be believed before it is linked */
};

/* Whether it holds. Else `ret_text` (PROOF_TEXT_BYTES) says what is wrong.
 * Its handovers are added to the lineage; a committee whose end is known there proves nothing behind it.
 * ERR_MALFORMED, ERR_EPOCH, ERR_CHAIN, ERR_MISSING, ERR_CONFLICT, or what committee_verify_quorum says. */
enum status proof_check(struct proven *ret,
                        char *ret_text,
                        const struct proof *proof,
                        struct lineage *lineage);

/* Extends a retired proof by the header after `last`. With the handover it is neither retired nor forgeable any more.
 * False: the header does not follow, or is not of this epoch. */
bool proof_link(struct proven *proven, const struct preblock *next, const struct lineage *lineage);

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
