#include "common/access/guard.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/config/config.h"

struct subnet {
    struct in6_addr address;
    uint32_t bits;   /* the prefix of `address` that a peer must share */
    bool is_skipped; /* in X-Forwarded-For */
};

#define PROXIES_MAX (2 * CONFIG_LIST_MAX) /* two flags */

struct access_guard {
    pthread_mutex_t lock; /* of all that follows */
    struct token_table *tokens;
    struct rate_table *limits; /* NULL: none */
    struct access_refusals refusals;
    struct subnet proxies[PROXIES_MAX];
    size_t proxies_count;
};

struct access_guard *access_guard_new(const struct rates *rates)
{
    struct access_guard *guard = calloc(1, sizeof *guard);

    CHECK(guard != NULL);
    CHECK(pthread_mutex_init(&guard->lock, NULL) == 0);
    if (rates->transactions > 0 || rates->bytes > 0) guard->limits = rate_table_new(rates);
    return guard;
}

void access_guard_free(struct access_guard *guard)
{
    if (guard == NULL) return;
    token_table_free(guard->tokens);
    rate_table_free(guard->limits);
    pthread_mutex_destroy(&guard->lock);
    free(guard);
}

void access_guard_set_tokens(struct access_guard *guard, struct token_table *tokens)
{
    pthread_mutex_lock(&guard->lock);
    token_table_free(guard->tokens);
    guard->tokens = tokens;
    pthread_mutex_unlock(&guard->lock);
}

static struct in6_addr map_ip4(struct in_addr ip4)
{
    struct in6_addr mapped = {.s6_addr = {[10] = 0xff, 0xff}};

    memcpy(&mapped.s6_addr[12], &ip4, sizeof ip4);
    return mapped;
}

/* The number of bits of the address's family; 0 if the text is no address. An IPv6 zone is dropped. */
static uint32_t parse_ip(struct in6_addr *ret, const char *text, size_t len)
{
    char host[ADDRESS_HOST_BYTES_MAX];
    struct address with_port;
    struct in_addr ip4;

    if (len >= sizeof host) return 0;
    const bool is_bracketed = len > 2 && text[0] == '[' && text[len - 1] == ']';
    (void)snprintf(host, sizeof host, "%.*s", (int)len - 2 * is_bracketed, text + is_bracketed);
    if (address_parse(&with_port, host) == OK) memcpy(host, with_port.host, sizeof host);
    if (inet_pton(AF_INET, host, &ip4) == 1) {
        *ret = map_ip4(ip4);
        return 32;
    }
    host[strcspn(host, "%")] = '\0';
    return inet_pton(AF_INET6, host, ret) == 1 ? 128 : 0;
}

/* ADDRESS or ADDRESS/BITS. */
static bool parse_subnet(struct subnet *ret, const char *text)
{
    const size_t len = strcspn(text, "/");
    const uint32_t width = parse_ip(&ret->address, text, len);
    unsigned long bits = width;

    if (text[len] == '/') {
        const char *digits = text + len + 1;
        if (digits[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0') return false;
        bits = strtoul(digits, NULL, 10);
    }
    ret->bits = 128 - width + (uint32_t)bits;
    return width > 0 && bits <= width;
}

static bool shares_prefix(const struct in6_addr *a, const struct in6_addr *b, uint32_t bits)
{
    const uint32_t whole = bits / 8, rest = bits % 8;

    return memcmp(a, b, whole) == 0 &&
           (rest == 0 || (a->s6_addr[whole] ^ b->s6_addr[whole]) >> (8 - rest) == 0);
}

static bool add_proxy(struct access_guard *guard, const char *address, bool skips)
{
    struct subnet subnet;

    if (!parse_subnet(&subnet, address)) return false;
    /* All of IPv4 or IPv6 includes the clients. */
    if (skips && subnet.bits <= 96 &&
        shares_prefix(&subnet.address, &(struct in6_addr){.s6_addr = {[10] = 0xff, 0xff}},
                      subnet.bits))
        return false;
    subnet.is_skipped = skips || subnet.bits == 128;
    pthread_mutex_lock(&guard->lock);
    const bool has_room = guard->proxies_count < PROXIES_MAX;
    if (has_room) guard->proxies[guard->proxies_count++] = subnet;
    pthread_mutex_unlock(&guard->lock);
    return has_room;
}

bool access_guard_trust_proxy(struct access_guard *guard, const char *address)
{
    return add_proxy(guard, address, false);
}

bool access_guard_skip_proxy(struct access_guard *guard, const char *address)
{
    return add_proxy(guard, address, true);
}

static bool has_proxy(struct access_guard *guard, const struct sockaddr *peer, bool only_skipped)
{
    const void *any = peer;

    if (guard == NULL) return false;
    const struct in6_addr address = peer->sa_family == AF_INET6
                                        ? ((const struct sockaddr_in6 *)any)->sin6_addr
                                        : map_ip4(((const struct sockaddr_in *)any)->sin_addr);
    pthread_mutex_lock(&guard->lock);
    bool is_found = false;
    for (size_t i = 0; i < guard->proxies_count && !is_found; i++) {
        const struct subnet *proxy = &guard->proxies[i];

        is_found = (proxy->is_skipped || !only_skipped) &&
                   shares_prefix(&address, &proxy->address, proxy->bits);
    }
    pthread_mutex_unlock(&guard->lock);
    return is_found;
}

bool access_guard_is_proxy(struct access_guard *guard, const struct sockaddr *peer)
{
    return has_proxy(guard, peer, false);
}

bool access_guard_is_skipped(struct access_guard *guard, const struct sockaddr *entry)
{
    return has_proxy(guard, entry, true);
}

bool access_forwarded_client(struct sockaddr_in6 *ret, const char *forwarded_for)
{
    *ret = (struct sockaddr_in6){.sin6_family = AF_INET6};
    return parse_ip(&ret->sin6_addr, forwarded_for, strlen(forwarded_for)) > 0;
}

static struct access_refusal judge_token(struct access_guard *guard,
                                         const struct access_request *request)
{
    const char *text = request->authorization;
    const struct bytes authorization = {(const uint8_t *)text, text == NULL ? 0 : strlen(text)};

    if (guard->tokens == NULL) return (struct access_refusal){.code = 0};
    switch (token_table_judge(guard->tokens, request->right, authorization)) {
    case TOKEN_GOOD:
        return (struct access_refusal){.code = 0};
    case TOKEN_UNKNOWN:
        guard->refusals.tokens++;
        return (struct access_refusal){401, "unauthenticated", "a bearer token is needed here",
                                       "WWW-Authenticate", "Bearer realm=\"dsn\""};
    case TOKEN_FORBIDDEN:
        break;
    }
    guard->refusals.tokens++;
    return (struct access_refusal){.code = 403,
                                   .name = "permission_denied",
                                   .text =
                                       "this token does not carry the right that is needed here"};
}

static struct access_refusal judge_limit(struct access_guard *guard,
                                         const struct access_request *request)
{
    const struct rate_address address = rate_address_of(request->peer);
    const struct rate_cost cost = {1, u64_min(request->bytes, RATE_COST_MAX)};
    struct access_refusal refusal = {429, "resource_exhausted",
                                     "over the rate limit of this address, try again later",
                                     "Retry-After", ""};

    const uint64_t now_ns = clock_now_ns();
    const uint64_t wait_ns = rate_table_wait_ns(guard->limits, &address, now_ns);
    if (wait_ns == 0) {
        rate_table_take(guard->limits, &address, &cost, now_ns);
        return (struct access_refusal){.code = 0};
    }
    guard->refusals.limits++;
    (void)snprintf(refusal.value, sizeof refusal.value, "%llu",
                   (unsigned long long)((wait_ns + 999999999u) / 1000000000u));
    return refusal;
}

/* "localhost:8080", "http://127.0.0.1" or the like; NULL: nothing was said. */
static bool names_this_machine(const char *text)
{
    const char *scheme = text == NULL ? NULL : strstr(text, "://");
    const char *host = scheme == NULL ? text : scheme + 3;
    char with_port[ADDRESS_TEXT_BYTES_MAX];
    struct address address;

    if (host == NULL) return true;
    (void)snprintf(with_port, sizeof with_port, "%.*s:80", (int)ADDRESS_HOST_BYTES_MAX, host);
    return (address_parse(&address, host) == OK || address_parse(&address, with_port) == OK) &&
           address_is_loopback(&address);
}

bool access_is_local(const struct access_request *request)
{
    const socklen_t len = request->peer->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                                               : sizeof(struct sockaddr_in);
    struct address address = {.port = 0};

    return getnameinfo(request->peer, len, address.host, sizeof address.host, NULL, 0,
                       NI_NUMERICHOST) == 0 &&
           address_is_loopback(&address) && names_this_machine(request->host) &&
           names_this_machine(request->origin);
}

struct access_refusal access_guard_judge(struct access_guard *guard,
                                         const struct access_request *request,
                                         bool is_loopback)
{
    if (is_loopback && !access_is_local(request))
        return (struct access_refusal){.code = 403,
                                       .name = "foreign",
                                       .text =
                                           "for this machine alone: Host or Origin names another"};
    if (guard == NULL) return (struct access_refusal){.code = 0};
    pthread_mutex_lock(&guard->lock);
    struct access_refusal refusal = judge_token(guard, request);
    if (refusal.code == 0 && guard->limits != NULL && request->right == TOKEN_SUBMIT)
        refusal = judge_limit(guard, request);
    pthread_mutex_unlock(&guard->lock);
    return refusal;
}

void access_guard_charge(struct access_guard *guard,
                         const struct sockaddr *peer,
                         uint32_t transactions)
{
    const struct rate_address address = rate_address_of(peer);

    if (guard == NULL) return;
    pthread_mutex_lock(&guard->lock);
    if (guard->limits != NULL)
        rate_table_take(guard->limits, &address, &(struct rate_cost){transactions, 0},
                        clock_now_ns());
    pthread_mutex_unlock(&guard->lock);
}

struct access_refusals access_guard_refusals(struct access_guard *guard)
{
    pthread_mutex_lock(&guard->lock);
    struct access_refusals refusals = guard->refusals;
    pthread_mutex_unlock(&guard->lock);
    return refusals;
}
