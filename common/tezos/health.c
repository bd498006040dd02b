#include "common/tezos/health.h"

struct rollup_health rollup_health_read(const json_t *json)
{
    static const char player[] = "refutation_player"; /* followed by " (against tz1...)" */
    const json_t *workers = json_object_get(json, "active_workers");
    const json_int_t late =
        json_integer_value(json_object_get(json_object_get(json, "l1"), "blocks_late"));
    struct rollup_health health = {
        .blocks_late = late < 0 ? 0 : (int32_t)u64_min((uint64_t)late, INT32_MAX),
        .is_degraded = json_is_true(json_object_get(json, "degraded")),
    };

    for (size_t i = 0; i < json_array_size(workers); i++) {
        const char *name = json_string_value(json_array_get(json_array_get(workers, i), 0));
        health.disputes += name != NULL && strncmp(name, player, sizeof player - 1) == 0;
    }
    return health;
}
