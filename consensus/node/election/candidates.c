#include "consensus/node/election/candidates.h"

/* Each request takes a thread and two descriptors, for up to KNOCK_MS_MAX. */
#define CALLS_MAX 8u

/* It names the first committee, which a candidate knows even if it lacks the last handover. */
static struct knock_call *ask(const struct election_entry *entry, const struct network *network)
{
    const struct public_key keys[] = {entry->key, entry->network_key};
    const struct knock knock = {.kind = KNOCK_KEYS,
                                .committee = network->first.committee.digest,
                                .body = {(const uint8_t *)keys, sizeof keys}};
    struct authority_entry member;

    entry_describe(&member, entry);
    return knock_call_start(&member.primary, &knock);
}

/* Returns the number of requests that are still open. */
static uint32_t collect(struct candidates *candidates)
{
    uint32_t open = 0;

    for (uint32_t i = 0; i < LINE_BIDS_MAX; i++) {
        struct knock_call **call = &candidates->calls[i];
        struct bytes refusal;

        if (*call != NULL && knock_call_is_done(*call)) {
            candidates->asked |= UINT64_C(1) << i;
            candidates->answering &= ~(UINT64_C(1) << i);
            if (knock_call_answer(*call, &refusal) && refusal.len == 0)
                candidates->answering |= UINT64_C(1) << i;
            knock_call_close(*call);
            *call = NULL;
        }
        open += *call != NULL;
    }
    return open;
}

void candidates_turn(struct candidates *candidates,
                     const struct election_line *line,
                     const struct network *network,
                     uint64_t now_ms,
                     uint64_t interval_ms)
{
    uint32_t open = collect(candidates);

    if (open == 0 && candidates->next == line->candidates_count) {
        candidates->were_all_asked = true;
        if (now_ms >= candidates->again_ms) candidates->next = 0;
    }
    for (; open < CALLS_MAX && candidates->next < line->candidates_count; open++) {
        const uint32_t i = candidates->next++;

        candidates->calls[i] = ask(&line->candidates[i].entry, network);
        candidates->again_ms = now_ms + interval_ms;
    }
}

void candidates_close(struct candidates *candidates)
{
    for (uint32_t i = 0; i < LINE_BIDS_MAX; i++)
        knock_call_close(candidates->calls[i]);
    *candidates = (struct candidates){0};
}
