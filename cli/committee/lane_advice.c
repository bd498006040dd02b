#include "cli/committee/lane_advice.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/format/lanes.h"

/* A further lane pays while a member's headers stay two and a half batch intervals apart. */
#define PAYING_HALF_INTERVALS 5u

/* In a larger committee, a member that was away catches up too slowly (docs/spec/lanes.md#costs). */
#define ADVISED_MEMBERS_MAX 25u

static int compare(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;

    return (left > right) - (left < right);
}

/* 0 unless most members report the field. The median keeps a few slow or lying members from deciding. */
static uint64_t median(const struct answer *answers, uint32_t members, const char *name)
{
    uint64_t values[AUTHORITIES_MAX];
    uint32_t count = 0;

    for (uint32_t i = 0; i < members; i++) {
        const json_int_t value = json_integer_value(json_object_get(answers[i].json, name));

        if (value > 0 && value <= UINT32_MAX) values[count++] = (uint64_t)value;
    }
    if (2 * count <= members) return 0;
    qsort(values, count, sizeof *values, compare);
    return values[count / 2];
}

struct error_line lane_advice(const struct answer *answers, const struct committee_file *file)
{
    const uint64_t trip_ms = median(answers, file->committee.count, "round_trip_ms");
    const uint64_t interval_ms = median(answers, file->committee.count, "batch_interval_ms");
    const uint64_t lanes = committee_file_lanes(file);
    struct error_line line = {0};

    if (trip_ms == 0 || interval_ms == 0) return line;
    const uint64_t best =
        u64_max(1, u64_min(2 * trip_ms / (PAYING_HALF_INTERVALS * interval_ms), LANES_MAX));

    if (best > lanes && file->committee.count <= ADVISED_MEMBERS_MAX)
        (void)error_line_set(&line, OK,
                             "A round trip takes %" PRIu64
                             " ms. With dsn committee next --lanes %" PRIu64
                             ", transactions would commit about %" PRIu64
                             " ms sooner, for more CPU time and L1 fees.",
                             trip_ms, best, trip_ms / (2 * lanes) - trip_ms / (2 * best));
    else if (best < lanes && trip_ms < (lanes - 1) * interval_ms)
        (void)error_line_set(&line, OK,
                             "A round trip takes %" PRIu64 " ms, which is too short for %" PRIu64
                             " lanes. Use dsn committee next --lanes %" PRIu64 ".",
                             trip_ms, lanes, best);
    return line;
}
