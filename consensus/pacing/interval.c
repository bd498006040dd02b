/* The batch interval follows the time for which a round keeps this member's event loop busy, running or waiting for a
 * CPU. That time depends on the committee and the machine, and little on the load. */
#include "consensus/pacing/internal.h"

/* A member that waits for a CPU extends its interval to so many times the wait of a round, up to this many doublings. It
 * gives some latency for fewer rounds, which leaves the CPU to payload and to other programs. */
#define SHARING_WAITS     10u
#define SHARING_DOUBLINGS 2u

/* So much payload costs the loop as much as one member's messages of a round. */
#define MEMBER_ROUND_BYTES (96u * 1024u)

/* What a round has cost since the last reading. */
struct round_cost {
    uint64_t wait_us;
    uint64_t fixed_us; /* running and waiting, without the part of its payload */
};

/* With less than a round in each interval, the load or the links set the pace, and the loop's time is mostly other work. Dividing
 * it by extended intervals would let each doubling cause the next. Only a loop that is busy for three quarters of the time may
 * itself be what delays the rounds. */
static uint64_t least_rounds(const struct pacer *pacer, struct pacer_usage usage, uint64_t busy_us)
{
    const uint64_t elapsed_us = usage.at_us - pacer->usage.at_us;
    const uint64_t intervals = elapsed_us / pacer_interval_us(pacer);
    const bool are_rare = u64_minus(pacer->facts.round, pacer->usage_round) < intervals;

    return are_rare && 4 * busy_us < 3 * elapsed_us ? elapsed_us / pacer->interval_us_min
                                                    : intervals;
}

static struct round_cost measure(const struct pacer *pacer, struct pacer_usage usage)
{
    const uint64_t run_us = u64_minus(usage.run_us, pacer->usage.run_us);
    /* The whole committee on one CPU would cause no longer a wait. Fewer rounds do not help against other programs. */
    const uint64_t wait_us =
        u64_min(u64_minus(usage.wait_us, pacer->usage.wait_us), pacer->members * run_us);
    const uint64_t rounds = u64_max(u64_minus(pacer->facts.round, pacer->usage_round), 1);
    const uint64_t fixed_bytes = rounds * pacer->members * MEMBER_ROUND_BYTES;
    const uint64_t percent = 100 * fixed_bytes / (fixed_bytes + pacer->ordered_bytes);
    const uint64_t count = u64_max(rounds, least_rounds(pacer, usage, run_us + wait_us));

    return (struct round_cost){wait_us / count, (run_us + wait_us) * percent / 100 / count};
}

/* The two rounds of an interval must also fit into it, with a quarter of their time to spare. */
static uint32_t doublings_for(const struct pacer *pacer, struct round_cost cost)
{
    const uint64_t sharing_us =
        u64_min(SHARING_WAITS * cost.wait_us, pacer->interval_us_min << SHARING_DOUBLINGS);
    const uint64_t needed_us = u64_max(sharing_us, cost.fixed_us * 5 / 2);
    uint32_t doublings = 0;

    while (doublings < PACER_DOUBLINGS_MAX && pacer->interval_us_min << doublings < needed_us)
        doublings++;
    return doublings;
}

void pacer_note_usage(struct pacer *pacer, struct pacer_usage usage)
{
    CHECK(usage.at_us >= pacer->usage.at_us);
    if (pacer->usage.at_us > 0 && pacer->interval_us_min > 0) {
        const struct round_cost cost = measure(pacer, usage);
        const struct round_cost with_margin = {cost.wait_us * 3 / 2, cost.fixed_us * 3 / 2};

        if (doublings_for(pacer, with_margin) < pacer->doublings)
            pacer->doublings--;
        else
            pacer->doublings = (uint32_t)u64_max(pacer->doublings, doublings_for(pacer, cost));
    }
    pacer->usage = usage;
    pacer->usage_round = pacer->facts.round;
    pacer->ordered_bytes = 0;
}
