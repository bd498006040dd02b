#include "consensus/history/fetch.h"

#include "consensus/core/core.h"

static void end_question(struct fetch *fetch, uint64_t now_us)
{
    fetch->spent_us[fetch->peer] += now_us - fetch->asked_us;
    buffer_unref(fetch->run);
    fetch->run = NULL;
    fetch->phase = FETCH_CHOOSING;
}

static void stall(struct fetch *fetch, bool is_denied, uint64_t now_us)
{
    ranges_add(&fetch->stalled, fetch->hole);
    ranges_add(&fetch->resting, fetch->hole);
    (is_denied ? ranges_add : ranges_remove)(&fetch->denied, fetch->hole);
    if (fetch->timed_out && fetch->doublings < FETCH_DOUBLINGS_MAX) fetch->doublings++;
    fetch->retry_us = now_us + FETCH_RETRY_US;
    fetch->phase = FETCH_IDLE;
}

static void watch_rate(struct fetch *fetch, struct range next, uint64_t now_us)
{
    const bool follows_short_run = range_has(fetch->hole, next.end) &&
                                   fetch->hole.end - next.end < RUN_ITEMS_MAX &&
                                   fetch->total < RUN_BYTES;

    if (!follows_short_run) fetch->full_run_us = now_us;
    if (now_us - fetch->full_run_us >= FETCH_TRICKLE_US) ranges_add(&fetch->stalled, next);
}

/* Stalled holes are tried again only when no other one is left. */
static void choose_hole(struct fetch *fetch, const struct ranges *lacking, uint64_t now_us)
{
    struct ranges open = *lacking;

    if (open.count == 0) {
        fetch->stalled.count = fetch->denied.count = fetch->resting.count = fetch->doublings = 0;
        return;
    }
    ranges_subtract(&open, &fetch->resting);
    if (open.count == 0 && now_us < fetch->retry_us) return;
    if (open.count == 0) {
        fetch->resting.count = 0;
        open = *lacking;
    }
    watch_rate(fetch, open.items[open.count - 1], now_us);
    fetch->hole = open.items[open.count - 1];
    fetch->tried = (struct authority_set){0};
    fetch->denials = 0;
    fetch->timed_out = false;
    fetch->begun_us = now_us;
    fetch->phase = FETCH_ANCHORING;
    fetch->options.find_anchor(fetch->options.context, fetch->hole.end - 1);
}

void fetch_set_anchor(struct fetch *fetch, const struct digest *anchor, uint64_t now_us)
{
    CHECK(fetch->phase == FETCH_ANCHORING);
    fetch->phase = FETCH_CHOOSING;
    if (anchor != NULL)
        fetch->anchor = *anchor;
    else
        stall(fetch, false, now_us);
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
    if (best < AUTHORITIES_MAX)
        ask(fetch, best, now_us);
    else if (fetch->denials == peers->count || now_us - fetch->begun_us >= FETCH_RETRY_US)
        stall(fetch, fetch->denials == peers->count, now_us);
}

/* A long timeout for a stalled hole must not delay a new one. */
static void yield_to_new_hole(struct fetch *fetch, const struct ranges *lacking, uint64_t now_us)
{
    struct ranges fresh = *lacking;

    ranges_subtract(&fresh, &fetch->stalled);
    ranges_remove(&fresh, fetch->hole);
    if (fresh.count == 0 || !ranges_have(&fetch->stalled, fetch->hole.end - 1)) return;
    end_question(fetch, now_us);
    fetch->resting = fetch->stalled;
    fetch->doublings = 0;
    fetch->phase = FETCH_IDLE;
}

void fetch_step(struct fetch *fetch,
                const struct ranges *lacking,
                const struct fetch_peers *peers,
                uint64_t now_us)
{
    if (fetch->phase == FETCH_WAITING) yield_to_new_hole(fetch, lacking, now_us);
    if (fetch->phase == FETCH_WAITING) {
        const bool is_late = now_us - fetch->asked_us >= (uint64_t)FETCH_TIMEOUT_US
                                                             << fetch->doublings;

        fetch->timed_out |= is_late;
        if (is_late || !authority_set_has(&peers->reachable, fetch->peer))
            end_question(fetch, now_us);
    }
    if (fetch->phase == FETCH_CHOOSING && !ranges_have(lacking, fetch->hole.end - 1))
        fetch->phase = FETCH_IDLE;
    if (fetch->phase == FETCH_IDLE) choose_hole(fetch, lacking, now_us);
    if (fetch->phase == FETCH_CHOOSING) choose_peer(fetch, peers, now_us);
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
    if (run->len < total) return true;
    fetch->run = NULL;
    fetch->phase = FETCH_STORING;
    fetch->options.take_run(fetch->options.context, run, fetch->hole, &fetch->anchor);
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

    fetch->denials += is_valid && !is_unreadable;
    end_question(fetch, now_us);
    return is_valid;
}

void fetch_stored(struct fetch *fetch, bool is_valid, uint64_t now_us)
{
    CHECK(fetch->phase == FETCH_STORING);
    end_question(fetch, now_us);
    if (!is_valid) return;
    ranges_remove(&fetch->stalled, fetch->hole);
    ranges_remove(&fetch->denied, fetch->hole);
    fetch->phase = FETCH_IDLE;
}

void fetch_reset(struct fetch *fetch)
{
    buffer_unref(fetch->run);
    fetch->run = NULL;
    memset(fetch->spent_us, 0, sizeof fetch->spent_us);
    fetch->tried = (struct authority_set){0};
    fetch->denials = 0;
    if (fetch->phase == FETCH_CHOOSING || fetch->phase == FETCH_WAITING) fetch->phase = FETCH_IDLE;
}
