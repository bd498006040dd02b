/* Where payload is on its way to the rollup, in bytes, and what the ways have cost. */
#include <inttypes.h>

#include "common/clock.h"
#include "sequencer/internal.h"

/* What L1 takes at the least, in tez: for a byte of inbox messages, and for the publication of a slot. */
#define INBOX_BYTE_TEZ 0.000001
#define SLOT_TEZ       0.000504

#define LOG_US         60000000u

const char *sequencer_way_name(uint32_t way)
{
    static const char *const names[SEQUENCER_WAYS] = {
        [CONFIG_MODE_INBOX] = "inbox", [CONFIG_MODE_REVEAL] = "reveal", [CONFIG_MODE_DAL] = "dal"};

    CHECK(way < SEQUENCER_WAYS);
    return names[way];
}

const char *sequencer_stage_name(enum sequencer_stage stage)
{
    static const char *const names[SEQUENCER_STAGES] = {"waiting", "others", "published",
                                                        "attested", "applied"};

    CHECK(stage < SEQUENCER_STAGES);
    return names[stage];
}

/* 0: it did not come by here. */
static uint64_t bytes_of(const struct sequencer *sequencer, uint64_t index)
{
    const struct own_digest *own = &sequencer->digests[index % DIGESTS_KEPT];

    return own->index == index ? own->bytes : 0;
}

/* The first pre-block after `index` whose size may be known. */
static uint64_t first_after(const struct sequencer *sequencer, uint64_t index)
{
    return u64_max(index, u64_minus(sequencer->tip, DIGESTS_KEPT)) + 1;
}

static uint32_t way_of(const struct sequencer *sequencer, uint64_t index)
{
    if (sequencer->poster == NULL || da_poster_uses_inbox(sequencer->poster, index))
        return CONFIG_MODE_INBOX;
    return sequencer->state.settings.mode == CONFIG_MODE_DAL ? CONFIG_MODE_DAL : CONFIG_MODE_REVEAL;
}

/* Of a pre-block that is not applied, and goes beside the inbox. */
static enum sequencer_stage stage_of(const struct sequencer *sequencer,
                                     uint32_t way,
                                     uint64_t index)
{
    static const enum sequencer_stage of_slots[] = {
        [DAL_OTHERS] = SEQUENCER_OTHERS,
        [DAL_TO_PUBLISH] = SEQUENCER_WAITING,
        [DAL_PUBLISHED] = SEQUENCER_PUBLISHED,
        [DAL_NAMED] = SEQUENCER_ATTESTED,
    };

    if (way == CONFIG_MODE_DAL)
        return sequencer->publisher == NULL
                   ? SEQUENCER_OTHERS
                   : of_slots[dal_poster_stage(sequencer->publisher, index)];
    if (index > sequencer->fed) return SEQUENCER_WAITING;
    return index > sequencer->state.accepted ? SEQUENCER_PUBLISHED : SEQUENCER_ATTESTED;
}

void sequencer_measure_ways(const struct sequencer *sequencer, struct sequencer_status *status)
{
    struct sequencer_way *ways = status->ways, *inbox = &ways[CONFIG_MODE_INBOX];

    for (uint64_t index = first_after(sequencer, sequencer->state.applied); index <= sequencer->tip;
         index++) {
        const uint32_t way = way_of(sequencer, index);
        ways[way].bytes[way == CONFIG_MODE_INBOX ? SEQUENCER_WAITING
                                                 : stage_of(sequencer, way, index)] +=
            bytes_of(sequencer, index);
    }
    /* The inbox takes pre-blocks page by page. */
    inbox->bytes[SEQUENCER_PUBLISHED] =
        u64_min(inbox->bytes[SEQUENCER_WAITING], status->poster.outstanding_bytes);
    inbox->bytes[SEQUENCER_WAITING] -= inbox->bytes[SEQUENCER_PUBLISHED];
    inbox->fees_tez = (double)status->poster.bytes_posted * INBOX_BYTE_TEZ;
    ways[CONFIG_MODE_DAL].fees_tez = (double)status->slots.posted * SLOT_TEZ;
    for (uint32_t way = 0; way < SEQUENCER_WAYS; way++) {
        ways[way].bytes[SEQUENCER_APPLIED] = sequencer->applied_bytes[way];
        status->fees_tez += ways[way].fees_tez;
    }
}

/* The way of the next pre-block. */
static void log_way(struct sequencer *sequencer)
{
    const uint32_t way = way_of(sequencer, sequencer->state.applied + 1);
    struct sequencer_status status;

    sequencer_get_status(sequencer, &status);
    const uint64_t *bytes = status.ways[way].bytes;
    log_info("payload: %s: bytes waiting %" PRIu64 ", with others %" PRIu64 ", published %" PRIu64
             ", attested %" PRIu64 ", applied %" PRIu64 "; %.4f tez; waits for: %s",
             sequencer_way_name(way), bytes[SEQUENCER_WAITING], bytes[SEQUENCER_OTHERS],
             bytes[SEQUENCER_PUBLISHED], bytes[SEQUENCER_ATTESTED], bytes[SEQUENCER_APPLIED],
             status.fees_tez, sequencer_wait_name(status.waits_for));
}

void sequencer_count_ways(struct sequencer *sequencer)
{
    const uint64_t last = u64_min(sequencer->state.applied, sequencer->tip);
    const uint64_t now = clock_now_us();

    for (uint64_t index = first_after(sequencer, sequencer->counted); index <= last; index++) {
        sequencer->applied_bytes[way_of(sequencer, index)] += bytes_of(sequencer, index);
        sequencer->counted = index;
    }
    if (last == sequencer->tip || now < sequencer->ways_logged_us + LOG_US) return;
    sequencer->ways_logged_us = now;
    log_way(sequencer);
}
