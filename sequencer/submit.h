/* A submission is one record, from its request to its answer. Only submit.c creates it, changes its stage and frees it. The queue, the
 * admission check and backpressure keep their part in the record, and return a verdict. README.md follows one through them. */
#ifndef SEQUENCER_SUBMIT_H
#define SEQUENCER_SUBMIT_H

#include "sequencer/admission_check.h"
#include "sequencer/backpressure.h"
#include "sequencer/submit_queue.h"

struct sequencer;
struct submit;

enum submit_stage {
    SUBMIT_QUEUED, /* its request is not read yet */
    SUBMIT_CHECKING,
    SUBMIT_DELAYED,    /* by calls in flight; it is checked again when they allow it */
    SUBMIT_LAST_CHECK, /* after the longest delay */
    SUBMIT_FORWARDED,  /* it waits for a member's answer to it, or to an earlier copy */
    SUBMIT_ORDERED,    /* it waits for its outcome */
};

struct submit_route {
    /* At a queued request's turn. True: it has set `transaction`. False: it deals with the request itself, and gets no `answer`. */
    bool (*read)(struct submit *submit);

    /* Once, now or later. A failure can come after the API and the sequencer have closed, unless the stage is SUBMIT_QUEUED. */
    void (*answer)(struct submit *submit);

    bool awaits_outcome; /* after SUBMITTED_OK, the record stays until submit_finish */
};

struct submit {
    struct queued queued; /* first */
    enum submit_stage stage;
    const struct submit_route *route;
    void *context;                /* the route's */
    struct http_request *request; /* NULL for the sequencer's own */

    /* Set by `read`. */
    struct bytes transaction;     /* a view of the request's body, or of `memory` */
    uint8_t *memory;              /* freed with the record */
    struct submission submission; /* without its callbacks */
    uint32_t wrapper;             /* sequencer_wrapper then; it can change before the answer */
    uint32_t further_messages;    /* for the client's rate limit, unless it is a resend */

    /* For `answer`. A call that ran before is SUBMITTED_OK, and its receipt has only the pre-block. */
    enum submitted result;
    struct receipt receipt;
    const char *text;  /* of a failure, valid during the call */
    uint32_t retry_ms; /* 0: none */
    struct check check;

    struct submits *all;
    struct reservation reservation;
    TAILQ_ENTRY(submit) link; /* while it is delayed, */
    uint64_t deadline_us;     /* and until when */
};

void submit_open(struct sequencer *sequencer);

/* At shutdown: before the routes close, and after. Members answer the forwarded submissions later still. */
void submit_refuse_queued(struct sequencer *sequencer);
void submit_close(struct sequencer *sequencer);

/* A submission begins in the queue; at the check, with a copy of one transaction of a request that has had its turn; or after the check. */
void submit_request(struct sequencer *sequencer,
                    const struct submit_route *route,
                    void *context,
                    struct http_request *request);
void submit_transaction(struct sequencer *sequencer,
                        const struct submit_route *route,
                        void *context,
                        struct http_request *request,
                        struct bytes transaction);
void submit_own(struct sequencer *sequencer,
                const struct submit_route *route,
                void *context,
                struct bytes transaction);

void submit_finish(struct submit *submit);

#endif
