/* HTTP/1.1: servers (libmicrohttpd) and calls (libcurl).
 *
 *   client --> its own thread: access, route, body --> handler, right there                             (no `base`)
 *   clients --> the poller's thread: the same --> turns --> handler on `base`'s thread --> back to reply
 *
 * Refusals are JSON {"code", "message"}, but of what is no HTTP: the library says that in its words. Bounds: connections
 * and what they have yet to take (common/http/waiting.h); silence; bytes of heads and bodies. */
#ifndef COMMON_HTTP_HTTP_H
#define COMMON_HTTP_HTTP_H

#include <jansson.h>

#include "common/access/access.h"
#include "common/http/sse.h"
#include "common/http/turns.h"
#include "common/http/waiters.h"
#include "common/http/waiting.h"

struct event_base;
struct http_server;

/* A whole request. Its views live until the reply. */
struct http_request {
    const char *method; /* "GET" also for HEAD */
    const char *path;   /* decoded, without the query */
    struct bytes body;
    uint64_t arrived_us;       /* clock_now_us when it was read; only with `base` */
    bool is_local;             /* from this machine, in this machine's name */
    char tag[20];              /* of the reply, for a handler to set: its ETag, with the quotes */
    struct exchange *exchange; /* the server's */
};

struct http_route {
    const char *method;
    const char *path; /* a star takes one segment */
    void (*handle)(void *context, struct http_request *request);
    size_t body_bytes_max; /* 0: no body */
    /* Its parameters, separated by spaces. An answer that ignored one would look right, so a parameter with two values gets status
     * 400, and so does an unknown one other than the cache buster `_`.
     *
     * Releases up to 0.2.0 ignored unknown parameters. With a star after the list, the route refuses only a mistyped name of the
     * list, and the names after the star. A route that has `final` on either side also refuses the likely guesses for it. */
    const char *query;
};

/* For routes without parameters, and for those that imitate a server which ignores unknown ones. */
#define HTTP_ANY_QUERY NULL

struct http_server_options {
    const struct http_route *routes; /* must outlive the server */
    size_t routes_count;
    void *context;            /* for every handler */
    struct event_base *base;  /* whose thread handlers run on; NULL: they reply at once */
    uint32_t connections_max; /* with `base`; 0: few, see waiting_room_new */
    int descriptor_min;       /* connections leave lower descriptors to others */
    uint32_t silence_s;       /* after which a client is cut; 0: 30 */
    bool cors;                /* pages of any origin may read the replies */
    bool yields;   /* without `base`: its threads get what others leave of the processors */
    bool any_host; /* on loopback, Host and Origin may name other machines */
    struct tls_holder *tls;                                             /* NULL: plain */
    struct access_guard *guard;                                         /* NULL: everybody may */
    enum token_right (*right_of)(const char *method, const char *path); /* needed; with `guard` */
    const char *common_query; /* parameters of every route; NULL: none */
    bool (*may_repeat)(const struct http_request *request,
                       const char *name); /* NULL: no parameter may */
    /* True where refusals are Octez' [{"kind", "id", "msg"}], for its clients. NULL: nowhere. */
    bool (*has_octez_errors)(const char *path);
    /* Sees every request before its handler. True: it took it, to reply or for http_handle later. */
    bool (*intercept)(void *context, struct http_request *request);
    /* With `base`: sets the headers that can change while a handler has the request. NULL: none. */
    void (*before_reply)(void *context, struct http_request *request);
};

/* A sequencer names its rollup in each answer, and an observer its chain of pre-blocks, by the first bytes of the id in hex. A
 * sequencer answers 421 to a request that names another chain than its own. */
#define HTTP_ROLLUP_HEADER "DSN-Rollup"
#define HTTP_CHAIN_HEADER  "DSN-Chain"
#define HTTP_CHAIN_BYTES   16u

/* What a sequencer's indexes count in: that chain's digits, and on `dsn dev` a dot and the number of rewinds. */
#define HTTP_HISTORY_HEADER "DSN-History"

/* Help of the flag that sets `any_host`. */
#define HTTP_ANY_HOST_HELP                                                                        \
    "on loopback, also answer requests whose Host or Origin names another machine; any web page " \
    "open on this machine can then use the port"

/* Listens. ERR_NOT_FOUND or ERR_IO with a line that names the address. */
enum status http_server_open(struct http_server **ret,
                             const struct address *address,
                             const struct http_server_options *options,
                             struct error_line *error);
uint16_t http_server_port(const struct http_server *server);

/* Requests of one client for which http_may_wait can hold. */
uint32_t http_server_waiting_max(const struct http_server *server);

/* On `base`'s thread, with all streams closed. Who still holds a request replies to nobody. NULL is fine. */
void http_server_close(struct http_server *server);

/* A value of the query, decoded, or of a header; NULL: not there. */
const char *http_query(const struct http_request *request, const char *name);
const char *http_header(const struct http_request *request, const char *name);
void http_handle(struct http_request *request); /* after an intercept */

/* As http_query, but "" for a parameter without `=`. */
const char *http_query_flag(const struct http_request *request, const char *name);

/* False if so many requests are being served that this one must be answered now, or others would find no place. */
bool http_may_wait(const struct http_request *request);

/* A number that stands for the request's client, for turns_add; and that client's unanswered requests, with this one. */
uint32_t http_client_number(const struct http_request *request);
uint32_t http_client_requests(const struct http_request *request);
uint32_t http_client_streams(const struct http_request *request); /* those that are streams */

/* Why the server would refuse a stream as the reply now; NULL: it would not. */
const char *http_stream_refusal(const struct http_request *request);

/* Counts further transactions in the client's rate limit, for a request whose body turns out to have several. */
void http_charge(const struct http_request *request, uint32_t transactions);

/* For a proxy: the path and the query, escaped again and without the parameter `omitted` (or NULL), and the client's IP
 * address. The caller frees both. */
char *http_target(const struct http_request *request, const char *omitted);
char *http_client(const struct http_request *request);

/* One more header for the reply, which pages of other origins may read too. `name` is static; `value` has at most
 * HTTP_HEADER_BYTES_MAX bytes. */
#define HTTP_HEADER_BYTES_MAX 63u
void http_set_header(struct http_request *request, const char *name, const char *value);

/* The same, but such pages cannot read it. */
void http_set_unexposed_header(struct http_request *request, const char *name, const char *value);

/* Closes the connection after the reply. Only a new one follows a URL that has moved, or gets another server of a balancer. */
void http_close_after(struct http_request *request);

/* Every request is answered once, and gone then. Text gets a last newline; `json` is taken over. */
void http_reply(struct http_request *request, int code, const char *type, const char *text);
void http_reply_json(struct http_request *request, int code, json_t *json);

/* Status 200 with exactly this plain text, for a value that clients compare. */
void http_reply_value(struct http_request *request, const char *text);
void http_fail(struct http_request *request, int code, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* 429 "busy" with the header Retry-After, and "retry_after_ms" in the body. */
void http_fail_busy(struct http_request *request, const char *text, uint32_t retry_ms);

/* Begins a reply that lasts: what is written to the descriptor is sent. A write that fails says that the client has left
 * or lags by more than a pipe holds. The caller closes it. -1: none was to be had, and 503 was replied. */
int http_reply_stream(struct http_request *request, const char *type);

struct http_response {
    int code;               /* 0: there was no complete reply, see `failure` */
    struct bytes body;      /* valid during the callback; empty for a stream */
    const char *failure;    /* why, for people; valid during the callback */
    bool is_unsent;         /* a failure before any byte of the request was sent */
    bool is_busy;           /* status 429 or 503, even if the body could not be read, */
    uint32_t retry_after_s; /* and its Retry-After, at most an hour; 0: none */
};

/* When a server may be asked again. Zeros: at once. */
struct http_backoff {
    uint64_t until_us;
    uint64_t
        pause_us; /* the last one that the server left to us; the owner clears it after a success */
};

/* A busy server is left alone for its Retry-After. Without one, the pause doubles from 1 s to 32 s. */
void http_backoff_note(struct http_backoff *backoff,
                       const struct http_response *response,
                       uint64_t now_us);

/* For thousands of calls at once, on one loop. Calls of a group share libcurl's descriptors and tables, which are several times
 * a call's own. Their sockets leave descriptors below `descriptor_min` to others. Never NULL. */
struct http_group *http_group_new(struct event_base *base, int descriptor_min);
void http_group_free(struct http_group *group); /* without calls, and not from a call's callback */

struct http_call_options {
    struct http_group *group; /* NULL: none, as for every stream */
    struct url url;
    const struct tls_roots *tls; /* NULL: plain HTTP, or the system's roots for an https URL */
    const char *token;           /* bearer token; NULL or "": none */
    const char *method;          /* "GET" or "POST" */
    const char *path;            /* with the query, escaped: "/global/block/head/hash" */
    struct bytes body;           /* of a POST: JSON, */
    bool is_binary;              /* or any bytes */
    const char *const *headers;  /* more of them, as "Name: value", up to a NULL; NULL: none */
    uint32_t timeout_ms;         /* of the whole call; of a stream: of silence, roughly; 0: none */
    uint32_t connect_timeout_ms; /* 0: `timeout_ms` */
    size_t response_bytes_max;   /* larger bodies fail the call; a stream's has no end */
    /* Each header of the reply with at most HTTP_HEADER_BYTES_MAX bytes of value. It must not start or cancel a call. NULL is fine. */
    void (*on_header)(void *context, const char *name, const char *value);
    /* For streams: the body of a reply with code 200, in pieces that end anywhere; NULL: none. */
    void (*on_chunk)(void *context, const uint8_t *data, size_t len);
    void (*on_open)(void *context); /* the head of such a reply has come; NULL is fine */
    void (*on_done)(void *context, const struct http_response *response);
    void *context;
};

/* On the loop of `base`, which nothing blocks: names are resolved beside it. `on_done` comes once, from the loop, and the
 * call is gone then; or it is cancelled, also from inside its own callbacks (NULL is fine). Options are copied. */
struct http_call *http_call_start(struct event_base *base, const struct http_call_options *options);
void http_call_cancel(struct http_call *call);

/* A paused stream is not read, so its server has to wait. Allowed inside on_chunk. */
void http_call_pause(struct http_call *call, bool pause);

#endif
