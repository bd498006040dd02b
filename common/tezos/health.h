/* The answer of an Octez rollup node to GET /health. */
#ifndef COMMON_TEZOS_HEALTH_H
#define COMMON_TEZOS_HEALTH_H

#include <jansson.h>

#include "common/format/format.h"

/* A node that is further behind L1 shows outdated state. */
#define ROLLUP_HEALTH_LATE_MAX 3

struct rollup_health {
    int32_t blocks_late; /* L1 blocks that the node has seen and not processed */
    bool is_degraded;    /* after an error, it only plays refutation games */
    uint32_t disputes;   /* refutation games that it plays */
};

/* Missing and malformed fields read as zero. `json` may be NULL. */
struct rollup_health rollup_health_read(const json_t *json);

#endif
