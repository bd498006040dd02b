#include "sequencer/posting/ways.h"

#include <inttypes.h>

#include "common/clock.h"
#include "common/log.h"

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

const char *sequencer_wait_name(enum sequencer_wait wait)
{
    static const char *const names[SEQUENCER_WAITS] = {
#define SEQUENCER_WAIT_NAME(name, text) text,
        SEQUENCER_WAIT_TABLE(SEQUENCER_WAIT_NAME)
#undef SEQUENCER_WAIT_NAME
    };

    CHECK(wait < SEQUENCER_WAITS);
    return names[wait];
}

/* The first pre-block after `index` whose size may be known. */
static uint64_t first_after(const struct ways *ways, uint64_t index)
{
    return u64_max(index, u64_minus(chain_tip(ways->chain), CHAIN_KEPT)) + 1;
}

static uint32_t way_of(const struct ways *ways, uint64_t index)
{
    if (post_window(ways->post) == NULL || da_poster_uses_inbox(post_window(ways->post), index))
        return CONFIG_MODE_INBOX;
    return ways->rollup->state.settings.mode == CONFIG_MODE_DAL ? CONFIG_MODE_DAL
                                                                : CONFIG_MODE_REVEAL;
}

/* Of a pre-block that is not applied, and goes beside the inbox. */
static enum sequencer_stage stage_of(const struct ways *ways,
                                     uint32_t way,
                                     uint64_t index,
                                     uint64_t fed)
{
    static const enum sequencer_stage of_slots[] = {
        [DAL_OTHERS] = SEQUENCER_OTHERS,
        [DAL_TO_PUBLISH] = SEQUENCER_WAITING,
        [DAL_PUBLISHED] = SEQUENCER_PUBLISHED,
        [DAL_NAMED] = SEQUENCER_ATTESTED,
    };

    if (way == CONFIG_MODE_DAL) return of_slots[publish_stage(ways->publish, index)];
    if (index > fed) return SEQUENCER_WAITING;
    return index > ways->rollup->state.accepted ? SEQUENCER_PUBLISHED : SEQUENCER_ATTESTED;
}

static void measure_ways(const struct ways *ways, struct posting_figures *figures)
{
    struct sequencer_way *modes = figures->ways, *inbox = &modes[CONFIG_MODE_INBOX];

    for (uint64_t index = first_after(ways, ways->rollup->state.applied);
         index <= chain_tip(ways->chain); index++) {
        const uint32_t way = way_of(ways, index);
        modes[way].bytes[way == CONFIG_MODE_INBOX ? SEQUENCER_WAITING
                                                  : stage_of(ways, way, index, figures->fed)] +=
            chain_payload_bytes(ways->chain, index);
    }
    /* The inbox takes pre-blocks page by page. */
    inbox->bytes[SEQUENCER_PUBLISHED] =
        u64_min(inbox->bytes[SEQUENCER_WAITING], figures->poster.outstanding_bytes);
    inbox->bytes[SEQUENCER_WAITING] -= inbox->bytes[SEQUENCER_PUBLISHED];
    inbox->fees_tez = (double)figures->poster.bytes_posted * INBOX_BYTE_TEZ;
    modes[CONFIG_MODE_DAL].fees_tez = (double)figures->slots.posted * SLOT_TEZ;
    for (uint32_t way = 0; way < SEQUENCER_WAYS; way++) {
        modes[way].bytes[SEQUENCER_APPLIED] = ways->applied_bytes[way];
        figures->fees_tez += modes[way].fees_tez;
    }
}

static enum sequencer_wait find_wait(const struct ways *ways, uint64_t fed)
{
    static const enum sequencer_wait stages[] = {
        [DAL_OTHERS] = SEQUENCER_WAIT_OTHERS,
        [DAL_TO_PUBLISH] = SEQUENCER_WAIT_PUBLICATION,
        [DAL_PUBLISHED] = SEQUENCER_WAIT_ATTESTATION,
        [DAL_NAMED] = SEQUENCER_WAIT_KERNEL,
    };
    const struct rollup_state *state = &ways->rollup->state;
    const uint8_t mode = rollup_view_mode(ways->rollup);
    const uint64_t next = state->applied + 1;

    if (next > u64_max(chain_tip(ways->chain), state->accepted)) return SEQUENCER_WAIT_NOTHING;
    if (next <= rollup_state_consumed(state)) return SEQUENCER_WAIT_KERNEL;
    const bool in_slots = mode == CONFIG_MODE_DAL && state->format >= POSTING_FORMAT_BUNDLES;
    if (next > state->accepted && !in_slots)
        return mode == CONFIG_MODE_REVEAL && fed < next ? SEQUENCER_WAIT_FEEDER
                                                        : SEQUENCER_WAIT_HEADER;
    if (mode == CONFIG_MODE_REVEAL && next >= state->settings.from) return SEQUENCER_WAIT_KERNEL;
    if (mode != CONFIG_MODE_DAL || da_poster_uses_inbox(post_window(ways->post), next))
        return SEQUENCER_WAIT_INBOX;
    return stages[publish_stage(ways->publish, next)];
}

struct posting_figures ways_figures(const struct ways *ways)
{
    struct posting_figures figures = {0};

    post_measure(ways->post, &figures);
    publish_measure(ways->publish, &figures);
    measure_ways(ways, &figures);
    figures.waits_for = find_wait(ways, figures.fed);
    return figures;
}

static void log_way(const struct ways *ways, uint32_t way)
{
    const struct posting_figures figures = ways_figures(ways);
    const uint64_t *bytes = figures.ways[way].bytes;

    log_info("payload: %s: bytes waiting %" PRIu64 ", with others %" PRIu64 ", published %" PRIu64
             ", attested %" PRIu64 ", applied %" PRIu64 "; %.4f tez; waits for: %s",
             sequencer_way_name(way), bytes[SEQUENCER_WAITING], bytes[SEQUENCER_OTHERS],
             bytes[SEQUENCER_PUBLISHED], bytes[SEQUENCER_ATTESTED], bytes[SEQUENCER_APPLIED],
             figures.fees_tez, sequencer_wait_name(figures.waits_for));
}

void ways_count(struct ways *ways)
{
    const uint64_t last = u64_min(ways->rollup->state.applied, chain_tip(ways->chain));
    const uint64_t now = clock_now_us();

    for (uint64_t index = first_after(ways, ways->counted); index <= last; index++) {
        ways->applied_bytes[way_of(ways, index)] += chain_payload_bytes(ways->chain, index);
        ways->counted = index;
    }
    if (last == chain_tip(ways->chain)) return;
    const uint32_t next = way_of(ways, ways->rollup->state.applied + 1);
    if (now < ways->logged_us[next] + LOG_US) return;
    ways->logged_us[next] = now;
    log_way(ways, next);
}
