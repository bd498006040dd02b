/* Finds an old block of the rollup by bisection, and copies values from it. Only a rollup node in history mode `archive` keeps all.
 * It needs no other routes than a copy of the state does. */
#ifndef SEQUENCER_AHEAD_PAST_H
#define SEQUENCER_AHEAD_PAST_H

#include "sequencer/ahead/shared.h"

struct past_query {
    /* The first block that follows our chain, unless `is_any_chain`, and whose number at this path is at least `least`. The
     * finalized block must be such a one. */
    const char *path;
    uint64_t least;
    bool is_any_chain;

    bool takes_block_before;
    struct durable *only; /* the paths to copy, which the search takes; NULL: the whole state */
};

/* The callback owns the tree, which is NULL after a failure. `is_refused`: the node has answered, so it may lack the block. */
typedef void past_done(void *context, struct durable *values, const char *failure, bool is_refused);

/* The owner sets the first three fields, and leaves the rest zero. */
struct past {
    const struct ahead_shared *shared;
    past_done *done;
    void *context;

    struct past_query query;
    struct rollup_copy *copy; /* NULL: there is no search */
    int32_t before;           /* a level that is too early, or gone */
    int32_t found;
    int32_t asked;
};

/* One at a time. If the node has lost the first such block, the search finds the oldest one that is left. */
void past_find(struct past *past, struct past_query query);

/* Copies values of the finalized block instead. */
void past_read_final(struct past *past, struct durable *only);

void past_cancel(struct past *past);

#endif
