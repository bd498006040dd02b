/* The steps that come before the network starts. */
#include "tests/system/programs/limits.h"
#include "tests/system/world/operator.h"
#include "tests/system/world/stand_in.h"
#include "tests/system/world/steps.h"

void settings_set_defaults(void)
{
    world.settings = (struct settings){.members = 4,
                                       .round_us = 6 * SIM_MS,
                                       .link_us = 100,
                                       .segment_bytes = 2 * MIB,
                                       .disk_bytes = 32768 * MIB,
                                       .sync_us = 100};
}

void setting_committee(const struct step *step)
{
    world.settings.members = (uint32_t)u64_min(step_value(step, "members"), MEMBERS_MAX);
    world.settings.signers = (uint32_t)step_value(step, "signers");
    world.settings.is_bonded = step_value(step, "bonded") > 0;
}

static void lower_limit(uint32_t *limit, uint64_t value)
{
    if (value > 0) *limit = (uint32_t)u64_min(*limit, value);
}

void setting_limits(const struct step *step)
{
    lower_limit(&limits_gc_depth, step_value(step, "gc_depth"));
    lower_limit(&limits_ranges, step_value(step, "ranges"));
    lower_limit(&limits_fetch_us, step_value(step, "fetch_ms") * SIM_MS);
    lower_limit(&limits_short_refs_members, step_value(step, "short_refs_members"));
}

void setting_pace(const struct step *step)
{
    world.settings.round_us = step_value(step, "round_ms") * SIM_MS;
    world.settings.link_us = step_value(step, "link_us");
    world.settings.batch_bytes = step_value(step, "batch_bytes");
}

void setting_disks(const struct step *step)
{
    world.settings.segment_bytes = step_value(step, "segment_kib") * KIB;
    world.settings.disk_bytes = step_value(step, "mib") * MIB;
    world.settings.sync_us = step_value(step, "sync_us");
    world.settings.read_us = step_value(step, "read_us");
}

void setting_small_disks(const struct step *step)
{
    world.settings.small_disks = (uint32_t)step_value(step, "machines");
    world.settings.small_bytes = step_value(step, "mib") * MIB;
}

void setting_retain(const struct step *step)
{
    world.settings.retention =
        (struct retention){step_value(step, "count"), step_value(step, "kib") * KIB};
    world.settings.early_bytes = step_value(step, "early_kib") * KIB;
}

void setting_retain_one(const struct step *step)
{
    const uint64_t member = step_value(step, "member") % world.settings.members;

    world.settings.exceptions |= 1u << member;
    world.settings.exception[member] =
        (struct retention){step_value(step, "count"), step_value(step, "kib") * KIB};
}

void setting_first_rollup(const struct step *step)
{
    world.settings.backlog_levels = step_value(step, "backlog_levels");
    stand_in_start(0, step_value(step, "lag_ms") * SIM_MS, step_value(step, "unaware"));
}
