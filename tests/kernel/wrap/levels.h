/* The model: which levels a guest must get. It follows docs/spec/wrapper.md, and shares no code and no constant
 * with the wrapper. Of what the wrapper does, it is told the places at which L1 forced items, and the effects of its limits, which
 * the bare guest lacks. */
#ifndef TESTS_KERNEL_WRAP_LEVELS_H
#define TESTS_KERNEL_WRAP_LEVELS_H

#include "tests/kernel/wrap/machine.h"

#define LEVELS_CHAINS_MAX   8u
#define LEVELS_MESSAGES_MAX 256u

/* What the model needs to know of a wrapped kernel. */
struct levels_kernel {
    const struct chain *chain; /* NULL: it is not packed */
    uint32_t level_seconds;
    bool isolates;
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

/* How the wrapper has ended a level that it has not undone. */
struct levels_ending {
    size_t
        messages; /* before End of level; if the guest has not read that, 1 for one transaction or SIZE_MAX */
    bool is_empty;  /* it took the place of one that was undone */
    bool ends_list; /* the rest of the list that it is in gets no level */
    bool drops;     /* the next transaction, after that */
};

/* Messages that can share a level. */
struct levels_entry {
    struct level level;
    bool continues_list[LEVELS_MESSAGES_MAX + 1]; /* unless the entry is one longer list */
    size_t taken;
};

struct levels {
    const uint8_t *address;
    /* Returns how many messages the guest has read, from Start of level on. It may call levels_install. */
    size_t (*give)(const struct level *level);
    bool takes_plain; /* in the next L1 level, because the rollup waits to leave */

    struct levels_kernel kernel; /* `chain` is the one that the rollup follows, if any */
    const struct chain *followed[LEVELS_CHAINS_MAX];
    size_t chains;
    uint64_t preblocks; /* of that chain, that were given */

    struct levels_entry *items;
    size_t items_count;
    size_t items_given;
    size_t items_read;
    struct levels_forcing *forcings;
    size_t forcings_count;

    struct levels_entry open; /* of a pre-block */
    size_t open_bytes;

    struct levels_ending *endings;
    size_t endings_count;
    size_t given;
    size_t cuts; /* levels that the wrapper has ended before their last message */
    uint32_t misses;
    bool is_retry;

    uint64_t l1_time; /* 0 until the wrapper has read an Info */
    uint64_t time;
    int32_t number;
    uint64_t anchor_time;
    int32_t anchor_number;
    uint32_t next_id;
    uint64_t block_seconds;
    uint64_t sample_time;
    int32_t sample_number;
};

/* At the adoption, and after each level in which the guest has installed a wrapped kernel. */
void levels_install(struct levels *model, const struct levels_kernel *kernel);

/* An L1 level, from its message number `first` on. Start of level is 0, and Info is 1. */
void levels_read(struct levels *model, const struct level *l1, size_t first);

void levels_add_forcing(struct levels *model, const struct levels_forcing *forcing);

/* Of level `number`, from 1. It replaces that and any later one, which were undone. */
void levels_set_ending(struct levels *model, size_t number, struct levels_ending ending);

/* Gives every level that does not have to wait, assuming that the whole chain is posted. */
void levels_catch_up(struct levels *model);

void levels_close(struct levels *model);

#endif
