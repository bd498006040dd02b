#include "consensus/node/tempo.h"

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

bool tempo_note(struct tempo *tempo, uint64_t now_us, uint64_t waited_us)
{
    const struct tempo before = *tempo;

    if (waited_us < before.waited_us || now_us <= before.at_us) return false;
    tempo->at_us = now_us;
    tempo->waited_us = waited_us;
    tempo->transactions = 0;
    if (before.at_us == 0) return false;
    const uint64_t span_us = now_us - before.at_us;
    const bool is_loaded = before.transactions * 1000000 / span_us >= TEMPO_LOAD_MIN;
    const uint64_t waited_percent = 100 * (waited_us - before.waited_us) / span_us;
    const uint64_t percent = is_loaded ? waited_percent : 0;
    for (uint64_t left = percent;
         left >= TEMPO_SHORT_PERCENT && tempo->doublings < TEMPO_DOUBLINGS_MAX; left /= 2)
        tempo->doublings++;
    if (percent < TEMPO_AMPLE_PERCENT && tempo->doublings > 0) tempo->doublings--;
    tempo->is_starved = percent >= TEMPO_STARVED_PERCENT;
    tempo->is_ample = before.doublings == 0 && waited_percent < TEMPO_AMPLE_PERCENT;
    return tempo->doublings != before.doublings;
}
