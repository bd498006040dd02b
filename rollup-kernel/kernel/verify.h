/* Checks that a quorum has signed a pre-block's header or a decision.
 *
 *   quorum   signers vec<u8> | signatures vec<64> */
#ifndef KERNEL_VERIFY_H
#define KERNEL_VERIFY_H

#include "common/format/format.h"

/* The signatures of the quorums that this run has checked. */
extern uint32_t verify_signatures;

/* True when the rest of `reader` is a quorum that signs `digest`. For all but a pre-block, it may be a quorum of the appointed
 * members (handover_appointed). */
bool quorum_signs(struct reader *reader,
                  const struct committee *committee,
                  enum crypto_scope scope,
                  const struct digest *digest);

/* Of a message that a quorum has to sign, whose body begins at `body` and is read up to the quorum: true when that is the rest
 * of it, and signs BLAKE2b-256 of tag | address of this rollup | what was read. */
bool decision_is_signed(struct reader *reader,
                        const uint8_t *body,
                        const struct committee *committee,
                        uint8_t tag,
                        enum crypto_scope scope);

#endif
