/* Whether an archive keeps up with the network. Under load it always lacks the newest pre-block, so it is compared with
 * the tip of LAG_SECONDS_MAX ago, or with the first tip that was known. */
#ifndef OBSERVER_LAG_H
#define OBSERVER_LAG_H

#include <stdbool.h>
#include <stdint.h>

#define LAG_SECONDS_MAX 5u

/* Starts as zeros. */
struct lag {
    uint64_t tips[LAG_SECONDS_MAX]; /* a ring */
    uint64_t count;
};

/* Call in each second in which the network's certified tip is known. */
void lag_note_tip(struct lag *lag, uint64_t tip);

/* For an archive that ends at `last`. False before the first tip. */
bool lag_is_caught_up(const struct lag *lag, uint64_t last);

#endif
