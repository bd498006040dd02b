/* The admission check (docs/build/calls.md#the-admission-check): the kernel judges a transaction on the optimistic state, before
 * the sequencer forwards it.
 *
 * The kernel's runs take place on several threads, and the optimistic state can advance meanwhile. The results are still those of
 * checks that are made one after the other. One sender's checks take their states, and later end, in the order of their arrival. And
 * a call counts as in flight until the state of its sender's oldest open check has it. So a check finds each admitted call of its
 * sender either in its state or in flight.
 *
 * Senders take turns and do not wait for each other, because a fee test can take long. All transactions that are no calls count as one
 * sender's, so they keep their order. */
#ifndef SEQUENCER_ADMISSION_CHECK_H
#define SEQUENCER_ADMISSION_CHECK_H

#include "sequencer/ahead/ahead.h"

/* A call that expires before it is ordered pays nothing. */
#define CHECK_SECONDS_LEFT_MIN 30u

/* Checks that have no result yet, and their transactions. More calls could not be in flight anyway. */
#define CHECKS_OPEN_MAX       IN_FLIGHT_CALLS_MAX
#define CHECKS_OPEN_BYTES_MAX ((size_t)64 << 20)

#define CHECK_RETRY_MS        200u
#define CHECK_STOPPING_TEXT   "the sequencer is stopping"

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

/* The caller sets the first fields and zeros. From admission_check until `done`, it belongs to the check. */
struct check {
    struct bytes transaction;          /* must stay until then */
    uint32_t client;                   /* as in struct job */
    bool is_first;                     /* of its submission; only those count for their client */
    void (*done)(struct check *check); /* once, now or later; it may free the check */
    void *context;

    enum check_result result;
    struct verdict verdict;  /* VERDICT_DELAY for a busy call that is worth checking again soon */
    bool is_in_flight;       /* an admitted call, which must be forwarded */
    struct wallet_call call; /* of that, or of a delayed one; a view of `transaction` */
    json_t *outcome;         /* of a refused or repeated transaction, for the caller to release */
    uint64_t preblock;       /* that outcome's */

    /* Private. */
    STAILQ_ENTRY(check) link;
    struct admission *admission;
    struct check_queue *queue;
    struct query *query; /* NULL: the kernel is not asked */
    bool is_running, is_call, has_fees;
    bool is_stale;        /* the state was catching up at its start */
    const char *obstacle; /* that the call had at its start */
    uint64_t settled;     /* in_flight_settled then */
    struct fee_test *fee_test;
};

struct admission *admission_open(struct ahead *ahead); /* never NULL */

/* Cancels all queries of `ahead`. The open checks end as CHECK_BUSY. */
void admission_close(struct admission *admission);

void admission_check(struct admission *admission, struct check *check);

/* Only the numbers of open checks. */
struct overload_view admission_load(const struct admission *admission, uint32_t client);

const char *check_result_name(enum check_result result);

#endif
