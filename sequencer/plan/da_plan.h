/* Cuts what the rollup lacks of a window into inbox messages. Private to da_poster.c.
 *
 * L1 keeps the order of messages inside an operation, but not between operations. So the plan
 * follows the batcher's packing, and begins each operation with a certificate. The bundles under one
 * certificate go from the highest index down, and pages follow their header, parents first. Each
 * message is then certified by those before it, wherever a batcher cuts the sequence. */
#ifndef SEQUENCER_PLAN_DA_PLAN_H
#define SEQUENCER_PLAN_DA_PLAN_H

#include "sequencer/plan/da_window.h"

/* Plans at most `inbox.operations` operations. Before index `turn_from` it plans only routed pre-blocks. */
void da_plan_make(struct da_post *ret_post,
                  const struct da_window *window,
                  struct tezos_inbox inbox,
                  uint64_t turn_from);

/* Writes a planned message into INBOX_MESSAGE_BYTES_MAX bytes, and returns its length. */
size_t da_plan_write(uint8_t *ret,
                     const struct da_window *window,
                     const uint8_t address[DA_ADDRESS_BYTES],
                     const struct da_message *message);

/* True when the bundle `message` holds the batches of this pre-block. */
bool da_plan_has_payload(const struct da_message *message, const struct da_preblock *preblock);

/* The inbox bytes that the rollup still lacks of a pre-block in the window, about. */
uint64_t da_plan_missing_bytes(const struct da_window *window, uint64_t index);

/* The end of the longest segment from `first` to at most `last`; 0 when no certificate fits. */
uint64_t da_plan_segment_end(const struct da_window *window, uint64_t first, uint64_t last);

#endif
