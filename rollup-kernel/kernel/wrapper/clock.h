/* The guest's time, level numbers and ids. They depend only on the entries of the queue, so a sequencer has the same. */
#ifndef KERNEL_WRAPPER_CLOCK_H
#define KERNEL_WRAPPER_CLOCK_H

#include "rollup-kernel/kernel/wrapper/queue.h"

/* The places in a level before its own messages. */
enum { PLACE_START, PLACE_INFO, PLACE_FIRST };

/* At the adoption. The bare guest has read the messages of this L1 level before `first_id`. */
void clock_start(uint32_t first_id);

/* Sets the time, number and first id of a level for `entry`. The flags must still be those of the level before. */
void clock_begin_level(const struct queue_entry *entry);

/* The first id of the next level, if that has the same number. */
uint32_t clock_find_unused_id(void);

/* To the end of an earlier level, so that the guest sees no gap where levels were undone. */
void clock_go_back(uint32_t level, uint32_t unused_id);

/* True if L1's next level would take the guest back in its number or time. */
bool clock_is_ahead_of_l1(void);

#endif
