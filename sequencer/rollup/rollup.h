/* Reads DSN's kernel state from a rollup node, and sends it messages and slots.
 *
 *   client.h    the queue of requests, and new heads
 *   values.h    chosen values of the kernel's storage
 *   state.h     the kernel's progress at one head
 *   view.h      what a sequencer currently knows of its rollup
 *   log.h       new entries of the bridge's lists
 *   copy.h      a copy of durable storage
 *   monitor.h   health, commitments and announced changes
 *   constants.h   Tezos' constants
 *   protocol.h    the protocols that are coming */
#ifndef SEQUENCER_ROLLUP_ROLLUP_H
#define SEQUENCER_ROLLUP_ROLLUP_H

#include "sequencer/rollup/client.h"
#include "sequencer/rollup/constants.h"
#include "sequencer/rollup/copy.h"
#include "sequencer/rollup/log.h"
#include "sequencer/rollup/monitor.h"
#include "sequencer/rollup/protocol.h"
#include "sequencer/rollup/state.h"
#include "sequencer/rollup/values.h"
#include "sequencer/rollup/view.h"

#endif
