/* What a client and a stream are made of. */
#ifndef CLIENTS_C_INTERNAL_H
#define CLIENTS_C_INTERNAL_H

#include <pthread.h>

#include "clients/c/dsn.h"
#include "clients/grpc/client.h"
#include "clients/grpc/recover.h"
#include "common/access/access.h"
#include "common/config/config.h"
#include "common/membership/membership.h"

#define URL_BYTES_MAX (sizeof "https://" + ADDRESS_TEXT_BYTES_MAX)

/* Connections to servers of one kind, the thread behind them, and the committees that their user knows. */
struct link {
    struct client *client;
    struct roster *roster;
    struct lineage *lineage;
};

/* The stream that confirms elected members' receipts. It is read only as far as they need. */
struct confirmation {
    struct dsn_stream *stream; /* NULL: none */
    uint64_t last;             /* the highest index that was read */
    uint32_t skip;             /* servers that were left */
};

/* A submission that a member may have taken. The next one of the same bytes continues it. */
struct doubt {
    struct digest hash;
    struct recoverable recoverable;
    uint64_t epoch;          /* the newest at the submission */
    char url[URL_BYTES_MAX]; /* "": this entry is free */
};

/* When there are more, the oldest is forgotten. */
#define DOUBTS_MAX 1024u

/* Streams read first committee, addresses and access, which do not change, and have a link of their own: so they can be
 * used while transactions are sent. Links meet only in link_share. */
struct dsn {
    struct network network;
    pthread_mutex_t lock; /* of its lineage */
    struct config_list preblocks;
    struct config_list transactions;
    bool tls;
    struct client_access access;
    struct link link;
    struct confirmation confirmation;
    struct doubt doubts[DOUBTS_MAX];
    uint32_t doubts_end;  /* the entries that were ever used */
    uint32_t current;     /* the server that is asked first */
    uint32_t retry_ms;    /* of the last submission */
    bool lacks_namespace; /* its servers did; a later committee may have it */
};

/* Writes the line, unless `error` is NULL, and returns `result`. */
enum dsn_result fail(struct dsn_error *error, enum dsn_result result, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* DSN_INVALID: an address is none. Links for receipts all have the same order of servers, and the token only if link_may_read. */
enum dsn_result link_open(struct link *ret_link,
                          struct dsn *dsn,
                          enum roster_port port,
                          bool is_for_receipts,
                          struct dsn_error *error);
void link_close(struct link *link); /* zeroed is fine */

/* Whether the client may read pre-blocks with its token although its user did not ask for that. A token that is meant for
 * named servers is not shown to members. */
bool link_may_read(const struct dsn *dsn);

/* The link gets the handovers that other links of the client have learnt, and they get its. */
void link_share(struct link *link, struct dsn *dsn);

/* `timeout_ms` from now on link_left_ms' clock, and what is left until then, at most INT_MAX. */
uint64_t link_deadline_us(uint32_t timeout_ms);
int link_left_ms(uint64_t deadline_us);

/* dsn_follow. A stream for receipts begins at the confirmation's server. */
enum dsn_result stream_open(struct dsn_stream **ret_stream,
                            struct dsn *client,
                            const struct dsn_position *after, /* its chain is not read */
                            bool is_for_receipts,
                            struct dsn_error *error);

/* For the pre-block that dsn_next returned last. The caller frees it. */
struct receipt_check *stream_receipt_check(const struct dsn_stream *stream);

/* As receipt_check_judge, once the receipt's pre-block has come. */
enum receipt_verdict confirm_receipt(struct dsn *client,
                                     struct receipt *receipt,
                                     struct bytes transaction,
                                     uint64_t deadline_us);

#endif
