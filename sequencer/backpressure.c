#include "sequencer/backpressure.h"

#include <stdlib.h>

#include "common/clock.h"
#include "sequencer/rollup/rollup.h"

/* Reservations expire this long after the last one, in case a member lost a transaction. */
#define RESERVED_US_MAX 30000000u

struct backpressure {
    struct pressure *pressure;
    uint32_t references; /* the owner's, and one for each forwarded submission */
    uint64_t counted;    /* pre-blocks; after a restart, one stream begins far ahead of the other */
    uint64_t reserved_bytes;
    uint64_t reserved_us;
    uint64_t refused_backlog;
    uint64_t refused_budget;
};

struct forwarded {
    struct backpressure *backpressure;
    struct submission submission;
    size_t bytes;
};

struct backpressure *backpressure_new(const struct pressure_options *options)
{
    struct backpressure *backpressure = calloc(1, sizeof *backpressure);

    CHECK(backpressure != NULL);
    backpressure->pressure = pressure_new(options);
    backpressure->references = 1;
    return backpressure;
}

void backpressure_release(struct backpressure *backpressure)
{
    if (--backpressure->references > 0) return;
    pressure_free(backpressure->pressure);
    free(backpressure);
}

void backpressure_note_preblock(struct backpressure *backpressure, const struct preblock *header)
{
    if (backpressure == NULL || header->index != backpressure->counted + 1) return;
    backpressure->counted++;
    backpressure->reserved_bytes = u64_minus(backpressure->reserved_bytes, header->bytes);
    pressure_note_ordered(backpressure->pressure, header->index, header->bytes, clock_now_us());
}

void backpressure_note_state(struct backpressure *backpressure,
                             const struct rollup_state *state,
                             struct tezos_slots slots,
                             double fees_tez)
{
    struct pressure_head head = {
        .level = state->level, .applied = state->applied, .format = state->format};

    if (backpressure == NULL) return;
    pressure_take_settings(&head, &state->settings);
    pressure_take_wrapper(&head, state->is_wrapped, state->cursor);
    head.slot_bytes = slots.capacity;
    if (head.mode == CONFIG_MODE_DAL && slots.capacity == 0) head.mode = CONFIG_MODE_INBOX;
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
        backpressure->reserved_bytes = u64_minus(backpressure->reserved_bytes, forwarded->bytes);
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

/* Reserves the bytes if it admits them. */
static struct pressure_verdict judge(struct backpressure *backpressure, size_t bytes, bool is_stale)
{
    const uint64_t now_us = clock_now_us();
    struct pressure_view view = pressure_view(backpressure->pressure, now_us);

    if (now_us - backpressure->reserved_us > RESERVED_US_MAX) backpressure->reserved_bytes = 0;
    view.is_stale = is_stale;
    const struct pressure_request request = {.bytes = bytes,
                                             .unordered_bytes = backpressure->reserved_bytes};
    const struct pressure_verdict verdict = pressure_judge(&view, &request);
    backpressure->refused_backlog += verdict.action == PRESSURE_REFUSE_BACKLOG;
    backpressure->refused_budget += verdict.action == PRESSURE_REFUSE_BUDGET;
    if (verdict.action == PRESSURE_ADMIT) {
        backpressure->reserved_bytes += bytes;
        backpressure->reserved_us = now_us;
    }
    return verdict;
}

void backpressure_submit(struct backpressure *backpressure,
                         struct consensus *consensus,
                         struct bytes transaction,
                         const struct submission *submission,
                         bool is_stale)
{
    struct submission wrapped = *submission;

    if (backpressure != NULL) {
        const struct pressure_verdict verdict = judge(backpressure, transaction.len, is_stale);
        if (verdict.action != PRESSURE_ADMIT) {
            submission_end_busy(submission, verdict.text, verdict.retry_ms);
            return;
        }
        struct forwarded *forwarded = malloc(sizeof *forwarded);
        CHECK(forwarded != NULL);
        *forwarded = (struct forwarded){backpressure, *submission, transaction.len};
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
