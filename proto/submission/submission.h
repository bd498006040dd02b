/* How the submission of a transaction ends, and the HTTP replies that the sequencer and the observer give for it.
 * The members' client and the mock committee both end submissions this way. */
#ifndef PROTO_SUBMISSION_SUBMISSION_H
#define PROTO_SUBMISSION_SUBMISSION_H

#include "common/access/access.h"
#include "proto/proto.h"

struct error_line;
struct http_request;

/* How a submission ended. */
enum submitted {
    SUBMITTED_OK,
    SUBMITTED_REFUSED,   /* the transaction is at fault: empty or too large */
    SUBMITTED_BUSY,      /* back-pressure: later */
    SUBMITTED_DOWN,      /* no node took it */
    SUBMITTED_UNCERTAIN, /* a node got it and did not say what came of it: it may be executed */
};

/* The parameter `ticket`, which tells a resend from a new submission of the same bytes (resends.h). */
struct ticket {
    enum { TICKET_ABSENT, TICKET_GIVEN, TICKET_NONE /* certainly no resend */ } kind;
    uint8_t bytes[32];
};

/* Zeros for this program itself, and for one on its machine that asks directly. */
struct sender {
    bool is_public; /* it is remote, or came through an observer or proxy */
    bool is_remote;
    struct rate_address address;
};

/* For a submission that ended as uncertain. `tell` is called from the loop if its member turns out not to have taken it. */
struct loss_watch {
    void (*tell)(const struct loss_watch *watch); /* NULL: nobody asks */
    void *context;
    struct digest hash;
    uint64_t number;
};

struct submission {
    /* Once. `receipt` with SUBMITTED_OK, else NULL; it names the pre-block when that was asked for. */
    void (*done)(void *context,
                 enum submitted result,
                 const struct receipt *receipt,
                 const char *text);
    void *context;
    bool committed; /* wait for the pre-block, not only for the certificate */

    /* Optional. Called instead of `done` with SUBMITTED_BUSY when there is a retry time. */
    void (*busy)(void *context, const char *text, uint32_t retry_ms);

    struct ticket ticket;
    struct sender sender;
    struct loss_watch loss;
};

/* Ends a submission as busy. With `retry_ms` 0 the client is told one second. */
void submission_end_busy(const struct submission *submission, const char *text, uint32_t retry_ms);

/* ---- transactions for a guest: `wrapper` is a version, or 0 for a kernel that is not wrapped -- */

/* Fails for a list that the wrapper would drop. */
enum status submission_check_for_wrapper(struct bytes transaction,
                                         uint32_t wrapper,
                                         struct error_line *error);

/* Of a list that a sequencer or an observer admits. */
uint32_t submission_messages_max(uint32_t wrapper);

/* Fails for a list that the wrapper would drop, or that has more messages than that. */
enum status submission_check_for_guest(struct bytes transaction,
                                       uint32_t wrapper,
                                       struct error_line *error);

/* For limits: the messages of a list that passes that check, and 1 for any other transaction. */
uint32_t submission_messages(struct bytes transaction, uint32_t wrapper);

/* ---- transactions over HTTP ------------------------------------------------------------------ */

/* The submission that answers a POST /v1/transactions, whose body is the transaction, with receipt_to_answer.
 * False with the reply made: the body or the ticket is none. */
bool submission_of_post(struct submission *ret, struct http_request *request);

struct sender submission_sender(const struct http_request *request);

/* Replies to a request whose submission did not end with SUBMITTED_OK. */
void submission_fail(struct http_request *request, enum submitted result, const char *text);

#endif
