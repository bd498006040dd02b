/* The names of a key's guard files, which the signer and the marking of bonded keys (signer.h) share. */
#ifndef CONSENSUS_SIGNER_BONDED_H
#define CONSENSUS_SIGNER_BONDED_H

#include <limits.h>

#include "consensus/signer/signer.h"

/* DIRECTORY/guard.HEX, followed by the suffix. */
void bonded_guard_path(char ret[PATH_MAX],
                       const char *directory,
                       const struct public_key *key,
                       const char *suffix);

#endif
