/* What the streams of outcomes of a sequencer and of an observer have in common. None of it needs the store.
 *
 *   audience.h  which streams an outcome concerns, and their heartbeats
 *   relay.h     how a sequencer serves the streams of an observer's users */
#ifndef SEQUENCER_STREAMS_STREAMS_H
#define SEQUENCER_STREAMS_STREAMS_H

#include "sequencer/streams/audience.h"
#include "sequencer/streams/relay.h"

/* For a client that takes nothing. */
#define STREAM_STALL_MS 30000u

#endif
