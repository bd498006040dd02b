/* Sets of pre-block indexes. In this module every index is tagged (common/format/namespace.h). */
#ifndef CONSENSUS_HISTORY_RANGES_H
#define CONSENSUS_HISTORY_RANGES_H

#include "common/format/format.h"
#include "consensus/store/storage.h"

/* From `begin` up to, but without, `end`. Empty unless begin < end. */
struct range {
    uint64_t begin;
    uint64_t end;
};

static inline bool range_has(struct range range, uint64_t index)
{
    return index >= range.begin && index < range.end;
}

static inline uint64_t range_size(struct range range)
{
    return u64_minus(range.end, range.begin);
}

/* A set that would need more ranges loses its lowest one. */
#define RANGES_MAX 64u

/* Ascending; no item is empty or touches another. Zero-filled: the empty set. */
struct ranges {
    uint32_t count;
    struct range items[RANGES_MAX];
};

void ranges_add(struct ranges *set, struct range range);
void ranges_remove(struct ranges *set, struct range range);
void ranges_subtract(struct ranges *set, const struct ranges *other);
void ranges_unite(struct ranges *set, const struct ranges *other);

/* What a store has of `range`. */
struct ranges ranges_without_holes(struct range range, const struct stored_holes *holes);

/* Adds the namespace's lost_spans. */
void ranges_add_lost(struct ranges *set, struct lost_batches *lost, namespace_t ns);

uint64_t ranges_size(const struct ranges *set);

/* The lowest member that is at least `index`; 0: none. */
uint64_t ranges_next(const struct ranges *set, uint64_t index);

static inline bool ranges_have(const struct ranges *set, uint64_t index)
{
    return index > 0 && ranges_next(set, index) == index;
}

/* One index, or one range, for each namespace. */
struct chain_marks {
    uint64_t of[NAMESPACES_MAX];
};
struct chain_ranges {
    struct range of[NAMESPACES_MAX];
};

/* The lowest index from `index` on that is not a member. */
uint64_t ranges_skip(const struct ranges *set, uint64_t index);

/* For messages: "7", or "7 of namespace 2". */
struct index_text {
    char text[40];
};
struct index_text index_text(uint64_t index);

#endif
