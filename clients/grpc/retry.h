/* The retry rule for submissions: which server of a roster gets a transaction next, and which answers are believed.
 * docs/reference/failover.md#submitting has the rules. While the faulty stake is at most F:
 *
 * 1. An elected member gets a transaction only if the user named it, or if the committee is open and no appointed member
 *    answers. This is decided anew for each transaction.
 * 2. An elected member's refusal counts only when members of stake F + 1 give it, and its receipt only when a certified
 *    pre-block confirms it.
 * 3. A transaction goes to the next server only while it is certain that no honest one has accepted it. A retry therefore
 *    never orders it twice. A faulty member can always order a copy of what it has seen.
 * 4. An elected member that fails a transaction is asked last for a while. */
#ifndef CLIENTS_GRPC_RETRY_H
#define CLIENTS_GRPC_RETRY_H

#include "clients/grpc/receipt_check.h"
#include "clients/grpc/roster.h"

#define CLIENT_TEXT_BYTES 160u

/* A server is avoided for this long after its first fault. Each further one doubles that, so many times. */
#define RETRY_AVOID_US        UINT64_C(60000000)
#define RETRY_AVOID_DOUBLINGS 5u

struct client_event;

enum retry_outcome {
    RETRY_UNREACHABLE, /* no server has accepted it */
    RETRY_DENIED,      /* the same, and the last one does not admit this client or namespace */
    RETRY_BUSY,        /* the same, and at least one applies backpressure */
    RETRY_REJECTED,    /* it is invalid, expired or a replay */
    RETRY_UNCERTAIN,   /* a server may have accepted it */
    RETRY_ACCEPTED,
};

/* Set the first four fields, and zero the rest. */
struct retry {
    struct roster *roster;
    struct bytes transaction;
    void (*log)(const char *url, const char *text); /* why a server is left or chosen; or NULL */
    uint32_t place; /* the server to ask first, among equals; then the one that was asked last */

    /* That server is elected. Ask it for CLIENT_LEVEL_COMMITTED, because no lower level can be checked. If it answers
     * CLIENT_OK, check the receipt and call retry_judge_receipt instead of retry_judge. */
    bool needs_check;

    uint32_t answers;
    uint32_t faults;                 /* of that server, when it was asked */
    uint8_t said[ROSTER_PLACES_MAX]; /* 1 + the outcome of each server's answer; 0: not asked */
    uint32_t earliest_ms;            /* 1 + the earliest retry time of any server; 0: none */
    bool has_appointed_refusal;
    bool is_over;

    /* The outcome so far, and the answer that explains it: the last one, or the busy one with the earliest retry time. */
    enum retry_outcome outcome;
    const char *url;
    int code;
    char text[CLIENT_TEXT_BYTES];
    uint32_t retry_ms; /* 0 unless RETRY_BUSY */
};

/* Of one appointed member's answer alone. */
enum retry_outcome retry_classify(const struct client_event *answer);

/* The server for the next attempt. */
struct client_channel *retry_channel(struct retry *retry);

/* Records that server's answer. True if another attempt may follow. */
bool retry_judge(struct retry *retry, const struct client_event *answer);
bool retry_judge_receipt(struct retry *retry, enum receipt_verdict verdict);

#endif
