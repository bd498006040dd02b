/* The guest's messages from L1. The first run of a level appends them to the log of bridge.h, which the committee orders or L1
 * forces. Each transfer is an item. Direct messages cost little, so they share items. */
#ifndef KERNEL_WRAPPER_DELAYED_H
#define KERNEL_WRAPPER_DELAYED_H

#include "common/format/format.h"

/* The hash of the block before this level. */
void delayed_set_predecessor(const uint8_t *hash);

/* True for a message that is the guest's, or a transfer to another rollup. */
bool delayed_take(struct bytes message);

/* After the last message of the level. */
void delayed_end(void);

#endif
