#include "common/rollup/pressure.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Nominal capacity of a level. L1 does not bound mode reveal: its figure is the budget of one kernel run. */
#define SLOTS_PER_PUBLISHER 5u
#define REVEAL_BYTES        (8u << 20)

/* Posted with each pre-block, by posting format. */
#define HEADER_BYTES          40u
#define HEADER_BYTES_FORMAT_1 265u

/* Fees. An inbox byte costs one mutez. */
#define SLOT_MUTEZ        504u
#define CERTIFICATE_MUTEZ 500u

/* Upper bounds for planning: an L1 operation without its messages, and the framing of messages as a part of their bytes. */
#define OPERATION_MUTEZ 500u
#define FRAMING_DIVISOR 50u

/* In mode dal, a level with no more traffic than this goes through the inbox. */
#define DAL_INBOX_BYTES_MAX 2048u

/* DAL attestation adds at least this latency, however small the backlog is. */
#define DAL_LAG_LEVELS 8u

/* Readiness. A largest transaction takes LATE_LEVELS through one key. Waits below LATE_US_MIN never count, because a local L1 may
 * have levels of milliseconds. */
#define USUAL_LEVELS     6u
#define LATE_LEVELS      13u
#define LATE_US_MIN      10000000u

#define LEVEL_US_DEFAULT 6000000u
#define SPAN_LEVELS      8u /* the shortest measurement */
#define SAMPLES          (4u * SPAN_LEVELS)
#define RUNS_MAX         16384u

/* A guest's pace is taken from so many samples. They are fewer than USUAL_LEVELS, so the backlog was not empty in any. */
#define PACE_SAMPLES 3u

/* Fees are kept by quarter of an hour: the current one and the 24 hours before it. */
#define PERIOD_US UINT64_C(900000000)
#define PERIODS   PRESSURE_PERIODS

/* A member admits at the start of its turn. The rest of the turn is for ordering what it admitted. */
#define TURN_MS              500u
#define TURN_OPEN_MS         100u
#define RECHECK_MS           20u

#define RETRY_MS_MIN         1000u
#define BACKLOG_RETRY_MS_MAX 600000u

#define STALE_REASON         "this server's rollup node is down or behind L1"
#define ASSUMED_REASON       "this server's rollup node has not yet shown a rollup of this network"

/* Consecutive pre-blocks of the backlog: one, unless the queue was full. */
struct run {
    uint64_t last;
    uint64_t count;
    uint64_t bytes;
    uint64_t ordered_us;
};

struct total {
    uint64_t count;
    uint64_t bytes;
};

/* Taken at each new level. */
struct sample {
    int32_t level;
    uint64_t at_us;
    uint64_t waited_us;
    struct total ordered;
    uint64_t applied_count;
};

struct fees {
    uint64_t period;
    uint64_t estimated;
    uint64_t posted;
};

struct pressure {
    struct pressure_options options;
    struct pressure_head head;
    uint64_t tip;
    struct total ordered, applied;
    uint64_t progress_us; /* when the rollup last applied something */

    struct run runs[RUNS_MAX]; /* a ring */
    uint64_t runs_begin, runs_end;
    struct sample samples[SAMPLES]; /* a ring */
    uint64_t samples_count;         /* 0: no head yet */

    struct fees fees[PERIODS];
    uint64_t posted_mutez;
    uint64_t bytes_this_level;
};

struct pressure *pressure_new(const struct pressure_options *options)
{
    struct pressure *pressure = calloc(1, sizeof *pressure);

    CHECK(pressure != NULL);
    pressure->options = *options;
    return pressure;
}

void pressure_free(struct pressure *pressure)
{
    free(pressure);
}

void pressure_take_settings(struct pressure_head *head, const struct config_settings *settings)
{
    uint32_t indexes = 0;

    for (size_t i = 0; i < sizeof settings->slots; i++)
        indexes += (uint32_t)__builtin_popcount(settings->slots[i]);
    head->mode = settings->mode;
    head->dal_slots = (uint32_t)u64_min(indexes, settings->publishers_count * SLOTS_PER_PUBLISHER);
}

void pressure_take_constants(struct pressure_head *head,
                             struct tezos_slots slots,
                             struct tezos_inbox inbox)
{
    head->slots = slots;
    head->inbox = inbox;
    if (head->mode == CONFIG_MODE_DAL && slots.capacity == 0) head->mode = CONFIG_MODE_INBOX;
}

void pressure_take_wrapper(struct pressure_head *head, bool is_wrapped, const uint8_t *cursor)
{
    struct reader reader = reader_make(cursor, sizeof(uint64_t));

    head->is_wrapped = is_wrapped;
    head->is_guest_behind = is_wrapped && reader_u64_be(&reader) > head->applied;
}

static uint64_t posted_bytes(const struct pressure *pressure, struct total total)
{
    return total.bytes +
           total.count * (pressure->head.format < 2 ? HEADER_BYTES_FORMAT_1 : HEADER_BYTES);
}

static uint64_t slot_bytes(const struct pressure *pressure)
{
    return pressure->head.slots.capacity > 0 ? pressure->head.slots.capacity : TEZOS_SLOT_BYTES;
}

static uint64_t divide_up(uint64_t value, uint64_t unit)
{
    return (value + unit - 1) / unit;
}

/* ---- fees ------------------------------------------------------------------------------------ */

uint64_t pressure_nominal_bytes(enum config_mode mode, uint32_t accounts)
{
    if (mode == CONFIG_MODE_REVEAL) return REVEAL_BYTES;
    return (uint64_t)accounts * (mode == CONFIG_MODE_DAL ? SLOTS_PER_PUBLISHER * TEZOS_SLOT_BYTES
                                                         : INBOX_OPERATION_BYTES_MAX);
}

/* The least traffic makes a sequencer post a certificate in each level. */
uint64_t pressure_daily_mutez_max(enum config_mode mode, uint64_t bytes, uint32_t members)
{
    const uint64_t levels = u64_min(PRESSURE_LEVELS_A_DAY, bytes / HEADER_BYTES);
    const uint64_t certificate = PREBLOCK_HEADER_BYTES + members * (1 + sizeof(struct signature));
    uint64_t inbox_bytes = mode == CONFIG_MODE_INBOX ? bytes : 0, slots = 0;

    if (mode == CONFIG_MODE_DAL) {
        inbox_bytes = u64_min(bytes, levels * DAL_INBOX_BYTES_MAX);
        slots = u64_min(levels, bytes / DAL_INBOX_BYTES_MAX) + bytes / TEZOS_SLOT_BYTES;
    }
    const uint64_t operations = inbox_bytes / INBOX_OPERATION_BYTES_MAX;
    return levels * certificate + (levels + operations) * OPERATION_MUTEZ + inbox_bytes +
           inbox_bytes / FRAMING_DIVISOR + slots * SLOT_MUTEZ;
}

static struct fees *current_fees(struct pressure *pressure, uint64_t now_us)
{
    const uint64_t period = now_us / PERIOD_US;
    struct fees *fees = &pressure->fees[period % PERIODS];

    if (fees->period != period) *fees = (struct fees){.period = period};
    return fees;
}

/* Fees count from ordering, because everything that is ordered will be posted. */
static void charge(struct pressure *pressure, uint64_t payload_bytes, uint64_t now_us)
{
    const uint64_t bytes = posted_bytes(pressure, (struct total){1, payload_bytes});
    struct fees *fees = current_fees(pressure, now_us);

    if (pressure->head.mode == CONFIG_MODE_INBOX)
        fees->estimated += bytes;
    else if (pressure->head.format < 2)
        fees->estimated += HEADER_BYTES_FORMAT_1;
    pressure->bytes_this_level += bytes;
}

/* What is paid once a level: a certificate, or DAL slots. */
static uint64_t level_mutez(const struct pressure *pressure, uint64_t bytes)
{
    if (bytes == 0) return 0;
    if (pressure->head.mode != CONFIG_MODE_DAL) return CERTIFICATE_MUTEZ;
    if (bytes <= DAL_INBOX_BYTES_MAX) return CERTIFICATE_MUTEZ + bytes;
    return divide_up(bytes, slot_bytes(pressure)) * SLOT_MUTEZ;
}

static void charge_level(struct pressure *pressure, uint64_t now_us)
{
    current_fees(pressure, now_us)->estimated += level_mutez(pressure, pressure->bytes_this_level);
    pressure->bytes_this_level = 0;
}

uint64_t pressure_level_increase(const struct pressure *pressure,
                                 const struct pressure_request *request)
{
    const uint64_t before = pressure->bytes_this_level + request->unordered_bytes;

    return u64_minus(level_mutez(pressure, before + request->bytes), level_mutez(pressure, before));
}

void pressure_note_posted(struct pressure *pressure, uint64_t total_mutez, uint64_t now_us)
{
    current_fees(pressure, now_us)->posted += u64_minus(total_mutez, pressure->posted_mutez);
    pressure->posted_mutez = total_mutez;
}

uint32_t pressure_list_spent(const struct pressure *pressure,
                             struct pressure_spent ret[PRESSURE_PERIODS],
                             uint64_t now_us)
{
    uint32_t count = 0;

    for (const struct fees *fees = pressure->fees; fees < pressure->fees + PERIODS; fees++)
        if (fees->estimated + fees->posted > 0 && fees->period + PERIODS > now_us / PERIOD_US)
            ret[count++] =
                (struct pressure_spent){fees->period * PERIOD_US, fees->estimated, fees->posted};
    return count;
}

void pressure_add_spent(struct pressure *pressure, struct pressure_spent spent, uint64_t now_us)
{
    if (spent.at_us / PERIOD_US + PERIODS <= now_us / PERIOD_US) return;
    struct fees *fees = current_fees(pressure, u64_min(spent.at_us, now_us));

    fees->estimated += spent.estimated_mutez;
    fees->posted += spent.posted_mutez;
}

/* Sums from the newest period back. The period that reaches the budget is the one that has to expire. */
static void view_fees(struct pressure_view *view, const struct pressure *pressure, uint64_t now_us)
{
    const uint64_t current = now_us / PERIOD_US;
    uint64_t estimated = 0, posted = 0;

    view->budget_mutez = (uint64_t)pressure->options.budget_tez * 1000000u;
    for (uint64_t age = 0; age < PERIODS && age <= current; age++) {
        const struct fees *fees = &pressure->fees[(current - age) % PERIODS];
        if (fees->period != current - age) continue;
        estimated += fees->estimated;
        posted += fees->posted;
        view->spent_mutez = u64_max(estimated, posted);
        if (view->budget_mutez > 0 && view->spent_mutez >= view->budget_mutez &&
            view->budget_wait_us == 0)
            view->budget_wait_us = (fees->period + PERIODS) * PERIOD_US - now_us;
    }
}

/* ---- the backlog ----------------------------------------------------------------------------- */

void pressure_note_ordered(struct pressure *pressure,
                           uint64_t index,
                           uint64_t bytes,
                           uint64_t now_us)
{
    if (index <= pressure->tip || index <= pressure->head.applied) return;
    pressure->tip = index;
    if (pressure->runs_end - pressure->runs_begin < RUNS_MAX)
        pressure->runs[pressure->runs_end++ % RUNS_MAX] = (struct run){.ordered_us = now_us};
    struct run *run = &pressure->runs[(pressure->runs_end - 1) % RUNS_MAX];
    run->last = index;
    run->count++;
    run->bytes += bytes;
    pressure->ordered.count++;
    pressure->ordered.bytes += bytes;
    if (pressure->samples_count > 0) charge(pressure, bytes, now_us);
}

static void drop_applied(struct pressure *pressure)
{
    for (; pressure->runs_begin < pressure->runs_end; pressure->runs_begin++) {
        struct run *run = &pressure->runs[pressure->runs_begin % RUNS_MAX];
        const uint64_t count = u64_minus(run->count, u64_minus(run->last, pressure->head.applied));
        const uint64_t bytes = count == run->count ? run->bytes : run->bytes / run->count * count;

        pressure->applied.count += count;
        pressure->applied.bytes += bytes;
        run->count -= count;
        run->bytes -= bytes;
        if (run->count > 0) return;
    }
}

static uint64_t waited_us(const struct pressure *pressure, uint64_t now_us)
{
    if (pressure->runs_begin == pressure->runs_end) return 0;
    return u64_minus(now_us, pressure->runs[pressure->runs_begin % RUNS_MAX].ordered_us);
}

/* Age 0 is the newest. */
static const struct sample *sample_at(const struct pressure *pressure, uint64_t age)
{
    CHECK(age < u64_min(pressure->samples_count, SAMPLES));
    return &pressure->samples[(pressure->samples_count - 1 - age) % SAMPLES];
}

void pressure_note_head(struct pressure *pressure,
                        const struct pressure_head *head,
                        uint64_t now_us)
{
    CHECK(head->level >= 0);
    if (head->applied > pressure->head.applied) pressure->progress_us = now_us;
    pressure->head = *head;
    drop_applied(pressure);
    if (pressure->samples_count > 0 && head->level <= sample_at(pressure, 0)->level) return;
    pressure->samples[pressure->samples_count++ % SAMPLES] =
        (struct sample){head->level, now_us, waited_us(pressure, now_us), pressure->ordered,
                        pressure->applied.count};
    charge_level(pressure, now_us);
}

static uint64_t level_us(const struct pressure *pressure)
{
    if (pressure->samples_count < 4) return LEVEL_US_DEFAULT;
    /* The very first sample was not taken at the start of its level. */
    const struct sample *first =
        sample_at(pressure, u64_min(pressure->samples_count - 1, SAMPLES) - 1);
    const struct sample *last = sample_at(pressure, 0);
    return (last->at_us - first->at_us) / (uint64_t)(last->level - first->level);
}

/* Only bytes that were both ordered and applied within a span count as measured. The result is then a lower bound of the
 * capacity, even though a large pre-block is applied all at once. */
static uint64_t level_bytes(const struct pressure *pressure)
{
    const struct pressure_head *head = &pressure->head;
    const struct tezos_inbox inbox =
        tezos_inbox_for_keys(head->inbox, pressure->options.batching_keys);
    uint64_t bytes = (uint64_t)inbox.operations * inbox.operation_bytes;

    if (head->mode == CONFIG_MODE_REVEAL) bytes = REVEAL_BYTES;
    if (head->mode == CONFIG_MODE_DAL) bytes = u64_max(head->dal_slots, 1) * slot_bytes(pressure);
    for (uint64_t age = 1; age < u64_min(pressure->samples_count, SAMPLES); age++) {
        const struct sample *then = sample_at(pressure, age);
        const uint64_t levels = (uint64_t)(sample_at(pressure, 0)->level - then->level);
        const uint64_t carried = u64_minus(posted_bytes(pressure, pressure->applied),
                                           posted_bytes(pressure, then->ordered));
        bytes = u64_max(bytes, carried / u64_max(levels, SPAN_LEVELS));
    }
    return bytes;
}

static uint64_t lag_levels(const struct pressure *pressure)
{
    const struct pressure_head *head = &pressure->head;

    return head->mode == CONFIG_MODE_DAL ? u64_max(DAL_LAG_LEVELS, head->slots.lag) : 0;
}

/* A guest that is behind has used a whole level, so waiting longer would only let the backlog grow. Without that sign the cause
 * may be L1, which gets more time. The wait counts up to the last head: a rollup node that is down says nothing about the pace. */
static bool is_overdue(const struct pressure *pressure, uint64_t now_us)
{
    const uint64_t levels = pressure->head.is_guest_behind
                                ? USUAL_LEVELS
                                : u64_max(pressure->options.backlog_levels, LATE_LEVELS);
    const uint64_t waited = u64_min(waited_us(pressure, now_us), sample_at(pressure, 0)->waited_us);

    return waited > u64_max((levels + lag_levels(pressure)) * level_us(pressure), LATE_US_MIN);
}

static uint64_t pace_wait_us(const struct pressure *pressure, uint64_t now_us)
{
    if (!pressure->head.is_wrapped || pressure->options.backlog_levels == 0 ||
        pressure->samples_count <= PACE_SAMPLES || !is_overdue(pressure, now_us))
        return 0;
    const struct sample *last = sample_at(pressure, 0), *first = sample_at(pressure, PACE_SAMPLES);
    const uint64_t finished = last->applied_count - first->applied_count;
    const uint64_t waiting = pressure->ordered.count - pressure->applied.count;
    const uint64_t allowed_levels =
        u64_max(pressure->options.backlog_levels, USUAL_LEVELS) + lag_levels(pressure);
    const uint64_t excess_levels =
        finished == 0
            ? USUAL_LEVELS
            : u64_minus(divide_up(waiting * (uint64_t)(last->level - first->level), finished),
                        allowed_levels);

    return excess_levels * u64_max(level_us(pressure), 1);
}

struct pressure_view pressure_view(const struct pressure *pressure, uint64_t now_us)
{
    struct pressure_view view = {.is_assumed = pressure->samples_count == 0};

    view.backlog_bytes =
        posted_bytes(pressure, pressure->ordered) - posted_bytes(pressure, pressure->applied);
    view.level_bytes = level_bytes(pressure);
    view.level_us = level_us(pressure);
    view.waited_us = waited_us(pressure, now_us);
    if (pressure->options.backlog_levels > 0)
        view.limit_bytes =
            (pressure->options.backlog_levels + lag_levels(pressure)) * view.level_bytes;
    /* Fees cannot be priced without the mode. An inbox byte costs the most. */
    if (view.is_assumed && pressure->options.budget_tez > 0)
        view.limit_bytes = u64_min(view.limit_bytes > 0 ? view.limit_bytes : UINT64_MAX,
                                   (uint64_t)pressure->options.budget_tez * 1000000u);
    view.pace_wait_us = pace_wait_us(pressure, now_us);
    view_fees(&view, pressure, now_us);
    return view;
}

/* ---- readiness ------------------------------------------------------------------------------- */

/* Compares the shortest waits of the last three spans, so that a single burst does not count. */
static bool is_growing(const struct pressure *pressure)
{
    const uint64_t level = level_us(pressure);
    uint64_t least[3] = {UINT64_MAX, UINT64_MAX, UINT64_MAX};

    if (pressure->samples_count < 3 * SPAN_LEVELS) return false;
    for (uint32_t age = 0; age < 3 * SPAN_LEVELS; age++)
        least[age / SPAN_LEVELS] =
            u64_min(least[age / SPAN_LEVELS], sample_at(pressure, age)->waited_us);
    return least[0] > (USUAL_LEVELS + lag_levels(pressure)) * level &&
           least[0] > least[1] + level / 4 && least[1] > least[2] + level / 4;
}

const char *pressure_unready(const struct pressure *pressure, uint64_t now_us)
{
    const uint64_t late_us = (LATE_LEVELS + lag_levels(pressure)) * level_us(pressure);
    const uint64_t waited = waited_us(pressure, now_us);

    if (pressure->samples_count == 0 || waited < LATE_US_MIN) return NULL;
    if (waited > late_us && now_us - pressure->progress_us > late_us)
        return "the backlog is stuck: the rollup applies no pre-blocks";
    if (is_growing(pressure))
        return "the backlog is growing: the rollup applies less than is ordered";
    return waited > late_us ? "the backlog is too old: the rollup does not keep up" : NULL;
}

/* ---- deciding -------------------------------------------------------------------------------- */

static struct verdict refuse_backlog(uint64_t retry_ms, const char *cause)
{
    return verdict_retry(VERDICT_BACKLOG, (uint32_t)u64_max(retry_ms, RETRY_MS_MIN),
                         "rollup backlog: %s", cause);
}

/* A submission may take three quarters of the free space, so large ones leave room for small ones. */
static uint64_t largest_bytes(uint64_t limit, uint64_t backlog)
{
    return u64_max(u64_minus(limit, backlog) / 4 * 3, backlog == 0 ? TRANSACTION_BYTES_MAX : 0);
}

static struct verdict refuse_full(const struct pressure_view *view,
                                  uint64_t backlog,
                                  uint64_t bytes)
{
    const uint64_t excess = u64_min(backlog, u64_minus(backlog + bytes / 3 * 4, view->limit_bytes));
    const uint64_t retry_ms = (excess / view->level_bytes + 1) * view->level_us / 1000;
    const uint64_t largest = largest_bytes(view->limit_bytes, 0);
    char reason[88];

    if (bytes > largest)
        (void)snprintf(reason, sizeof reason, "send at most %" PRIu64 " bytes in one message",
                       largest);
    else if (view->is_assumed) /* the first answer may come at any moment */
        return refuse_backlog(0, ASSUMED_REASON);
    else if (view->is_stale)
        (void)snprintf(reason, sizeof reason, STALE_REASON);
    else
        (void)snprintf(reason, sizeof reason,
                       "%" PRIu64 " of %" PRIu64 " bytes used, too full for %u more", backlog,
                       view->limit_bytes, (unsigned)bytes);
    return refuse_backlog(u64_min(retry_ms, BACKLOG_RETRY_MS_MAX), reason);
}

/* For a submission that fits, unless other members admit at the same time. */
static struct verdict take_turns(const struct pressure_view *view,
                                 const struct pressure_request *request)
{
    const uint64_t free_bytes = u64_minus(view->limit_bytes, view->backlog_bytes);
    const uint64_t share = u64_max(free_bytes / 3, INBOX_OPERATION_BYTES_MAX) / request->members;
    const uint64_t bytes = request->unordered_bytes + request->bytes;
    const uint64_t cycle_ms = (uint64_t)request->members * TURN_MS;
    const uint64_t phase_ms = (request->wall_ms + cycle_ms - request->self * TURN_MS) % cycle_ms;

    if (bytes <= share ||
        (phase_ms < TURN_OPEN_MS && bytes <= largest_bytes(view->limit_bytes, view->backlog_bytes)))
        return VERDICT_ADMITTED;
    const uint64_t wait_ms = request->bytes <= share ? RECHECK_MS : cycle_ms - phase_ms;
    if (request->delayed_ms + wait_ms <= VERDICT_DELAY_MS_MAX)
        return (struct verdict){.reason = VERDICT_DELAY, .retry_ms = (uint32_t)wait_ms};
    /* A client that returns early is delayed until the turn; one that returns late misses it. */
    return refuse_backlog(u64_minus(wait_ms, VERDICT_DELAY_MS_MAX / 2),
                          "over this member's share of the free space");
}

struct verdict pressure_judge(const struct pressure_view *view,
                              const struct pressure_request *request)
{
    const uint64_t backlog =
        view->backlog_bytes + (request->members == 0 ? request->unordered_bytes : 0);

    CHECK(request->members == 0 || request->self < request->members);
    if (view->budget_wait_us > 0)
        return verdict_retry(VERDICT_BUDGET,
                             (uint32_t)u64_max(divide_up(view->budget_wait_us, 1000), RETRY_MS_MIN),
                             "fee budget: the %" PRIu64 " tez for 24 hours are spent",
                             view->budget_mutez / 1000000u);
    if (view->pace_wait_us > 0)
        return refuse_backlog(u64_min(view->pace_wait_us / 1000, BACKLOG_RETRY_MS_MAX),
                              view->is_stale ? STALE_REASON
                                             : "the rollup finishes less than is ordered");
    if (view->limit_bytes > 0 && request->bytes > largest_bytes(view->limit_bytes, backlog))
        return refuse_full(view, backlog, request->bytes);
    if (view->limit_bytes > 0 && request->members > 0) return take_turns(view, request);
    return VERDICT_ADMITTED;
}
