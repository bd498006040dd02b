/* How far the sequencer has followed the file --kernel. A reload ends one of its runs, and the next has a new simulated L1. */
#ifndef CLI_DEV_RELOAD_H
#define CLI_DEV_RELOAD_H

#include "cli/dev/running.h"

/* Differs for each run. */
struct dev_stamp reload_run(const struct running *running);

enum reload_state {
    RELOAD_NONE, /* the file's kernel runs, or the file is not watched */
    RELOAD_PENDING, /* the file has changed, and the sequencer has neither refused it nor begun to serve with it */
    RELOAD_REFUSED, /* the file is invalid or missing, so the kernel before it runs */
};
enum reload_state reload_state(const struct running *running);

/* True if that run has ended, or may be about to. */
bool reload_disturbs(const struct running *running, struct dev_stamp run);

#endif
