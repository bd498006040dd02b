/* Requests to the RPC of an Octez node or rollup node, on an event loop. The caller decides about retries and concurrency. */
#ifndef COMMON_TEZOS_RPC_H
#define COMMON_TEZOS_RPC_H

#include <jansson.h>

#include "common/config/config.h"

struct event_base;
struct http_call;
struct tls_roots;

/* Room for a request's path with any valid key of durable storage. */
#define TEZOS_PATH_BYTES 512u

struct tezos_client {
    struct event_base *base;
    struct url url;
    const struct tls_roots *tls; /* NULL: plain HTTP, or the system's roots for an https URL */
    const char *token;           /* NULL or "": none */
    uint32_t timeout_ms;         /* of a request; with `on_chunk`, of silence */
    size_t reply_bytes_max;
};

/* Valid during the callback. */
struct tezos_reply {
    json_t *json;        /* NULL unless the status is 200 and the body is JSON */
    int code;            /* HTTP status; 0: no complete reply */
    const char *failure; /* the cause, if `code` is 0 */
    struct bytes body;
};

typedef void tezos_done(void *context, const struct tezos_reply *reply);
typedef void tezos_chunk(void *context, const uint8_t *data, size_t len);
typedef void tezos_header(void *context, const char *name, const char *value);

struct tezos_request {
    const char *path;
    struct bytes body;     /* empty: GET; else POST */
    bool is_binary;        /* the body is not JSON */
    tezos_chunk *on_chunk; /* if set, it receives a body of status 200 in pieces, unparsed */
    tezos_done *done;
    void *context;
    tezos_header *on_header; /* as in http_call_options */
};

/* One request at a time. The caller zeroes it, and must not move or free it while it is active. */
struct tezos_call {
    struct http_call *http;
    tezos_chunk *on_chunk;
    tezos_done *done;
    void *context;
    tezos_header *on_header;
};

/* Copies what it needs. `done` comes once, from the loop; the call is then inactive, and may be started again or freed. */
void tezos_call_start(struct tezos_call *call,
                      const struct tezos_client *client,
                      const struct tezos_request *request);
bool tezos_call_is_active(const struct tezos_call *call);

/* No callback follows. Allowed for an inactive call, and inside callbacks. */
void tezos_call_cancel(struct tezos_call *call);

void tezos_get(struct tezos_call *call,
               const struct tezos_client *client,
               const char *path,
               tezos_done *done,
               void *context);

/* ---- durable storage ------------------------------------------------------------------------- */

enum tezos_durable_query {
    TEZOS_VALUE,   /* hex (rollup_read_hex), or null */
    TEZOS_SUBKEYS, /* an array of names */
    TEZOS_VALUES,  /* an array of {"key", "value"} */
};

/* `block` is a hash, a level, "head", "finalized" or "cemented". The key is given as for printf. Returns `ret`. */
const char *tezos_durable_path(char ret[TEZOS_PATH_BYTES],
                               enum tezos_durable_query query,
                               const char *block,
                               const char *key_format,
                               ...) __attribute__((format(printf, 4, 5)));

#endif
