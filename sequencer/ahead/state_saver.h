/* Loads and saves the optimistic state (state_store.h) on a thread, so that the event loop never waits for the disk.
 *
 * One job runs at a time. The thread only reads the snapshots that it saves; the loop's thread makes and closes them. A failed save
 * is logged and stops nothing, because the rollup node can supply the state again. */
#ifndef SEQUENCER_AHEAD_STATE_SAVER_H
#define SEQUENCER_AHEAD_STATE_SAVER_H

#include "sequencer/ahead/state_store.h"

struct event_base;
struct state_saver;

struct state_saver_options {
    struct event_base *base;
    const char *directory;
    bool is_copy; /* the state is an unfinished copy, whose load is not repeated */
    void (*on_loaded)(void *context); /* once, also when there was nothing to load */
    /* Asked every second, and at the close, for snapshots to save. False: there are none. */
    bool (*snapshot)(void *context, struct saved_state *ret_state);
    void (*before_save)(void *context); /* on the thread; or NULL */
    void *context;
};

/* Starts to load. Never NULL. */
struct state_saver *state_saver_open(const struct state_saver_options *options);

/* Saves once more and waits for it. NULL is fine, here and below. */
void state_saver_close(struct state_saver *saver);

/* What is on disk, or NULL; valid until the loop goes on. */
const struct saved_state *state_saver_state(const struct state_saver *saver);

/* Why the load has failed, if the cause may pass; or NULL. The load is then repeated, because a copy would skip outcomes. */
const char *state_saver_obstacle(const struct state_saver *saver);

/* Removes the state from the disk. */
void state_saver_discard(struct state_saver *saver);

#endif
