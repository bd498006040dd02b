/* The wrapper's store_get_hash, for the bare guest. A guest that stores such hashes can then be compared exactly, until it accesses
 * memory out of bounds. */
#ifndef TESTS_KERNEL_WRAP_SUBSTITUTE_H
#define TESTS_KERNEL_WRAP_SUBSTITUTE_H

#include "rollup-kernel/host/engine_abi.h"

/* Forgets all writes. */
void substitute_reset(void);

/* An entry that runs `entry` with that hash. It is valid until the next call. */
engine_entry *substitute_hash(engine_entry *entry);

#endif
