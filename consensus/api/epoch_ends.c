#include "consensus/api/epoch_ends.h"

#include <stdlib.h>

#include "common/membership/membership.h"

struct epoch_end {
    const struct handover *first; /* that was added */
    const struct handover *of[NAMESPACES_MAX];
};

void epoch_ends_add(struct epoch_ends *ends, const struct handover *handover)
{
    if (ends->count == 0 ||
        ends->items[ends->count - 1].first->last.epoch != handover->last.epoch) {
        CHECK(ends->count < LINEAGE_HANDOVERS_MAX);
        struct epoch_end *items = realloc(ends->items, (ends->count + 1) * sizeof *items);

        CHECK(items != NULL);
        items[ends->count++] = (struct epoch_end){.first = handover};
        ends->items = items;
    }
    ends->items[ends->count - 1].of[handover->last.namespace] = handover;
}

void epoch_ends_close(struct epoch_ends *ends)
{
    free(ends->items);
}

/* The newest epoch's handovers are added one by one, and a stream may send between two of them. */
static bool awaits_own(const struct epoch_ends *ends, namespace_t ns, uint32_t place)
{
    if (place == 0 || place + 1 < ends->count) return false;
    const struct epoch_end *before = &ends->items[place - 1];

    return before->of[ns] != NULL || committee_file_last_namespace(&before->first->change) >= ns;
}

const struct handover *epoch_ends_due(const struct epoch_ends *ends,
                                      namespace_t ns,
                                      uint32_t sent,
                                      uint64_t index)
{
    if (sent == ends->count) return NULL;
    const struct handover *own = ends->items[sent].of[ns];

    if (own != NULL) return own->last.index <= index ? own : NULL;
    return awaits_own(ends, ns, sent) ? NULL : ends->items[sent].first;
}
