/* Copies durable storage from a rollup node. A table takes two requests whatever its size, `subkeys` and `values`, and their
 * replies are parsed as they arrive. The requests do not go through client.h, so they never delay heads or posts there.
 *
 * A checkpoint is a tree with the values that are complete, and with the remaining work below ROLLUP_CHECKPOINT_PATH:
 *
 *   /version, /paths, /bytes   u64 BE: ROLLUP_CHECKPOINT_VERSION, and the counts so far
 *   /tasks/ID                  stage u8 | used bytes of the names u32 LE | path        ID has 16 hex digits
 *   /tasks/ID/names            of the path's children, each with a zero byte
 *
 * The stage is what the path needs next: 0 `value`, 1 `subkeys`, 2 `values`, 3 a task for each unused name. */
#ifndef SEQUENCER_ROLLUP_COPY_H
#define SEQUENCER_ROLLUP_COPY_H

#include "sequencer/rollup/state.h"

/* No copy has anything below /readonly. */
#define ROLLUP_CHECKPOINT_PATH    "/readonly/copy"
#define ROLLUP_CHECKPOINT_VERSION 1u

struct rollup_copy;

/* The callback owns the tree. It is NULL after a failure. The callback must not cancel this copy. */
typedef void rollup_copy_done(void *context, struct durable *durable, const char *failure);

struct rollup_copy_options {
    struct event_base *base;
    struct url node;
    const struct tls_roots *tls;
    const char *block; /* a hash, or "finalized" for values that do not change; copied */
    const struct config_list
        *kernel_state; /* the subtrees to copy; empty: those of our own kernel */
    bool is_wrapped;   /* copy the whole tree instead, since the guest may use any path */
    const struct durable
        *only; /* not NULL: copy only the values at this tree's paths; at least one */
    const struct durable *checkpoint; /* to continue, of the same rollup and block; or NULL */
    bool skips_open_values; /* where that waits for `values`, each key gets a request instead */
    rollup_copy_done *done;
    void *context;
};

/* Never NULL. `done` is called once, from the loop, unless the copy is cancelled. */
struct rollup_copy *rollup_copy_start(const struct rollup_copy_options *options);
void rollup_copy_cancel(struct rollup_copy *copy); /* NULL is fine */

struct rollup_copy_progress {
    uint64_t keys;       /* that need no further request */
    uint64_t keys_found; /* grows, because no route counts a subtree */
    uint64_t bytes;      /* of paths and values */
};

/* These three also work during `done`. The caller owns the checkpoint. The status is that of the failed request; 0: none. */
struct rollup_copy_progress rollup_copy_progress(const struct rollup_copy *copy);
struct durable *rollup_copy_checkpoint(const struct rollup_copy *copy);
int rollup_copy_http_status(const struct rollup_copy *copy);

/* Must hold for the option `checkpoint`. */
bool rollup_copy_can_continue(const struct durable *checkpoint);

/* By moving a subtree, a guest can make paths that are too long for itself and for the rollup node. A copy has a placeholder
 * for each. True if the step from `before` to `after` has moved one to a path that can be read. A wrapper does that
 * when it shows the writes that it has hidden. */
bool rollup_copy_is_lacking(const struct durable *before, const struct durable *after);

#endif
