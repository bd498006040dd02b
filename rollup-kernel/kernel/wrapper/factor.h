/* The factor on the step limit of a transaction that is alone in its level: docs/spec/wrapper.md#limits.
 *
 * A guest may do its stored work only for a valid transaction, so that no probe finds it. After N transactions have exceeded a
 * limit, the factor is therefore the largest power of two that divides N + 1. Every factor then comes in the end, while N loops cost
 * only about N log N limits. Nothing resets N, because a sender that could would keep the work from ever ending.
 *
 * A sender can still place its own loops where the factor is high. So the same rule also runs on each transaction's own count, which
 * only the same messages advance, and the higher factor holds.
 *
 *   /exceeded/HEX   u64: how often the transaction with this digest has exceeded a limit in this week of the guest's time */
#ifndef KERNEL_WRAPPER_FACTOR_H
#define KERNEL_WRAPPER_FACTOR_H

#include "common/format/format.h"

/* Once `progress.kind` is set. */
void factor_begin_level(void);

uint64_t factor_of_level(void);
uint64_t factor_of_own_count(void);

/* When the guest has finished transactions, or one is dropped. */
void factor_end_transactions(void);

#endif
