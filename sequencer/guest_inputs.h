/* What the recent pre-blocks of a wrapped rollup give its guest: how many messages, and where each batch begins. A receipt has a
 * transaction's position in its pre-block, but the wrapper names it by its batch. */
#ifndef SEQUENCER_GUEST_INPUTS_H
#define SEQUENCER_GUEST_INPUTS_H

#include "sequencer/ahead/ahead.h"

/* Pre-blocks. At the default batch interval they span a minute, and an answer waits for 10 s. */
#define GUEST_INPUTS_KEPT 4096u

struct guest_inputs;

struct guest_inputs *guest_inputs_new(void);         /* never NULL */
void guest_inputs_free(struct guest_inputs *inputs); /* NULL is fine */

/* Returns its messages, as a wrapper of that version counts them. Pre-blocks may repeat, and come in any order. The wrapper that runs it
 * has at least the version `least_wrapper`. */
uint64_t guest_inputs_add(struct guest_inputs *inputs,
                          const struct da_preblock *preblock,
                          uint32_t wrapper,
                          uint32_t least_wrapper);

/* That `least_wrapper`; 0 if the pre-block is not kept. */
uint32_t guest_inputs_wrapper(const struct guest_inputs *inputs, uint64_t index);

/* True for a list that a wrapper of that version drops before its queue, and so without a record. */
bool guest_inputs_is_refused(const struct guest_inputs *inputs, uint64_t index, uint32_t position);

/* Of the kept pre-blocks. */
uint64_t guest_inputs_messages_after(const struct guest_inputs *inputs, uint64_t index);

/* False if that pre-block is not kept, or has no such position. */
bool guest_inputs_find(struct wrapped_unread *ret_place,
                       const struct guest_inputs *inputs,
                       uint64_t index,
                       uint32_t position);

#endif
