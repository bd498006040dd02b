/* Slots of Tezos' data availability layer, in mode `dal`: what bakers attested to, and the pages in them.
 *
 * The protocol itself tells each rollup which slots became available (inbox message 00 05). Those of the publishers and
 * indexes in /settings are remembered; all others are never asked for, as each costs every rollup node a download, and a
 * question about a slot whose fate is open ends the node. Nothing that a poster writes leads to a question.
 *
 *   slot    "DSN2" | network 32 | first index u64 | last index u64 | length u32 | bundle | groups, then zeros
 *   group   index u64 | pages u16 | pages x (length u16 | raw page)
 *
 * A slot brings its own headers (bundle.h). A DSN1 slot has none and is dropped, also if the previous kernel listed it.
 * The sequencer publishes its pre-blocks again, because they are not applied.
 *
 * A slot is read when the next pre-block lacks pages and lies in its range: whole, into memory, where its pages are found
 * like those of the inbox. Only certified headers lead to them, so nobody has to trust the publisher: garbage, or a lie
 * about the range, costs one reading. When a slot is done with, what it has for pre-blocks that are not applied is
 * stored. docs/spec/posting.md. */
#ifndef KERNEL_SLOTS_H
#define KERNEL_SLOTS_H

#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/pages.h"

/* The kernel reads the first 96 pages of a slot, one by one, and ignores a slot whose pages are larger than an inbox message.
 * Memory and work therefore do not depend on L1's sizes. docs/spec/posting.md#dal-slots. */
#define SLOT_PAGES_MAX 96u
#define SLOT_BYTES_MAX (SLOT_PAGES_MAX * 4096u)

/* Raw pages that are looked for in one slot; what comes after them is not read. */
#define SLOT_ENTRIES_MAX 2048u

/* When a slot may be asked for, levels after its publication: later than every honest DAL node has the shards, and
 * earlier than they forget them (150). */
#define SLOT_AGE_MIN 3
#define SLOT_AGE_MAX 120

/* Slots that wait to be read, of one publisher: others are not taken. One store call reads or writes them all. */
#define SLOTS_KEPT 85u

/* Slots looked at in one run. */
#define SLOTS_PER_RUN 16u

/* One of /slots/<publisher's number>, as it is stored: little-endian. All 0: free. */
struct slot {
    uint64_t first; /* pre-blocks that it says to have pages of; 0: not looked at yet */
    uint64_t last;
    int32_t published;
    uint8_t index;
    uint8_t pages;
    uint8_t has_bundle; /* DSN2 */
    uint8_t unused;
};

/* The first run of a level tells the others which one it is: /slots, u64. */
void slots_begin_level(int32_t level);

/* A message of the protocol, without the two bytes of its kind: published level i32 | number of slots u16 | slot size i32
 * | page size u16 | u32 length | (publisher 21 | bit set of slots)... , integers big-endian. */
void slots_take(struct bytes message);

/* True in mode `dal` once the protocol has named a slot. */
bool slots_may_wait(void);

/* Memory of slots_read: the slot, and an entry for each page in it. */
#define SLOTS_ARENA_BYTES (SLOT_BYTES_MAX + SLOT_ENTRIES_MAX * sizeof(struct page_entry))

/* The reading side of one run. */
struct slots {
    struct config_settings settings;
    struct digest network;
    uint8_t *arena;
    int32_t level;
    uint32_t left;      /* slots that may still be looked at */
    uint32_t publisher; /* of the slot in memory */
    uint32_t at;        /* where it is in the list; SLOTS_KEPT: there is none in memory */
};

/* `arena` takes SLOTS_ARENA_BYTES, and is aligned for an entry. */
void slots_open(struct slots *ret_slots, uint8_t *arena);

/* Puts the pages of the next slot that may have some of pre-block `applied` + 1 into the table; the slot before it is done
 * with. False when there is none, or none may be looked at in this run any more (`left` is 0). */
bool slots_read(struct slots *slots, uint64_t applied);

/* Stores what the slot in memory has for pre-blocks that are not applied, and forgets it. */
void slots_done(struct slots *slots, uint64_t applied);

#endif
