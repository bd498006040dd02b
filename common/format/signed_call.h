/* A call of a rollup's application: who says what to which rollup, once.
 *
 *   sender 32 | nonce u64 | data | signature 64
 *
 * The signature is Ed25519 by `sender` over the intent of scope 17 and BLAKE2b-256 of the rollup's address (20 bytes) and all
 * bytes before it. Unlike an envelope, which ends at the node that takes it, a call is ordered whole: it is for an
 * application that takes no wallet calls. Only `dsn bridge force` signs it. */
#ifndef COMMON_FORMAT_SIGNED_CALL_H
#define COMMON_FORMAT_SIGNED_CALL_H

#include "common/format/bytes.h"

#define SIGNED_CALL_OVERHEAD_BYTES (32u + 8u + 64u)
#define SIGNED_CALL_ROLLUP_BYTES   20u

struct signed_call {
    struct public_key sender;
    uint64_t nonce;
    struct bytes data; /* a view */
    struct signature signature;
};

void signed_call_encode(struct writer *writer, const struct signed_call *call);

/* False when there are too few bytes; any others are a call, whose signature is still to be verified. */
bool signed_call_decode(struct signed_call *ret_call, struct bytes transaction);

/* What is signed. */
void signed_call_digest(struct digest *ret_digest,
                        const struct signed_call *call,
                        const uint8_t rollup[SIGNED_CALL_ROLLUP_BYTES]);

#endif
