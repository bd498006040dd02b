/* How much of its file system a node's history may take, and what the node does as the free space shrinks. Pure.
 *
 * The marks are parts of the room, which is the history plus the free space. The size of the file system does not count, because
 * other programs may have most of it. docs/operate/node.md#when-the-disk-fills. */
#ifndef CONSENSUS_NODE_PREBLOCKS_SPACE_H
#define CONSENSUS_NODE_PREBLOCKS_SPACE_H

#include "common/format/format.h"

/* Each level includes those above it. */
enum space_level {
    SPACE_ENOUGH, /* the node prunes to `limit_bytes` */
    SPACE_SHORT, /* it also prunes namespaces that are within their shares, and fetches no history */
    SPACE_LOW,   /* it refuses submissions */
    SPACE_GONE,  /* it stops, because it can neither delete nor keep others from ordering */
};

/* Begins zero-filled, which is no limit. */
struct space {
    enum space_level level; /* of the worst volume */
    bool is_short;          /* the main volume is at least at SPACE_SHORT */
    uint64_t limit_bytes;   /* of the history */
    uint64_t free_bytes;
    uint64_t open_bytes; /* that may still be written before SPACE_LOW */
};

/* Once a second. `wanted_bytes` should be free even if the usual margin is less. */
void space_update(struct space *space,
                  uint64_t history_bytes,
                  uint64_t free_bytes,
                  uint64_t wanted_bytes);

/* After that, for each further volume of the node. It causes no pruning, which may free nothing there. */
void space_note_other(struct space *space, uint64_t free_bytes);

#endif
