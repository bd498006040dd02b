/* What a server remembers of its submissions, so that a resend is not forwarded again (docs/reference/http.md#resending).
 *
 * While members and the pre-blocks are honest:
 *
 * 1. All requests with the same ticket and bytes are forwarded at most once, unless no member took them. That holds across
 *    restarts and evictions, because a ticket names a run of the server and a time, and is stale once its record could be gone.
 * 2. After an uncertain answer, the same bytes are not forwarded until a request has got their receipt, their member says that
 *    it never took them, or they are given up.
 * 3. Any other request is forwarded, so bytes that follow their receipt get their own position.
 * 4. An uncertain submission succeeds only when later pre-blocks have its bytes as often as they were forwarded. */
#ifndef PROTO_SUBMISSION_RESENDS_H
#define PROTO_SUBMISSION_RESENDS_H

#include "proto/submission/submission.h"

#define RESENDS_HEADER "DSN-Ticket"

/* A server issues the first half of a ticket, in hex. */
#define RESENDS_PREFIX_DIGITS 32u

struct event_base;
struct resends;

struct resends_limits {
    uint32_t kept;    /* tickets, and as many uncertain submissions; then the oldest go */
    uint32_t wait_ms; /* of a resend for its receipt */

    /* An uncertain submission is given up after so many seconds in which other transactions were ordered. A stall does not count. */
    uint32_t patience_s;
};
#define RESENDS_LIMITS ((struct resends_limits){.kept = 65536, .wait_ms = 10000, .patience_s = 600})

struct resends *resends_open(struct event_base *base,
                             struct resends_limits limits); /* never NULL */

/* Resends that wait end as uncertain. Forwarded submissions may end later, but the loop must not run again. NULL is fine. */
void resends_close(struct resends *resends);

void resends_issue(const struct resends *resends, char ret_prefix[RESENDS_PREFIX_DIGITS + 1]);

/* This server cannot tell whether it has forwarded a submission with this ticket. */
bool resends_is_stale(const struct resends *resends,
                      const struct ticket *ticket,
                      struct bytes transaction);

/* Answers such a request. False if it has no stale ticket. */
bool resends_refuse_stale(const struct resends *resends,
                          struct http_request *request,
                          const struct ticket *ticket);

/* True for a resend, which is then ended, now or later. */
bool resends_attach(struct resends *resends,
                    struct bytes transaction,
                    const struct submission *submission);

/* The same, but after false the caller must forward the transaction with the changed `submission`. */
bool resends_attach_or_add(struct resends *resends,
                           struct bytes transaction,
                           struct submission *submission);

/* For each certified pre-block. After true, show each of its transactions to resends_note_transaction. */
bool resends_note_preblock(struct resends *resends, const struct preblock *header, uint64_t now_us);
void resends_note_transaction(struct resends *resends, uint32_t position, struct bytes transaction);

#endif
