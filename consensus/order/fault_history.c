#include "consensus/order/fault_history.h"

_Static_assert(sizeof(struct slot_faults) == 32, "compared and encoded without padding");

void fault_history_init(struct fault_history *history, uint32_t window, uint32_t scale)
{
    CHECK(window >= 1 && window <= SCHEDULE_WINDOW);
    CHECK(scale >= 1 && scale <= LANES_MAX);

    memset(history, 0, sizeof *history);
    history->window = window;
    history->scale = scale;
}

const struct earlier_faults *fault_history_earlier(const struct fault_history *history,
                                                   round_t round)
{
    return &history->next[round % history->window];
}

void fault_history_take(struct fault_history *history,
                        round_t round,
                        const struct slot_faults *own,
                        const struct earlier_faults *earlier)
{
    struct earlier_faults next = {0};

    CHECK(earlier->count < history->scale);
    for (uint32_t i = 0; i + 1 < history->scale; i++) {
        next.of[i] = i == 0 ? *own : earlier->of[i - 1];
        if (!slot_faults_are_empty(&next.of[i])) next.count = i + 1;
    }
    history->next[round % history->window] = next;
}

uint32_t slot_faults_count(const struct slot_faults *faults, authority_t author)
{
    return (uint32_t)authority_set_has(&faults->skipped, author) +
           (uint32_t)authority_set_has(&faults->weak, author);
}

bool slot_faults_are_empty(const struct slot_faults *faults)
{
    return authority_set_is_empty(&faults->skipped) && authority_set_is_empty(&faults->weak);
}

bool earlier_faults_equal(const struct earlier_faults *a, const struct earlier_faults *b)
{
    return a->count == b->count && memcmp(a->of, b->of, a->count * sizeof a->of[0]) == 0;
}
