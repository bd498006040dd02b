/* The admission check (docs/rollup/calls.md#the-admission-check): the kernel judges a transaction on the optimistic state, before
 * the sequencer forwards it. admission.h is about backpressure. */
#ifndef SEQUENCER_CHECK_H
#define SEQUENCER_CHECK_H

#include "sequencer/ahead/ahead.h"

enum check_result {
    CHECK_ADMITTED,
    CHECK_REFUSED,
    CHECK_REPEATED, /* this call ran before */
    CHECK_SKIPPED,  /* the kernel has no check, or no state is served */
    CHECK_RESULTS,
};

struct check {
    enum check_result result;
    json_t *outcome;   /* of a refused or repeated transaction, for the caller to release */
    uint64_t preblock; /* that outcome's */
    char text[3 * OUTCOME_REASON_BYTES_MAX + 80]; /* why it is refused, in UTF-8 */
};

void check_transaction(struct check *ret_check, struct ahead *ahead, struct bytes transaction);

const char *check_result_name(enum check_result result);

#endif
