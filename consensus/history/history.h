/* The pre-blocks that a member holds outside the epochs that it runs, and how it gets those that it lacks.
 *
 *     supply (a peer) --run--> fetch --run--> past --thread--> catalog --> run files, closed stores
 *
 * docs/protocol/history.md has the rules and the argument for safety. */
#ifndef CONSENSUS_HISTORY_HISTORY_H
#define CONSENSUS_HISTORY_HISTORY_H

#include "consensus/history/fetch.h"
#include "consensus/history/past.h"
#include "consensus/history/ranges.h"
#include "consensus/history/supply.h"

#endif
