/* libdsn: what a program needs of a DSN network, in C99 and C++.
 *
 *     dsn_open      a client, from the network's committee.json
 *     dsn_submit    a transaction goes in, a receipt comes back: where it was ordered
 *     dsn_follow    the ordered transactions, from any pre-block on, as pre-blocks
 *
 * A pre-block is a numbered piece of the order. Its number is its index: the first has 1, and there are no
 * gaps. Nothing that a server says about them is believed: each is checked against the committee's keys before
 * it is handed on (every certificate, every hash, the chain to the one before), and a server that is wrong is
 * left for the next one, as is one that fails. docs/spec/formats.md has the rules.
 *
 * Threads: a client and a stream are each used by one thread at a time, and different ones at the same time.
 *
 * Functions that can fail return DSN_OK or what went wrong, and write a line about it into `error` unless that
 * is NULL. Whatever they return through `ret_` is written only with DSN_OK. They wait at most for the
 * milliseconds they are given, and go on waiting when a signal comes. The library prints nothing and ends the
 * process only when memory runs out or it finds a bug in itself, with a line on stderr.
 *
 * To build with it, give the compiler what `pkg-config --cflags --libs dsn` prints.
 *
 * The library runs on gRPC, which a process has once. When it is loaded, it sets GRPC_VERBOSITY to "NONE" and
 * GRPC_DNS_RESOLVER to "native", unless the environment has them. */
#ifndef CLIENTS_C_DSN_H
#define CLIENTS_C_DSN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

enum dsn_result {
    DSN_OK = 0,
    DSN_INVALID = -1,     /* an argument, a file or the transaction is wrong */
    DSN_REFUSED = -2,     /* the servers do not let this client in: token, rights, envelope */
    DSN_BUSY = -3,        /* the servers take no more now; the transaction was not taken */
    DSN_UNREACHABLE = -4, /* no server answers; the transaction was not taken */
    DSN_UNCERTAIN =
        -5, /* a server got the transaction, and then no receipt came: it may be ordered yet */
    DSN_TIMEOUT = -6,     /* no pre-block came in time; the stream goes on */
    DSN_GONE = -7,        /* the servers do not keep what comes next any more */
    DSN_WRONG_CHAIN = -8, /* the position is not in the chain that the client or its servers have */
};

/* One line for people, without a newline. */
struct dsn_error {
    char text[512];
};

#define DSN_HASH_BYTES 32 /* BLAKE2b-256 */

/* ---- client ---------------------------------------------------------------------------------- */

struct dsn;

/* Set all to zero first. Strings are copied. NULL is the same as "". */
struct dsn_options {
    /* The first committee.json of the network: the one thing that is trusted. Required. Later committees are learnt from
     * the network, and from committee.json.handovers if that lies beside it. */
    const char *committee_file;

    /* Servers, "http://host:port" or "https://host:port", separated by commas, 16 at most, tried in this order.
     * Pre-blocks come from members (port 640N1) or observers, transactions go to members (port 640N2). Empty:
     * the members' addresses in the committee's file, 16 of them, in random order. Members of later committees are tried
     * behind those named here, unless there is a token: it is not shown to others than the named. */
    const char *preblock_urls;
    const char *transaction_urls;

    bool tls;            /* speak TLS with the addresses of the committee's file */
    const char *ca_file; /* PEM, for https; empty: what the system trusts */
    const char
        *token_file; /* mode 0600: a bearer token for the named servers, or lines MEMBER TOKEN */
};

/* Reads the files. Connects to nobody yet. DSN_INVALID. */
enum dsn_result dsn_open(struct dsn **ret_client,
                         const struct dsn_options *options,
                         struct dsn_error *error);

/* The same for one of the committee's chains, 0 to 31; dsn_open takes 0. The client submits to that chain and follows it.
 * If the servers do not have it, dsn_submit and dsn_next return DSN_INVALID. */
enum dsn_result dsn_open_namespace(struct dsn **ret_client,
                                   const struct dsn_options *options,
                                   uint32_t ns,
                                   struct dsn_error *error);

/* The same for members that have admitted the key in `key_file`, from dsn keygen. They are reached over TLS that the committee's
 * file vouches for, so the client needs no URL, `ca_file` or `token_file`. NULL is the same as no key. */
enum dsn_result dsn_open_with_key(struct dsn **ret_client,
                                  const struct dsn_options *options,
                                  uint32_t ns,
                                  const char *key_file,
                                  struct dsn_error *error);

/* After its streams. NULL is fine. */
void dsn_close(struct dsn *client);

/* ---- transactions ---------------------------------------------------------------------------- */

/* What a receipt may say; each is later than the one before, and implies it. */
enum dsn_level {
    DSN_ACCEPTED = 1,  /* on the disk of the server */
    DSN_CERTIFIED = 2, /* on the disks of a quorum: will be ordered */
    DSN_COMMITTED = 3, /* ordered */
};

struct dsn_receipt {
    uint8_t hash[DSN_HASH_BYTES];  /* of the transaction */
    uint8_t batch[DSN_HASH_BYTES]; /* digest of the batch it travels in, docs/spec/formats.md */
    uint32_t offset;               /* in the batch, from 0 */
    uint64_t preblock;             /* index; 0 below DSN_COMMITTED */
    uint32_t position;             /* in the pre-block, from 0; 0 below DSN_COMMITTED */
};

/* Sends a transaction of 1 to 262,144 bytes and waits until it has reached `level`. The receipt is the signed word of one
 * member: follow the stream to that place to know.
 *
 * An elected member gets the transaction only if it is named, or if no appointed member answers and the committee can order
 * without them. Its refusal needs other members' confirmation. Its receipt is returned only once a certified pre-block has
 * the transaction, whatever `level` is.
 *
 * It goes to the next server only while no honest one can have taken it. If an answer is lost, it asks that member again. After
 * DSN_UNCERTAIN, the next call with the same client and bytes continues that submission, unless the member is an elected one
 * or of a release without ids (docs/reference/grpc.md#recovering). DSN_INVALID,
 * DSN_REFUSED, DSN_BUSY, DSN_UNREACHABLE, DSN_UNCERTAIN. */
enum dsn_result dsn_submit(struct dsn *client,
                           struct dsn_receipt *ret_receipt,
                           const void *transaction,
                           size_t len,
                           enum dsn_level level,
                           uint32_t timeout_ms,
                           struct dsn_error *error);

/* After dsn_submit returned DSN_BUSY: the milliseconds to wait before submitting again. The error's text has the reason.
 * 0 if no server named a time, and after any other result. */
uint32_t dsn_retry_after_ms(const struct dsn *client);

/* The hash by which receipts and observers name a transaction. */
void dsn_hash(uint8_t ret_hash[DSN_HASH_BYTES], const void *transaction, size_t len);

/* ---- pre-blocks ------------------------------------------------------------------------------ */

struct dsn_stream;

struct dsn_preblock {
    uint64_t index;
    uint64_t timestamp_ms;          /* since 1970; ascends */
    uint32_t transactions;          /* how many it has */
    uint8_t digest[DSN_HASH_BYTES]; /* of its header, which the committee signs */
};

/* Begins to follow the pre-blocks after index `after`: 0 for all. Returns at once. DSN_INVALID. */
enum dsn_result dsn_follow(struct dsn_stream **ret_stream,
                           struct dsn *client,
                           uint64_t after,
                           struct dsn_error *error);

/* A pre-block of one chain. It has no pointers, so a program can store it. */
struct dsn_position {
    uint8_t chain[DSN_HASH_BYTES]; /* the id of the network's namespace */
    uint64_t index;
    uint8_t digest[DSN_HASH_BYTES]; /* zeros: unknown */
};

/* Of the pre-block that dsn_next returned last, or else of the stream's start. */
void dsn_get_position(struct dsn_position *ret_position, const struct dsn_stream *stream);

/* As dsn_follow, for a program that was stopped. DSN_WRONG_CHAIN if the client has another chain, as with the
 * committee.json of a committee that has replaced the position's. */
enum dsn_result dsn_resume(struct dsn_stream **ret_stream,
                           struct dsn *client,
                           const struct dsn_position *position,
                           struct dsn_error *error);

/* Retired keys can forge pre-blocks of their epoch. A stream holds back those that too few current keys signed, in memory
 * and then in TMPDIR (64 GiB at most), until the chain reaches the handover that ended the epoch. With this call before
 * the first dsn_next, it delivers them at once. Use it only with servers that you trust. */
void dsn_trust_retired_keys(struct dsn_stream *stream);

/* Waits for the next pre-block: each one once, in order, whatever becomes of the servers. 0 ms takes what is there.
 * DSN_TIMEOUT: none came; call again. The line tells what was last wrong with a server, if anything was.
 * DSN_REFUSED, DSN_INVALID: all servers in a row do not serve this client. DSN_GONE: see dsn_oldest.
 * DSN_WRONG_CHAIN: most servers have another pre-block at the stream's position. After these four the stream has ended. */
enum dsn_result dsn_next(struct dsn_stream *stream,
                         struct dsn_preblock *ret_preblock,
                         uint32_t timeout_ms,
                         struct dsn_error *error);

struct dsn_transaction {
    const uint8_t *data; /* valid until the next dsn_next */
    size_t len;
    uint32_t position; /* in the pre-block, from 0 */
};

/* The next transaction of the pre-block that dsn_next returned last. False behind the last one. */
bool dsn_next_transaction(struct dsn_stream *stream, struct dsn_transaction *ret_transaction);

/* After DSN_GONE: the lowest index above it that a server still keeps, so that dsn_follow can go on after the one
 * before; 0: none said. */
uint64_t dsn_oldest(const struct dsn_stream *stream);

/* NULL is fine. */
void dsn_stream_close(struct dsn_stream *stream);

#ifdef __cplusplus
}
#endif

#endif
