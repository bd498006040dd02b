/* The committees of a network, from the one that its user trusts on: each is certified by the one before.
 *
 *   first committee --certifies--> handover --names--> next committee --certifies--> handover ...
 *
 *   handover   pre-block header 153 | quorum | change (common/format/change.h)
 *
 * Handovers are sent and stored one behind the other, and whoever sends them need not be trusted. What was added never
 * changes or moves; one thread at a time uses the lineage itself. docs/protocol/epochs.md. */
#ifndef COMMON_LINEAGE_H
#define COMMON_LINEAGE_H

#include "common/format/format.h"

/* One a day for eleven years. */
#define LINEAGE_HANDOVERS_MAX 4096u

#define HANDOVER_BYTES_MAX    (PREBLOCK_HEADER_BYTES + QUORUM_BYTES_MAX + CHANGE_BYTES_MAX)

struct handover {
    struct bytes bytes;
    struct preblock last; /* of the epoch that it ends */
    struct digest digest; /* of that */
    struct change change;
};

struct lineage;

struct lineage *lineage_new(const struct committee *first); /* copies it; never NULL */
void lineage_free(struct lineage *lineage);                 /* NULL is fine */

/* Takes handovers up to the first bad one; those of earlier epochs than the newest committee's are passed over.
 * ERR_MALFORMED, ERR_EPOCH (one is left out), ERR_CHAIN (not what may follow), ERR_CONFLICT (another end of an epoch than
 * the one known), ERR_FULL, or what committee_verify_quorum says. */
enum status lineage_add(struct lineage *lineage, struct bytes handovers);

/* The same for one that is put together from its parts. */
enum status lineage_add_parts(struct lineage *lineage,
                              const struct preblock *last,
                              const struct quorum *quorum,
                              struct bytes change);

const struct committee *lineage_first(const struct lineage *lineage);
const struct committee *lineage_newest(const struct lineage *lineage);

/* Of an epoch: its committee, and the handover that ends it. NULL: not known. */
const struct committee *lineage_committee(const struct lineage *lineage, uint64_t epoch);
const struct handover *lineage_end(const struct lineage *lineage, uint64_t epoch);

/* The committee that may certify this pre-block. NULL when its epoch is not known, or it lies outside of it: before the
 * handover that began the epoch, not chained to it, beside or behind the one that ended it; or it has batches
 * and its timestamp is not between theirs. */
const struct committee *lineage_signers(const struct lineage *lineage,
                                        const struct preblock *preblock);

/* Whether retired keys could have made this valid certificate of the pre-block: its epoch has ended, it is not the
 * handover, and the signers whose keys are in the newest committee are too few there to include an honest member. */
bool lineage_is_forgeable(const struct lineage *lineage,
                          const struct preblock *preblock,
                          const struct quorum *quorum);

/* Writes the handovers that end `epoch` and those after it, as many as fit. */
void lineage_encode(struct writer *writer, const struct lineage *lineage, uint64_t epoch);

/* Of all handovers together. */
size_t lineage_bytes(const struct lineage *lineage);

#endif
