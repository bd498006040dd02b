#include "sequencer/plan/dal_poster.h"

#include <stdlib.h>

#include "common/format/format.h"

/* What is posted at one head is in the block after the next, if nothing holds it up; so much later another block counts. */
#define USUAL_LEVELS 2
#define GRACE_LEVELS 6

/* A slot on its way. */
struct flight {
    struct dal_slot slot; /* slot.first 0: free */
    uint8_t index;
    int32_t posted;    /* level of the head then; 0: to be posted again */
    int32_t late;      /* levels until the rollup node answered that it has the slot */
    int32_t published; /* as the kernel was told; 0: not yet */
    int32_t seen;      /* level of the last head at which it waited to be read */
    uint32_t tries;
    bool by_inbox; /* no slot: the inbox carries this range */
};

struct dal_poster {
    struct dal_poster_options options;
    struct dal_rollup state; /* `named` is not kept */
    int32_t moved;           /* level at which `applied` last changed, or nothing was pending */
    int32_t stand_in
        [SETTINGS_PUBLISHERS_MAX]; /* level up to which this one publishes for that one, too */
    struct flight flights[DAL_FLIGHTS_MAX];
    uint64_t rotation;       /* of the own indexes: Octez retries a failed slot on the same one */
    struct dal_slot filling; /* the last slot that was too small, */
    int32_t filling_level;   /* and since when */
    struct dal_poster_figures figures;
};

struct dal_poster *dal_poster_new(const struct dal_poster_options *options)
{
    struct dal_poster *poster = calloc(1, sizeof *poster);

    CHECK(poster != NULL);
    CHECK(options->self < options->publishers);
    poster->options = *options;
    return poster;
}

void dal_poster_free(struct dal_poster *poster)
{
    free(poster);
}

size_t dal_named_read(struct dal_named *ret_named, struct bytes list)
{
    struct reader reader = reader_make(list.data, list.len);
    size_t count = 0;

    while (count < DAL_NAMED_MAX && reader.left > 0) {
        struct dal_named named = {.first = reader_u64(&reader), .last = reader_u64(&reader)};
        named.published = (int32_t)reader_u32(&reader);
        named.index = reader_u8(&reader);
        (void)reader_view(&reader, 3);
        if (reader.failed) break;
        if (named.published > 0) ret_named[count++] = named;
    }
    return count;
}

/* ---- whose it is ----------------------------------------------------------------------------- */

static const struct da_preblock *get(const struct dal_poster *poster, uint64_t index)
{
    return poster->options.source.get(poster->options.source.context, index);
}

/* A publisher that began in the middle of a period takes the rest of it. */
static uint32_t owner_of(const struct dal_poster *poster, uint64_t index)
{
    const struct da_preblock *preblock = get(poster, index);
    const uint64_t stripe =
        preblock->header.timestamp / DA_PERIOD_MS + preblock->period_offset / DAL_STRIPE_BYTES;

    return preblock->period_offset == DA_OFFSET_UNKNOWN
               ? poster->options.self
               : (uint32_t)(stripe % poster->options.publishers);
}

/* The last pre-block of the stripe that is there; `index` itself must be. */
static uint64_t stripe_end(const struct dal_poster *poster, uint64_t index)
{
    const uint32_t owner = owner_of(poster, index);

    while (get(poster, index + 1) != NULL && owner_of(poster, index + 1) == owner)
        index++;
    return index;
}

static bool has_bundles(const struct dal_poster *poster)
{
    return poster->options.source.has_header != NULL;
}

/* True when the rollup could apply its next pre-block if it had the slot. */
static bool is_awaited(const struct dal_poster *poster, const struct dal_rollup *state)
{
    return get(poster, state->applied + 1) != NULL &&
           (has_bundles(poster) || state->accepted > state->applied);
}

/* The owner's, or what everybody waits for: then the others help, one after the other. */
static bool is_mine(struct dal_poster *poster, uint64_t index)
{
    const struct dal_poster_options *options = &poster->options;
    const struct dal_rollup *state = &poster->state;
    const uint32_t owner = owner_of(poster, index);
    const uint32_t rank = (options->self + options->publishers - owner) % options->publishers;
    const int32_t wait = DAL_STANDBY_LEVELS + DAL_STANDBY_EACH * (int32_t)rank;

    if (rank == 0 || state->level < poster->stand_in[owner]) return true;
    if (state->level - poster->moved < wait || !is_awaited(poster, state) ||
        owner_of(poster, state->applied + 1) != owner)
        return false;
    poster->stand_in[owner] = state->level + DAL_STAND_IN_LEVELS;
    return true;
}

/* ---- heads ----------------------------------------------------------------------------------- */

/* A slot that was read without its pages having been stored or applied: it was garbage to the kernel, or a page of it was
 * not to be had. */
static bool is_without_effect(const struct dal_poster *poster, const struct flight *flight)
{
    const struct dal_rollup *state = &poster->state;
    const struct dal_slot *slot = &flight->slot;
    const uint64_t index = state->applied + 1;

    if (index < slot->first || state->level < flight->seen + 2) return false;
    if (slot->last > state->accepted) return has_bundles(poster);
    const struct da_preblock *preblock = get(poster, index);
    if (preblock == NULL) return false;
    uint32_t begin = index == slot->begin.index ? slot->begin.place : 0;
    uint32_t end = index == slot->end.index ? slot->end.place : preblock->places_count;
    for (; begin < end; begin++)
        if (!poster->options.is_shown(poster->options.source.context, index, begin)) return true;
    return false;
}

static bool is_taken(const struct dal_poster *poster, const struct dal_named *named)
{
    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX; i++) {
        const struct flight *flight = &poster->flights[i];
        if (flight->index == named->index && flight->published == named->published) return true;
    }
    return false;
}

/* False when the kernel has looked at the slot, and it is another one: two that were published on one index in a row can be
 * mistaken for each other until then. */
static bool may_be(const struct dal_named *named, const struct flight *flight)
{
    return named->index == flight->index &&
           (named->first == 0 ||
            (named->first == flight->slot.first && named->last == flight->slot.last));
}

/* The slot in the kernel's list that is this one; NULL: none. The rollup node makes the operation, and does not say which
 * one it is. */
static const struct dal_named *find_named(const struct dal_poster *poster,
                                          struct flight *flight,
                                          const struct dal_rollup *state)
{
    for (size_t i = 0; i < state->named_count; i++) {
        const struct dal_named *named = &state->named[i];
        const int32_t after = named->published - flight->posted;
        if (!may_be(named, flight)) {
            if (named->index == flight->index && named->published == flight->published)
                flight->published = 0;
            continue;
        }
        if (flight->published != 0 && named->published == flight->published) return named;
        if (flight->published != 0 || is_taken(poster, named)) continue;
        if (after == USUAL_LEVELS) return named;
        if (state->level >= flight->posted + GRACE_LEVELS && after >= 1 &&
            after <= GRACE_LEVELS + flight->late)
            return named;
    }
    return NULL;
}

static void follow(struct dal_poster *poster, struct flight *flight, const struct dal_rollup *state)
{
    const struct dal_named *named = find_named(poster, flight, state);

    if (named != NULL) {
        if (flight->published == 0) poster->figures.delay = state->level - flight->posted;
        flight->published = named->published;
        flight->seen = state->level;
        return;
    }
    if (flight->published == 0
            ? state->level > flight->posted + flight->late + DAL_NAMED_LEVELS + poster->options.lag
            : is_without_effect(poster, flight)) {
        flight->posted = 0;
        flight->published = 0;
        flight->tries++;
    }
}

void dal_poster_head(struct dal_poster *poster, const struct dal_rollup *state)
{
    if (state->applied != poster->state.applied || !is_awaited(poster, state) ||
        state->level < poster->moved || poster->moved == 0)
        poster->moved = state->level;
    for (uint32_t i = 0; i < SETTINGS_PUBLISHERS_MAX;
         i++) /* after a reorganisation levels repeat */
        if (poster->stand_in[i] > state->level + DAL_STAND_IN_LEVELS) poster->stand_in[i] = 0;
    poster->state = *state;
    poster->state.named = NULL;
    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX; i++) {
        struct flight *flight = &poster->flights[i];
        if (flight->slot.first == 0) continue;
        if (flight->slot.last <= state->applied) {
            *flight = (struct flight){.slot.first = 0};
        } else if (flight->posted > 0 && !flight->by_inbox) {
            /* After a reorganisation levels repeat. */
            if (flight->posted > state->level) flight->posted = state->level;
            if (flight->published > state->level) flight->published = 0;
            follow(poster, flight, state);
        }
    }
}

void dal_poster_reset(struct dal_poster *poster)
{
    memset(poster->flights, 0, sizeof poster->flights);
}

/* ---- the plan -------------------------------------------------------------------------------- */

/* This publisher's indexes at the level: his own, or those for what is published again. */
static uint32_t list_indexes(const struct dal_poster *poster,
                             bool reserve,
                             uint8_t ret[SLOT_INDEXES_MAX])
{
    const struct dal_poster_options *options = &poster->options;
    uint32_t all = 0, at = 0, count = 0;

    for (uint32_t i = 0; i < SLOT_INDEXES_MAX; i++)
        all += options->slots[i / 8] >> i % 8 & 1;
    const uint32_t usual =
        (uint32_t)u64_max(all - all / 4, options->publishers); /* one for each comes first */
    for (uint32_t i = 0; i < SLOT_INDEXES_MAX; i++) {
        if ((options->slots[i / 8] >> i % 8 & 1) == 0) continue;
        const uint32_t turn = at < usual ? at : at + (uint32_t)poster->state.level;
        if ((at >= usual) == reserve && turn % options->publishers == options->self)
            ret[count++] = (uint8_t)i;
        at++;
    }
    return count;
}

static void add_slot(struct dal_plan *plan,
                     uint8_t index,
                     uint32_t flight,
                     const struct dal_slot *slot)
{
    uint32_t at = plan->count++;

    for (; at > 0 && plan->slots[at - 1].index > index; at--)
        plan->slots[at] = plan->slots[at - 1];
    plan->slots[at].index = index;
    plan->slots[at].flight = flight;
    plan->slots[at].slot = *slot;
}

static bool is_behind(const struct dal_cursor *cursor, const struct dal_cursor *other)
{
    return cursor->index > other->index ||
           (cursor->index == other->index && cursor->place >= other->place);
}

/* Moves the cursor over what the slot has; true when it did. */
static bool pass(struct dal_cursor *cursor, const struct dal_slot *slot)
{
    if (slot->first == 0 || !is_behind(cursor, &slot->begin) || is_behind(cursor, &slot->end))
        return false;
    *cursor = slot->end;
    return true;
}

/* Moves the cursor over all that is on its way or in the plan. */
static void pass_all(const struct dal_poster *poster,
                     const struct dal_plan *plan,
                     struct dal_cursor *cursor)
{
    bool moved = true;

    while (moved) {
        moved = false;
        for (uint32_t i = 0; i < DAL_FLIGHTS_MAX; i++)
            moved = pass(cursor, &poster->flights[i].slot) || moved;
        for (uint32_t i = 0; i < plan->count; i++)
            moved = pass(cursor, &plan->slots[i].slot) || moved;
    }
}

/* The next slot of what was not published yet; false when there is none. */
static bool next_slot(struct dal_poster *poster,
                      const struct dal_plan *plan,
                      struct dal_slot *ret_slot)
{
    static uint8_t bytes[DAL_SLOT_CAPACITY];
    const struct dal_poster_options *options = &poster->options;
    struct dal_cursor cursor = {poster->state.applied + 1, 0};

    for (;;) {
        pass_all(poster, plan, &cursor);
        const struct da_preblock *preblock = get(poster, cursor.index);
        if (preblock == NULL) return false;
        if (preblock->places_count == 0 && !has_bundles(poster)) {
            cursor.index++;
            continue;
        }
        if (is_mine(poster, cursor.index))
            return dal_slot_write(bytes, ret_slot, &options->source, &cursor,
                                  stripe_end(poster, cursor.index));
        cursor = (struct dal_cursor){stripe_end(poster, cursor.index) + 1, 0};
    }
}

/* What a slot that is published again still has to bring; false when the window lacks it. */
static bool rest_of(const struct dal_poster *poster,
                    const struct dal_slot *slot,
                    struct dal_slot *ret_slot)
{
    static uint8_t bytes[DAL_SLOT_CAPACITY];
    const struct dal_poster_options *options = &poster->options;
    struct dal_cursor begin = slot->begin;

    if (begin.index <= poster->state.applied)
        begin = (struct dal_cursor){poster->state.applied + 1, 0};
    return dal_slot_write(bytes, ret_slot, &options->source, &begin, slot->last);
}

enum route { ROUTE_SLOT, ROUTE_INBOX, ROUTE_WAIT };

static enum route choose_route(struct dal_poster *poster, const struct dal_slot *slot)
{
    const struct dal_slot before = poster->filling;
    const bool is_same = before.first == slot->first && before.begin.place == slot->begin.place;
    const bool is_whole = slot->begin.place == 0 && slot->end.place == 0;

    if (slot->bytes >= poster->options.source.capacity / DAL_FILL_PART) return ROUTE_SLOT;
    if (!is_same || poster->filling_level > poster->state.level)
        poster->filling_level = poster->state.level;
    poster->filling = *slot;

    const int32_t waited = poster->state.level - poster->filling_level;
    const size_t inbox_levels = (slot->bytes - 1) / DAL_INBOX_BYTES_PER_LEVEL;
    const bool suits_inbox = is_whole && inbox_levels <= DAL_FILL_LEVELS;
    if (suits_inbox && (int32_t)inbox_levels <= waited) return ROUTE_INBOX;
    /* At the end of a stripe or of an epoch the slot cannot grow, and later pre-blocks wait for it. */
    if (waited >= DAL_FILL_LEVELS || get(poster, slot->end.index) != NULL) return ROUTE_SLOT;
    return waited > 0 && slot->bytes == before.bytes && !suits_inbox ? ROUTE_SLOT : ROUTE_WAIT;
}

void dal_poster_plan(struct dal_poster *poster, struct dal_plan *ret_plan)
{
    uint8_t indexes[2][SLOT_INDEXES_MAX]; /* his own; for what is published again */
    uint32_t counts[2] = {list_indexes(poster, false, indexes[0]),
                          list_indexes(poster, true, indexes[1])};
    const uint32_t own = counts[0];
    struct dal_slot slot;

    ret_plan->count = 0;
    ret_plan->inbox_first = ret_plan->inbox_last = 0;
    ret_plan->level = poster->state.level;
    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX && ret_plan->count < DAL_PLAN_MAX; i++) {
        const struct flight *flight = &poster->flights[i];
        const uint32_t from = counts[1] > 0;
        if (flight->slot.first == 0 || flight->posted > 0 || counts[from] == 0) continue;
        if (!rest_of(poster, &flight->slot, &slot)) continue;
        counts[from]--;
        add_slot(ret_plan, indexes[from][from == 0 ? poster->rotation++ % own : counts[from]], i,
                 &slot);
    }
    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX && ret_plan->count < DAL_PLAN_MAX && counts[0] > 0;
         i++) {
        if (poster->flights[i].slot.first != 0) continue;
        if (!next_slot(poster, ret_plan, &slot)) return;
        const enum route route = choose_route(poster, &slot);
        if (route == ROUTE_INBOX) {
            poster->flights[i] =
                (struct flight){.slot = slot, .posted = ret_plan->level, .by_inbox = true};
            ret_plan->inbox_first = slot.first;
            ret_plan->inbox_last = slot.last;
        }
        if (route != ROUTE_SLOT) return;
        counts[0]--;
        add_slot(ret_plan, indexes[0][poster->rotation++ % own], i, &slot);
    }
}

void dal_poster_write(const struct dal_poster *poster,
                      uint8_t ret[DAL_SLOT_CAPACITY],
                      const struct dal_slot *slot)
{
    const struct dal_poster_options *options = &poster->options;
    struct dal_slot again;

    CHECK(dal_slot_write(ret, &again, &options->source, &slot->begin, slot->last));
}

void dal_poster_posted(struct dal_poster *poster, const struct dal_plan *plan)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        struct flight *flight = &poster->flights[plan->slots[i].flight];
        poster->figures.posted++;
        if (flight->slot.first != 0) poster->figures.again++;
        flight->slot = plan->slots[i].slot;
        flight->index = plan->slots[i].index;
        flight->posted = plan->level;
        flight->late = poster->state.level > plan->level ? poster->state.level - plan->level : 0;
    }
}

uint64_t dal_poster_inbox_last(const struct dal_poster *poster)
{
    const uint64_t next = poster->state.applied + 1;

    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX; i++) {
        const struct flight *flight = &poster->flights[i];
        if (flight->slot.first == 0 || flight->tries < 2) continue;
        if (flight->slot.first <= next && next <= flight->slot.last) return flight->slot.last;
    }
    return 0;
}

enum dal_stage dal_poster_stage(const struct dal_poster *poster, uint64_t index)
{
    const struct dal_poster_options *options = &poster->options;
    enum dal_stage stage = DAL_NAMED;
    bool found = false;

    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX; i++) {
        const struct flight *flight = &poster->flights[i];
        if (flight->slot.first == 0 || index < flight->slot.first || index > flight->slot.last)
            continue;
        found = true;
        if (flight->posted == 0) return DAL_TO_PUBLISH;
        if (flight->published == 0) stage = DAL_PUBLISHED;
    }
    if (found) return stage;
    const bool is_own = get(poster, index) == NULL || owner_of(poster, index) == options->self;
    return is_own ? DAL_TO_PUBLISH : DAL_OTHERS;
}

void dal_poster_get_figures(const struct dal_poster *poster, struct dal_poster_figures *ret_figures)
{
    *ret_figures = poster->figures;
    for (uint32_t i = 0; i < DAL_FLIGHTS_MAX; i++) {
        const struct flight *flight = &poster->flights[i];
        if (flight->slot.first == 0 || flight->by_inbox) continue;
        ret_figures->on_their_way += flight->published == 0;
        ret_figures->named += flight->published != 0 && flight->seen == poster->state.level;
    }
}
