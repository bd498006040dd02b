#include "common/membership/loop_load.h"

#include "common/format/lanes.h"

/* Of one core. The rest is for peaks of load, and for catching up after an absence. */
#define LOAD_PERMILLE_MAX 600u

/* Fitted to `loop_cores` of sim_deployment. A lane's part grows faster than the committee, because certificates grow too. */
static uint32_t load_permille(uint32_t members, uint32_t lanes)
{
    return 25 + members * 17 / 8 + lanes * (96 + members) * members / 48;
}

uint32_t loop_load_lanes_max(uint32_t members)
{
    uint32_t lanes = LANES_MAX;

    while (lanes > 0 && load_permille(members, lanes) > LOAD_PERMILLE_MAX)
        lanes--;
    return lanes;
}

bool loop_load_warning(struct error_line *ret, uint32_t members, uint32_t lanes)
{
    const uint32_t lanes_max = loop_load_lanes_max(members);
    uint32_t members_max = members;

    CHECK(lanes >= 1 && lanes <= LANES_MAX);
    if (lanes <= lanes_max) return false;
    while (loop_load_lanes_max(members_max) < lanes)
        members_max--;
    if (lanes_max == 0)
        (void)error_line_set(ret, OK,
                             "%u members can overload a member's event loop; use at most %u "
                             "members with %u lane%s",
                             members, members_max, lanes, lanes > 1 ? "s" : "");
    else
        (void)error_line_set(ret, OK,
                             "%u members with %u lanes can overload a member's event loop; use at "
                             "most %u members, or dsn committee next --lanes %u",
                             members, lanes, members_max, lanes_max);
    return true;
}
