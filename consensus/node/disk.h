/* The space on the data directory's file systems.
 *
 * Opening a store and deleting from it both write. So when space gets low, a node allocates the file DATA/reserve. A start on
 * a full disk gives that file up, prunes, and allocates it again before it joins consensus. Consensus never gets the reserve,
 * so a supervisor that restarts the node with the same flags does not use it up. */
#ifndef CONSENSUS_NODE_DISK_H
#define CONSENSUS_NODE_DISK_H

#include <limits.h>

#include "consensus/node/preblocks/history.h"

/* The data directory, or its `batches` or `meta` if that is a volume with less free space. Returns `ret`. */
const char *disk_fullest(char ret[PATH_MAX], const char *directory);

/* Of that one. UINT64_MAX: unknown. */
uint64_t disk_free_bytes(const char *directory);

/* Of the stores and the fetched history. It visits all their files. */
uint64_t disk_stored_bytes(const char *directory);

/* Sets the runtime's `main_folder`, and its `room_bytes`: the stored bytes plus the free space in that folder, or 0 if that is
 * unknown. It visits all stored files. */
void disk_survey(struct runtime *runtime);

/* Of the batch log: a node frees whole segments, so they are a small part of --retain-bytes and of the room. */
uint64_t disk_segment_bytes(const struct node_options *options, uint64_t room_bytes);

/* After the stores are opened: sets `space`. ERR_CONFIG with a line if nothing would limit the history. */
enum status disk_open(struct node_history *history, char *ret_error);

/* Once a second, and after a fetch: keeps the reserve, sets `space`, and stops the node at SPACE_GONE. `wanted_bytes` as for space_update. */
void disk_turn(struct node_history *history, uint64_t wanted_bytes);

/* Allocates as much of the reserve as it can, if space is low. True: none is lacking. */
bool disk_keep_reserve(const char *directory);

/* Before the stores are opened. True if the disk is full; the reserve is then deleted. */
bool disk_release_reserve(const char *directory);

/* After that or at SPACE_GONE, before any epoch starts: runs the loop and prunes until nothing more goes. ERR_IO with a line if the disk is
 * still full. */
enum status disk_make_room(struct node_history *history,
                           const struct holds *holds,
                           char *ret_error);

#endif
