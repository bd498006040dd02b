/* A data availability layer for a rig: slots with pages of the chain, published, attested, lost, stolen or wrong. It
 * ends the test when the kernel asks for anything but a page of a slot that the protocol named, of a publisher and an index
 * in its settings, 3 to 120 levels after the publication, and among the slot's first 96. */
#ifndef TESTS_KERNEL_SLOTS_H
#define TESTS_KERNEL_SLOTS_H

#include "tests/kernel/rig.h"

#define SLOTS_MAX       1024
#define SLOT_BYTES      380832
#define SLOT_PAGE_BYTES 3967
#define SLOT_PAGES_KEPT 128 /* pages of the chain in one slot */

/* Publishers of the settings are 0 .. CHAIN_PUBLISHERS - 1. */
#define SLOT_STRANGER 99u

/* Of the protocol in which a slot is published. */
struct slots_shape {
    uint32_t pages;
    uint32_t page_bytes;
};

struct slots_slot {
    struct slots_shape shape;
    int32_t published;
    uint8_t index;
    uint32_t publisher;
    uint64_t first;
    uint64_t last;
    struct blob content; /* shorter than a slot: zeros follow */
    struct model_message pages[SLOT_PAGES_KEPT];
    uint32_t pages_count; /* that the kernel can read */
    int lost;             /* page that is not to be had; -1: none */
    bool named;           /* the protocol told of it */
};

struct slots {
    struct rig *rig;
    struct slots_shape shape; /* from now on; protocol 026's at first */
    struct slots_slot slots[SLOTS_MAX];
    uint32_t count;
    uint64_t asked; /* pages */
};

/* From now on the rig's kernel asks here. */
void slots_attach(struct slots *slots, struct rig *rig);
void slots_detach(struct slots *slots);

/* Published in the level under construction, with its header. */
struct slots_slot *slots_publish(struct slots *slots,
                                 uint8_t index,
                                 uint32_t publisher,
                                 uint64_t first,
                                 uint64_t last);

/* Before any group. The model does not learn of it. */
void slot_set_bundle(struct slots_slot *slot, const struct blob *bundle);

/* A group of pages of one pre-block. */
void slot_add(struct slots_slot *slot,
              const struct chain *chain,
              uint64_t index,
              int page,
              int count);

/* The protocol's message of this level about slots published at `published`, one for each that has `select` true. */
void slots_name(struct slots *slots, const uint32_t *chosen, uint32_t count);

#endif
