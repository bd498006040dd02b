/* Each client address's share of the fee budget, for transactions that pay the operator nothing. Without it, one stranger's junk
 * would use up the budget for everybody. docs/operate/sequencer.md#what-strangers-can-cost has the numbers. Reads no clock. */
#ifndef SEQUENCER_SHARES_H
#define SEQUENCER_SHARES_H

#include "common/access/access.h"
#include "common/rollup/rollup.h"

struct shares;

struct shares *shares_new(uint32_t budget_tez); /* never NULL; the budget is not 0 */
void shares_free(struct shares *shares);        /* NULL is fine */

/* In thousandths of a mutez. `messages`: that it gives a guest, or 0. */
uint64_t shares_cost(enum config_mode mode, size_t bytes, uint32_t messages);

/* Charges the address if it admits the transaction. */
struct verdict shares_take(struct shares *shares,
                           const struct rate_address *sender,
                           uint64_t cost,
                           uint64_t now_us);

/* For a transaction that no member took. */
void shares_give_back(struct shares *shares,
                      const struct rate_address *sender,
                      uint64_t cost,
                      uint64_t now_us);

#endif
