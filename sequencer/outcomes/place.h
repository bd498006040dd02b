/* An outcome's place in the order of execution, and a reader's cursor. Both are equal at every sequencer of a rollup. */
#ifndef SEQUENCER_OUTCOMES_PLACE_H
#define SEQUENCER_OUTCOMES_PLACE_H

#include "common/wallet/wallet.h"

/* Positions after all transactions of a pre-block. */
#define PLACE_END     (UINT32_MAX - 1u)
#define PLACE_BETWEEN UINT32_MAX /* items that L1 forced before the next pre-block began */

/* A transaction follows the items of its position. */
#define PLACE_NO_ITEM UINT64_MAX

/* The timers of a pre-block precede all its items, so their places are at PLACE_BETWEEN of the one before, from this item on. */
#define PLACE_TIMERS (UINT64_C(1) << 63)

/* The fields, big-endian, so that keys sort like places. */
#define PLACE_BYTES 20u

struct place {
    uint64_t preblock;
    uint32_t position;
    uint64_t item;
};

/* `is_forced`: L1 chose the item's place, and not the committee. */
struct place place_of(const struct outcome *outcome, bool is_forced);

/* The place of a pre-block's `end_block`; and the last one that belongs to that pre-block. */
struct place place_end(uint64_t preblock);
struct place place_last(uint64_t preblock);

/* A place that follows all of earlier pre-blocks, and precedes all of this one. */
struct place place_before(uint64_t preblock);

/* Of the migration that follows a handover. It precedes the items that L1 forces there. */
struct place place_migration(uint64_t preblock);
bool place_is_migration(struct place place);

struct place place_timer(uint64_t preblock, uint32_t position);

/* The pre-block that a place belongs to. */
uint64_t place_preblock(struct place place);

int place_compare(struct place a, struct place b);
struct place place_max(struct place a, struct place b);
struct place place_min(struct place a, struct place b);

void place_encode(struct writer *writer, struct place place);
struct place place_decode(struct reader *reader);

/* How far a reader has come. */
struct outcome_cursor {
    struct place final; /* it has all outcomes up to here as final ones */
    struct place seen;  /* and up to here as they were after so many forcings */
    uint64_t forcings;
};

/* Seven numbers with dots, and the final zero. */
#define OUTCOME_CURSOR_TEXT_MAX 148u

void outcome_cursor_text(char ret_text[OUTCOME_CURSOR_TEXT_MAX],
                         const struct outcome_cursor *cursor);
bool outcome_cursor_parse(struct outcome_cursor *ret_cursor, const char *text);

#endif
