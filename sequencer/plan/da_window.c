#include "sequencer/plan/da_window.h"

#include <stdlib.h>

/* What a pre-block takes in a slot beyond its batches, about. */
#define RECORD_BYTES 48u

struct da_entry *da_window_at(const struct da_window *window, uint64_t index)
{
    if (index < window->first || index - window->first >= window->count) return NULL;
    return (struct da_entry *)(uintptr_t)&window->entries[index % DA_WINDOW_PREBLOCKS_MAX];
}

uint64_t da_window_start(const struct da_window *window)
{
    return u64_max(window->first, window->head.applied + 1);
}

static uint64_t memory_of(const struct da_preblock *preblock)
{
    return sizeof *preblock + preblock->memory_len;
}

static void drop_first(struct da_window *window)
{
    struct da_entry *entry = &window->entries[window->first % DA_WINDOW_PREBLOCKS_MAX];

    window->bytes -= memory_of(entry->preblock);
    da_preblock_free(entry->preblock);
    free(entry->pages);
    window->first++;
    window->count--;
}

void da_window_clear(struct da_window *window)
{
    while (window->count > 0)
        drop_first(window);
    window->first = window->certificate = 0;
    window->has_slid = false;
}

bool da_window_has_header(const struct da_window *window, uint64_t index)
{
    if (index <= window->head.accepted) return true;
    for (uint32_t i = 0; i < window->unconnected_count; i++)
        if (index <= window->unconnected[i].last) return index >= window->unconnected[i].first;
    return false;
}

static bool has_anchor(const struct da_window *window)
{
    const uint64_t start = da_window_start(window), next = window->first + window->count;

    if (start >= next || window->certificate >= start || window->head.accepted >= start)
        return true;
    for (uint32_t i = 0; i < window->unconnected_count; i++)
        if (window->unconnected[i].last >= start) return window->unconnected[i].first <= next;
    return false;
}

static bool holds(const struct da_window *window, uint32_t divisor)
{
    return window->count >= DA_WINDOW_PREBLOCKS_MAX / divisor ||
           window->bytes >= window->bytes_max / divisor;
}

bool da_window_is_filled(const struct da_window *window, uint32_t divisor)
{
    return holds(window, divisor) && (window->headers == DA_HEADERS_SEGMENTS || has_anchor(window));
}

/* The offset is unknown in the period in which reading began. */
static void set_period_offset(struct da_window *window, struct da_preblock *preblock)
{
    const struct preblock *header = &preblock->header;
    const uint64_t period = header->timestamp / DA_PERIOD_MS;

    if (header->index != window->first + window->count)
        window->period_bytes = header->index == 1 ? 0 : DA_OFFSET_UNKNOWN;
    else if (period != window->period)
        window->period_bytes = 0;
    window->period = period;
    preblock->period_offset = window->period_bytes;
    if (window->period_bytes != DA_OFFSET_UNKNOWN)
        window->period_bytes += RECORD_BYTES + header->bytes;
}

void da_window_add(struct da_window *window, struct da_preblock *preblock)
{
    const uint64_t index = preblock->header.index;
    struct da_page_state *pages = calloc(preblock->pages_count + 1, sizeof *pages);

    CHECK(pages != NULL);
    set_period_offset(window, preblock);
    while (holds(window, 1)) {
        window->has_slid |= window->first > window->head.applied;
        drop_first(window);
    }
    if (window->count == 0) window->first = index;
    CHECK(index == window->first + window->count);
    window->count++;
    window->bytes += memory_of(preblock);
    window->entries[index % DA_WINDOW_PREBLOCKS_MAX] =
        (struct da_entry){.preblock = preblock, .pages = pages};

    struct da_entry *far = da_window_at(window, index - DA_CHAIN_MAX);
    if (far != NULL && window->certificate < index - DA_CHAIN_MAX) far->is_far = true;
    if (preblock->quorum.count > 0) window->certificate = index;
}

void da_window_head(struct da_window *window, const struct da_head *head)
{
    struct da_entry *entry;

    window->head = *head;
    while (window->count > 0 && window->first <= u64_min(head->finalized, head->applied))
        drop_first(window);
    if (window->first <= head->applied + 1) window->has_slid = false;
    for (uint64_t index = window->first; (entry = da_window_at(window, index)) != NULL; index++) {
        if (entry->read_level == 0 || da_window_has_header(window, index)) continue;
        entry->read_level = 0;
        for (uint32_t p = 0; p < entry->preblock->pages_count; p++)
            entry->pages[p].stored = false;
    }
}

bool da_window_uses_inbox(const struct da_window *window, uint64_t index)
{
    const struct da_entry *entry = da_window_at(window, index);

    return index <= window->inbox_last || (entry != NULL && entry->is_routed);
}

uint64_t da_window_border(const struct da_window *window)
{
    const struct da_entry *entry;

    for (uint64_t index = da_window_start(window); (entry = da_window_at(window, index)) != NULL;
         index++)
        if (preblock_is_handover(&entry->preblock->header)) return index;
    return UINT64_MAX;
}
