#include "consensus/node/epochs/list.h"

#include <stdlib.h>

uint64_t epochs_first_number(const struct epoch_list *epochs)
{
    return epochs->network->first.committee.epoch;
}

uint64_t epochs_newest_number(const struct epoch_list *epochs)
{
    return epochs->network->newest.committee.epoch;
}

struct epoch *epochs_present(const struct epoch_list *epochs)
{
    return epochs->newest != NULL && epochs->newest->number == epochs_newest_number(epochs) &&
                   epochs->newest->core != NULL
               ? epochs->newest
               : NULL;
}

namespace_t epochs_last_namespace(const struct epoch_list *epochs)
{
    return epochs->network->newest.last_namespace;
}

uint64_t epoch_end_index(const struct epoch *epoch, namespace_t ns)
{
    const struct handover *end = lineage_end_of(epoch->list->network->lineage, epoch->number, ns);

    return tagged(ns, end != NULL ? end->last.index : 0);
}

bool epoch_is_whole(const struct epoch *epoch)
{
    if (epoch->end == NULL) return false;
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++)
        if (epoch->preblocks[ns].certified != epoch_end_index(epoch, ns)) return false;
    return true;
}

struct range epoch_span(const struct epoch *epoch, namespace_t ns)
{
    const struct epoch_preblocks *chain = &epoch->preblocks[ns];

    return (struct range){chain->first, (epoch->core != NULL ? chain->made : chain->certified) + 1};
}

struct ranges epoch_held(const struct epoch *epoch, namespace_t ns)
{
    return ranges_without_holes(epoch_span(epoch, ns), storage_holes(epoch->storage));
}

void epoch_forget_below(struct epoch *epoch, uint64_t index)
{
    struct epoch_preblocks *chain = &epoch->preblocks[tagged_namespace(index)];

    chain->first = stored_holes_skip(storage_holes(epoch->storage), u64_max(chain->first, index));
    chain->oldest = u64_max(chain->oldest, chain->first);
    lost_forget(epoch->lost, tagged(tagged_namespace(index), 0), chain->first);
}

/* The log forgets executed batches, but the core knows their numbers. */
uint64_t epoch_last_number(const struct epoch *epoch)
{
    return u64_max(epoch->own.last_number, core_last_number(epoch->core));
}

void epochs_read_recent(const struct epoch_list *epochs,
                        namespace_t ns,
                        void (*visit)(void *context, const struct preblock_record *record),
                        void *context)
{
    for (const struct epoch *epoch = epochs->oldest; epoch != NULL; epoch = epoch->next) {
        const uint64_t first =
            u64_max(epoch->preblocks[ns].oldest,
                    u64_minus(epochs->newest->preblocks[ns].made, EPOCHS_RECENT_MAX));

        for (uint64_t index = first; index <= epoch->preblocks[ns].made; index++) {
            uint8_t memory[CORE_KEY_BYTES_MAX], *row;
            const struct bytes key = {memory, key_of_number(memory, index)};
            struct preblock_record record;
            size_t len;

            if (store_get(storage_store(epoch->storage), &row, &len, TABLE_PREBLOCKS, key) != OK)
                continue;
            if (preblock_record_open(&record, (struct bytes){row, len}) == OK)
                visit(context, &record);
            free(row);
        }
    }
}
