/* States in which the rollup runs no ordered transaction, and which no restart ends. docs/operate/runbook.md#rolluphalted. */
#ifndef SEQUENCER_HALT_H
#define SEQUENCER_HALT_H

#include <jansson.h>

#include "sequencer/chain/chain.h"

enum halt_cause {
    HALT_NONE,
    HALT_UPGRADE,  /* it has failed, and there was no kernel to go back to */
    HALT_CLOCK,    /* a certified pre-block is dated too far ahead of L1 */
    HALT_HANDOVER, /* it names a kernel that the rollup may not activate yet */
};

struct halt {
    enum halt_cause cause;
    const char *reason; /* NULL for HALT_NONE; valid until the view changes */
    uint64_t until_ms;  /* HALT_CLOCK: from when L1 takes all known pre-blocks */
};

struct halt halt_find(const struct rollup_view *rollup, const struct chain *chain);

/* For /status and /v1/rollup. JSON's null for HALT_NONE. */
json_t *halt_json(const struct halt *halt);

#endif
