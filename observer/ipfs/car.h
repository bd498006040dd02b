/* Builds a CAR file of version 1: pages as raw blocks, and a DAG-CBOR root that links to each of them.
 *
 *   root   {"last": index, "first": index, "pages": [link, ...]}
 *          version 2, for a root that links earlier roots, adds {"earlier": [link, ...], "version": 2}
 *
 * IPFS cannot follow the hashes inside a raw block. Without the root, each page would need a pin of its own. */
#ifndef OBSERVER_IPFS_CAR_H
#define OBSERVER_IPFS_CAR_H

#include "common/format/format.h"

struct evbuffer;

struct car {
    struct evbuffer *file; /* complete after car_finish */
    struct evbuffer *links;
    uint32_t pages;
    struct digest root; /* set by car_finish, */
    bool links_roots;   /* and this too */
};

void car_init(struct car *car);
void car_add(struct car *car, const struct digest *digest, struct bytes page);

/* `first` and `last` are the pre-blocks that the pages belong to. */
void car_finish(struct car *car,
                uint64_t first,
                uint64_t last,
                const struct digest *earlier,
                uint32_t earlier_count);
void car_close(struct car *car);

#endif
