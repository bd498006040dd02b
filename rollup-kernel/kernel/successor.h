/* Replaces the committee when the governance has decided so. docs/spec/governance.md#replacing-the-committee.
 *
 *   decision 02 --> /successor --2T levels, and the end of a trial--> /successor/base --> the new chain, at index 0
 *
 * Nothing that a quorum controls delays a replacement, and it changes nothing that an exit depends on: T, the notice, the log
 * and the levels of its items stay.
 *
 * The application sees one sequence of pre-blocks. One that it had begun is ended first, as if it were index 0 of the new chain. */
#ifndef KERNEL_SUCCESSOR_H
#define KERNEL_SUCCESSOR_H

#include "rollup-kernel/kernel/governance.h"

/* /state/base, as stored, little-endian. Zeros before the first replacement, and in the wrapper, whose guest has its own clock. */
struct successor_base {
    uint64_t index;   /* the application sees a pre-block's index plus this */
    uint64_t is_open; /* it has not seen the end of pre-block `index` yet */
};
extern struct successor_base successor_base;

/* Part of governance_open. It completes a replacement that a trap has interrupted. */
void successor_open(void);

/* The body of decision 02. */
void successor_take(struct bytes body, int32_t level);

/* First in a level, while the arena is free. True if the rollup follows another chain now. */
bool successor_begin_level(int32_t level);

/* The header as the application sees it. It is valid until the next call. */
const struct preblock *successor_show(const struct preblock *header);

/* In the step that ends the open pre-block. */
void successor_end_open(void);

/* No chain is followed twice, because its transactions would run again. */
bool successor_has_followed(const struct digest *chain_key);
void successor_note_chain(void); /* the current one */

/* Deletes what names a place in the current chain. The log, the outbox and the application's state stay. */
void successor_forget_chain(void);

#endif
