#include "consensus/node/pacing/tempo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The second number of the line, in nanoseconds. Source: Linux, Documentation/scheduler/sched-stats. */
uint64_t tempo_waited_us(void)
{
    FILE *file = fopen("/proc/thread-self/schedstat", "re");
    char line[128];

    if (file == NULL) return 0;
    const char *second = fgets(line, sizeof line, file) == NULL ? NULL : strchr(line, ' ');
    (void)fclose(file);
    return second == NULL ? 0 : strtoull(second, NULL, 10) / 1000;
}

static uint32_t next_doublings(const struct tempo *before, uint64_t percent, bool is_light)
{
    uint32_t doublings = before->doublings;

    if (doublings == TEMPO_DOUBLINGS_MAX)
        return is_light && percent >= TEMPO_SHORT_PERCENT ? doublings : doublings - 1;
    if (doublings == TEMPO_DOUBLINGS_SHORT && is_light && before->is_starved &&
        percent >= TEMPO_STARVED_PERCENT)
        return doublings + 1;
    if (percent < TEMPO_AMPLE_PERCENT && doublings > 0) return doublings - 1;
    for (; percent >= TEMPO_SHORT_PERCENT && doublings < TEMPO_DOUBLINGS_SHORT; percent /= 2)
        doublings++;
    return doublings;
}

bool tempo_note(struct tempo *tempo, uint64_t now_us, uint64_t waited_us)
{
    const struct tempo before = *tempo;

    tempo->share_bytes = 0;
    if (waited_us < before.waited_us || now_us <= before.at_us) return false;
    tempo->at_us = now_us;
    tempo->waited_us = waited_us;
    tempo->transactions = 0;
    if (before.at_us == 0) return false;
    const uint64_t span_us = now_us - before.at_us;
    const bool is_loaded = before.transactions * 1000000 / span_us >= TEMPO_LOAD_MIN;
    const bool is_light = before.share_bytes * 1000000 / span_us < TEMPO_LIGHT_BYTES;
    const uint64_t waited_percent = 100 * (waited_us - before.waited_us) / span_us;
    const uint64_t percent = is_loaded ? waited_percent : 0;
    tempo->doublings = next_doublings(&before, percent, is_light);
    tempo->is_starved = percent >= TEMPO_STARVED_PERCENT;
    tempo->is_ample = before.doublings == 0 && waited_percent < TEMPO_AMPLE_PERCENT;
    return tempo->doublings != before.doublings;
}
