/* The checkers `seat_quota` and `cost`. */
#include "common/rollup/pressure.h"
#include "consensus/core/accounts.h"
#include "tests/system/programs/l1_meter.h"
#include "tests/system/seats/seats.h"
#include "tests/system/world/checkers/checkers.h"

#define DAY_MS UINT64_C(86400000)

/* As in the manual, an operation costs this much, and each of its bytes one mutez more. */
#define OPERATION_MUTEZ 500u

/* Posted with each pre-block. */
#define HEADER_BYTES 40u

static uint64_t seats_bytes, measured_mutez, measured_mutez_max;

/* ---- what the seats order -------------------------------------------------------------------- */

/* A leaky bucket. It is emptied at a handover, and when members of stake F + 1 have restarted, which forget it. */
static struct {
    uint64_t index, at_ms, epoch, restarts;
    uint64_t bytes_ms; /* bytes, times DAY_MS */
} bucket;

static void fill_bucket(const struct recorded *item)
{
    const struct committee *committee =
        lineage_committee(election.network.lineage, item->header.epoch);
    const uint64_t passed_ms = u64_min(u64_minus(item->header.timestamp, bucket.at_ms), DAY_MS);
    struct batches batches = batches_of(&item->subdag);

    bucket.bytes_ms = u64_minus(bucket.bytes_ms, passed_ms * seats.daily_bytes);
    bucket.at_ms = item->header.timestamp;
    if (item->header.epoch != bucket.epoch ||
        seats.restarts >= bucket.restarts + committee->validity) {
        bucket.bytes_ms = 0;
        bucket.epoch = item->header.epoch;
        bucket.restarts = seats.restarts;
    }
    for (struct bytes batch; batches_next(&batch, &batches);) {
        if (!seats_is_hostile_author(batch)) continue;
        seats_bytes += batch.len;
        bucket.bytes_ms += (batch.len + ACCOUNT_POSTED_BYTES) * DAY_MS;
    }
    if (bucket.bytes_ms / DAY_MS > seats.burst_bytes_max)
        sim_fail("seat_quota: by pre-block %" PRIu64 " the seats have ordered %" PRIu64
                 " bytes above their rate; expected at most %" PRIu64,
                 item->header.index, bucket.bytes_ms / DAY_MS, seats.burst_bytes_max);
}

/* The world learns a pre-block's committee up to a second after the pre-block. */
static void check_quota(void)
{
    for (const struct recorded *item;
         seats.are_taken && (item = record_at(0, bucket.index + 1)) != NULL &&
         lineage_committee(election.network.lineage, item->header.epoch) != NULL;
         bucket.index++)
        fill_bucket(item);
}

static void on_recorded(const struct recorded *item)
{
    (void)item;
    check_quota();
}

/* ---- what that costs ------------------------------------------------------------------------- */

uint64_t cost_last_posting(uint64_t since)
{
    static uint64_t bytes, at;

    if (l1_meter.bytes > bytes) at = sim_now();
    bytes = l1_meter.bytes;
    return u64_max(since, at);
}

static void wait_until_applied(uint64_t index)
{
    for (const uint64_t since = sim_now(); l1_number(&rollups[0], "/index") < index;)
        world_keep_waiting(cost_last_posting(since), "L1 does not apply pre-block %" PRIu64, index);
}

void cost_wait_for_l1(void)
{
    sim_sleep(SIM_SECOND);
    wait_until_applied(record_tip(0));
}

static uint64_t daily_mutez_max(uint64_t bytes)
{
    return pressure_daily_mutez_max(CONFIG_MODE_INBOX, bytes, seats.members_max);
}

/* The figure that `dsn election open` prints, for so many levels and one burst. */
static uint64_t printed_mutez(uint64_t levels)
{
    const uint64_t daily = daily_mutez_max(seats.daily_bytes_max);

    return daily * levels / PRESSURE_LEVELS_A_DAY +
           daily_mutez_max(seats.daily_bytes_max + seats.burst_bytes_max) - daily;
}

/* The same formula for the bytes that were ordered. It is far lower, because a short run has room for one burst only. */
static uint64_t planned_mutez(uint64_t levels, uint64_t after)
{
    uint64_t bytes = 0;

    for (uint64_t index = after + 1; record_at(0, index) != NULL; index++)
        bytes += record_at(0, index)->header.bytes + HEADER_BYTES;
    return daily_mutez_max(bytes * PRESSURE_LEVELS_A_DAY / levels + 1) * levels /
           PRESSURE_LEVELS_A_DAY;
}

/* The seats order junk while nobody else orders anything, so all that L1 takes is their cost. A handover's cost is not in
 * the figure. */
void cost_measure(const struct step *step)
{
    if (!seats.are_taken) return;
    clients_pause_traffic(true);
    users_finish();
    const uint64_t after = record_tip(0), epoch = world.epoch, levels_before = l1_meter.levels;
    wait_until_applied(after);
    const struct l1_meter before = l1_meter;
    adversary_order_junk(step);
    cost_wait_for_l1();
    const uint64_t levels = l1_meter.levels - levels_before;
    const uint64_t mutez = l1_meter.bytes - before.bytes +
                           (l1_meter.busy_levels - before.busy_levels) * OPERATION_MUTEZ;

    clients_pause_traffic(false);
    if (world.epoch != epoch || levels == 0) return;
    const uint64_t mutez_max = u64_min(printed_mutez(levels), planned_mutez(levels, after));
    if (mutez > mutez_max)
        sim_fail("cost: the seats have cost %" PRIu64 " mutez in %" PRIu64
                 " levels; expected at most %" PRIu64,
                 mutez, levels, mutez_max);
    measured_mutez += mutez;
    measured_mutez_max += printed_mutez(levels);
}

static void report(FILE *out)
{
    if (seats.are_taken)
        fprintf(out, "seats' bytes %" PRIu64 ", mutez %" PRIu64 " of %" PRIu64 ", ", seats_bytes,
                measured_mutez, measured_mutez_max);
}

const struct checker cost_checker = {.on_recorded = on_recorded,
                                     .at_rest = check_quota,
                                     .report = report};
