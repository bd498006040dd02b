/* Finds the rows of tables that each item changes, with any kernel that reports outcomes. README.md#changed-rows has the method.
 *
 *   TRACING_PATH/N   origin u8 | records u64 | pre-block u64 | position u32 | changes      the N-th step of the runs that changed rows
 *
 * `origin` is an enum outcome_origin, and the kernel has made `records` by then. With OUTCOME_ORDERED, the changes are those of its
 * last record. Integers are little-endian. reports_drain removes these values with the request. */
#ifndef SEQUENCER_AHEAD_TRACING_H
#define SEQUENCER_AHEAD_TRACING_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/host/host.h"

#define TRACING_PATH OUTCOME_REQUEST_PATH "/changes"

/* pvm_step, for a machine that reports_ask has asked. Any thread may call it. */
enum pvm_result tracing_step(struct pvm *pvm);

#endif
