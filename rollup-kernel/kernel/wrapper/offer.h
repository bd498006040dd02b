/* The messages that the guest is offered, and what becomes of those that it does not read: docs/spec/wrapper.md#unread-messages.
 *
 * They are those of the first held item, or without one those of the queue's next entry. `progress.next_at` is the place in them. */
#ifndef KERNEL_WRAPPER_OFFER_H
#define KERNEL_WRAPPER_OFFER_H

#include "rollup-kernel/kernel/wrapper/queue.h"

/* After so many levels in which the guest has read nothing, the queue goes on. Its time would stand still otherwise. */
#define OFFER_MISSES_MAX 16u

bool offer_has_held_items(void);

/* Before the functions below, right after queue_read of the next entry. */
void offer_open(const struct queue_entry *entry);

bool offer_is_item(void);
bool offer_is_transfer(void);
bool offer_is_long_list(void);

bool offer_has_message(void);

/* True if another transaction follows the next one. */
bool offer_has_several_transactions(void);

/* True if the guest has read a part of a list. */
bool offer_is_in_list(void);

struct bytes offer_take(void);

/* Of the messages of the next transaction. */
struct digest offer_digest(void);

/* Passes over the next transaction, and records that it had no effect. */
void offer_drop(void);

/* After a level, unless the guest gets the same transactions again in any case. True if the queue's entry gets no further level. */
bool offer_end_level(void);

/* The records name pre-blocks by their index, which begins again in a new chain. */
void offer_forget_unread(void);

#endif
