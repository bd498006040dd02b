#include "consensus/node/epochs/list.h"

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

bool epoch_is_whole(const struct epoch *epoch)
{
    return epoch->end != NULL && epoch->preblocks.certified == epoch->end->last.index;
}

struct range epoch_held(const struct epoch *epoch)
{
    return (struct range){
        epoch->preblocks.oldest,
        (epoch->core != NULL ? epoch->preblocks.made : epoch->preblocks.certified) + 1};
}

/* The log forgets executed batches, but the core knows their numbers. */
uint64_t epoch_last_number(const struct epoch *epoch)
{
    return u64_max(epoch->own.last_number, core_last_number(epoch->core));
}
