/* A queue of ordering records whose pre-blocks are not made yet, usually because a batch is missing.
 *
 * The records have consecutive rounds. Their bytes are in a ring buffer, each record in one piece.
 * A step's actions point into the ring, so do not push in a step that has popped (`has_popped`). */
#ifndef CONSENSUS_CORE_PENDING_H
#define CONSENSUS_CORE_PENDING_H

#include "consensus/core/region.h"

#define PENDING_RECORDS_MAX 4096u

/* The ring's capacity, in records of the largest size. */
#define PENDING_RING_RECORDS 16u

struct pending_record {
    round_t round;
    size_t offset;
    size_t len;
    size_t skip;           /* bytes left unused at the ring's end before this record */
    struct digest missing; /* valid if `waits` */
    bool waits;
};

struct pending {
    uint8_t *ring;
    size_t ring_capacity;
    size_t ring_begin;
    size_t ring_used; /* includes skipped bytes */
    size_t record_bytes_max;
    struct pending_record *records; /* circular */
    uint32_t first;
    uint32_t count;
    bool has_popped; /* since pending_begin_step */
};

void pending_place(struct pending *pending, struct region *region, size_t record_bytes_max);
void pending_begin_step(struct pending *pending);

/* True when a record of any size fits. */
bool pending_has_room(const struct pending *pending);

/* Appends a copy of the record. */
void pending_push(struct pending *pending, round_t round, struct bytes bytes);

/* The record of this round, which must be in the queue. */
struct bytes pending_get(const struct pending *pending, round_t round);
struct digest pending_digest(const struct pending *pending, round_t round);

/* The oldest record. The queue must not be empty. */
struct bytes pending_oldest(const struct pending *pending);

/* Notes a batch that the oldest record waits for. */
void pending_note_missing(struct pending *pending, const struct digest *batch);

/* The batch last noted for the oldest record; false if there is none. */
bool pending_waits(const struct pending *pending, struct digest *ret_missing);

/* Removes the oldest record and returns its round. */
round_t pending_pop(struct pending *pending);

void pending_check(const struct pending *pending);

#endif
