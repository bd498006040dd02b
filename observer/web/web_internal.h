/* What the answers of the web share. web.c: the server and its routes; web_preblocks.c, web_transactions.c, web_proof.c,
 * web_rollup.c: what is under /v1. */
#ifndef OBSERVER_WEB_WEB_INTERNAL_H
#define OBSERVER_WEB_WEB_INTERNAL_H

#include "observer/graph.h"
#include "observer/web/events.h"
#include "observer/web/gateway.h"
#include "observer/web/openapi.h"
#include "observer/web/session.h"
#include "observer/web/subscribers.h"
#include "observer/web/web.h"

#define LIST_MAX 100u

struct web {
    struct web_options options;
    struct observer *observer;
    struct sequencers *sequencers; /* its own */
    struct answers_record record;
    struct gateway *gateway;
    struct subscribers *subscribers, *row_subscribers;
    struct sessions *sessions; /* NULL: no replica */
    struct archive *archive;   /* its own */
    struct http_server *server;
    struct http_route routes[OPENAPI_ROUTES_MAX];
    struct events *events;
    struct graph *graph;
    json_t *openapi;
    json_t *wrapped_openapi; /* with the rollup node's routes */
    struct waiters *early;   /* for events after a pre-block that nobody is known to have */
};

/* ---- web_request.c --------------------------------------------------------------------------- */

/* A number of the query, `initial` when it is not there; false with the reply made. */
bool web_query_number(uint64_t *ret,
                      struct http_request *request,
                      const char *name,
                      uint64_t initial,
                      uint64_t max);

/* The part of the path behind `prefix`, up to the next slash, as 32 bytes of hex. */
bool web_path_digest(struct digest *ret, const struct http_request *request, const char *prefix);

/* {"items", "next": where the next page begins, null at the end} */
json_t *web_page(json_t *items, bool has_more, uint64_t next);

/* True, with 500 replied and `json` (or NULL) freed, when a read of the archive failed during this request. */
bool web_fail_on_read_error(const struct web *web, struct http_request *request, json_t *json);

/* Replies with what never changes, under a tag (ETag): who has it already is told so. `json` is taken over. */
void web_reply_fixed(struct http_request *request, json_t *json);

/* "posted", "applied", "finalized": {"level", "seen"} or null. */
void web_add_stages(const struct web *web, json_t *json, uint64_t index);

/* ---- web_events.c ---------------------------------------------------------------------------- */

void web_get_events(void *context, struct http_request *request);

/* Refuses the requests that wait. */
void web_events_close(struct web *web);

/* ---- web_preblocks.c ------------------------------------------------------------------------- */

void web_get_preblocks(void *context, struct http_request *request);
void web_get_preblock(void *context, struct http_request *request);
void web_get_preblock_transactions(void *context, struct http_request *request);

/* The event of a pre-block: its header, and "vertices", a list for each: [round, author, created, parents (a bit for each
 * author), batches, transactions, bytes]. NULL: it is gone. */
json_t *web_preblock_event(void *context, uint64_t index);

/* ---- web_transactions.c ---------------------------------------------------------------------- */

void web_get_transaction(void *context, struct http_request *request);
void web_get_transaction_events(void *context, struct http_request *request);

/* events_options.learn: hash, size and bytes of a transaction, and its places. */
bool web_learn(void *context, struct story *story, bool with_stages);

/* ---- web_evidence.c -------------------------------------------------------------------------- */

void web_get_evidence(void *context, struct http_request *request);
void web_post_evidence(void *context, struct http_request *request);

/* gateway_options.amend of a submission. */
void web_check_receipt(void *context, json_t *answer);

/* ---- web_proof.c ----------------------------------------------------------------------------- */

void web_get_proof(void *context, struct http_request *request);

/* ---- web_rollup.c ---------------------------------------------------------------------------- */

void web_get_rollup(void *context, struct http_request *request);
void web_get_outcome(void *context, struct http_request *request);
void web_get_rows(void *context, struct http_request *request);
void web_get_outcomes(void *context, struct http_request *request);
void web_post_transaction(void *context, struct http_request *request);

/* Sets RESENDS_HEADER, if one server will remember all submissions with that ticket. */
void web_issue_ticket(const struct web *web, struct http_request *request);

/* The routes of common/served/served.h. */
void web_post_injection(void *context, struct http_request *request);
void web_forward_octez(void *context, struct http_request *request);

/* Any other request that the sequencer answers, with JSON or with a value in hex. */
void web_forward(void *context, struct http_request *request);
void web_forward_value(void *context, struct http_request *request);

#endif
