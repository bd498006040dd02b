/* Requests to the rollup API (docs/reference/http.md) that are repeated until they succeed or a deadline passes. */
#ifndef CLI_CALL_SEQUENCER_API_H
#define CLI_CALL_SEQUENCER_API_H

#include "cli/ask.h"

struct sequencer_api {
    struct server server;
    uint64_t deadline_us; /* monotonic */
};

/* The deadline is the server's timeout from now. */
struct sequencer_api sequencer_api_make(struct server server);

/* ask_bytes for a request that changes nothing. Repeats it while the sequencer has no state, as just after a start. */
enum status sequencer_api_read(struct answer *ret_answer,
                               const struct sequencer_api *api,
                               const char *path,
                               struct bytes body,
                               struct error_line *error);

enum submission {
    SUBMISSION_ORDERED, /* now or earlier */
    SUBMISSION_REFUSED, /* no copy that we sent was taken; others may have been */
    SUBMISSION_UNKNOWN, /* a copy may have run, or may still run */
};

/* Sends the same bytes until there is an answer, and calls `on_resend` before the second copy that may run. The answer's JSON can be NULL,
 * and is the caller's. `error` says why it was not ordered. */
enum submission sequencer_api_submit(json_t **ret_json,
                                     const struct sequencer_api *api,
                                     struct bytes transaction,
                                     void (*on_resend)(struct bytes transaction),
                                     struct error_line *error);

/* Waits for an outcome, which is the caller's. After the deadline: ERR_NOT_FOUND, and the optimistic outcome or NULL. ERR_CONFIG
 * or ERR_IO if the request is refused. */
enum status sequencer_api_outcome(json_t **ret_outcome,
                                  const struct sequencer_api *api,
                                  const char *id,
                                  bool is_final,
                                  struct error_line *error);

enum call_status {
    CALL_STATUS_APPLIED,
    CALL_STATUS_FAILED,
    CALL_STATUS_NEVER,
    CALL_STATUS_UNDECIDED, /* pending at the deadline, unknown to the server, or no answer */
};

/* Waits while a call is pending. The outcome of an applied or failed call is the caller's. `error` says why the status is undecided. */
enum call_status sequencer_api_call_status(json_t **ret_outcome,
                                           const struct sequencer_api *api,
                                           struct bytes transaction,
                                           struct error_line *error);

#endif
