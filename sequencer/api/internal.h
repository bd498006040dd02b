/* Shared by the files that answer requests. http_api.c has the table of routes. */
#ifndef SEQUENCER_API_INTERNAL_H
#define SEQUENCER_API_INTERNAL_H

#include "common/http/http.h"
#include "sequencer/api/guest_levels.h"
#include "sequencer/api/http_api.h"
#include "sequencer/api/injections.h"
#include "sequencer/api/outcome_streams.h"
#include "sequencer/api/waits.h"
#include "sequencer/rows/rows.h"

struct http_api {
    struct event_base *base;
    struct sequencer *sequencer;
    struct ahead *ahead; /* the sequencer's */
    struct http_server *server;
    struct json_rpc *rpc;
    struct access_guard *guard;
    struct waits *waits;
    uint64_t overload_refusals;
    struct outcome_streams *streams;
    struct injections *injections;
    struct guest_levels levels;
    struct rows_kept final_rows;
    LIST_HEAD(, name_list) lists; /* that are being written */
    uint32_t lists_count;
    uint32_t queries; /* of dry runs and statuses */
    uint32_t max_subkeys;
};

/* ---- requests.c: each of these that fails has replied ---------------------------------------- */

/* Leaves `*number` as it is if the query has no such name. */
bool request_number(uint64_t *number,
                    struct http_request *request,
                    const char *name,
                    uint64_t min,
                    uint64_t max);

/* The same for one of two words, as 0 or 1. */
bool request_choice(int *choice,
                    struct http_request *request,
                    const char *name,
                    const char *first,
                    const char *second);

const struct durable *request_state(const struct http_api *api, struct http_request *request);
bool request_outcomes(const struct http_api *api, struct http_request *request);

#define REQUEST_NO_KERNEL_TEXT "the kernel of the optimistic state is being replaced"

/* A query of the request's body, and the request that waits for it. */
struct api_query {
    struct http_api *api;
    struct http_request *request;
    struct query *query;
    struct call_probe probe;
};
struct api_query *request_open_query(struct http_api *api, struct http_request *request);

/* First in the query's `done`. After false, `api` may be gone, and `asked` is freed. Otherwise request_free_query does that. */
bool request_end_query(struct api_query *asked, bool is_cancelled);
void request_free_query(struct api_query *asked);

/* False if `what` serves `most` requests already. A client with very many requests gets only the first half of the places. */
bool request_has_place(struct http_request *request,
                       uint32_t used,
                       uint32_t most,
                       const char *what);
bool request_may_ask_rollup(const struct http_api *api, struct http_request *request);

/* False if the request may not wait, because too many do. */
bool request_may_wait(struct http_request *request);

/* Calls `answer` with the request until it has replied, or until the query's `timeout_ms`. */
void request_wait(struct http_api *api, struct http_request *request, waiter_answer *answer);
void request_wait_for(struct http_api *api,
                      struct http_request *request,
                      waiter_answer *answer,
                      uint32_t timeout_ms);

/* For an `answer` that needs the optimistic or the final state to have the query's `after`. */
enum request_progress { REQUEST_READY, REQUEST_WAITS, REQUEST_FAILED };
enum request_progress request_after(const struct http_api *api,
                                    struct http_request *request,
                                    bool is_final,
                                    bool is_last);

/* ---- state_read.c ---------------------------------------------------------------------------- */

struct state_read {
    struct http_api *api;
    struct http_request *request;
    uint64_t index; /* the state's last pre-block */
    struct rows_storage storage;
    struct rows_page page; /* begins as zeros */
};

/* Replies, or returns false because the storage has a need. It is called again when that is met. */
typedef bool state_answer(struct state_read *read);

/* Each is the rest of a waiter_answer, and waits for the query's `after`. The last one obeys its `final`. */
bool state_read_optimistic(struct http_api *api,
                           struct http_request *request,
                           state_answer *answer,
                           bool is_last);
bool state_read_final(struct http_api *api,
                      struct http_request *request,
                      state_answer *answer,
                      bool is_last);
bool state_read_either(struct http_api *api,
                       struct http_request *request,
                       state_answer *answer,
                       bool is_last);

/* Replies with "preblock", "finality" and the fields of this object, which it takes over. */
void state_read_reply(const struct state_read *read, json_t *fields);
void state_read_name_preblock(const struct state_read *read);            /* for another reply */
void state_read_fail(const struct state_read *read, enum status status); /* of sequencer/rows */

/* ---- name_lists.c ---------------------------------------------------------------------------- */

/* Replies with the names under a valid path of the optimistic state, as the query's `after_key` and `limit` say. The root is "". */
void name_lists_reply(struct state_read *read, const char *path);
void name_lists_close(struct http_api *api);

/* ---- handlers; the context is the API -------------------------------------------------------- */

/* gate.c: the value of the header DSN-History. */
void api_history(char ret_text[HTTP_HEADER_BYTES_MAX + 1], const struct http_api *api);
/* The server's intercept. */
bool api_gate(void *context, struct http_request *request);
void api_name_rollup(void *context, struct http_request *request); /* its before_reply */

/* state_routes.c */
void api_get_state(void *context, struct http_request *request);
void api_get_optimistic(void *context, struct http_request *request);
void api_get_final(void *context, struct http_request *request);
void api_get_rollup(void *context, struct http_request *request);
json_t *governance_json(const struct http_api *api, const struct sequencer_status *status);

/* table_routes.c */
void api_get_tables(void *context, struct http_request *request);
void api_get_rows(void *context, struct http_request *request);

/* transaction_routes.c */
void api_fail_submit(struct submit *submit); /* the context of a queued one is the API */
void api_post_transaction(void *context, struct http_request *request);
void api_post_dry_run(void *context, struct http_request *request);

/* guest_status.c. For a waiter_answer: the fields `has_run`, `has_read` and `dropped`, or NULL if the request should wait. `wrapper` is
 * as for sequencer_guest_fate. */
json_t *guest_status_json(const struct http_api *api,
                          const struct receipt *receipt,
                          uint32_t wrapper,
                          bool is_last);
void api_get_guest_status(void *context, struct http_request *request);

/* call_routes.c */
void api_post_call_status(void *context, struct http_request *request);

/* outcome_routes.c */
void api_get_outcome(void *context, struct http_request *request);
void api_get_outcome_rows(void *context, struct http_request *request);
void api_get_outcomes(void *context, struct http_request *request);
void api_get_outcome_page(void *context, struct http_request *request);

#endif
