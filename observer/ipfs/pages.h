/* What a kernel in mode reveal can request of a pre-block: its header, and the page trees of its manifest and batches, or
 * of a handover's change. */
#ifndef OBSERVER_IPFS_PAGES_H
#define OBSERVER_IPFS_PAGES_H

#include "observer/archive/archive.h"
#include "observer/ipfs/car.h"

/* False if the pre-block cannot be read, or its payload does not match its header. Some pages may be added even then. */
bool pages_collect(struct car *car,
                   struct archive *archive,
                   const struct lineage *lineage,
                   uint64_t index);

#endif
