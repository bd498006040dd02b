/* The first run of a level: reads the whole inbox, accepts headers, stores pages.
 *
 * Own messages are external messages in the Targetted frame of this rollup:
 *
 *   01 | 00 | rollup address 20 | tag u8 | body
 *   tag 01 is ignored: only posting format 1 needs segments
 *   tag 02 page: index u64 | attempt u8 | raw page
 *   tag 03 bundle: bundle.h
 *   tag 04 another kernel: upgrade.h
 *   tag 05 settings: settings.h, in force as it is read
 *   tag 06 a message of withdrawals again: withdrawals.h
 *   tags 07 and 08, in this order: the end and the start of a bundle that takes two messages
 *
 * Of the others, slots.h, bridge.h and governance.h take theirs. Order inside the level does not matter: messages stay in memory
 * until the inbox is empty, then bundles are taken from the highest index down, and then pages are stored.
 * A level that holds more than the arena is processed in parts. */
#ifndef KERNEL_INBOX_H
#define KERNEL_INBOX_H

#include "common/format/format.h"

/* L1 fits 512 KiB of operations in a level; an entry adds about 90 bytes to its message. A batch, in the
 * later runs, is smaller. */
#define INBOX_ARENA_BYTES (640u * 1024u)

/* Signatures after which a run checks no more, so that a refutation game can replay it.
 * Unfinished messages wait under /deferred for the next run of the same level. Dropping them instead would let
 * forged certificates keep real ones out. */
#define INBOX_SIGNATURES_MAX 800u

/* At the beginning of each run. */
void inbox_open(uint8_t *arena);

/* Of this rollup, 20 bytes. */
const uint8_t *inbox_address(void);

/* The next message of the level. True when it is an own one. */
bool inbox_take(int32_t level, const uint8_t *message, uint32_t len);

/* Processes what was taken, or what an earlier run deferred. False when there was neither. */
bool inbox_end(void);

/* True when messages wait for another run. */
bool inbox_has_deferred(void);

#endif
