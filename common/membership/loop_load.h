/* Whether one event loop can carry a committee: it handles every member's header and certificate, in every lane.
 * The estimate is for members on several continents. docs/spec/lanes.md has its source. */
#ifndef COMMON_MEMBERSHIP_LOOP_LOAD_H
#define COMMON_MEMBERSHIP_LOOP_LOAD_H

#include "common/config/config.h"

/* The most lanes that so many members carry, up to LANES_MAX. 0: not even one. */
uint32_t loop_load_lanes_max(uint32_t members);

/* True, with a line to show, when `lanes` exceeds that. */
bool loop_load_warning(struct error_line *ret, uint32_t members, uint32_t lanes);

#endif
