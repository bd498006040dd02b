#include "consensus/node/preblocks/stores.h"

struct ranges stores_held(const struct stores *stores, namespace_t ns)
{
    struct ranges held = past_view(stores->past)->held[ns];

    for (const struct epoch *epoch = stores->epochs->oldest; epoch != NULL; epoch = epoch->next) {
        const struct ranges own = epoch_held(epoch, ns);

        ranges_unite(&held, &own);
    }
    return held;
}

const struct epoch *stores_tip_epoch(const struct stores *stores)
{
    const struct epoch *epoch = stores->epochs->oldest;

    while (epoch != stores->epochs->newest && (epoch->core == NULL || epoch_is_whole(epoch)))
        epoch = epoch->next;
    return epoch;
}

uint64_t stores_oldest(const struct stores *stores, namespace_t ns)
{
    const struct epoch *epoch = stores_tip_epoch(stores);
    const struct ranges held = stores_held(stores, ns);

    if (epoch == NULL) return tagged(ns, 1);
    for (uint32_t i = 0; i < held.count; i++)
        if (range_has(held.items[i], epoch->preblocks[ns].oldest - 1)) return held.items[i].begin;
    return epoch->preblocks[ns].oldest;
}

struct ranges stores_lost(const struct stores *stores, namespace_t ns)
{
    const struct past_view *past = past_view(stores->past);
    struct ranges ranges = {0};

    for (size_t i = 0; i < past->lost_count; i++)
        ranges_add_lost(&ranges, past->lost[i], ns);
    for (const struct epoch *epoch = stores->epochs->oldest; epoch != NULL; epoch = epoch->next)
        ranges_add_lost(&ranges, epoch->lost, ns);
    return ranges;
}

uint64_t stores_lost_batches(const struct stores *stores)
{
    const struct past_view *past = past_view(stores->past);
    uint64_t count = 0;

    for (size_t i = 0; i < past->lost_count; i++)
        count += lost_count(past->lost[i]);
    for (const struct epoch *epoch = stores->epochs->oldest; epoch != NULL; epoch = epoch->next)
        count += lost_count(epoch->lost);
    return count;
}

struct epoch *stores_lacking_epoch(const struct stores *stores, uint64_t index)
{
    struct epoch *epoch = stores->epochs->oldest;

    while (epoch != NULL && !lost_has(epoch->lost, index))
        epoch = epoch->next;
    return epoch;
}

static struct ranges unfetchable_uncertified(const struct stores *stores, namespace_t ns)
{
    struct ranges ranges = past_view(stores->past)->uncertified[ns];

    for (const struct epoch *epoch = stores->epochs->oldest; epoch != NULL; epoch = epoch->next)
        ranges_add(&ranges,
                   (struct range){epoch_span(epoch, ns).end, u64_min(epoch->preblocks[ns].made + 1,
                                                                     epoch_end_index(epoch, ns))});
    ranges_remove(&ranges, (struct range){0, tagged(ns, stores->fetching_end[ns])});
    return ranges;
}

uint64_t stores_next(void *context, uint64_t index, bool certified)
{
    const namespace_t ns = tagged_namespace(index);
    const struct stores *stores = context;
    struct ranges held = stores_held(stores, ns);

    ranges_add(&held, (struct range){stores->epochs->newest != NULL
                                         ? stores_tip_epoch(stores)->preblocks[ns].oldest
                                         : tagged(ns, 1),
                                     UINT64_MAX});
    if (!certified && !ranges_have(&held, index)) {
        const struct ranges own = unfetchable_uncertified(stores, ns);

        ranges_unite(&held, &own);
    }
    return ranges_next(&held, index);
}

/* NULL: no open store has it. */
static struct epoch *epoch_of(const struct stores *stores, uint64_t index)
{
    const namespace_t ns = tagged_namespace(index);
    struct epoch *epoch = stores->epochs->oldest;

    while (epoch != NULL &&
           (index < epoch->preblocks[ns].first || index > epoch->preblocks[ns].made ||
            stored_holes_skip(storage_holes(epoch->storage), index) > index))
        epoch = epoch->next;
    return epoch;
}

bool stores_awaits_certificate(const struct stores *stores, uint64_t index)
{
    const namespace_t ns = tagged_namespace(index);
    const struct epoch *epoch = epoch_of(stores, index);

    return epoch != NULL && epoch->core != NULL && index > epoch->preblocks[ns].certified;
}

bool stores_read(void *context, uint64_t index, bool certified, void *request_context)
{
    const struct stores *stores = context;
    struct epoch *epoch = epoch_of(stores, index);

    if (epoch == NULL) return past_read(stores->past, index, certified, request_context);
    const bool reads = storage_submit_export(epoch->client, index, certified, request_context);
    epoch->reads += reads;
    return reads;
}

bool stores_repair(void *context, uint64_t index, const struct digest *digest)
{
    const struct epoch *epoch = epoch_of(context, index);

    /* On a full disk, compaction reads before the epoch has started. */
    return epoch != NULL && epoch->worker != NULL && worker_repair(epoch->worker, digest);
}
