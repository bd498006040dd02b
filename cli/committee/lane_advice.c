#include "cli/committee/lane_advice.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/membership/loop_load.h"

/* A further lane pays while a member's headers stay two and a half batch intervals apart. */
#define PAYING_HALF_INTERVALS 5u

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
    const uint64_t best = u64_max(1, u64_min(2 * trip_ms / (PAYING_HALF_INTERVALS * interval_ms),
                                             loop_load_lanes_max(file->committee.count)));

    if (best > lanes)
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
    else if (lanes > 1 && !file->has_scaled_windows)
        (void)error_line_set(&line, OK,
                             "One member that withholds headers can cancel the gain of lanes. Use "
                             "dsn committee next --lanes %" PRIu64 ", which scales their windows.",
                             lanes);
    return line;
}

static bool has_one_host(const struct committee_file *file)
{
    for (uint32_t i = 1; i < file->committee.count; i++)
        if (strcmp(file->entries[i].primary.host, file->entries[0].primary.host) != 0) return false;
    return true;
}

struct error_line lane_advice_unmeasured(const struct committee_file *file)
{
    const uint32_t lanes = loop_load_lanes_max(file->committee.count);
    struct error_line line = {0};

    if (lanes > 1 && file->lanes == 0 && !has_one_host(file))
        (void)error_line_set(&line, OK,
                             "members on several continents commit sooner with lanes, which this "
                             "command and dsn committee next set with --lanes %u; a busy "
                             "rollup then posts up to %u times as many pre-block headers, and pays "
                             "L1 fees for them in the modes inbox and dal",
                             lanes, lanes);
    return line;
}

void lane_advice_warn(uint32_t members, uint32_t lanes)
{
    struct error_line line;

    if (loop_load_warning(&line, members, lanes)) printf("warning: %s\n", line.text);
}
