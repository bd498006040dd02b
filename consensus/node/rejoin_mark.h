/* The file DATA/rejoined, by which a node notices that --rejoin was left on.
 *
 * A node with that flag writes the file when it first takes transactions, or stops with an alarm. A start without the flag
 * deletes it, and so does a stop for corruption. While the file is there, --rejoin refuses a store that opens.
 *
 * The file states its own inode and time of birth, so it does not count in a copy of the directory. */
#ifndef CONSENSUS_NODE_REJOIN_MARK_H
#define CONSENSUS_NODE_REJOIN_MARK_H

#include <stdbool.h>

#define REJOIN_MARK_FILE "rejoined"

/* A failure is only logged, because nothing that the node signs depends on the file. */
void rejoin_mark_write(const char *directory);

bool rejoin_mark_is_there(const char *directory);

void rejoin_mark_remove(const char *directory);

#endif
