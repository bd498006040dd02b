#include "consensus/core/prefetch.h"

/* A slice is sized for three quarters of an answer, because certificates differ in size. */
#define SLICE_BYTES (WIRE_ANSWER_BYTES_MAX / 4u * 3u)

/* An answer above this size may have been cut for lack of room, also if it claims to be complete. */
#define FULL_BYTES (WIRE_ANSWER_BYTES_MAX / 8u * 7u)

_Static_assert(CERTIFICATE_BYTES_MAX <= WIRE_ANSWER_BYTES_MAX - FULL_BYTES,
               "an honest peer cuts only a full answer");

void prefetch_place(struct prefetch *prefetch,
                    struct region *region,
                    const struct synchronizer *synchronizer)
{
    const uint32_t members = synchronizer->committee->count;

    *prefetch = (struct prefetch){.synchronizer = synchronizer,
                                  .capacity = (uint32_t)u64_min(members, PREFETCH_SLICES_MAX)};
    prefetch->suppliers = region_take(region, sizeof *prefetch->suppliers * members);
    for (uint32_t i = 0; i < prefetch->capacity; i++)
        prefetch->slices[i].bytes = region_take(region, WIRE_ANSWER_BYTES_MAX);
}

static uint32_t members_of(const struct prefetch *prefetch)
{
    return prefetch->synchronizer->committee->count;
}

static uint64_t position_of(const struct prefetch *prefetch, round_t round, authority_t author)
{
    return round * members_of(prefetch) + author;
}

static round_t round_of(const struct prefetch *prefetch, uint64_t position)
{
    return position / members_of(prefetch);
}

/* Where the queue's slice `i`, counted from the lowest, is in `slices`. */
static uint32_t slot_of(const struct prefetch *prefetch, uint32_t i)
{
    return (prefetch->first + i) % prefetch->capacity;
}

static void drop_lowest(struct prefetch *prefetch)
{
    CHECK(prefetch->count > 0);
    prefetch->first = slot_of(prefetch, 1);
    prefetch->count--;
}

void prefetch_start(struct prefetch *prefetch, round_t after, size_t bytes, uint32_t certificates)
{
    CHECK(!prefetch->active);
    CHECK(bytes > 0);
    prefetch->active = true;
    prefetch->next = position_of(prefetch, after + 1, 0);
    prefetch->bytes = bytes;
    prefetch->certificates = certificates;
    prefetch->answer_us = 0;
    prefetch->measured = 0;
    for (authority_t a = 0; a < members_of(prefetch); a++)
        prefetch->suppliers[a] = (struct supplier){.free_us = prefetch->suppliers[a].free_us};
}

/* ---- requests -------------------------------------------------------------------------------- */

static bool can_supply(const struct prefetch *prefetch, authority_t peer, const struct slice *slice)
{
    const struct sync_peer *known = &prefetch->synchronizer->peers[peer];

    return known->up && !prefetch->suppliers[peer].has_failed &&
           known->claimed >= round_of(prefetch, slice->end - 1);
}

/* A peer has one slice in the queue, because a faulty answer shows only when it enters. The lowest slice is exempt: the held
 * ones wait for it. */
static bool is_busy(const struct prefetch *prefetch, authority_t peer, const struct slice *wanted)
{
    for (uint32_t i = 0; i < prefetch->count; i++) {
        const struct slice *slice = &prefetch->slices[slot_of(prefetch, i)];

        if (slice->state == SLICE_WANTED || slice->peer != peer) continue;
        if (slice->state == SLICE_ASKED || wanted != &prefetch->slices[prefetch->first])
            return true;
    }
    return false;
}

/* Twice the usual delay. A fixed limit would be too short for a slow link, or let one peer slow the whole queue. */
static uint64_t overdue_us(const struct prefetch *prefetch, const struct slice *slice)
{
    if (prefetch->answer_us == 0) return slice->sent_us + SYNC_TIMEOUT_US;
    return slice->sent_us +
           u64_min(u64_max(2 * prefetch->answer_us, SYNC_SECOND_US), SYNC_TIMEOUT_US);
}

static void give_up_on_suppliers(struct prefetch *prefetch, uint64_t now_us)
{
    for (uint32_t i = 0; i < prefetch->count; i++) {
        struct slice *slice = &prefetch->slices[slot_of(prefetch, i)];

        if (slice->state != SLICE_ASKED) continue;
        if (now_us < overdue_us(prefetch, slice) && can_supply(prefetch, slice->peer, slice))
            continue;
        prefetch->suppliers[slice->peer].has_failed = true;
        slice->state = SLICE_WANTED;
    }
}

static void add_slices(struct prefetch *prefetch, round_t target)
{
    const uint64_t fitting = SLICE_BYTES * prefetch->certificates / prefetch->bytes;
    const uint64_t positions = u64_min(u64_max(fitting, 1), PREFETCH_POSITIONS_MAX);
    const uint64_t end = position_of(prefetch, target + 1, 0);

    /* Only an empty queue takes a short slice. Else each new round of the target would become a slice of its own. */
    while (prefetch->count < prefetch->capacity &&
           prefetch->next + (prefetch->count == 0 ? 1 : positions) <= end) {
        struct slice *slice = &prefetch->slices[slot_of(prefetch, prefetch->count++)];

        *slice = (struct slice){.state = SLICE_WANTED,
                                .begin = prefetch->next,
                                .end = u64_min(prefetch->next + positions, end),
                                .bytes = slice->bytes};
        prefetch->next = slice->end;
    }
}

static bool can_go_on(const struct prefetch *prefetch)
{
    const struct slice *lowest = &prefetch->slices[prefetch->first];

    if (prefetch->count == 0) return false;
    if (lowest->state != SLICE_WANTED) return true;
    for (authority_t a = 0; a < members_of(prefetch); a++)
        if (can_supply(prefetch, a, lowest)) return true;
    return false;
}

void prefetch_update(struct prefetch *prefetch, round_t after, round_t target, uint64_t now_us)
{
    const uint64_t needed = position_of(prefetch, after + 1, 0);

    CHECK(prefetch->active);
    while (prefetch->count > 0 && prefetch->slices[prefetch->first].end <= needed &&
           prefetch->slices[prefetch->first].state != SLICE_ENTERING)
        drop_lowest(prefetch);
    prefetch->next = u64_max(prefetch->next, needed);
    add_slices(prefetch, target);
    give_up_on_suppliers(prefetch, now_us);
    if (target > 0 && can_go_on(prefetch)) return;
    prefetch->active = false;
    prefetch->count = 0;
}

/* TCP starts slowly on an idle link. So once a queue's worth of peers has answered, a new one only replaces one that is slow. */
static uint64_t expected_us(const struct prefetch *prefetch, const struct supplier *supplier)
{
    if (supplier->delay_us > 0 || prefetch->measured < prefetch->capacity)
        return supplier->delay_us;
    return u64_min(2 * prefetch->answer_us, SYNC_SECOND_US);
}

/* The peer that is expected to answer soonest, so that a slow one cannot keep this member behind. */
static bool choose_supplier(const struct prefetch *prefetch,
                            authority_t *ret_peer,
                            const struct slice *slice,
                            uint64_t now_us)
{
    uint64_t best_us = UINT64_MAX;

    for (uint32_t i = 1; i < members_of(prefetch); i++) {
        const authority_t a =
            (authority_t)((prefetch->synchronizer->self + i) % members_of(prefetch));
        const struct supplier *supplier = &prefetch->suppliers[a];

        if (expected_us(prefetch, supplier) >= best_us || supplier->free_us > now_us) continue;
        if (!can_supply(prefetch, a, slice) || is_busy(prefetch, a, slice)) continue;
        best_us = expected_us(prefetch, supplier);
        *ret_peer = a;
    }
    return best_us != UINT64_MAX;
}

const struct slice *prefetch_request(struct prefetch *prefetch, uint64_t now_us)
{
    for (uint32_t i = 0; i < prefetch->count; i++) {
        struct slice *slice = &prefetch->slices[slot_of(prefetch, i)];
        authority_t peer;

        if (slice->state != SLICE_WANTED) continue;
        if (!choose_supplier(prefetch, &peer, slice, now_us)) return NULL;
        slice->state = SLICE_ASKED;
        slice->peer = peer;
        slice->sent_us = now_us;
        authority_set_add(&slice->asked, peer);
        prefetch->suppliers[peer].free_us = now_us + PREFETCH_SPACING_US;
        return slice;
    }
    return NULL;
}

uint64_t prefetch_deadline(const struct prefetch *prefetch, uint64_t now_us)
{
    uint64_t deadline = UINT64_MAX;
    bool is_wanted = false;

    for (uint32_t i = 0; i < prefetch->count; i++) {
        const struct slice *slice = &prefetch->slices[slot_of(prefetch, i)];

        if (slice->state == SLICE_ASKED) deadline = u64_min(deadline, overdue_us(prefetch, slice));
        is_wanted = is_wanted || slice->state == SLICE_WANTED;
    }
    for (authority_t a = 0; a < members_of(prefetch) && is_wanted; a++) {
        if (prefetch->suppliers[a].free_us > now_us)
            deadline = u64_min(deadline, prefetch->suppliers[a].free_us);
    }
    return deadline;
}

/* ---- answers --------------------------------------------------------------------------------- */

struct answer {
    bool is_complete; /* by its own claim */
    uint32_t count;
    uint64_t lowest, highest; /* positions, if it has certificates */
};

/* False unless the certificates decode, and ascend as the names of a slice do. */
static bool read_answer(const struct prefetch *prefetch, struct answer *answer, struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct certificate certificate;

    *answer = (struct answer){.is_complete = reader_u8(&reader) == 1};
    answer->count = bcs_read_length(&reader, PREFETCH_POSITIONS_MAX);
    for (uint32_t i = 0; i < answer->count; i++) {
        certificate_decode(&certificate, &reader);
        if (reader.failed) return false;
        const uint64_t position =
            position_of(prefetch, certificate.header.round, certificate.header.author);

        if (i > 0 && position <= answer->highest) return false;
        if (i == 0) answer->lowest = position;
        answer->highest = position;
    }
    return body.len <= WIRE_ANSWER_BYTES_MAX && reader_done(&reader);
}

/* Answers do not name their request. An empty one counts for the slice that the peer owes. */
static bool is_answer_to(const struct slice *slice, authority_t peer, const struct answer *answer)
{
    if (answer->count == 0) return slice->state == SLICE_ASKED && slice->peer == peer;
    return authority_set_has(&slice->asked, peer) && answer->lowest >= slice->begin &&
           answer->highest < slice->end;
}

static void note_answer(struct prefetch *prefetch,
                        authority_t peer,
                        const struct answer *answer,
                        size_t len,
                        uint64_t delay_us)
{
    prefetch->measured += prefetch->suppliers[peer].delay_us == 0;
    prefetch->suppliers[peer].delay_us = u64_max(delay_us, 1);
    prefetch->bytes = prefetch->bytes - prefetch->bytes / 4 + len;
    prefetch->certificates = prefetch->certificates - prefetch->certificates / 4 + answer->count;
    prefetch->answer_us =
        prefetch->answer_us == 0 ? delay_us : (7 * prefetch->answer_us + delay_us) / 8;
}

bool prefetch_take(struct prefetch *prefetch, authority_t peer, struct bytes body, uint64_t now_us)
{
    struct answer answer;

    if (!prefetch->active || !read_answer(prefetch, &answer, body)) return false;
    for (uint32_t i = 0; i < prefetch->count; i++) {
        struct slice *slice = &prefetch->slices[slot_of(prefetch, i)];
        const bool is_full = body.len > FULL_BYTES;

        if (!is_answer_to(slice, peer, &answer)) continue;
        if (slice->state == SLICE_HELD || slice->state == SLICE_ENTERING) return true;
        if (!answer.is_complete && !is_full) {
            prefetch->suppliers[peer].has_failed = true;
            return true;
        }
        if (slice->peer == peer)
            note_answer(prefetch, peer, &answer, body.len, now_us - slice->sent_us);
        slice->state = SLICE_HELD;
        slice->peer = peer;
        slice->covered = is_full ? answer.highest + 1 : slice->end;
        slice->len = body.len;
        memcpy(slice->bytes, body.data, body.len);
        return true;
    }
    return false;
}

round_t prefetch_lowest_round(const struct prefetch *prefetch)
{
    return prefetch->count == 0 ? 0 : round_of(prefetch, prefetch->slices[prefetch->first].begin);
}

const struct slice *prefetch_enter(struct prefetch *prefetch)
{
    struct slice *lowest = &prefetch->slices[prefetch->first];

    if (prefetch->count == 0 || lowest->state != SLICE_HELD) return NULL;
    lowest->state = SLICE_ENTERING;
    return lowest;
}

void prefetch_entered(struct prefetch *prefetch, bool is_valid)
{
    struct slice *lowest = &prefetch->slices[prefetch->first];
    struct supplier *supplier = &prefetch->suppliers[lowest->peer];

    if (prefetch->count == 0 || lowest->state != SLICE_ENTERING) return;
    lowest->state = SLICE_WANTED;
    lowest->asked = (struct authority_set){{0, 0}};
    if (!is_valid) {
        supplier->has_failed = true;
        return;
    }
    supplier->begin = lowest->begin;
    supplier->end = lowest->covered;
    lowest->begin = lowest->covered;
    if (lowest->begin == lowest->end) drop_lowest(prefetch);
}

void prefetch_note_added(struct prefetch *prefetch, round_t round, authority_t author)
{
    const uint64_t position = position_of(prefetch, round, author);

    for (authority_t a = 0; a < members_of(prefetch) && prefetch->active; a++) {
        struct supplier *supplier = &prefetch->suppliers[a];

        if (position >= supplier->begin && position < supplier->end) supplier->has_failed = true;
    }
}
