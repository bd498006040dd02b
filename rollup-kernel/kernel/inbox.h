/* The first run of a level: reads the whole inbox, accepts segments, stores pages.
 *
 * Own messages are external messages in the Targetted frame of this rollup:
 *
 *   01 | 00 | rollup address 20 | tag u8 | body
 *   tag 01 segment: verify.h        tag 02 page: index u64 | attempt u8 | raw page
 *   tag 04 another kernel: upgrade.h
 *   tag 05 settings: settings.h, in force as it is read
 *   tag 06 a message of withdrawals again: withdrawals.h
 *
 * Of the others, slots.h and bridge.h take theirs. Order inside the level does not matter: messages stay in memory until
 * the inbox is empty, then segments are taken until none connects, then pages are stored. Should a
 * level ever hold more than the arena, it is worked off in parts. ROLLUP 1. */
#ifndef KERNEL_INBOX_H
#define KERNEL_INBOX_H

#include "common/format/format.h"

/* L1 fits 512 KiB of operations in a level; an entry adds 16 bytes to its message. A batch, in the
 * later runs, is smaller. */
#define INBOX_ARENA_BYTES (640u * 1024u)

/* At the beginning of each run. */
void inbox_open(uint8_t *arena);

/* Of this rollup, 20 bytes. */
const uint8_t *inbox_address(void);

/* The next message of the level. True when it is an own one. */
bool inbox_take(int32_t level, const uint8_t *message, uint32_t len);

/* Works off what was taken. False when there was no message at all: then this is not the first run. */
bool inbox_end(void);

#endif
