/* Decides what to post and when, and encodes it. No clock and no I/O.
 *
 *   da_batch.h     a pre-block as pages; segments and page messages
 *   da_bundle.h    bundles of headers and payload
 *   da_poster.h    the window of pre-blocks, and the inbox messages of each level
 *   dal_poster.h   the DAL slots of each level */
#ifndef SEQUENCER_PLAN_PLAN_H
#define SEQUENCER_PLAN_PLAN_H

#include "sequencer/plan/da_batch.h"
#include "sequencer/plan/da_bundle.h"
#include "sequencer/plan/da_poster.h"
#include "sequencer/plan/dal_poster.h"

#endif
