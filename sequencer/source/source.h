/* Where pre-blocks come from, and where transactions go.
 *
 *   consensus.h          the interface
 *   consensus_client.h   its implementation over the members' gRPC ports
 *   mock_consensus.h     its implementation by a committee in this process */
#ifndef SEQUENCER_SOURCE_SOURCE_H
#define SEQUENCER_SOURCE_SOURCE_H

#include "sequencer/source/consensus.h"
#include "sequencer/source/consensus_client.h"
#include "sequencer/source/mock_consensus.h"

#endif
