/* Runs a call after its sender's calls in flight, on a private state, to see whether all can pay in any order (in_flight.h). A
 * fee test shares nothing that changes, so any thread may run it. */
#ifndef SEQUENCER_CALLS_FEE_TEST_H
#define SEQUENCER_CALLS_FEE_TEST_H

#include "sequencer/calls/key.h"

struct fee_test {
    struct wallet_call call; /* its views must outlive the fee test */
    uint64_t reserved;       /* the maximum fees of the sender's other calls */

    /* After those calls, and then after this one. NULL at first if there is only one, which is `first`, without its signature. */
    struct durable *state;
    size_t first_len;
    uint8_t first[WALLET_CALL_BYTES_MAX];

    bool has_passed;
    bool is_risky; /* a call has failed, as it does on its own too */
};

/* `served` is the state on which the kernel has admitted the call. */
void fee_test_run(struct fee_test *test,
                  const struct durable *served,
                  uint64_t timestamp_ms,
                  struct call_runner runner);

void fee_test_free(struct fee_test *test); /* NULL is fine */

#endif
