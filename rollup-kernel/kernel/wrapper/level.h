/* Takes the guest through the entries of the queue, as Tezos' machine takes a kernel through levels. Each run of the guest has a
 * run of the wrapper to itself, so that it starts with fresh memory. */
#ifndef KERNEL_WRAPPER_LEVEL_H
#define KERNEL_WRAPPER_LEVEL_H

#include "common/wrapped/wrapped.h"

/* True if the queue has an entry that the guest has not finished. */
bool level_is_waiting(void);

/* At most one run of the guest. The caller saves the progress. */
void level_run(void);

/* Writes the first mark of a committee's chain. */
void level_start_chain(void);

/* Converts the guest's position from a version before 3, which had these options. */
void level_take_over(const struct wrapped_options *before);

/* ---- while the guest runs --------------------------------------------------------------------- */

/* The next message, which is empty after the last. */
struct bytes level_next_message(void);

#endif
