/* How a rollup differs from the bare guest. Both functions count the differences, and print the first ones. */
#ifndef TESTS_KERNEL_WRAP_DIFFERENCE_H
#define TESTS_KERNEL_WRAP_DIFFERENCE_H

#include "rollup-kernel/host/durable.h"
#include "tests/kernel/wrap/blobs.h"

#define LEFT_CHAINS_PATH "/kernel/dsn_chains"

/* Compares every value but the machine's own, and those below that path and /own. `ret_keys`: how many the bare guest has. */
size_t difference_of_storage(size_t *ret_keys,
                             const struct durable *bare,
                             const struct durable *rollup,
                             bool is_wrapped);

size_t difference_of_outboxes(const struct blobs *bare, const struct blobs *rollup);

#endif
