#include "sequencer/backpressure.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "sequencer/rollup/rollup.h"
#include "sequencer/shares.h"

/* Reservations expire this long after the last one, in case a member lost a transaction. */
#define RESERVED_US_MAX    30000000u

#define GUEST_RETRY_MS_MIN 1000u
#define GUEST_RETRY_MS_MAX 30000u

/* The fees are stored when they have grown by this part of the budget, so a crash forgets no more. */
#define UNSAVED_DIVISOR 1000u

struct backpressure {
    struct pressure *pressure;
    struct shares *shares; /* NULL without a budget */
    bool is_auto;
    enum config_mode mode;
    uint64_t start_us, start_wall_us;
    const char *fees_path; /* NULL: they are not kept */
    uint64_t saved_mutez;
    struct log_change saving_logged;
    uint32_t backlog_levels;
    uint64_t counted; /* pre-blocks; after a restart, one stream begins far ahead of the other */
    uint64_t reserved_bytes;
    uint64_t reserved_messages;
    uint64_t reserved_us;
    uint64_t refused_backlog;
    uint64_t refused_budget;
    uint64_t refused_share;
};

/* Monotonic, but from 1970, so that the periods of fees are the same after a restart. */
static uint64_t now_us_of(const struct backpressure *backpressure)
{
    return backpressure->start_wall_us + (clock_now_us() - backpressure->start_us);
}

struct backpressure *backpressure_new(const struct pressure_options *options)
{
    struct backpressure *backpressure = calloc(1, sizeof *backpressure);
    struct pressure_options chosen = *options;

    CHECK(backpressure != NULL);
    backpressure->is_auto = options->budget_tez == BACKPRESSURE_AUTO;
    if (backpressure->is_auto) chosen.budget_tez = BACKPRESSURE_AUTO_TEZ;
    backpressure->pressure = pressure_new(&chosen);
    if (chosen.budget_tez > 0) backpressure->shares = shares_new(chosen.budget_tez);
    backpressure->start_us = clock_now_us();
    backpressure->start_wall_us = clock_wall_us();
    backpressure->backlog_levels = options->backlog_levels;
    return backpressure;
}

void backpressure_keep_fees(struct backpressure *backpressure,
                            const struct spending *earlier,
                            const char *path)
{
    backpressure->fees_path = path;
    for (uint32_t i = 0; i < earlier->count; i++)
        pressure_add_spent(backpressure->pressure, earlier->periods[i], now_us_of(backpressure));
}

static void save_fees(struct backpressure *backpressure, bool is_last)
{
    const uint64_t now_us = now_us_of(backpressure);
    struct spending spending;
    struct error_line error;

    if (backpressure->fees_path == NULL) return;
    const struct pressure_view view = pressure_view(backpressure->pressure, now_us);
    const uint64_t step =
        is_last ? 0 : u64_max(view.budget_mutez, view.spent_mutez) / UNSAVED_DIVISOR;

    if (view.spent_mutez == backpressure->saved_mutez ||
        (view.spent_mutez > backpressure->saved_mutez &&
         view.spent_mutez - backpressure->saved_mutez < step))
        return;
    spending.count = pressure_list_spent(backpressure->pressure, spending.periods, now_us);
    const bool is_saved = spending_write(&spending, backpressure->fees_path, &error) == OK;
    if (is_saved) backpressure->saved_mutez = view.spent_mutez;
    if (log_changed(&backpressure->saving_logged, !is_saved) && !is_saved)
        log_warn("fee budget: %s; trying again at each level", error.text);
}

void backpressure_close(struct backpressure *backpressure)
{
    save_fees(backpressure, true);
    pressure_free(backpressure->pressure);
    shares_free(backpressure->shares);
    free(backpressure);
}

static void unreserve(struct backpressure *backpressure, uint64_t bytes, uint64_t messages)
{
    backpressure->reserved_bytes = u64_minus(backpressure->reserved_bytes, bytes);
    backpressure->reserved_messages = u64_minus(backpressure->reserved_messages, messages);
}

void backpressure_note_preblock(struct backpressure *backpressure,
                                const struct preblock *header,
                                uint64_t messages)
{
    if (header->index != backpressure->counted + 1) return;
    backpressure->counted++;
    unreserve(backpressure, header->bytes, messages);
    pressure_note_ordered(backpressure->pressure, header->index, header->bytes,
                          now_us_of(backpressure));
}

void backpressure_skip_preblock(struct backpressure *backpressure, uint64_t index)
{
    if (index == backpressure->counted + 1) backpressure->counted++;
}

void backpressure_note_state(struct backpressure *backpressure,
                             const struct rollup_state *state,
                             struct tezos_slots slots,
                             struct tezos_inbox inbox,
                             double fees_tez)
{
    struct pressure_head head = {
        .level = state->level, .applied = state->applied, .format = state->format};

    pressure_take_settings(&head, &state->settings);
    pressure_take_wrapper(&head, state->is_wrapped, state->cursor);
    pressure_take_constants(&head, slots, inbox);
    backpressure->counted = u64_max(backpressure->counted, state->applied);
    pressure_note_head(backpressure->pressure, &head, now_us_of(backpressure));
    pressure_note_posted(backpressure->pressure, (uint64_t)(fees_tez * 1e6),
                         now_us_of(backpressure));
    backpressure->mode = head.mode;
    save_fees(backpressure, false);
}

void backpressure_give_back(struct backpressure *backpressure,
                            const struct reservation *reservation)
{
    unreserve(backpressure, reservation->bytes, reservation->messages);
    if (reservation->share_cost > 0)
        shares_give_back(backpressure->shares, &reservation->address, reservation->share_cost,
                         clock_now_us());
}

/* Deposits wait behind the guest's runs, so those get only half of the backlog's levels, and all that DAL's latency adds. By default
 * that is about twice what is on its way to L1 for a guest at full pace. */
static struct verdict judge_runs(const struct backpressure *backpressure,
                                 const struct pressure_view *view,
                                 struct backpressure_load load)
{
    if (load.messages == 0 || view->limit_bytes == 0) return VERDICT_ADMITTED;
    const uint64_t levels = u64_max(
        u64_minus(view->limit_bytes / view->level_bytes, backpressure->backlog_levels / 2), 1);
    const uint64_t limit = levels * PVM_REBOOTS_MAX;
    const uint64_t used = load.runs + load.ordered_messages + backpressure->reserved_messages;
    /* A list leaves room for shorter ones, but fits a backlog that is half empty. */
    const uint64_t needed = u64_min(2 * (uint64_t)load.messages - 1, limit / 2);

    if (used + needed <= limit) return VERDICT_ADMITTED;
    const uint64_t wait_ms =
        u64_minus(load.runs + needed, limit) * (view->level_us / 1000) / PVM_REBOOTS_MAX;
    return verdict_retry(
        VERDICT_BACKLOG,
        (uint32_t)u64_min(u64_max(wait_ms, GUEST_RETRY_MS_MIN), GUEST_RETRY_MS_MAX),
        "rollup backlog: the guest would need more than %" PRIu64 " L1 levels to catch up", levels);
}

static struct pressure_view view_of(const struct backpressure *backpressure, bool is_paid)
{
    struct pressure_view view = pressure_view(backpressure->pressure, now_us_of(backpressure));

    if (backpressure->is_auto && is_paid) view.budget_mutez = view.budget_wait_us = 0;
    return view;
}

struct verdict backpressure_judge(struct backpressure *backpressure,
                                  struct reservation *ret_reservation,
                                  const struct backpressure_load *load)
{
    const uint64_t now_us = now_us_of(backpressure);
    struct pressure_view view = view_of(backpressure, load->is_paid);
    uint64_t share_cost = 0;

    if (now_us - backpressure->reserved_us > RESERVED_US_MAX)
        backpressure->reserved_bytes = backpressure->reserved_messages = 0;
    view.is_stale = load->is_stale;
    const struct pressure_request request = {.bytes = load->bytes,
                                             .unordered_bytes = backpressure->reserved_bytes};
    struct verdict verdict = pressure_judge(&view, &request);
    if (verdict.reason == VERDICT_ADMIT) verdict = judge_runs(backpressure, &view, *load);
    if (verdict.reason == VERDICT_ADMIT && backpressure->shares != NULL && load->sender.is_remote &&
        !load->is_paid) {
        share_cost = shares_cost(backpressure->mode, load->bytes, load->messages) +
                     1000 * pressure_level_increase(backpressure->pressure, &request);
        verdict =
            shares_take(backpressure->shares, &load->sender.address, share_cost, clock_now_us());
    }
    backpressure->refused_backlog += verdict.reason == VERDICT_BACKLOG;
    backpressure->refused_budget += verdict.reason == VERDICT_BUDGET;
    backpressure->refused_share += verdict.reason == VERDICT_SHARE;
    if (verdict.reason != VERDICT_ADMIT) return verdict;
    backpressure->reserved_bytes += load->bytes;
    backpressure->reserved_messages += load->messages;
    backpressure->reserved_us = now_us;
    *ret_reservation =
        (struct reservation){load->bytes, load->messages, share_cost, load->sender.address};
    return verdict;
}

bool backpressure_is_covered(const struct backpressure *backpressure, uint64_t fee, size_t bytes)
{
    return backpressure->mode != CONFIG_MODE_INBOX || fee >= bytes;
}

struct backpressure_figures backpressure_figures(const struct backpressure *backpressure,
                                                 bool has_fees)
{
    return (struct backpressure_figures){
        .view = view_of(backpressure, has_fees),
        .unready = pressure_unready(backpressure->pressure, now_us_of(backpressure)),
        .refused_backlog = backpressure->refused_backlog,
        .refused_budget = backpressure->refused_budget,
        .refused_share = backpressure->refused_share,
    };
}
