#include "devnet/l1/time_skip.h"

#include <limits.h>
#include <stdio.h>

#include "common/format/upgrade_records.h"
#include "common/wrapped/wrapped.h"

/* Enough for the members to order an item and for the sequencer to post it, also on a busy machine. */
#define DELAY_LEVELS_MAX 30u

bool time_skip_add(struct time_skip *skip, int32_t level, uint64_t seconds)
{
    if (seconds > u64_minus(TIME_SKIP_LEVEL_MAX, (uint64_t)level + (uint64_t)skip->seconds))
        return false;
    skip->seconds += (int32_t)seconds;
    return true;
}

static bool has_unapplied_items(const struct durable *state, const char *prefix)
{
    char path[PATH_MAX];
    struct bytes done;

    if (durable_has(state, durable_path(WRAPPED_PROGRESS_PATH)) != 0) prefix = WRAPPED_PREFIX;
    (void)snprintf(path, sizeof path, "%s/state/bridge", prefix);
    (void)durable_value(&done, state, durable_path(path));
    struct reader reader = reader_make(done.data, done.len);

    (void)snprintf(path, sizeof path, "%s/log", prefix);
    return reader_u64(&reader) < durable_number(state, durable_path(path));
}

int32_t time_skip_take(struct time_skip *skip, const struct durable *state, const char *prefix)
{
    const int32_t seconds = skip->seconds;

    if (seconds == 0 || (has_unapplied_items(state, prefix) && ++skip->delay < DELAY_LEVELS_MAX))
        return 0;
    *skip = (struct time_skip){0};
    return seconds;
}

void time_skip_timelock(struct durable *state)
{
    static const uint8_t ripe[sizeof(uint64_t)];
    struct bytes value;

    if (durable_value(&value, state, durable_path("/upgrade")) &&
        value.len == sizeof(struct announcement))
        (void)durable_write(state, durable_path("/upgrade"), offsetof(struct announcement, from),
                            (struct bytes){ripe, sizeof ripe});
}
