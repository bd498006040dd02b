/* A new rollup of `dsn dev` gets the whole history again. Its L1 makes those levels without waiting for the block time:
 *
 *   1. The first levels come at once, until the kernel's first run is final.
 *   2. L1 takes no messages until the sequencer has copied that state. A later copy would lack the first outcomes.
 *   3. The sequencer replays the history. L1 shares its loop, so it keeps its usual pace meanwhile.
 *   4. A level comes as soon as the sequencer has posted for it, until the history is final.
 *
 * The history is the pre-blocks from before this run. It is no backlog, so new transactions are taken from step 3 on. */
#ifndef DEVNET_MOCKS_CATCH_UP_H
#define DEVNET_MOCKS_CATCH_UP_H

#include "devnet/l1/local_rollup.h"
#include "sequencer/sequencer.h"

struct catch_up;

/* Before the loop runs. Sets `is_history` in the options. Never NULL. */
struct catch_up *catch_up_open(struct event_base *base,
                               struct local_rollup *rollup,
                               struct sequencer_options *options);
void catch_up_start(struct catch_up *catch_up, struct sequencer *sequencer);
void catch_up_close(struct catch_up *catch_up); /* NULL is fine */

#endif
