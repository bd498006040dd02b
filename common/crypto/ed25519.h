/* For sodium.c. The rules are in docs/spec/formats.md. */
#ifndef COMMON_CRYPTO_ED25519_H
#define COMMON_CRYPTO_ED25519_H

#include "common/format/format.h"

bool pinned_verify(const struct public_key *key,
                   const struct signature *signature,
                   struct bytes message);

/* Whether `key` is the canonical encoding of a point of prime order. */
bool pinned_key_is_valid(const struct public_key *key);

#endif
