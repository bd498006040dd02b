/* Copies durable storage from a rollup node. A table takes two requests whatever its size, `subkeys` and `values`, and their
 * replies are parsed as they arrive. The requests do not go through client.h, so they never delay heads or posts there. */
#ifndef SEQUENCER_ROLLUP_COPY_H
#define SEQUENCER_ROLLUP_COPY_H

#include "sequencer/rollup/state.h"

struct rollup_copy;

/* The callback owns the tree. It is NULL after a failure. The callback must not cancel this copy. */
typedef void rollup_copy_done(void *context, struct durable *durable, const char *failure);

struct rollup_copy_options {
    struct event_base *base;
    struct address node;
    const struct tls_roots *tls;
    const char *block; /* a hash, or "finalized" for values that do not change; copied */
    const struct config_list
        *kernel_state; /* the subtrees to copy; empty: those of our own kernel */
    bool is_wrapped;   /* copy the whole tree instead, since the guest may use any path */
    const struct durable
        *only; /* not NULL: copy only the values at this tree's paths; at least one */
    rollup_copy_done *done;
    void *context;
};

/* Never NULL. `done` is called once, from the loop, unless the copy is cancelled. */
struct rollup_copy *rollup_copy_start(const struct rollup_copy_options *options);
void rollup_copy_cancel(struct rollup_copy *copy); /* NULL is fine */

/* By moving a subtree, a guest can make paths that are too long for itself and for the rollup node. A copy has a placeholder
 * for each. True if the step from `before` to `after` has moved one to a path that can be read. */
bool rollup_copy_is_lacking(const struct durable *before, const struct durable *after);

#endif
