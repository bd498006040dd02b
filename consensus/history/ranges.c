#include "consensus/history/ranges.h"

#include <inttypes.h>
#include <stdio.h>

/* `range` lies above all members. */
static void append(struct ranges *set, struct range range)
{
    if (range_size(range) == 0) return;
    if (set->count > 0 && set->items[set->count - 1].end == range.begin) {
        set->items[set->count - 1].end = range.end;
        return;
    }
    if (set->count == RANGES_MAX)
        memmove(&set->items[0], &set->items[1], --set->count * sizeof set->items[0]);
    set->items[set->count++] = range;
}

static void assign(struct ranges *set, struct range range, bool is_member)
{
    if (range_size(range) == 0) return;
    const struct ranges old = *set;

    set->count = 0;
    for (const struct range *item = old.items; item < old.items + old.count; item++)
        append(set, (struct range){item->begin, u64_min(item->end, range.begin)});
    if (is_member) append(set, range);
    for (const struct range *item = old.items; item < old.items + old.count; item++)
        append(set, (struct range){u64_max(item->begin, range.end), item->end});
}

void ranges_add(struct ranges *set, struct range range)
{
    assign(set, range, true);
}

void ranges_remove(struct ranges *set, struct range range)
{
    assign(set, range, false);
}

void ranges_subtract(struct ranges *set, const struct ranges *other)
{
    for (uint32_t i = 0; i < other->count; i++)
        ranges_remove(set, other->items[i]);
}

void ranges_unite(struct ranges *set, const struct ranges *other)
{
    for (uint32_t i = 0; i < other->count; i++)
        ranges_add(set, other->items[i]);
}

struct ranges ranges_without_holes(struct range range, const struct stored_holes *holes)
{
    struct ranges set = {0};

    while ((range.begin = stored_holes_skip(holes, range.begin)) < range.end) {
        const uint64_t end = u64_min(range.end, stored_holes_next(holes, range.begin));

        append(&set, (struct range){range.begin, end});
        range.begin = end;
    }
    return set;
}

void ranges_add_lost(struct ranges *set, struct lost_batches *lost, namespace_t ns)
{
    const struct lost_spans spans = lost_spans(lost, ns);

    for (uint32_t i = 0; i < spans.count; i++)
        ranges_add(set, (struct range){spans.items[i].begin, spans.items[i].end});
}

uint64_t ranges_size(const struct ranges *set)
{
    uint64_t size = 0;

    for (uint32_t i = 0; i < set->count; i++)
        size += range_size(set->items[i]);
    return size;
}

uint64_t ranges_next(const struct ranges *set, uint64_t index)
{
    for (uint32_t i = 0; i < set->count; i++)
        if (index < set->items[i].end) return u64_max(index, set->items[i].begin);
    return 0;
}

uint64_t ranges_skip(const struct ranges *set, uint64_t index)
{
    for (uint32_t i = 0; i < set->count; i++)
        if (range_has(set->items[i], index)) return set->items[i].end;
    return index;
}

struct index_text index_text(uint64_t index)
{
    struct index_text ret;

    if (tagged_namespace(index) == 0)
        snprintf(ret.text, sizeof ret.text, "%" PRIu64, index);
    else
        snprintf(ret.text, sizeof ret.text, "%" PRIu64 " of namespace %u", tagged_number(index),
                 tagged_namespace(index));
    return ret;
}
