#include "sequencer/ahead/drops.h"

#include <inttypes.h>

#include "common/log.h"

/* Returns how many a line must report now. */
static uint64_t advance(struct drops_kind *kind,
                        const struct durable *state,
                        struct guest_records records,
                        uint64_t now_us)
{
    if (records.count > kind->highest) {
        kind->count += records.count - kind->highest;
        kind->highest = records.count;
        (void)guest_read_record(&kind->last, state, records, 1);
    }
    const uint64_t news = kind->count - kind->logged;

    if (news == 0 || now_us < kind->next_log_us) return 0;
    kind->logged = kind->count;
    kind->next_log_us = now_us + DROPS_LOG_US;
    return news;
}

void drops_note(struct drops *drops, const struct durable *state, uint64_t now_us)
{
    const struct wrapped_progress progress = guest_progress(state);
    const struct guest_records dropped = {WRAPPED_DROPPED_PATH, progress.dropped};
    const struct guest_records items = {WRAPPED_DROPPED_ITEMS_PATH, progress.dropped_items};

    if (!drops->has_state) {
        drops->has_state = true;
        drops->transactions.highest = dropped.count;
        drops->from_l1.highest = items.count;
    }
    const uint64_t transactions = advance(&drops->transactions, state, dropped, now_us);
    const uint64_t messages = advance(&drops->from_l1, state, items, now_us);

    if (transactions > 0)
        log_warn("optimistic: the wrapper has dropped %" PRIu64 " transaction%s without any "
                 "effect, the last in pre-block %" PRIu64
                 "; see docs/reference/wrapping.md#dropped-transactions",
                 transactions, transactions == 1 ? "" : "s", drops->transactions.last.index);
    if (messages > 0)
        log_warn("optimistic: the wrapper has dropped %" PRIu64 " message%s from L1 without any "
                 "effect, the last in item %" PRIu64
                 "; see docs/reference/wrapping.md#dropped-transactions",
                 messages, messages == 1 ? "" : "s", drops->from_l1.last.index);
}
