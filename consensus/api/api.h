/* The gRPC server of a node: transactions come in, pre-blocks go out.
 *
 *   port      services
 *   640N1     exporter.Exporter, grpc.health.v1.Health, grpc.reflection.v1 and v1alpha
 *   640N2     narwhal.Transactions, dsn.Transactions, and the same health and reflection
 *
 * One thread of its own owns gRPC's completion queue and everything behind it. It shares nothing
 * with the loop thread but reference-counted buffers and atomic counters. What goes between them:
 *
 *      loop thread                                       gRPC thread
 *      -----------                                       -----------
 *      api_fd readable, api_take    <--- REQUEST_BATCH ---  a batch was sealed (ticket)
 *                                   <--- REQUEST_WANT ----  a subscriber wants pre-block i
 *      api_post_accepted, certified, committed, failed --->  waiting calls are answered
 *      api_post_tip (oldest, made, certified) ------------>  what subscribers may want
 *      api_post_item or _pieces, api_post_gone ----------->  the answer to a want
 *      api_set_ready, api_set_serving, api_set_pace ------>  intake and health
 *
 * Rules for the loop side:
 *
 *   - Every ticket gets ACCEPTED, CERTIFIED, COMMITTED at most once each, in any order; a higher
 *     level implies the lower ones, so levels may be left out. A ticket ends with COMMITTED or
 *     FAILED, exactly one of them, exactly once. Until then its bytes count as in flight.
 *
 *   - An index is wanted only when oldest <= index <= made (or certified) as posted last. Every
 *     want is answered exactly once, by api_post_item or, when the pre-block was pruned or cannot
 *     be read, by api_post_gone. Wants are short-lived: nobody waits in the loop for the future.
 *
 *   - `made` and `certified` never decrease; each new pre-block needs an api_post_tip after it is
 *     durable.
 *
 *   - Every pre-block index is tagged with its namespace (common/format/namespace.h), also an index of 0.
 *     A sealed batch ends with its namespace. Tickets of different namespaces come in any order.
 *
 * Acknowledgement levels: `accepted`: in a batch that is durable here; `certified`: the batch is
 * named by a header with a certificate; `committed`: executed by pre-block `index`.
 *
 * Back-pressure: as many bytes may be in flight as are ordered soon (allowance.h), within the bounds below. Beyond that
 * streams are not read, and take turns with single calls when there is room. Of these at most API_WAITING_CALLS_MAX
 * wait, and no more bytes than one turn of the allowance takes; further ones are answered RESOURCE_EXHAUSTED with the
 * time to come again. So is any message above the rate that lossy links carry (throttle.h).
 *
 * The posting functions are for the loop thread only; they copy what they are given, never block,
 * and must not be called after api_close. docs/reference/grpc.md. */
#ifndef CONSENSUS_API_API_H
#define CONSENSUS_API_API_H

#include "common/access/access.h"
#include "common/buffer.h"
#include "common/config/config.h"
#include "common/format/format.h"
#include "common/lineage.h"
#include "common/quota.h"
#include "common/rollup/rollup.h"
#include "common/rope.h"
#include "consensus/api/accept.h"

/* Sealed batches that are not ordered. The admission window bounds their bytes. */
#define API_BATCHES_IN_FLIGHT_MAX 256u

/* Tickets whose end (COMMITTED or FAILED) is awaited, as a span of numbers. Beyond it intake stops
 * as well. */
#define API_TICKETS_MAX 4096u

/* One received message, bytes: a bit over what clients send by default; and the batches that it is
 * cut into at the most: each but the last holds more than BATCH_ENTRIES_BYTES_MAX - TRANSACTION_BYTES_MAX.
 */
#define API_RECEIVE_BYTES_MAX   (4 * 1024 * 1024 + 64 * 1024)
#define API_MESSAGE_BATCHES_MAX 24u

/* Calls open at once on each port; further ones are answered RESOURCE_EXHAUSTED at once. */
#define API_CALLS_MAX 2048u

/* Receipts a second for SubmitManyAndWait, over all clients. A proxy limits calls, and each of these can ask for 256 signatures. */
#define API_MANY_RECEIPTS_RATE 10000u

/* Unary submissions that may wait for room. */
#define API_WAITING_CALLS_MAX 1024u

/* Export streams at once; pre-blocks and bytes that each reads ahead of what it sends (export.c). The
 * bytes are those of four pre-blocks of the largest kind, or of many small ones: a subscriber at the tip of a network
 * at full load that has fewer on their way falls behind what is in memory, and then every byte is read from the disk
 * and hashed again (measured: a third less throughput of the whole network with 4 MiB). */
#define API_EXPORTS_MAX            64u
#define API_EXPORT_AHEAD_MAX       64u
#define API_EXPORT_AHEAD_BYTES_MAX (13u * 1024u * 1024u)

/* Pre-blocks wanted and not answered, over all streams: what may be on its way from the disk at once. */
#define API_WANTS_MAX 128u

/* Bytes of messages that wait for room or for a limit, over all streams; beyond it they are refused. */
#define API_HELD_BYTES_MAX (64u * 1024u * 1024u)

enum api_level {
    API_LEVEL_ACCEPTED,
    API_LEVEL_CERTIFIED,
    API_LEVEL_COMMITTED,
};

/* Why somebody was refused by what guards the ports; the texts are labels of the metric. */
#define API_REFUSAL_TABLE(X)          \
    X(TOKEN, "token")                 \
    X(RIGHT, "right")                 \
    X(ENVELOPE, "envelope")           \
    X(NETWORK, "network")             \
    X(EXPIRED, "expired")             \
    X(EXPIRY, "expiry")               \
    X(KEY, "key")                     \
    X(SIGNATURE, "signature")         \
    X(REPLAY, "replay")               \
    X(ADDRESS_LIMIT, "address_limit") \
    X(KEY_LIMIT, "key_limit")

enum api_refusal {
#define API_REFUSAL(name, text) API_REFUSED_##name,
    API_REFUSAL_TABLE(API_REFUSAL)
#undef API_REFUSAL
        API_REFUSALS,
};

/* Who may use the ports; all zero: everybody. docs/reference/grpc.md. */
struct api_access {
    struct token_table *tokens;      /* bearer tokens; NULL: nobody is asked for one */
    struct allow_list *allow;        /* transactions come in envelopes of these keys; NULL: bare */
    struct digest network;           /* that envelopes are for: the committee digest */
    uint64_t envelope_life_ms;       /* longest time from now to an envelope's expiry */
    struct rates address_rates;      /* per client address; 0: none */
    struct rates key_rates;          /* per key, where the list names no others */
    struct tls_identity *tls;        /* NULL: plain. Cannot be switched on or off later */
    struct tls_identity *member_tls; /* the same, of common/access/member_certificate.h */
};

/* Signs in place of a key of which only the public half is here; on the gRPC thread. False: the client gets no receipt. */
struct receipt;
typedef bool api_sign(void *context,
                      struct receipt *receipt,
                      const struct digest *network,
                      const struct secret_key *key);

struct api_options {
    const char *export_address;       /* "127.0.0.1:64011"; port 0 lets the system choose */
    const char *transactions_address; /* "127.0.0.1:64012"; NULL: nothing is taken in */
    bool has_proxy;                   /* HAProxy serves both addresses: proxy.h */
    uint16_t status_port;             /* of HTTP on loopback, for the proxy; 0: none */
    bool opens_export;                /* these two ask nobody for a token */
    bool opens_transactions;
    bool allows_compression;      /* of messages from clients */
    enum api_level level;         /* acknowledgement of the calls that do not name one */
    size_t batch_bytes;           /* a batch is sealed at this size; 1 .. BATCH_BYTES_MAX */
    uint64_t batch_delay_us_min;  /* idle: an open batch waits this long at the most */
    uint64_t batch_delay_us_max;  /* under load: the beat */
    struct api_access access;     /* borrowed until api_open returns */
    uint64_t export_stall_us;     /* a subscriber that takes nothing for so long is cut; 0: 30 s */
    uint32_t exports_max;         /* 0: API_EXPORTS_MAX */
    uint32_t many_receipts_rate;  /* 0: API_MANY_RECEIPTS_RATE */
    uint64_t epoch;               /* of whose committee */
    uint32_t signer;              /* the member whose `key` signs receipts, */
    const struct secret_key *key; /* which outlives the API; NULL: they are not signed */
    api_sign *sign;               /* may be NULL */
    void *sign_context;
    struct network_name network; /* calls for another one are refused; zero: none is */
    bool censors;                /* tests: transactions */
    struct public_key censored;  /* with this key are refused */
};

/* Defaults for everything but the addresses. */
struct api_options api_options_default(void);

enum api_request_kind { API_REQUEST_BATCH, API_REQUEST_WANT };

struct api_request {
    enum api_request_kind kind;
    /* BATCH */
    uint64_t ticket; /* never reused, starts at 1 */
    struct buffer
        *buffer; /* canonical transactions at `begin` == BUFFER_BATCH, and BATCH_ID_BYTES of
                              room behind them for batch_finish; the request owns one count */
    uint32_t transactions;
    /* WANT */
    uint64_t index;
    bool certified; /* the SubDag must carry what a `certified` export promises */
};

struct api;

/* Binds both ports and starts the thread. ERR_CONFIG: bad option or address; ERR_IO: a port is
 * taken (logged with the address). Submissions are answered UNAVAILABLE until api_set_ready(api,
 * true). */
enum status api_open(struct api **ret_api, const struct api_options *options);

/* ERR_CONFIG with a line if api_open would not find HAProxy, which `has_proxy` needs. */
enum status api_check_proxy(struct error_line *error);

/* The ports really bound. */
uint16_t api_export_port(const struct api *api);
uint16_t api_transactions_port(const struct api *api);

/* Readable when api_take may have something. Call api_drain_fd, then api_take until NULL. */
int api_fd(const struct api *api);
void api_drain_fd(struct api *api);

/* The next request, or NULL. The caller owns it; it may take the buffer over by setting it to NULL.
 */
struct api_request *api_take(struct api *api);

/* When api_take is due to return the next batch, on the monotonic clock. UINT64_MAX: no transaction waits. */
uint64_t api_next_batch_us(const struct api *api);
void api_request_free(struct api_request *request); /* NULL is fine */

/* The batch is durable here. */
void api_post_accepted(struct api *api, uint64_t ticket, const struct digest *digest);

/* The batch is named by a certified header that is durable here. */
void api_post_certified(struct api *api, uint64_t ticket, const struct digest *digest);

/* Pre-block `index` executes the batch; `position` is that of its first transaction in the
 * pre-block, from 0. Ends the ticket. */
void api_post_committed(struct api *api,
                        uint64_t ticket,
                        const struct digest *digest,
                        uint64_t index,
                        uint32_t position);

/* The batch was given up; its calls are answered with UNAVAILABLE and `reason` (a static text).
 * Ends the ticket. */
void api_post_failed(struct api *api, uint64_t ticket, const char *reason);

/* Oldest pre-block kept (1 when nothing was pruned), newest durable one (0: none), and the highest
 * that a certificate covers (0: none). Only the first may fall. */
void api_post_tip(struct api *api, uint64_t oldest, uint64_t made, uint64_t certified);

/* The next handover of the network, from the first on, before a tip reaches it. It outlives the API. Each stream gets it
 * with that pre-block, or with its first one if that is later. Post those of all namespaces, epoch by epoch, namespace 0 first. */
void api_post_handover(struct api *api, const struct handover *handover);

/* No pre-block after this one is to be expected here: who waits for one is sent away. At first there is no end:
 * tagged(ns, TAGGED_NUMBER_MAX), or UINT64_MAX for namespace 0. */
void api_post_last(struct api *api, uint64_t index);

/* Pre-blocks below `end` are being fetched, so a reader of a missing one is told to retry. 0: none are. */
void api_post_fetching(struct api *api, uint64_t end);

/* Who signs receipts from now on: a member of this epoch. The key is copied. */
void api_set_signer(struct api *api, uint64_t epoch, uint32_t signer, const struct secret_key *key);

/* The encoded exporter.SubDag of a wanted pre-block. The API takes a count of its own, and shares
 * the bytes between all subscribers without a copy: they must not change any more. */
void api_post_item(struct api *api, uint64_t index, bool certified, struct buffer *subdag);

/* The same for one that lies in several buffers. */
void api_post_pieces(struct api *api, uint64_t index, bool certified, struct rope *subdag);

/* A wanted pre-block is not kept any more (`oldest` > index), or cannot be read (`oldest` <=
 * index). */
void api_post_gone(struct api *api, uint64_t index, bool certified, uint64_t oldest);

/* A wanted pre-block is not here, though earlier ones may be. `next` is the first one after it that is. */
void api_post_hole(struct api *api, uint64_t index, bool certified, uint64_t next);

/* The namespaces that are served; at first only 0. A server that takes submissions may only raise `last`. */
void api_set_namespaces(struct api *api, namespace_t first, namespace_t last);

/* Whether submissions are taken. Export names the tip only while the server is both ready and serving. */
void api_set_ready(struct api *api, bool ready);

/* Health of the node and of its submissions: SERVING or NOT_SERVING (the latter at the start). */
void api_set_serving(struct api *api, bool serving);

/* Other tokens, keys and certificate from now on, copied. Calls that are open go on; an envelope is
 * judged by the list of the moment it arrives. */
void api_set_access(struct api *api, const struct api_access *access);

/* The open batch, if there is one, is sealed now: a header is about to leave. */
void api_post_seal(struct api *api);

/* For so long beats seal only the few batches of batch_maker_hold, and one for whose acceptance a single call waits. A full
 * one and api_post_seal still seal. Replaces the hold before. */
void api_post_hold(struct api *api, uint64_t span_us);

/* The rollup's backlog and fees, and this member's place among those that admit. Until the first call there is no such limit. */
void api_set_pressure(struct api *api,
                      const struct pressure_view *view,
                      uint32_t members,
                      uint32_t self,
                      namespace_t ns);

/* Lists of messages that a wrapper of this version would drop are refused. 0, as at first: none are. */
void api_set_wrapper(struct api *api, uint32_t version, namespace_t ns);

/* Until the first call the namespace has no quota. */
void api_set_quota(struct api *api, const struct quota_view *view, namespace_t ns);

/* What the batch maker and the admission window learn from the loop, once a second. */
struct api_pace {
    uint64_t share_rate;    /* bytes ordered in that second, for each member in the mean */
    uint32_t doublings;     /* of the batch interval */
    uint32_t header_bytes;  /* of the newest epoch, in all lanes (lanes_trip_bytes) */
    uint64_t throttle_rate; /* throttle_judge */
};
void api_set_pace(struct api *api, struct api_pace pace);

/* What is posted between the two goes to the gRPC thread at the second, in order, and wakes it once. Not nested. */
void api_cork(struct api *api);
void api_uncork(struct api *api);

/* Counters for the metrics, since the start unless named otherwise. May be called from any thread.
 */
struct api_counters {
    uint64_t transactions;        /* taken in */
    uint64_t transaction_bytes;   /* taken in */
    uint64_t batches;             /* sealed */
    uint64_t refused_invalid;     /* transactions: empty, too large, malformed */
    uint64_t refused_exhausted;   /* calls */
    uint64_t refused_unavailable; /* calls */
    uint64_t refused_backlog;     /* calls; also in `refused_exhausted`, like the next */
    uint64_t refused_budget;
    uint64_t refused_quota;
    uint64_t refused_quota_of[NAMESPACES_MAX];
    uint64_t bytes_in_flight;    /* now */
    uint64_t allowance;          /* now: bytes that may be in flight */
    uint64_t throttle_rate;      /* now: bytes a second; 0: no limit */
    uint64_t tickets;            /* without an end, now */
    uint64_t exports;            /* streams open, now */
    uint64_t exports_held_bytes; /* read ahead of what they send, now */
    uint64_t exported;           /* pre-blocks sent, over all streams */
    uint64_t exported_bytes;     /* over all streams */
    uint64_t exports_cut;        /* streams cut because they stalled */
    uint64_t slowed;             /* times that a stream's message waited for a limit */
    uint64_t refused_access[API_REFUSALS];
};
void api_get_counters(const struct api *api, struct api_counters *ret_counters);

/* Begins the end, without waiting: health goes to NOT_SERVING, new submissions are answered
 * UNAVAILABLE, and the open batch is sealed and posted. Calls that wait are still answered as their
 * tickets move. */
void api_stop(struct api *api);

/* Ends every call that is left with UNAVAILABLE, closes the ports and joins the thread, within 2 s.
 * Requests not yet taken are freed. NULL is fine. */
void api_close(struct api *api);

_Static_assert(API_MESSAGE_BATCHES_MAX > 1 + API_RECEIVE_BYTES_MAX / (BATCH_ENTRIES_BYTES_MAX -
                                                                      TRANSACTION_BYTES_MAX - 16),
               "a message is cut into so many batches at the most");

#endif
