/* The guest's messages to L1. Many guest levels fall into one L1 level, so the messages wait, and leave in order at L1's pace.
 *
 *   /state/out, /out/sent   u64: how many can no longer be undone, and how many have left
 *   /out/N                  a message that waits
 *   /sent/N, /sent          struct wrapped_sent; u64: how many of those have been deleted
 *
 * The first three are those of an application (apps/outbox.h), so exits.h covers the guest's messages too. */
#ifndef KERNEL_WRAPPER_OUTBOX_H
#define KERNEL_WRAPPER_OUTBOX_H

#include "common/format/format.h"

/* That Tezos takes in a level. */
#define OUTBOX_MESSAGES_MAX 100u

/* False if the guest's level has all its messages. */
bool outbox_append(struct bytes message);

/* Lets the messages since undo_begin leave. */
void outbox_release(bool is_for_item);

/* Sends as many as this L1 level still takes. True if none is left. After bridge_open. */
bool outbox_flush(void);

/* Once in an L1 level: deletes the places of messages that have expired. */
void outbox_prune(void);

#endif
