#include "sequencer/plan/da_poster.h"

#include <stdlib.h>

#include "sequencer/plan/da_plan.h"
#include "sequencer/plan/slots.h"

#define FLIGHTS_MAX (8u * DA_POST_MESSAGES_MAX)

/* Levels for which a reorganisation can still undo what the state shows. */
#define FINAL_LEVELS 2

/* Pre-blocks whose pages are read at each head, also when they were complete before. */
#define ALWAYS_READ 16u

/* A message on its way. */
struct flight {
    struct da_message message;
    struct digest id;
    int32_t posted;   /* level; 0: the flight has ended */
    int32_t asked;    /* level of the last answer about it */
    int32_t injected; /* level at which it was first found injected and not included; 0: never */
    int32_t missing;  /* last level at which the state did not show it */
};

struct da_poster {
    struct da_poster_options options;
    struct tezos_inbox inbox;
    struct slots slots;
    struct da_window window;
    struct flight flights[FLIGHTS_MAX];
    uint32_t flights_count;
    int32_t posted;       /* level of the last POST */
    int32_t moved;        /* level at which the state last moved */
    uint64_t others_last; /* certified at the last head of another sequencer's turn */
    uint64_t messages_posted;
    uint64_t bytes_posted;
    uint64_t messages_again;
};

struct da_poster *da_poster_new(const struct da_poster_options *options)
{
    struct da_poster *poster = calloc(1, sizeof *poster);

    CHECK(poster != NULL);
    CHECK(options->batching_keys >= 1);
    CHECK(options->self < options->sequencers);
    poster->options = *options;
    poster->slots = (struct slots){options->sequencers, options->self};
    poster->window.bytes_max =
        options->window_bytes > 0 ? options->window_bytes : DA_WINDOW_BYTES_MAX;
    poster->window.inbox_last = poster->window.headers_last = UINT64_MAX;
    return poster;
}

void da_poster_reset(struct da_poster *poster)
{
    da_window_clear(&poster->window);
    poster->flights_count = 0;
}

void da_poster_free(struct da_poster *poster)
{
    if (poster == NULL) return;
    da_poster_reset(poster);
    free(poster);
}

/* ---- the window ------------------------------------------------------------------------------ */

void da_poster_add(struct da_poster *poster, struct da_preblock *preblock)
{
    da_window_add(&poster->window, preblock);
}

bool da_poster_is_full(const struct da_poster *poster)
{
    return da_window_is_filled(&poster->window, 1);
}

bool da_poster_wants_more(const struct da_poster *poster)
{
    return !da_window_is_filled(&poster->window, 2);
}

bool da_poster_needs_earlier(const struct da_poster *poster)
{
    const struct da_window *window = &poster->window;

    return window->first > window->head.applied + 1 &&
           (!window->has_slid || window->headers == DA_HEADERS_SEGMENTS ||
            da_window_has_header(window, window->first));
}

bool da_poster_is_at_gap(const struct da_poster *poster)
{
    const struct da_window *window = &poster->window;
    const uint64_t next = window->head.accepted + 1;

    return window->headers == DA_HEADERS_SEGMENTS && window->head.applied + 1 == next &&
           da_window_at(window, next) != NULL &&
           (window->certificate >= next ||
            da_window_at(window, next + da_segment_headers_max(1)) != NULL) &&
           da_plan_segment_end(window, next, UINT64_MAX) == 0;
}

uint64_t da_poster_next(const struct da_poster *poster)
{
    return poster->window.count == 0 ? 0 : poster->window.first + poster->window.count;
}

const struct da_preblock *da_poster_get(const struct da_poster *poster, uint64_t index)
{
    const struct da_entry *entry = da_window_at(&poster->window, index);

    return entry == NULL ? NULL : entry->preblock;
}

void da_poster_set_headers(struct da_poster *poster, enum da_headers headers)
{
    poster->window.headers = headers;
}

void da_poster_set_inbox(struct da_poster *poster, struct tezos_inbox inbox)
{
    poster->inbox = inbox;
}

void da_poster_set_inbox_last(struct da_poster *poster, uint64_t last)
{
    poster->window.inbox_last = last;
}

void da_poster_set_segments_last(struct da_poster *poster, uint64_t last)
{
    poster->window.headers_last = last;
}

void da_poster_route(struct da_poster *poster, uint64_t first, uint64_t last)
{
    for (uint64_t index = first; index <= last; index++) {
        struct da_entry *entry = da_window_at(&poster->window, index);
        if (entry != NULL) entry->is_routed = true;
    }
}

bool da_poster_uses_inbox(const struct da_poster *poster, uint64_t index)
{
    return da_window_uses_inbox(&poster->window, index);
}

bool da_poster_has_header(const struct da_poster *poster, uint64_t index)
{
    return da_window_has_header(&poster->window, index);
}

bool da_poster_is_shown(const struct da_poster *poster, uint64_t index, uint32_t page)
{
    const struct da_entry *entry = da_window_at(&poster->window, index);

    return entry != NULL && entry->pages[page].stored;
}

/* ---- flights --------------------------------------------------------------------------------- */

static bool has_pages(const struct da_entry *entry)
{
    for (uint32_t p = 0; p < entry->preblock->pages_count; p++)
        if (!entry->pages[p].stored) return false;
    return true;
}

enum effect { EFFECT_SHOWN, EFFECT_MISSING, EFFECT_NOT_READ };

/* What the state at head has of a message. */
static enum effect effect_of(const struct da_window *window, const struct da_message *message)
{
    for (uint64_t index = u64_max(message->first, da_window_start(window)); index <= message->index;
         index++) {
        const struct da_entry *entry = da_window_at(window, index);

        if (entry == NULL || !da_window_has_header(window, index)) return EFFECT_MISSING;
        if (message->tag == DA_TAG_PAGE
                ? !entry->pages[message->page].stored
                : !has_pages(entry) && da_plan_has_payload(message, entry->preblock))
            return entry->read_level == window->head.level ? EFFECT_MISSING : EFFECT_NOT_READ;
    }
    return EFFECT_SHOWN;
}

enum mark { MARK_POSTED, MARK_FINAL, MARK_LOST };

static void mark(struct da_window *window, const struct da_message *message, enum mark what)
{
    for (uint64_t index = message->first; index <= message->index; index++) {
        struct da_entry *entry = da_window_at(window, index);

        if (entry == NULL) continue;
        if (message->tag == DA_TAG_PAGE) {
            entry->pages[message->page].posted = what == MARK_POSTED;
            if (what == MARK_LOST) entry->pages[message->page].attempt++;
            continue;
        }
        entry->header_posted = what == MARK_POSTED;
        entry->was_lost |= what == MARK_LOST;
        if (!da_plan_has_payload(message, entry->preblock)) continue;
        for (uint32_t p = 0; p < entry->preblock->pages_count; p++)
            entry->pages[p].posted = what == MARK_POSTED;
    }
}

static void end_flight(struct da_poster *poster, struct flight *flight, enum mark what)
{
    if (flight->posted != 0) mark(&poster->window, &flight->message, what);
    flight->posted = 0;
}

/* Ends the flights that are final, and those behind a handover that a reorganisation has undone. */
static void sweep_flights(struct da_poster *poster)
{
    const uint64_t border = da_window_border(&poster->window);
    const int32_t level = poster->window.head.level;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < poster->flights_count; i++) {
        struct flight *flight = &poster->flights[i];

        if (effect_of(&poster->window, &flight->message) != EFFECT_SHOWN) flight->missing = level;
        if (level > flight->missing + FINAL_LEVELS) end_flight(poster, flight, MARK_FINAL);
        if (flight->message.index > border) end_flight(poster, flight, MARK_LOST);
        if (flight->posted != 0) poster->flights[kept++] = *flight;
    }
    poster->flights_count = kept;
}

static uint64_t outstanding(const struct da_poster *poster)
{
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < poster->flights_count; i++) {
        const struct flight *flight = &poster->flights[i];
        if (flight->posted == 0) continue;
        /* Pages far ahead may never be read while earlier ones are missing: they must not block those. */
        const enum effect effect = effect_of(&poster->window, &flight->message);
        if (effect == EFFECT_MISSING ||
            (effect == EFFECT_NOT_READ &&
             poster->window.head.level < flight->posted + DA_SHOWN_LEVELS))
            bytes += flight->message.bytes;
    }
    return bytes;
}

/* ---- heads ----------------------------------------------------------------------------------- */

static int compare_indexes(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

void da_poster_unconnected(struct da_poster *poster, uint64_t *indexes, size_t count)
{
    struct da_range *ranges = poster->window.unconnected;
    uint32_t used = 0;

    if (count > 0) qsort(indexes, count, sizeof *indexes, compare_indexes);
    /* Only the lowest ones bring the rollup nearer to its next pre-block. */
    if (count > 0 && poster->window.unconnected_count > 0 && indexes[0] < ranges[0].first)
        poster->moved = poster->window.head.level;
    for (size_t i = 0; i < count; i++) {
        if (used > 0 && ranges[used - 1].last + 1 == indexes[i])
            ranges[used - 1].last++;
        else if (used < DA_RANGES_MAX)
            ranges[used++] = (struct da_range){indexes[i], indexes[i]};
    }
    poster->window.unconnected_count = used;
}

void da_poster_head(struct da_poster *poster, const struct da_head *head)
{
    const struct da_head *before = &poster->window.head;

    CHECK(head->applied <= head->accepted);
    if (head->accepted != before->accepted || head->applied != before->applied)
        poster->moved = head->level;
    /* After a reorganisation levels may repeat: a POST of a level that is gone does not count. */
    if (poster->posted > head->level) poster->posted = head->level - 1;
    if (poster->moved > head->level) poster->moved = head->level;
    da_window_head(&poster->window, head);
    sweep_flights(poster);
    if (slots_rank(&poster->slots, head->level) != 0)
        poster->others_last = poster->window.certificate;
    if (head->accepted == head->applied && da_poster_next(poster) <= head->accepted + 1)
        poster->moved = head->level; /* nothing is pending */
}

uint32_t da_poster_wanted(const struct da_poster *poster, uint64_t *ret_indexes, uint32_t max)
{
    const struct da_window *window = &poster->window;
    const struct da_entry *entry;
    uint32_t count = 0;

    for (uint64_t index = window->head.applied + 1;
         count < max && (entry = da_window_at(window, index)) != NULL; index++) {
        if (!da_window_has_header(window, index)) continue;
        if (index <= window->head.applied + ALWAYS_READ ||
            (da_window_uses_inbox(window, index) && !has_pages(entry)))
            ret_indexes[count++] = index;
    }
    return count;
}

void da_poster_shown(struct da_poster *poster,
                     uint64_t index,
                     const struct digest *digests,
                     uint32_t count)
{
    struct da_entry *entry = da_window_at(&poster->window, index);
    const struct da_head *head = &poster->window.head;

    if (entry == NULL) return;
    entry->read_level = head->level;
    for (uint32_t p = 0; p < entry->preblock->pages_count; p++) {
        bool shown = false;
        for (uint32_t i = 0; i < count && !shown; i++)
            shown = digest_equal(&digests[i], &entry->preblock->pages[p].digest);
        if (shown != entry->pages[p].stored && index <= head->accepted) poster->moved = head->level;
        entry->pages[p].stored = shown;
    }
}

/* ---- posting --------------------------------------------------------------------------------- */

static bool repeats_header(const struct da_poster *poster, const struct da_message *message)
{
    const struct da_entry *entry = da_window_at(&poster->window, message->first);

    return message->tag != DA_TAG_PAGE && entry != NULL && entry->was_lost;
}

/* The first pre-block that this sequencer may post. While the messages of the turn before are on
 * their way, it posts only newer pre-blocks, which needs a kernel that keeps unconnected headers. */
static uint64_t turn_from(const struct da_poster *poster)
{
    const int32_t level = poster->window.head.level;

    if (slots_is_turn(&poster->slots, level, poster->moved)) return 0;
    if (slots_rank(&poster->slots, level) != 0 || poster->window.headers == DA_HEADERS_SEGMENTS)
        return UINT64_MAX;
    return poster->others_last + 1;
}

void da_poster_plan(struct da_poster *poster, struct da_post *ret_post)
{
    const int32_t level = poster->window.head.level;
    struct tezos_inbox inbox = tezos_inbox_for_keys(poster->inbox, poster->options.batching_keys);

    ret_post->count = 0;
    ret_post->level = level;
    ret_post->drop_duplicate = true;
    if (level <= poster->posted || poster->flights_count > FLIGHTS_MAX - DA_POST_MESSAGES_MAX)
        return;
    /* Whole operations only: a nearly empty one would occupy a key for a level. */
    const uint64_t room =
        u64_minus(2 * (uint64_t)inbox.operations * inbox.operation_bytes, outstanding(poster));
    inbox.operations = (uint32_t)u64_min(inbox.operations, room / inbox.operation_bytes);
    da_plan_make(ret_post, &poster->window, inbox, turn_from(poster));
    for (uint32_t i = 0; i < ret_post->count; i++)
        if (repeats_header(poster, &ret_post->messages[i])) ret_post->drop_duplicate = false;
}

size_t da_poster_write(const struct da_poster *poster,
                       uint8_t *ret,
                       const struct da_message *message)
{
    return da_plan_write(ret, &poster->window, poster->options.address, message);
}

void da_poster_posted(struct da_poster *poster,
                      const struct da_post *post,
                      const struct digest *ids)
{
    CHECK(poster->flights_count + post->count <= FLIGHTS_MAX);
    poster->posted = post->level;
    for (uint32_t i = 0; i < post->count; i++) {
        struct flight *flight = &poster->flights[poster->flights_count++];

        *flight = (struct flight){.message = post->messages[i],
                                  .id = ids[i],
                                  .posted = poster->window.head.level,
                                  .missing = poster->window.head.level};
        flight->message.number = ++poster->messages_posted;
        poster->bytes_posted += flight->message.bytes;
        if (flight->message.attempt > 0 || repeats_header(poster, &flight->message))
            poster->messages_again++;
        mark(&poster->window, &flight->message, MARK_POSTED);
    }
}

/* ---- late messages --------------------------------------------------------------------------- */

uint32_t da_poster_late(const struct da_poster *poster,
                        struct da_message *ret_messages,
                        struct digest *ret_ids,
                        uint32_t max)
{
    const int32_t level = poster->window.head.level;
    uint32_t count = 0;

    for (uint32_t i = 0; i < poster->flights_count && count < max; i++) {
        const struct flight *flight = &poster->flights[i];

        if (flight->posted == 0 || level < flight->posted + DA_SHOWN_LEVELS ||
            flight->asked == level ||
            effect_of(&poster->window, &flight->message) != EFFECT_MISSING)
            continue;
        ret_ids[count] = flight->id;
        ret_messages[count++] = flight->message;
    }
    return count;
}

/* Takes an answer about a message; true when it has to be posted again. */
static bool judge(struct flight *flight, int32_t now, enum da_status status, int32_t level)
{
    flight->asked = now;
    switch (status) {
    case DA_STATUS_UNKNOWN:
        return true;
    case DA_STATUS_QUEUED:
        flight->posted = now;
        return false;
    case DA_STATUS_INJECTED:
        if (flight->injected == 0) flight->injected = now;
        return now >= flight->posted + DA_INCLUDED_LEVELS &&
               now >= flight->injected + DA_INCLUDED_LEVELS - DA_SHOWN_LEVELS;
    case DA_STATUS_INCLUDED:
        return now >= level + DA_SHOWN_LEVELS;
    }
    return false;
}

void da_poster_status(struct da_poster *poster,
                      const struct da_message *message,
                      enum da_status status,
                      int32_t level)
{
    struct flight *flight = poster->flights, *end = flight + poster->flights_count;

    while (flight < end && flight->message.number != message->number)
        flight++;
    if (flight == end || flight->posted == 0 ||
        !judge(flight, poster->window.head.level, status, level))
        return;
    end_flight(poster, flight, MARK_LOST);
    if (message->tag != DA_TAG_SEGMENT) return;
    /* The kernel has dropped all that depends on a missing segment. */
    for (flight = poster->flights; flight < end; flight++)
        if (flight->message.index > poster->window.head.accepted)
            end_flight(poster, flight, MARK_LOST);
}

void da_poster_figures(const struct da_poster *poster, struct da_figures *ret_figures)
{
    const struct da_window *window = &poster->window;

    *ret_figures = (struct da_figures){
        .first = window->count == 0 ? 0 : window->first,
        .next = da_poster_next(poster),
        .window_bytes = window->bytes,
        .outstanding_bytes = outstanding(poster),
        .messages_posted = poster->messages_posted,
        .bytes_posted = poster->bytes_posted,
        .messages_again = poster->messages_again,
    };
    for (uint64_t index = da_window_start(window); index < ret_figures->next; index++)
        ret_figures->left_bytes += da_plan_missing_bytes(window, index);
}
