#include "sequencer/backpressure.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "sequencer/rollup/rollup.h"

/* Reservations expire this long after the last one, in case a member lost a transaction. */
#define RESERVED_US_MAX    30000000u

#define GUEST_RETRY_MS_MIN 1000u
#define GUEST_RETRY_MS_MAX 30000u

struct backpressure {
    struct pressure *pressure;
    uint32_t backlog_levels;
    uint32_t references; /* the owner's, and one for each forwarded submission */
    uint64_t counted;    /* pre-blocks; after a restart, one stream begins far ahead of the other */
    uint64_t reserved_bytes;
    uint64_t reserved_messages;
    uint64_t reserved_us;
    uint64_t refused_backlog;
    uint64_t refused_budget;
};

struct forwarded {
    struct backpressure *backpressure;
    struct submission submission;
    size_t bytes;
    uint32_t messages;
};

struct backpressure *backpressure_new(const struct pressure_options *options)
{
    struct backpressure *backpressure = calloc(1, sizeof *backpressure);

    CHECK(backpressure != NULL);
    backpressure->pressure = pressure_new(options);
    backpressure->backlog_levels = options->backlog_levels;
    backpressure->references = 1;
    return backpressure;
}

void backpressure_release(struct backpressure *backpressure)
{
    if (--backpressure->references > 0) return;
    pressure_free(backpressure->pressure);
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
    if (backpressure == NULL || header->index != backpressure->counted + 1) return;
    backpressure->counted++;
    unreserve(backpressure, header->bytes, messages);
    pressure_note_ordered(backpressure->pressure, header->index, header->bytes, clock_now_us());
}

void backpressure_note_state(struct backpressure *backpressure,
                             const struct rollup_state *state,
                             struct tezos_slots slots,
                             struct tezos_inbox inbox,
                             double fees_tez)
{
    struct pressure_head head = {
        .level = state->level, .applied = state->applied, .format = state->format};

    if (backpressure == NULL) return;
    pressure_take_settings(&head, &state->settings);
    pressure_take_wrapper(&head, state->is_wrapped, state->cursor);
    pressure_take_constants(&head, slots, inbox);
    backpressure->counted = u64_max(backpressure->counted, state->applied);
    pressure_note_head(backpressure->pressure, &head, clock_now_us());
    pressure_note_posted(backpressure->pressure, (uint64_t)(fees_tez * 1e6), clock_now_us());
}

/* Frees `forwarded`, and returns the client's submission. */
static struct submission settle(struct forwarded *forwarded, enum submitted result)
{
    const struct submission submission = forwarded->submission;
    struct backpressure *backpressure = forwarded->backpressure;

    if (result != SUBMITTED_OK && result != SUBMITTED_UNCERTAIN)
        unreserve(backpressure, forwarded->bytes, forwarded->messages);
    backpressure_release(backpressure);
    free(forwarded);
    return submission;
}

static void on_done(void *context,
                    enum submitted result,
                    const struct receipt *receipt,
                    const char *text)
{
    const struct submission submission = settle(context, result);

    submission.done(submission.context, result, receipt, text);
}

static void on_busy(void *context, const char *text, uint32_t retry_ms)
{
    const struct submission submission = settle(context, SUBMITTED_BUSY);

    submission_end_busy(&submission, text, retry_ms);
}

/* Deposits wait behind the guest's runs, so those get only half of the backlog's levels, and all that DAL's latency adds. By default
 * that is about twice what is on its way to L1 for a guest at full pace. */
static struct pressure_verdict judge_runs(const struct backpressure *backpressure,
                                          const struct pressure_view *view,
                                          struct backpressure_guest guest)
{
    if (guest.messages == 0 || view->limit_bytes == 0)
        return (struct pressure_verdict){.action = PRESSURE_ADMIT};
    const uint64_t levels = u64_max(
        u64_minus(view->limit_bytes / view->level_bytes, backpressure->backlog_levels / 2), 1);
    const uint64_t limit = levels * PVM_REBOOTS_MAX;
    const uint64_t used = guest.runs + guest.ordered_messages + backpressure->reserved_messages;
    /* A list leaves room for shorter ones, but fits a backlog that is half empty. */
    const uint64_t needed = u64_min(2 * (uint64_t)guest.messages - 1, limit / 2);

    if (used + needed <= limit) return (struct pressure_verdict){.action = PRESSURE_ADMIT};
    const uint64_t wait_ms =
        u64_minus(guest.runs + needed, limit) * (view->level_us / 1000) / PVM_REBOOTS_MAX;
    struct pressure_verdict verdict = {
        .action = PRESSURE_REFUSE_BACKLOG,
        .retry_ms = (uint32_t)u64_min(u64_max(wait_ms, GUEST_RETRY_MS_MIN), GUEST_RETRY_MS_MAX)};

    (void)snprintf(verdict.text, sizeof verdict.text,
                   "rollup backlog: the guest would need more than %" PRIu64
                   " L1 levels to catch up; retry in %u s",
                   levels, (verdict.retry_ms + 999) / 1000);
    return verdict;
}

/* Reserves the bytes and messages if it admits them. */
static struct pressure_verdict judge(struct backpressure *backpressure,
                                     size_t bytes,
                                     struct backpressure_guest guest,
                                     bool is_stale)
{
    const uint64_t now_us = clock_now_us();
    struct pressure_view view = pressure_view(backpressure->pressure, now_us);

    if (now_us - backpressure->reserved_us > RESERVED_US_MAX)
        backpressure->reserved_bytes = backpressure->reserved_messages = 0;
    view.is_stale = is_stale;
    const struct pressure_request request = {.bytes = bytes,
                                             .unordered_bytes = backpressure->reserved_bytes};
    struct pressure_verdict verdict = pressure_judge(&view, &request);
    if (verdict.action == PRESSURE_ADMIT) verdict = judge_runs(backpressure, &view, guest);
    backpressure->refused_backlog += verdict.action == PRESSURE_REFUSE_BACKLOG;
    backpressure->refused_budget += verdict.action == PRESSURE_REFUSE_BUDGET;
    if (verdict.action == PRESSURE_ADMIT) {
        backpressure->reserved_bytes += bytes;
        backpressure->reserved_messages += guest.messages;
        backpressure->reserved_us = now_us;
    }
    return verdict;
}

void backpressure_submit(struct backpressure *backpressure,
                         struct consensus *consensus,
                         struct bytes transaction,
                         struct backpressure_guest guest,
                         const struct submission *submission,
                         bool is_stale)
{
    struct submission wrapped = *submission;

    if (backpressure != NULL) {
        const struct pressure_verdict verdict =
            judge(backpressure, transaction.len, guest, is_stale);
        if (verdict.action != PRESSURE_ADMIT) {
            submission_end_busy(submission, verdict.text, verdict.retry_ms);
            return;
        }
        struct forwarded *forwarded = malloc(sizeof *forwarded);
        CHECK(forwarded != NULL);
        *forwarded = (struct forwarded){backpressure, *submission, transaction.len, guest.messages};
        backpressure->references++;
        wrapped.done = on_done;
        wrapped.busy = on_busy;
        wrapped.context = forwarded;
    }
    consensus_submit(consensus, transaction.data, transaction.len, &wrapped);
}

struct backpressure_figures backpressure_figures(const struct backpressure *backpressure)
{
    if (backpressure == NULL) return (struct backpressure_figures){0};
    return (struct backpressure_figures){
        .view = pressure_view(backpressure->pressure, clock_now_us()),
        .unready = pressure_unready(backpressure->pressure, clock_now_us()),
        .refused_backlog = backpressure->refused_backlog,
        .refused_budget = backpressure->refused_budget,
    };
}
