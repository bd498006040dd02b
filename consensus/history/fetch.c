#include "consensus/history/fetch.h"

#include "consensus/core/core.h"

/* The first failed attempts without an anchor pass only one pre-block each. */
#define SINGLE_STEPS 4u

static void end_question(struct fetch *fetch, uint64_t now_us)
{
    fetch->spent_us[fetch->peer] += now_us - fetch->asked_us;
    buffer_unref(fetch->run);
    fetch->run = NULL;
    fetch->phase = FETCH_CHOOSING;
}

static struct fetch_chain *chain_of(struct fetch *fetch)
{
    return &fetch->chains[tagged_namespace(fetch->hole.begin)];
}

/* The end of the hole, which the next attempt passes. The steps grow, so that a long loss which all peers share costs few
 * questions. They vary with the clock, so that every pre-block is asked for at some time. */
static struct range step_down(struct fetch_chain *chain, struct range hole, uint64_t now_us)
{
    const uint64_t longest = UINT64_C(1) << u64_min(u64_minus(++chain->failures, SINGLE_STEPS), 32);

    return (struct range){hole.end - 1 - now_us % u64_min(longest, range_size(hole)), hole.end};
}

/* `answered`: by every peer. An anchor comes from the pre-block above, so with anchors the whole hole rests. */
static void stall(struct fetch *fetch, bool answered, uint64_t now_us)
{
    struct fetch_chain *chain = chain_of(fetch);
    const bool is_denied = answered && fetch->denials == fetch->refusals;
    const bool goes_on = fetch->needs_no_anchor && fetch->refusals > 0 && !is_denied;

    ranges_add(&chain->stalled, fetch->hole);
    ranges_add(&chain->resting, goes_on ? step_down(chain, fetch->hole, now_us) : fetch->hole);
    (is_denied ? ranges_add : ranges_remove)(&chain->denied, fetch->hole);
    (answered ? ranges_add : ranges_remove)(&chain->refused, fetch->hole);
    if (fetch->timed_out && fetch->doublings < FETCH_DOUBLINGS_MAX) fetch->doublings++;
    fetch->retry_us = now_us + FETCH_RETRY_US;
    fetch->phase = FETCH_IDLE;
}

static void watch_rate(struct fetch_chain *chain, struct range next, uint64_t now_us)
{
    const bool follows_short_run = range_has(chain->hole, next.end) &&
                                   chain->hole.end - next.end < RUN_ITEMS_MAX &&
                                   chain->run_bytes < RUN_BYTES;

    if (!follows_short_run) chain->full_run_us = now_us;
    if (now_us - chain->full_run_us >= FETCH_TRICKLE_US) ranges_add(&chain->stalled, next);
    chain->hole = next;
}

/* The highest hole that is not resting, of the next namespace that has one. Empty: there is none. */
static struct range next_hole(const struct fetch *fetch, const struct ranges *lacking)
{
    for (uint32_t i = 1; i <= NAMESPACES_MAX; i++) {
        const uint32_t ns = (tagged_namespace(fetch->hole.begin) + i) % NAMESPACES_MAX;

        if (lacking[ns].count == 0) continue;
        struct ranges open = lacking[ns];
        ranges_subtract(&open, &fetch->chains[ns].resting);
        if (open.count > 0) return open.items[open.count - 1];
    }
    return (struct range){0};
}

/* Forgets the holes of the namespaces that lack nothing. True when none lacks anything. */
static bool forget_filled(struct fetch *fetch, const struct ranges *lacking)
{
    bool is_complete = true;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        struct fetch_chain *chain = &fetch->chains[ns];

        if (lacking[ns].count == 0)
            chain->stalled.count = chain->denied.count = chain->refused.count =
                chain->resting.count = 0;
        is_complete &= lacking[ns].count == 0;
    }
    return is_complete;
}

/* Stalled holes are tried again only when no other one is left. False: there is nothing to do now. */
static bool choose_hole(struct fetch *fetch, const struct ranges *lacking, uint64_t now_us)
{
    if (forget_filled(fetch, lacking)) {
        fetch->doublings = 0;
        fetch->has_waited = false;
        return false;
    }
    if (range_size(next_hole(fetch, lacking)) == 0) {
        fetch->has_waited = false;
        if (now_us < fetch->retry_us) return false;
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
            fetch->chains[ns].resting.count = 0;
    }
    fetch->hole = next_hole(fetch, lacking);
    watch_rate(chain_of(fetch), fetch->hole, now_us);
    fetch->tried = (struct authority_set){0};
    if (!ranges_have(&chain_of(fetch)->resting, fetch->hole.end)) chain_of(fetch)->failures = 0;
    fetch->denials = fetch->refusals = 0;
    fetch->timed_out = false;
    fetch->begun_us = now_us;
    fetch->phase = FETCH_ANCHORING;
    fetch->options.find_anchor(fetch->options.context, fetch->hole.end - 1);
    return true;
}

void fetch_set_anchor(struct fetch *fetch, const struct digest *anchor, uint64_t now_us)
{
    CHECK(fetch->phase == FETCH_ANCHORING);
    fetch->phase = FETCH_CHOOSING;
    fetch->needs_no_anchor = false;
    if (anchor != NULL)
        fetch->anchor = *anchor;
    else
        stall(fetch, false, now_us);
}

void fetch_without_anchor(struct fetch *fetch)
{
    CHECK(fetch->phase == FETCH_ANCHORING);
    fetch->phase = FETCH_CHOOSING;
    fetch->needs_no_anchor = true;
}

void fetch_pass(struct fetch *fetch, struct range whole)
{
    CHECK(fetch->phase == FETCH_ANCHORING);
    ranges_add(&chain_of(fetch)->stalled, whole);
    ranges_add(&chain_of(fetch)->resting, whole);
    fetch->phase = FETCH_IDLE;
}

static void ask(struct fetch *fetch, authority_t peer, uint64_t now_us)
{
    uint8_t body[1 + 8 + 8];
    struct writer writer = writer_make(body, sizeof body);

    writer_u8(&writer, WIRE_WANT_HISTORY);
    writer_u64(&writer, fetch->hole.begin);
    writer_u64(&writer, fetch->hole.end);
    authority_set_add(&fetch->tried, peer);
    fetch->peer = peer;
    fetch->asked_us = now_us;
    fetch->phase = FETCH_WAITING;
    fetch->options.send(fetch->options.context, peer, writer_view(&writer));
}

static void choose_peer(struct fetch *fetch, const struct fetch_peers *peers, uint64_t now_us)
{
    authority_t best = AUTHORITIES_MAX;

    for (authority_t peer = 0; peer < AUTHORITIES_MAX; peer++) {
        if (!authority_set_has(&peers->reachable, peer) || authority_set_has(&fetch->tried, peer))
            continue;
        if (best == AUTHORITIES_MAX || fetch->spent_us[peer] < fetch->spent_us[best]) best = peer;
    }
    fetch->has_waited |= best == AUTHORITIES_MAX && now_us - fetch->begun_us >= FETCH_RETRY_US;
    if (best < AUTHORITIES_MAX)
        ask(fetch, best, now_us);
    else if (fetch->denials == peers->count || fetch->has_waited)
        stall(fetch, fetch->refusals >= peers->count, now_us);
}

static bool has_new_hole(const struct fetch *fetch, const struct ranges *lacking)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        if (lacking[ns].count == 0) continue;
        struct ranges fresh = lacking[ns];

        ranges_subtract(&fresh, &fetch->chains[ns].stalled);
        ranges_remove(&fresh, fetch->hole);
        if (fresh.count > 0) return true;
    }
    return false;
}

/* A long timeout for a stalled hole must not delay a new one. */
static void yield_to_new_hole(struct fetch *fetch, const struct ranges *lacking, uint64_t now_us)
{
    if (!ranges_have(&chain_of(fetch)->stalled, fetch->hole.end - 1) ||
        !has_new_hole(fetch, lacking))
        return;
    end_question(fetch, now_us);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        fetch->chains[ns].resting = fetch->chains[ns].stalled;
    fetch->doublings = 0;
    fetch->phase = FETCH_IDLE;
}

static void store_run(struct fetch *fetch)
{
    struct buffer *run = fetch->run;

    chain_of(fetch)->run_bytes = (uint32_t)run->len;
    fetch->run = NULL;
    fetch->phase = FETCH_STORING;
    fetch->options.take_run(fetch->options.context, run, fetch->hole,
                            fetch->needs_no_anchor ? NULL : &fetch->anchor);
}

/* A run begins with its newest pre-block, so its first items are a run too. False: not even one is whole. */
static bool cut_run(struct buffer *run)
{
    struct reader reader = reader_make(run->data, run->len);
    size_t whole = 0;

    while (reader.left > 0) {
        (void)reader_view(&reader, reader_u32(&reader));
        if (reader.failed) break;
        whole = run->len - reader.left;
    }
    run->len = whole;
    return whole > 0;
}

static void watch_question(struct fetch *fetch, const struct fetch_peers *peers, uint64_t now_us)
{
    const bool is_late = now_us - fetch->asked_us >= (uint64_t)FETCH_TIMEOUT_US << fetch->doublings;

    fetch->timed_out |= is_late;
    if (!is_late && authority_set_has(&peers->reachable, fetch->peer)) return;
    if (fetch->run == NULL || !cut_run(fetch->run)) {
        end_question(fetch, now_us);
        return;
    }
    if (is_late && fetch->doublings < FETCH_DOUBLINGS_MAX) fetch->doublings++;
    store_run(fetch);
}

void fetch_step(struct fetch *fetch,
                const struct ranges lacking[NAMESPACES_MAX],
                const struct fetch_peers *peers,
                uint64_t now_us)
{
    if (fetch->phase == FETCH_WAITING) yield_to_new_hole(fetch, lacking, now_us);
    if (fetch->phase == FETCH_WAITING) watch_question(fetch, peers, now_us);
    if (fetch->phase == FETCH_CHOOSING &&
        !ranges_have(&lacking[tagged_namespace(fetch->hole.begin)], fetch->hole.end - 1))
        fetch->phase = FETCH_IDLE;
    if (fetch->phase == FETCH_CHOOSING) choose_peer(fetch, peers, now_us);
    /* A hole may stall at once. The bound leaves the rest to the next call. */
    for (uint32_t i = 0; i < NAMESPACES_MAX && fetch->phase == FETCH_IDLE; i++) {
        if (!choose_hole(fetch, lacking, now_us)) return;
        if (fetch->phase == FETCH_CHOOSING) choose_peer(fetch, peers, now_us);
    }
}

static bool take_part(struct fetch *fetch, struct reader *reader)
{
    const uint32_t offset = reader_u32(reader);
    const uint32_t total = reader_u32(reader);
    const struct bytes part = reader_view(reader, reader->left);

    if (part.len == 0 || total > RUN_BYTES_MAX || (uint64_t)offset + part.len > total) return false;
    if (fetch->run == NULL) {
        fetch->run = buffer_new(total);
        fetch->total = total;
    }
    struct buffer *run = fetch->run;
    if (total != fetch->total || offset != run->len) return false;
    memcpy(run->data + offset, part.data, part.len);
    run->len += part.len;
    if (run->len == total) store_run(fetch);
    return true;
}

bool fetch_receive(struct fetch *fetch, authority_t peer, struct bytes body, uint64_t now_us)
{
    struct reader reader = reader_make(body.data + 1, body.len - 1);

    if (fetch->phase != FETCH_WAITING || peer != fetch->peer ||
        reader_u64(&reader) != fetch->hole.end)
        return false;
    if (body.data[0] == WIRE_HISTORY && take_part(fetch, &reader)) return true;
    const bool is_unreadable = reader_u8(&reader) != 0;
    const bool is_valid = body.data[0] == WIRE_NO_HISTORY && reader_done(&reader);

    fetch->refusals += is_valid;
    fetch->denials += is_valid && !is_unreadable;
    end_question(fetch, now_us);
    return is_valid;
}

void fetch_stored(struct fetch *fetch, bool is_valid, uint64_t now_us)
{
    CHECK(fetch->phase == FETCH_STORING);
    end_question(fetch, now_us);
    if (!is_valid) return;
    chain_of(fetch)->failures = 0;
    ranges_remove(&chain_of(fetch)->stalled, fetch->hole);
    ranges_remove(&chain_of(fetch)->denied, fetch->hole);
    fetch->phase = FETCH_IDLE;
}

void fetch_reset(struct fetch *fetch)
{
    buffer_unref(fetch->run);
    fetch->run = NULL;
    memset(fetch->spent_us, 0, sizeof fetch->spent_us);
    fetch->tried = (struct authority_set){0};
    fetch->denials = fetch->refusals = 0;
    fetch->has_waited = false;
    if (fetch->phase == FETCH_CHOOSING || fetch->phase == FETCH_WAITING) fetch->phase = FETCH_IDLE;
}
