#include "rollup-kernel/host/wrap/flags.h"

_Static_assert(WRAPPED_STEPS == UINT64_C(30000000000), "the default of --steps");

const char *const wrap_levels[] = {"clock", "count", NULL};

struct wrap_request wrap_flags_request(const struct wrap_flags *flags)
{
    return (struct wrap_request){
        .steps = flags->steps,
        .level_seconds = flags->level == WRAP_LEVEL_CLOCK ? WRAPPED_LEVEL_SECONDS : 0,
    };
}

const char *wrap_flags_changed(const struct wrap_flags *flags)
{
    if (flags->level != WRAP_LEVEL_CLOCK) return "--level";
    return flags->steps != WRAPPED_STEPS ? "--steps" : NULL;
}
