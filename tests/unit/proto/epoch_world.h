/* Epochs 0, 1, 2 .. of a network, with real keys. Epoch e has 4 + e members with keys and ports of their own, but for one key:
 * that of member e, which moves up a place each time. Pre-blocks 2e + 1 and 2e + 2 are its; the second is the handover.
 * Views are of memory that the next call of the same function overwrites. */
#ifndef TESTS_UNIT_PROTO_EPOCH_WORLD_H
#define TESTS_UNIT_PROTO_EPOCH_WORLD_H

#include "common/config/config.h"
#include "common/membership/membership.h"

#define WORLD_EPOCHS 16u

const struct committee_file *epoch_file(uint64_t epoch);
const struct committee *epoch_committee(uint64_t epoch);
const struct secret_key *epoch_key(uint64_t epoch, authority_t member);

/* Certified by the committee of `epoch`, whatever the pre-block says. */
void epoch_sign(struct quorum *ret, const struct preblock *preblock, uint64_t epoch);

/* To this committee, with the file of its epoch. */
const struct change *epoch_change(const struct committee *next);

struct preblock epoch_preblock(uint64_t index);

/* The true one that ends an epoch, and one of any parts. */
struct bytes epoch_handover(uint64_t epoch);
struct bytes epoch_handover_of(const struct preblock *last,
                               uint64_t signers,
                               const struct change *change);

/* With the true handovers up to `epoch`; the caller's. */
struct lineage *epoch_lineage(uint64_t epoch);

/* An exporter.SubDag with one vertex, certified by the committee of epoch `signers` (WORLD_EPOCHS: by nobody), with the true
 * handovers of the epochs that have a bit in `handovers`. */
struct bytes epoch_item(struct preblock preblock, uint64_t signers, uint32_t handovers);

/* An item of another history, in which epoch 0 never ends. */
struct bytes epoch_run_item(uint64_t index, bool has_certificate);

#endif
