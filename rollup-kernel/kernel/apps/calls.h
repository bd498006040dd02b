/* A transaction that fails must still spend the signed calls that it opened with call_open. */
#ifndef KERNEL_APPS_CALLS_H
#define KERNEL_APPS_CALLS_H

#include <stdbool.h>

/* Before each transaction. */
void signed_calls_forget(void);

bool signed_calls_any(void);

/* After the transaction is undone: writes the nonces of its first calls again. */
void signed_calls_spend(void);

#endif
