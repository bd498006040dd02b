/* Shared by server.c, which reads requests, query.c and reply.c. */
#ifndef COMMON_HTTP_EXCHANGE_H
#define COMMON_HTTP_EXCHANGE_H

#include "common/http/conduit.h"
#include "common/http/http.h"
#include "common/http/poller.h"

#define SET_HEADERS_MAX 10u

struct http_server {
    struct http_server_options options;
    bool is_loopback;
    int listener;
    struct waiting_room *clients;
    struct waiting_room *uploads; /* of the requests with large bodies */
    struct MHD_Daemon *daemon;    /* without `options.base` */

    /* With `options.base`: a request goes from the poller through `requests` to `turns`. */
    struct poller *poller;
    struct mailbox *requests;
    struct event *mail;
    struct turns *turns;
    struct conduits *conduits;
};

enum exchange_stage { EXCHANGE_READING, EXCHANGE_READ, EXCHANGE_HANDED_OVER };

/* One request and its reply. It belongs to the loop's thread from the mailbox to poller_resume. */
struct exchange {
    struct turn turn; /* first */
    struct suspension suspension;
    enum exchange_stage stage;
    bool is_with_handler; /* on the loop's thread, which has not replied */
    bool is_left;         /* to that handler, because the server has closed */
    bool has_octez_errors;
    char octez_path[192]; /* the request's, without empty segments */
    struct http_request request;
    struct http_server *server;
    struct MHD_Connection *connection;
    struct waiting *client;
    struct waiting *upload; /* NULL: the body is small */
    const struct http_route *route;
    char *body;
    uint64_t discarded_bytes;      /* of a body that is refused */
    int code;                      /* of the reply */
    int len;                       /* -1: a stream, */
    int pipe;                      /* which is read from here, unless that is -1, */
    struct conduit *conduit;       /* or from here */
    bool is_json;                  /* a stream that is whole only */
    bool has_newline;              /* if it ends with one */
    struct MHD_Response *response; /* NULL: no reply yet */
    char retry_after[12];          /* seconds; "": no such header */
    struct {
        const char *name;
        char value[HTTP_HEADER_BYTES_MAX + 1];
        bool is_exposed;        /* to pages of other origins */
    } headers[SET_HEADERS_MAX]; /* of http_set_header */
    uint32_t headers_count;
};

void exchange_add_header(struct exchange *exchange, const char *name, const char *value);

/* The body of a refusal. Takes over `message`. */
json_t *exchange_error(const struct exchange *exchange, const char *name, json_t *message);
json_t *exchange_busy(const struct exchange *exchange, const char *text, uint32_t retry_ms);

/* Replies 200 with a body that `read` gives. It gets the exchange as its context. */
void exchange_reply_stream(struct exchange *exchange,
                           const char *type,
                           MHD_ContentReaderCallback read);

void exchange_free(struct exchange *exchange); /* NULL is fine */

/* Replies if the route refuses a parameter of the query. */
void exchange_check_query(struct exchange *exchange);

#endif
