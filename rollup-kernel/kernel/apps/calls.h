/* A transaction that is one signed call (call_open) spends its nonce even if it fails. A call inside a longer transaction does
 * not, because anyone could put it next to something that fails. */
#ifndef KERNEL_APPS_CALLS_H
#define KERNEL_APPS_CALLS_H

#include "common/format/format.h"

/* Before each item. */
void signed_call_begin(struct bytes transaction);

/* True if call_open has accepted the whole transaction. */
bool signed_call_is_open(void);

/* After the transaction is undone: writes that nonce again. */
void signed_call_spend(void);

#endif
