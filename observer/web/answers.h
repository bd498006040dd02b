/* What requests and streams share: how a sequencer is asked for a user, and how its answer reaches that user. */
#ifndef OBSERVER_WEB_ANSWERS_H
#define OBSERVER_WEB_ANSWERS_H

#include "observer/sequencers.h"

#define ANSWERS_CONNECT_MS_MAX 3000u
#define ANSWERS_BYTES_MAX      (16u << 20)
#define ANSWERS_RETRY_MS       1000u

#define ANSWERS_BUSY_TEXT      "too many requests are waiting for the sequencer"

/* True with the reply made: no sequencer can be asked, or the request's Last-Event-ID cannot be passed on. */
bool answers_refuse(const struct sequencers *sequencers, struct http_request *request);

/* The header Last-Event-ID as a line in `memory`; NULL if `id` is. */
#define ANSWERS_ID_BYTES_MAX  256u
#define ANSWERS_RESUMED_BYTES (ANSWERS_ID_BYTES_MAX + sizeof "Last-Event-ID: ")
const char *answers_resumed(char memory[ANSWERS_RESUMED_BYTES], const char *id);

/* Sets the headers that name the sequencer's rollup and history, and ignores others. */
void answers_pass_header(struct http_request *request, const char *name, const char *value);

bool answers_is_json(const struct http_response *response); /* by its first byte */

/* Each replies, unless the body does not have its form: JSON, hex with status 200, or any of the rollup node's. */
bool answers_pass_value(struct http_request *request, struct bytes body);
bool answers_pass_octez(struct http_request *request, const struct http_response *response);
bool answers_pass_json(struct http_request *request, const struct http_response *response);

/* Why a response is no answer of the observer's own sequencer. `reason` can name an address, so only the log gets it. */
struct answers_failure {
    const char *text; /* NULL: it is one */
    const char *reason;
};
struct answers_failure answers_failure_of(const struct http_response *response);
#define ANSWERS_MALFORMED                                                        \
    ((struct answers_failure){"the observer cannot read its sequencer's answer", \
                              "the answer is malformed; is this URL a sequencer?"})

/* Counts failures, and logs when they begin and end. Starts as zeros. */
struct answers_record {
    uint64_t failures;
    bool is_failing;
};
void answers_note_failure(struct answers_record *record, struct answers_failure failure);
void answers_note_success(struct answers_record *record);

/* The best of the responses that a request has got from several sequencers: a real answer before a failure, and of two errors the
 * first. Starts as zeros. */
struct answers_kept {
    struct http_response response; /* `code` 0: none */
    uint8_t *body;                 /* the owner frees it */
};
const struct http_response *answers_best(const struct answers_kept *kept,
                                         const struct http_response *last);

/* True if another sequencer may have a better answer to a read. */
bool answers_is_poor(const struct http_response *response);

/* Keeps the response. True if a sequencer is left to try. One that seems to be down is tried only if no other has answered. */
bool answers_may_improve(struct answers_kept *kept,
                         const struct http_response *response,
                         const struct sequencers *sequencers,
                         const struct sequencers_need *need);

#endif
