/* The handovers that export streams carry: for each ended epoch, one for each namespace. */
#ifndef CONSENSUS_API_EPOCH_ENDS_H
#define CONSENSUS_API_EPOCH_ENDS_H

#include "common/lineage.h"

/* Starts zeroed. */
struct epoch_ends {
    struct epoch_end *items;
    uint32_t count;
};

/* In the order of epochs. The handover must outlive `ends`. */
void epoch_ends_add(struct epoch_ends *ends, const struct handover *handover);
void epoch_ends_close(struct epoch_ends *ends);

/* The next handover for a stream that has got `sent` of them and now gets pre-block `index`. NULL: none is due. */
const struct handover *epoch_ends_due(const struct epoch_ends *ends,
                                      namespace_t ns,
                                      uint32_t sent,
                                      uint64_t index);

#endif
