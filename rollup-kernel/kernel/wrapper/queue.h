/* The levels that wait for the guest. A run that applies pre-blocks appends them in its steps, so each is appended once.
 *
 *   /state/app/queue/N   struct queue_entry | messages, each as: head u16 | [batch u32 | transaction u32] | kind byte | payload
 *   /state/app/tail      how many entries are complete, u64 | the struct queue_entry of the next one
 *   /held/N              the entry of an item that the guest has not read
 *
 * The head is the length from the kind byte on. Bit 14 says that the place in the pre-block follows, and bit 15 that the message
 * continues a list. Items, and entries of version 1, have neither. A list of more than 256 messages is an entry by itself, in
 * which only the first 256 have the place.
 *
 * The entries depend only on the pre-blocks, the items and the places at which L1 forced those. They do not depend on the
 * wrapper's options, because the guest can upgrade the wrapper while entries wait, and a sequencer's queue is shorter than L1's. */
#ifndef KERNEL_WRAPPER_QUEUE_H
#define KERNEL_WRAPPER_QUEUE_H

#include "common/format/format.h"
#include "rollup-kernel/kernel/dsn_kernel.h"

/* The kind bytes. */
#define MESSAGE_INTERNAL 0u
#define MESSAGE_EXTERNAL 1u

/* As stored, little-endian. An entry without messages is no level; it only has a mark. */
struct queue_entry {
    uint32_t messages;
    uint32_t bytes; /* of the messages, as stored */
    uint64_t time;  /* seconds; 0: unknown */
    struct digest predecessor;

    uint64_t item; /* its number in the log; 0: the messages are of a pre-block */
    uint32_t l1_level;

    /* What is complete once the guest has finished this entry: results.h. */
    uint32_t has_mark;
    uint64_t index; /* also without a mark, if the messages are of a pre-block */
    uint64_t items;
    struct digest digest;
    struct digest position;
};

struct queue_message {
    struct bytes bytes; /* with the kind byte */
    uint32_t next_at;
    bool continues_list;
    bool has_place;
    uint32_t batch;
    uint32_t transaction;
};

/* First in each run. */
void queue_open(void);

/* Entries that have ever been completed. */
uint64_t queue_end(void);

/* ---- appending, in a step --------------------------------------------------------------------- */

void queue_add(enum dsn_event event, const struct dsn_item *item);

/* ---- between steps ---------------------------------------------------------------------------- */

/* Reads the beginning of a complete entry into the arena. */
void queue_read(struct queue_entry *ret_entry, uint64_t number);
void queue_read_held(struct queue_entry *ret_entry, uint64_t number);

/* Of the entry that was read last. The first one is at 0, and `at` must not go back. */
struct queue_message queue_read_message(uint32_t at);

void queue_hold(uint64_t number, uint64_t held_number);
void queue_delete(uint64_t number);
void queue_delete_held(uint64_t number);

/* Forgets the entry that is not complete. */
void queue_drop_open(void);

#endif
