/* The routes of Octez' rollup node that sequencers and observers serve for a wrapped rollup. docs/build/wrap-clients.md. */
#ifndef COMMON_SERVED_SERVED_H
#define COMMON_SERVED_SERVED_H

#include "common/http/http.h"

#define SERVED_ADDRESS   "/global/smart_rollup_address"
#define SERVED_LEVEL     "/global/tezos_level"
#define SERVED_BLOCK     "/global/block/"
#define SERVED_DURABLE   SERVED_BLOCK "*/durable/wasm_2_0_0/"
#define SERVED_INJECTION "/local/batcher/injection"
#define SERVED_MESSAGE   "/local/batcher/queue/"

/* DSN's own, and also only for a wrapped rollup. */
#define SERVED_GUEST_STATUS "/v1/guest-status/"

/* The largest transaction in hex, with white space around each message. */
#define SERVED_INJECTION_BYTES_MAX (2u * TRANSACTION_BYTES_MAX + 4096u)

/* The GET requests that the rollup node answers. The method alone is no protection: GET /admin/cancel_gc has an effect. */
#define SERVED_FORWARDED(ROUTE)                                                           \
    ROUTE("/global/tezos_head"), ROUTE("/global/last_stored_commitment"),                 \
        ROUTE("/global/last_cemented_commitment"), ROUTE(SERVED_BLOCK "*"),               \
        ROUTE(SERVED_BLOCK "*/hash"), ROUTE(SERVED_BLOCK "*/inbox"),                      \
        ROUTE(SERVED_BLOCK "*/ticks"), ROUTE(SERVED_BLOCK "*/total_ticks"),               \
        ROUTE(SERVED_BLOCK "*/num_messages"), ROUTE(SERVED_BLOCK "*/state_hash"),         \
        ROUTE(SERVED_BLOCK "*/status"), ROUTE(SERVED_BLOCK "*/committed_status"),         \
        ROUTE(SERVED_BLOCK "*/outbox"), ROUTE(SERVED_BLOCK "*/outbox/*/messages"),        \
        ROUTE(SERVED_BLOCK "*/helpers/proofs/outbox/*/messages"),                         \
        ROUTE("/local/last_published_commitment"), ROUTE("/local/commitments/*"),         \
        ROUTE("/local/outbox/pending"), ROUTE("/local/outbox/pending/executable"),        \
        ROUTE("/local/outbox/pending/unexecutable"), ROUTE("/health"), ROUTE("/version"), \
        ROUTE("/ping")

#define SERVED_PATH_BYTES_MAX 160u

/* True for a path that is the rollup node's, whether it is served or not. */
bool served_is_node_path(const char *path);

/* True for a read of durable storage at `head`. */
bool served_reads_head(const char *path);

/* True if the text has only letters, digits, _ and /, and no empty segment. No server or library then takes it for another path. */
bool served_is_plain(const char *text);

/* The same for a request's path, which must be short too. False with the reply made. */
bool served_check_path(struct http_request *request);

/* Status 400 in plain text, which is Octez' answer to a request that it cannot parse. */
void served_refuse(struct http_request *request, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Replies with an answer of a rollup node or a sequencer. */
void served_pass_on(struct http_request *request, int code, struct bytes body);

#endif
