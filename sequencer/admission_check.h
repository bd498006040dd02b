/* The admission check (docs/build/calls.md#the-admission-check): the kernel judges a transaction on the optimistic state, before
 * the sequencer forwards it.
 *
 * The kernel's runs take place on several threads, and the optimistic state can advance meanwhile. The results are still those of
 * checks that are made one after the other. One sender's checks take their states, and later end, in the order of their arrival. And
 * a call counts as in flight until the state of its sender's oldest open check has it. So a check finds each admitted call of its
 * sender either in its state or in flight.
 *
 * Senders take turns and do not wait for each other, because a trial can take long. All transactions that are no calls count as one
 * sender's, so they keep their order. */
#ifndef SEQUENCER_ADMISSION_CHECK_H
#define SEQUENCER_ADMISSION_CHECK_H

#include "sequencer/ahead/ahead.h"

/* A call that expires before it is ordered pays nothing. */
#define CHECK_SECONDS_LEFT_MIN 30u

/* Checks that have no result yet, and their transactions. More calls could not be in flight anyway. */
#define CHECKS_OPEN_MAX       IN_FLIGHT_CALLS_MAX
#define CHECKS_OPEN_BYTES_MAX ((size_t)64 << 20)

#define CHECK_EXPIRED_ADVICE \
    "; an earlier copy may run, so ask /v1/call-status before signing again"

enum check_result {
    CHECK_ADMITTED,
    CHECK_REFUSED,
    CHECK_REPEATED, /* this call ran before */
    CHECK_SKIPPED,  /* the kernel has no check, or no state is served */
    CHECK_BUSY,     /* calls in flight, or other checks, must run first */
    CHECK_RESULTS,
};

struct check {
    enum check_result result;
    bool is_in_flight; /* an admitted call, which must be forwarded */
    bool may_wait;     /* a busy call, for which it is worth checking again soon */
    json_t *outcome;   /* of a refused or repeated transaction, for the caller to release */
    uint64_t preblock; /* that outcome's */
    char text[3 * OUTCOME_REASON_BYTES_MAX + 160]; /* why it is refused or busy, in UTF-8 */
};

#define CHECK_STOPPING ((struct check){.result = CHECK_BUSY, .text = "the sequencer is stopping"})

struct admission;

struct admission *admission_open(struct ahead *ahead); /* never NULL */

/* Cancels all queries of `ahead`. The open checks end as CHECK_STOPPING. */
void admission_close(struct admission *admission);

/* The transaction is valid during the call. The check's outcome is the callee's. */
typedef void admission_done(void *context, struct check *check, struct bytes transaction);

/* Copies the transaction, and calls `done` once, now or later. `client` is as in struct job. */
void admission_check(struct admission *admission,
                     uint32_t client,
                     struct bytes transaction,
                     admission_done *done,
                     void *context);

uint32_t admission_open_checks(const struct admission *admission);

const char *check_result_name(enum check_result result);

#endif
