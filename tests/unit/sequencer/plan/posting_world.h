/* The posters, dsn-rollup's batcher and DAL, and the kernel of this build, in a loop of levels of 6
 * seconds. There is no clock, so capacity and cost are exact. */
#ifndef TESTS_UNIT_SEQUENCER_PLAN_POSTING_WORLD_H
#define TESTS_UNIT_SEQUENCER_PLAN_POSTING_WORLD_H

#include "sequencer/plan/da_poster.h"
#include "sequencer/plan/dal_poster.h"

/* Zero means the default. */
struct posting {
    enum config_mode mode;
    uint32_t segments;     /* levels of posting in format 1, as if an upgrade had gone unnoticed */
    uint32_t members;      /* 4 */
    uint32_t absent_stake; /* of one more member, which never signs */
    uint32_t keys;         /* 1 */
    uint32_t sequencers;   /* 1 */
    uint64_t window_bytes;

    uint32_t levels;       /* with load */
    uint32_t preblocks;    /* in each of them */
    uint32_t batches;      /* in a pre-block: 1 */
    uint32_t transactions; /* of 144 bytes in a batch: 1 */
    bool mixed;            /* random sizes up to these, and empty pre-blocks */
    uint32_t distance;     /* between certificates: 1 */

    const char *faults; /* of dsn-rollup */
    uint32_t restart_percent;
    uint64_t seed;
};

struct posting_result {
    uint32_t latency; /* the most levels from a pre-block's first chance to be posted to applied */
    uint64_t payload_bytes;
    uint64_t inbox_bytes;
    uint64_t certificates; /* in bundles in the inbox */
    uint64_t slots;
    uint64_t slot_bytes;
    uint64_t again;        /* messages and slots */
    uint64_t window_bytes; /* at most */
    double tez_a_day;
    struct bytes first_posted; /* message or slot; valid until the next run */
};

/* Fails the test unless the kernel applies every transaction once and keeps nothing else. */
struct posting_result posting_run(struct posting setup);

#endif
