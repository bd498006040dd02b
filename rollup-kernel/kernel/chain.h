/* The chain of certified pre-block headers in storage.
 *
 *   /certified/N   a header that a certificate covers, while a header before it is missing or it is dated ahead of L1
 *   /pending/N     a header that is connected to the start of the chain and not applied
 *   /accepted      the last connected index, and /accepted/digest its digest
 *
 * A header is certified if a quorum signed its digest, or if a certified header names that digest
 * as `previous`. One certificate therefore covers any number of earlier headers. Only chain_advance
 * moves /accepted, and it checks every link again: the order of arrival cannot change the result.
 * docs/spec/posting.md has the safety argument. */
#ifndef KERNEL_CHAIN_H
#define KERNEL_CHAIN_H

#include "common/format/format.h"
#include "rollup-kernel/kernel/config.h"

/* Headers that one run connects. The next level continues. */
#define CHAIN_ADVANCE_MAX 16384u

/* The last accepted pre-block; index 0 and the chain id at the start. */
struct accepted {
    uint64_t index;
    struct digest digest;
};

/* The value of /accepted, from chain_load on. */
extern struct accepted chain_accepted;

/* The value of /namespace, likewise. The same keys certify the other namespaces, so a header of another one must be dropped
 * before its certificate counts: it is neither a part of this chain nor evidence of a fork. */
extern struct config_namespace chain_namespace;

/* At the beginning of each run. */
void chain_load(void);

/* Writes /accepted and /accepted/digest atomically. */
void accepted_write(const struct accepted *accepted);

/* A certified header that is not applied, connected or not. False when there is none. */
bool chain_read(struct preblock *ret_preblock, struct digest *ret_digest, uint64_t index);

/* Stores a certified header, unless its index is accepted already. */
void chain_put(uint64_t index, const uint8_t header[PREBLOCK_HEADER_BYTES]);

/* Reveals the missing headers before the stored header `index`, down to index `from`. */
void chain_reveal(uint64_t index, uint64_t from);

/* Accepts the stored headers that connect. A fork or a handover drops the unconnected ones. */
void chain_advance(void);

/* True while the last accepted pre-block is the handover that ends `epoch`. */
bool chain_is_closed(uint64_t epoch);

/* Keeps the first certified header that contradicts the accepted chain, in /fault/fork. */
void chain_record_fork(uint64_t index, const uint8_t header[PREBLOCK_HEADER_BYTES]);

#endif
