#include "consensus/node/election/candidates.h"

/* Each request takes a thread and two descriptors, for up to KNOCK_MS_MAX. */
#define CALLS_MAX 8u

/* It names the first committee, which a candidate knows even if it lacks the last handover. */
static struct knock_call *ask(const struct election_entry *entry,
                              const struct network *network,
                              bool at_worker)
{
    const struct public_key keys[] = {entry->key, entry->network_key};
    const struct knock knock = {.kind = KNOCK_KEYS,
                                .committee = network->first.committee.digest,
                                .body = {(const uint8_t *)keys, sizeof keys}};
    struct authority_entry member;

    entry_describe(&member, entry);
    return knock_call_start(at_worker ? &member.worker : &member.primary, &knock);
}

static void set_bit(uint64_t *bits, uint32_t i, bool value)
{
    *bits = (*bits & ~(UINT64_C(1) << i)) | (uint64_t)value << i;
}

/* For candidate i, whose call is done. */
static void take_answer(struct candidates *candidates,
                        uint32_t i,
                        const struct election_entry *entry,
                        const struct network *network)
{
    const bool was_at_worker = candidates->at_worker >> i & 1;
    struct bytes refusal;
    const bool passes = knock_call_answer(candidates->calls[i], &refusal) && refusal.len == 0;

    knock_call_close(candidates->calls[i]);
    candidates->calls[i] = passes && !was_at_worker ? ask(entry, network, true) : NULL;
    set_bit(&candidates->at_worker, i, candidates->calls[i] != NULL);
    if (candidates->calls[i] != NULL) return;
    set_bit(&candidates->asked, i, true);
    set_bit(&candidates->answering, i, was_at_worker && passes);
    set_bit(&candidates->lacking_worker, i, was_at_worker && !passes);
}

/* Returns the number of requests that are still open. */
static uint32_t collect(struct candidates *candidates,
                        const struct election_line *line,
                        const struct network *network)
{
    uint32_t open = 0;

    for (uint32_t i = 0; i < LINE_BIDS_MAX; i++) {
        if (candidates->calls[i] != NULL && knock_call_is_done(candidates->calls[i]))
            take_answer(candidates, i, &line->candidates[i].entry, network);
        open += candidates->calls[i] != NULL;
    }
    return open;
}

void candidates_turn(struct candidates *candidates,
                     const struct election_line *line,
                     const struct network *network,
                     uint64_t now_ms,
                     uint64_t interval_ms)
{
    uint32_t open = collect(candidates, line, network);

    if (open == 0 && candidates->next == line->candidates_count) {
        candidates->were_all_asked = true;
        if (now_ms >= candidates->again_ms) candidates->next = 0;
    }
    for (; open < CALLS_MAX && candidates->next < line->candidates_count; open++) {
        const uint32_t i = candidates->next++;

        candidates->calls[i] = ask(&line->candidates[i].entry, network, false);
        candidates->again_ms = now_ms + interval_ms;
    }
}

void candidates_close(struct candidates *candidates)
{
    for (uint32_t i = 0; i < LINE_BIDS_MAX; i++)
        knock_call_close(candidates->calls[i]);
    *candidates = (struct candidates){0};
}
