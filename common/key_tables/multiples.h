/* Ed25519 verification with precomputed multiples of the key A and of the base point B.
 *
 * libsodium accepts (R, s) if s is below L, neither R nor A has small order, A is canonical, and R is the encoding of
 * sB - hA, where h is the hash reduced modulo L. This file calls libsodium's functions for each of these steps. Only the
 * sum differs: it adds one table entry for each digit of s and h, and needs no doubling. The digits represent the same
 * integers, and the addition formulas are complete, so the sum is the same point, also for a key outside the subgroup
 * of B. All inputs are public, so the time may depend on them. */
#ifndef COMMON_KEY_TABLES_MULTIPLES_H
#define COMMON_KEY_TABLES_MULTIPLES_H

#include "common/format/format.h"

struct multiples;

/* NULL for a key that libsodium refuses, or without memory. */
struct multiples *multiples_new(const struct public_key *key);
void multiples_free(struct multiples *multiples); /* NULL is fine */

bool multiples_verify(const struct multiples *multiples,
                      const struct signature *signature,
                      struct bytes message);

#endif
