#include "common/http/forwarded.h"

#include <stdatomic.h>
#include <stdio.h>
#include <strings.h>

#include "common/clock.h"
#include "common/log.h"

#define WARNING_PERIOD_US 60000000u

static bool is_proxy(struct access_guard *guard, const struct sockaddr_in6 *address)
{
    return access_guard_is_proxy(guard, (const struct sockaddr *)address);
}

static bool trusts_both(struct access_guard *guard, const char *first, const char *last)
{
    struct sockaddr_in6 a, b;

    CHECK(access_forwarded_client(&a, first) && access_forwarded_client(&b, last));
    return is_proxy(guard, &a) && is_proxy(guard, &b);
}

/* 0.0.0.0/0 and ::/0 say that only a proxy reaches the port. They include every client, so a match means nothing. */
static bool trusts_everybody(struct access_guard *guard)
{
    return trusts_both(guard, "0.0.0.0", "255.255.255.255") || trusts_both(guard, "::", "ffff::");
}

/* Entries come from the left, so each one that would end a search from the right replaces the result. */
static void add_entry(struct forwarded *forwarded, const char *entry, size_t len)
{
    char text[sizeof forwarded->unreadable];
    struct sockaddr_in6 address;

    (void)snprintf(text, sizeof text, "%.*s", (int)u64_min(len, sizeof text), entry);
    if (len >= sizeof text || !access_forwarded_client(&address, text)) {
        forwarded->has_client = false;
        forwarded->has_unreadable = true;
        memcpy(forwarded->unreadable, text, sizeof text);
        return;
    }
    struct access_guard *guard = forwarded->guard;
    const bool is_trusted = is_proxy(guard, &address) && !trusts_everybody(guard);
    const bool is_hop = access_guard_is_skipped(guard, (const struct sockaddr *)&address);

    forwarded->may_be_proxy = is_trusted && !is_hop && forwarded->has_client;
    if (!is_hop) forwarded->has_unreadable = false;
    if (!is_hop || !forwarded->has_client) forwarded->client = address;
    forwarded->has_client = true;
}

void forwarded_add_header(struct forwarded *forwarded, const char *name, const char *value)
{
    if (strcasecmp(name, "Forwarded") == 0) forwarded->other_header = "Forwarded";
    if (strcasecmp(name, "X-Real-IP") == 0) forwarded->other_header = "X-Real-IP";
    if (strcasecmp(name, "X-Forwarded-For") != 0 || value == NULL) return;
    for (const char *at = value; *(at += strspn(at, ", \t")) != '\0'; at += strcspn(at, ",")) {
        size_t len = strcspn(at, ",");

        while (at[len - 1] == ' ' || at[len - 1] == '\t')
            len--;
        add_entry(forwarded, at, len);
    }
}

static bool is_warning_due(void)
{
    static _Atomic uint64_t next_us;
    const uint64_t now_us = clock_now_us();
    uint64_t due_us = atomic_load(&next_us);

    return now_us >= due_us &&
           atomic_compare_exchange_strong(&next_us, &due_us, now_us + WARNING_PERIOD_US);
}

void forwarded_warn(const struct forwarded *forwarded)
{
    if (forwarded->has_unreadable && is_warning_due())
        log_warn("access: X-Forwarded-For of a trusted proxy: expected an IP address, not \"%s\"; "
                 "such clients share the proxy's limits",
                 forwarded->unreadable);
    else if (!forwarded->has_client && forwarded->other_header != NULL && is_warning_due())
        log_warn("access: a trusted proxy sends %s, but only X-Forwarded-For is read; its clients "
                 "share the proxy's limits",
                 forwarded->other_header);
    else if (forwarded->may_be_proxy && is_warning_due())
        log_warn("access: the last address in X-Forwarded-For is in a subnet of --trusted-proxy, "
                 "and counts as the client; if it is a second proxy, add it to --skip-proxy, "
                 "or its clients share its limits");
}
