/* Where the rest of the kernel differs when it is built into the wrapper, with -DWRAPPER. wrapper/entry.c has the design. */
#ifndef KERNEL_WRAPPER_HOOKS_H
#define KERNEL_WRAPPER_HOOKS_H

#include "rollup-kernel/kernel/config.h"

#ifdef WRAPPER
#define IS_WRAPPER true
#else
#define IS_WRAPPER false
#endif

/* ---- what the wrapper provides, and the rest calls only if IS_WRAPPER ------------------------- */

/* Takes the place of results_mark, and is called in the same step. `digest` is that of pre-block `index`. */
void wrapper_mark(uint64_t index, const struct digest *digest, struct bytes position);

/* True if the transactions of this pre-block must wait. Items of the log go on. */
bool wrapper_holds(const struct preblock *preblock);

bool wrapper_allows_reveal(void);

/* Items of the log that the guest has finished. */
uint64_t wrapper_items_done(void);

bool wrapper_is_leaving(void);

/* After kernel_start_chain: the guest finishes its level, and gets no later transaction of the former chain. */
void wrapper_start_chain(void);

/* ---- what it and the governance use ---------------------------------------------------------- */

/* The body at the end of the kernel's file, in the arena. It is not checked. */
struct bytes kernel_packed_config(void);

/* Makes a configuration in the arena the state, as in the first run of any kernel. */
bool kernel_install(struct bytes body);

/* The part of that which sets the committee, the namespace, and the place before the first pre-block. */
void kernel_start_chain(const struct config_view *config);

#endif
