/* Who may do what on a server: bearer tokens, and limits per client address. Judges from any thread.
 *
 * Refusals are HTTP's: 401 with WWW-Authenticate, 403, and 429 with Retry-After. */
#ifndef COMMON_ACCESS_GUARD_H
#define COMMON_ACCESS_GUARD_H

#include "common/access/rate_limit.h"
#include "common/access/token_table.h"

struct access_guard;
struct sockaddr_in6;

struct access_refusals {
    uint64_t tokens; /* 401 and 403 */
    uint64_t limits; /* 429 */
};

/* What somebody asks for. */
struct access_request {
    enum token_right right;
    const char *authorization; /* headers; NULL: none */
    const char *host;
    const char *origin;
    const struct sockaddr *peer;
    uint64_t bytes; /* of the body. What needs SUBMIT costs one transaction and them */
};

/* Why not, as HTTP says it. */
struct access_refusal {
    int code; /* 0: go on */
    const char *name;
    const char *text;
    const char *header; /* one that goes with it; NULL: none */
    char value[32];
};

/* No tokens yet, and no limits when both rates are 0. */
struct access_guard *access_guard_new(const struct rates *rates);
void access_guard_free(struct access_guard *guard); /* NULL is fine */

/* Takes the table over, NULL: nobody is asked for a token; the old one is freed. */
void access_guard_set_tokens(struct access_guard *guard, struct token_table *tokens);

/* Adds an address or a subnet whose X-Forwarded-For header is believed. A single address is also skipped in that header,
 * but a subnet may have users in it. False if `address` is neither. */
bool access_guard_trust_proxy(struct access_guard *guard, const char *address);
bool access_guard_is_proxy(struct access_guard *guard, const struct sockaddr *peer); /* NULL: no */

/* The same for a subnet that holds only proxies, and is skipped too. Also false for the subnet of all addresses. */
bool access_guard_skip_proxy(struct access_guard *guard, const char *address);
bool access_guard_is_skipped(struct access_guard *guard, const struct sockaddr *entry);

/* One entry of X-Forwarded-For: 192.0.2.1, 192.0.2.1:80, ::1, [::1] or [::1]:80. The port is dropped. False: it is none. */
bool access_forwarded_client(struct sockaddr_in6 *ret, const char *forwarded_for);

/* A NULL guard lets everybody in. `is_loopback`: the port is for this machine alone, so access_is_local must hold. */
struct access_refusal access_guard_judge(struct access_guard *guard,
                                         const struct access_request *request,
                                         bool is_loopback);

/* Counts further transactions for a request that was let in. They delay the peer's later requests. A NULL guard is fine. */
void access_guard_charge(struct access_guard *guard,
                         const struct sockaddr *peer,
                         uint32_t transactions);

struct access_refusals access_guard_refusals(struct access_guard *guard);

/* True for a client on this machine that asks in this machine's name. A web page from elsewhere that an operator's browser shows reaches loopback ports, too, but can not
 * keep its own name out of them. */
bool access_is_local(const struct access_request *request);

#endif
