/* Bundles: consecutive pre-blocks without the fields that the kernel can recompute.
 *
 *   bundle   quorum | first index | previous 32 | records, to the end
 *   record   leader 32 | round | timestamp | delayed | transactions | n
 *            n > 0:  n x (length | batch)
 *            n = 0:  payload root 32 | batches | bytes
 *
 * Numbers are ULEB128. Round, timestamp and delayed are differences to the record before, modulo
 * 2^64. The epoch is the present one, and the namespace the kernel's.
 * The kernel rebuilds every header, so the last digest commits
 * to the whole bundle. The bundle is certified if the stored chain names that digest (chain.h) or
 * if the quorum signs it. The quorum may be empty. */
#ifndef KERNEL_BUNDLE_H
#define KERNEL_BUNDLE_H

#include "common/format/format.h"

struct bundle {
    struct bytes body;
    uint32_t quorum_bytes; /* at its beginning */
    uint64_t first;
    uint64_t last;
    struct digest digest; /* of the last header */
};

/* Rebuilds the headers and stores nothing. False when the bytes are no bundle. */
bool bundle_parse(struct bundle *ret_bundle, struct bytes body, uint64_t epoch);

static inline bool bundle_is_signed(const struct bundle *bundle)
{
    return bundle->body.data[0] > 0;
}

/* If the bundle is certified, stores its headers and pages after `applied`. In mode `reveal` it
 * also fetches the headers before it. The caller then calls chain_advance. */
void bundle_take(struct bundle *bundle, const struct committee *committee, uint64_t applied);

#endif
