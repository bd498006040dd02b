/* Who the members of a network are, and how a program learns of later committees.
 *
 *   committee_file.h   one committee with its addresses
 *   network.h          the committees of all known epochs, and the handovers between them
 *   network_id.h       the id of a network whose first epoch has rules of its own
 *   handovers.h        which of those a reader of one namespace takes from a server
 *   namespace_start.h  the committee with which a namespace began
 *   motion.h           a signed reconfiguration proposal
 *   knock.h            a pre-TLS request to a member's mesh port
 *   knock_call.h       the same, without blocking
 *   scout.h            asks the members for later handovers */
#ifndef COMMON_MEMBERSHIP_MEMBERSHIP_H
#define COMMON_MEMBERSHIP_MEMBERSHIP_H

#include "common/membership/committee_file.h"
#include "common/membership/handovers.h"
#include "common/membership/knock.h"
#include "common/membership/knock_call.h"
#include "common/membership/motion.h"
#include "common/membership/namespace_start.h"
#include "common/membership/network.h"
#include "common/membership/network_id.h"
#include "common/membership/scout.h"

#endif
