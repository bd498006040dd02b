/* A member's stored pre-blocks and certificates: how it serves them, and how it gets those that it lacks.
 *
 *     exports   reads pre-blocks for subscribers
 *     serve     answers peers from an epoch's store
 *
 * The other files keep and fetch the pre-blocks outside the running epochs:
 *
 *     supply (a peer) --run--> fetch --run--> past --thread--> catalog --> run files, closed stores
 *
 * docs/spec/recovery.md#fetching-history has the rules and the argument for safety. */
#ifndef CONSENSUS_HISTORY_HISTORY_H
#define CONSENSUS_HISTORY_HISTORY_H

#include "consensus/history/exports.h"
#include "consensus/history/fetch.h"
#include "consensus/history/past.h"
#include "consensus/history/ranges.h"
#include "consensus/history/run_file.h"
#include "consensus/history/serve.h"
#include "consensus/history/supply.h"

#endif
