/* Pre-blocks as slots of the data availability layer (docs/spec/posting.md): as much as fits, in order. A pre-block
 * may run on in the next slot; the pages above its content, which lead to it from its header, are in each of them, so that
 * no slot needs another one. A DSN2 slot also has a bundle with its headers, up to the next certificate.
 *
 * Pure. */
#ifndef SEQUENCER_PLAN_DAL_SLOT_H
#define SEQUENCER_PLAN_DAL_SLOT_H

#include "sequencer/plan/da_batch.h"

/* The most that is put into a slot, however large L1's are: protocol 026's size. */
#define DAL_SLOT_CAPACITY 380832u

/* The least in which each slot makes progress, whatever the pre-blocks are. */
#define DAL_SLOT_CAPACITY_MIN 160000u

/* How far payload is written: up to place `place` of pre-block `index`. */
struct dal_cursor {
    uint64_t index;
    uint32_t place;
};

struct dal_source {
    struct digest network;
    uint32_t capacity; /* of a slot, in bytes: DAL_SLOT_CAPACITY_MIN to DAL_SLOT_CAPACITY */

    /* Where pre-blocks are had from; NULL when it is not there. */
    const struct da_preblock *(*get)(const void *context, uint64_t index);

    /* Whether the rollup has this header. NULL for a kernel that takes only DSN1 slots. */
    bool (*has_header)(const void *context, uint64_t index);
    const void *context;
};

struct dal_slot {
    struct dal_cursor begin;
    struct dal_cursor end;
    uint64_t first; /* pre-blocks that it has payload of */
    uint64_t last;
    size_t bytes; /* before the zeros */
};

/* Fills `ret` (DAL_SLOT_CAPACITY bytes, zeros behind the last group) with what comes from `begin` on, up to pre-block `last`,
 * or until one is not there. False when there is nothing. */
bool dal_slot_write(uint8_t *ret,
                    struct dal_slot *ret_slot,
                    const struct dal_source *source,
                    const struct dal_cursor *begin,
                    uint64_t last);

#endif
