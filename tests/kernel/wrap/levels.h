/* The model: which levels a guest must get. It follows rollup-kernel/kernel/wrapper/README.md, and shares no code and no constant
 * with the wrapper. Of what the wrapper does, it is told only the places at which L1 forced items. */
#ifndef TESTS_KERNEL_WRAP_LEVELS_H
#define TESTS_KERNEL_WRAP_LEVELS_H

#include "tests/kernel/wrap/machine.h"

#define LEVELS_CHAINS_MAX 8u

/* What the model needs to know of a wrapped kernel. */
struct levels_kernel {
    const struct chain *chain; /* NULL: it is not packed */
    uint32_t level_seconds;
    bool is_leaving;
    bool has_new_committee;
};

struct levels_forcing {
    size_t chains;  /* that the rollup had followed by then */
    uint64_t index; /* of the last applied pre-block */
    uint32_t batch;
    uint32_t transaction;
    uint64_t until;
};

struct levels {
    const uint8_t *address;
    void (*give)(const struct level *level); /* may call levels_install */

    struct levels_kernel kernel; /* `chain` is the one that the rollup follows, if any */
    const struct chain *followed[LEVELS_CHAINS_MAX];
    size_t chains;
    uint64_t preblocks; /* of that chain, that were given */

    struct level *items;
    size_t items_count;
    size_t items_given;
    struct levels_forcing *forcings;
    size_t forcings_count;

    struct level open; /* of a pre-block */
    size_t open_bytes;

    uint64_t l1_time; /* 0 until the wrapper has read an Info */
    uint64_t time;
    int32_t number;
    uint64_t anchor_time;
    int32_t anchor_number;
};

/* At the adoption, and after each level in which the guest has installed a wrapped kernel. */
void levels_install(struct levels *model, const struct levels_kernel *kernel);

/* An L1 level, from its message number `first` on. Start of level is 0, and Info is 1. */
void levels_read(struct levels *model, const struct level *l1, size_t first);

void levels_add_forcing(struct levels *model, const struct levels_forcing *forcing);

/* Gives every level that does not have to wait, assuming that the whole chain is posted. */
void levels_catch_up(struct levels *model);

void levels_close(struct levels *model);

#endif
