/* Messages of the application to L1: they wait in storage until their transaction is committed, and leave at the beginning of
 * a level, a hundred in each.
 *
 *   /out/N       message N from 1 on, until it is sent
 *   /state/out   how many there are: part of the state, so that a step that is redone writes the same again
 *   /out/sent    how many of them were sent
 *
 * A trap undoes neither storage nor outbox. So nothing is sent from within a step, and a message is counted as sent before it
 * is: it could be lost, but not paid twice. */
#ifndef KERNEL_APPS_OUTBOX_H
#define KERNEL_APPS_OUTBOX_H

#include <stdint.h>

/* `source` of the item that is being applied. With a context that the application made itself, for example to refund an earlier
 * deposit, `refund` pays that context's source and not the current item's refund address. */
extern const uint8_t *outbox_item_source;

/* In the first run of a level, when its messages are read. */
void outbox_send(void);

#endif
