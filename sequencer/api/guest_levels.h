/* The recent states of a guest that counts its own levels. Its clients name blocks by numbers that L1 does not know. */
#ifndef SEQUENCER_API_GUEST_LEVELS_H
#define SEQUENCER_API_GUEST_LEVELS_H

#include "sequencer/sequencer.h"

/* Each keeps the values that have changed since. */
#define GUEST_LEVELS_KEPT 64u

struct guest_level {
    struct durable *state; /* NULL: none */
    uint32_t number;
    uint64_t index; /* its last pre-block */
};

/* Begins as zeros. */
struct guest_levels {
    struct guest_level kept[GUEST_LEVELS_KEPT];
    uint64_t restarts; /* rewinds and copies, after which a level can have another state */
};

/* Call at each progress. Of several levels that the machine ran in one job, only the last is kept. */
void guest_levels_note(struct guest_levels *levels, const struct ahead *ahead);
void guest_levels_clear(struct guest_levels *levels);

/* NULL: it is not kept. */
const struct guest_level *guest_levels_find(const struct guest_levels *levels, uint64_t number);

#endif
