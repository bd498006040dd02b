/* Computes the outcomes that the store lacks, from the first state of the chain. README.md#rebuilding-outcomes has the rules. */
#ifndef SEQUENCER_AHEAD_REBUILD_H
#define SEQUENCER_AHEAD_REBUILD_H

#include "sequencer/ahead/shared.h"

struct rebuild;

/* Never NULL. It does nothing unless the options ask for it. */
struct rebuild *rebuild_open(const struct ahead_shared *shared);

/* Before the engine and the outcomes are closed. */
void rebuild_close(struct rebuild *rebuild);

/* The served machine has stopped, so other outcomes may be lacking now. All work is lost, and an earlier failure is forgotten. */
void rebuild_reset(struct rebuild *rebuild);

/* True while outcomes are lacking, and the rebuild has neither begun nor failed. */
bool rebuild_needs_block(const struct rebuild *rebuild);

/* A finalized block has the served machine's results. The rebuild starts if outcomes are lacking, and it can end there. */
void rebuild_aim(struct rebuild *rebuild,
                 const struct marks_point *point,
                 const struct durable *block);

/* Repeats what was interrupted. */
void rebuild_take_head(struct rebuild *rebuild);

#endif
