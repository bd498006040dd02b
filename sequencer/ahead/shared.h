/* What `struct ahead` lends to its parts. They use these objects, but only ahead.c and start.c open, replace or close one. */
#ifndef SEQUENCER_AHEAD_SHARED_H
#define SEQUENCER_AHEAD_SHARED_H

#include <event2/event.h>

#include "common/log.h"
#include "sequencer/ahead/ahead.h"
#include "sequencer/ahead/optimistic.h"
#include "sequencer/ahead/reports.h"
#include "sequencer/ahead/state_store.h"
#include "sequencer/ahead/verified.h"

struct ahead_shared {
    struct ahead_options options;
    const struct rollup_view *rollup;
    struct engine *engine;
    struct runner *runner;         /* one thread, for the machines */
    struct optimistic *optimistic; /* the machine whose state is served; or NULL */
    struct outcomes *outcomes;
    struct call_tracker *tracker;
    struct verified *verified;
    void (*on_news)(void *context);
    void *context; /* also of the parts' own callbacks */
};

/* The state, the outcomes or finality may have changed. */
static inline void shared_announce(const struct ahead_shared *shared)
{
    shared->on_news(shared->context);
}

struct state_identity shared_identity(const struct ahead_shared *shared);

/* For the whole state. */
struct rollup_copy_options shared_copy_options(const struct ahead_shared *shared,
                                               rollup_copy_done *done,
                                               void *context,
                                               const char *block);

/* Copies the paths of `only`. */
struct rollup_copy *shared_start_copy(const struct ahead_shared *shared,
                                      rollup_copy_done *done,
                                      void *context,
                                      const char *block,
                                      const struct durable *only);

#endif
