#include "sequencer/api/guest_levels.h"

void guest_levels_note(struct guest_levels *levels, const struct ahead *ahead)
{
    const struct ahead_figures figures = ahead_figures(ahead);
    const uint64_t restarts = figures.rewinds + figures.state_copies;
    const char *reason;

    if (restarts != levels->restarts) guest_levels_clear(levels);
    levels->restarts = restarts;
    if (!ahead_has_applied(ahead, 0)) return;
    const struct durable *state = ahead_state(ahead, &reason);
    const struct wrapped_progress progress = guest_progress(state);
    if (progress.options.level_seconds > 0 || guest_levels_find(levels, progress.level) != NULL)
        return;
    struct guest_level *level = &levels->kept[progress.level % GUEST_LEVELS_KEPT];
    durable_close(level->state);
    *level = (struct guest_level){durable_snapshot(state), progress.level, figures.optimistic};
}

void guest_levels_clear(struct guest_levels *levels)
{
    for (size_t i = 0; i < GUEST_LEVELS_KEPT; i++) {
        durable_close(levels->kept[i].state);
        levels->kept[i].state = NULL;
    }
}

const struct guest_level *guest_levels_find(const struct guest_levels *levels, uint64_t number)
{
    const struct guest_level *level = &levels->kept[number % GUEST_LEVELS_KEPT];

    return level->state != NULL && level->number == number ? level : NULL;
}
