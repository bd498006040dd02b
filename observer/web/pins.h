/* The submissions whose fate only one sequencer can tell. That one knows a resend, and any other would order it again.
 *
 * As in proto/submission/resends.h, the newest 65,536 are kept, each for 600 s after its last uncertain answer. */
#ifndef OBSERVER_WEB_PINS_H
#define OBSERVER_WEB_PINS_H

#include "observer/sequencers.h"

struct pins;

struct pins *pins_new(void); /* never NULL */
void pins_free(struct pins *pins);

/* By the hash of the request's body. */
void pins_add(struct pins *pins, const struct digest *hash, uint32_t sequencer);
void pins_remove(struct pins *pins, const struct digest *hash);
uint32_t pins_find(const struct pins *pins, const struct digest *hash); /* or SEQUENCER_NONE */

#endif
