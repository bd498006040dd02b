/* What every program needs to know about a DSN rollup through its rollup node.
 *
 *   values.h     the kernel's storage keys, and their decoders
 *   read.h       checks whose rollup it is, and reads chosen keys at one block; no I/O
 *   poll.h       runs such a read on an event loop
 *   pressure.h   the backpressure policy, which members and sequencers derive from those values
 *   outcome_id.h the names by which users ask for outcomes */
#ifndef COMMON_ROLLUP_ROLLUP_H
#define COMMON_ROLLUP_ROLLUP_H

#include "common/rollup/outcome_id.h"
#include "common/rollup/poll.h"
#include "common/rollup/pressure.h"
#include "common/rollup/read.h"
#include "common/rollup/values.h"

#endif
