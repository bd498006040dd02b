#include "observer/lag.h"

void lag_note_tip(struct lag *lag, uint64_t tip)
{
    lag->tips[lag->count++ % LAG_SECONDS_MAX] = tip;
}

bool lag_is_caught_up(const struct lag *lag, uint64_t last)
{
    const uint64_t oldest = lag->count < LAG_SECONDS_MAX ? 0 : lag->count % LAG_SECONDS_MAX;

    return lag->count > 0 && last >= lag->tips[oldest];
}
