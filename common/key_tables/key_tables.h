/* Faster checks of the members' signatures. A node checks the same few keys all the time, so it keeps a table of
 * multiples for each (multiples.h). The verdicts are libsodium's on every input, and so the kernel's.
 *
 * Only signatures of headers, vote lists, pre-blocks and checkpoints count, because no client chooses their keys. A key
 * gets its table after KEY_TABLES_USES checks without one. So keys that keep evicting each other cost less than twice
 * what they would without tables. One thread of a process may use this module. */
#ifndef COMMON_KEY_TABLES_KEY_TABLES_H
#define COMMON_KEY_TABLES_KEY_TABLES_H

#include "common/format/format.h"

/* Making a table takes about as long as 13 checks without one. */
#define KEY_TABLES_USES 16u

/* Keys that are remembered; the least recently used one is evicted. A table takes 165 kB. */
#define KEY_TABLES_MAX (AUTHORITIES_MAX + AUTHORITIES_MAX / 4)

/* For crypto_set_recall; `context` is not used. False when the claim's key has no table. */
bool key_tables_recall(bool *ret_valid, const struct crypto_claim *claim, void *context);

#endif
