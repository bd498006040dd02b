#include "clients/grpc/members/refusals.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/access/access.h"
#include "common/log.h"

#define TIMEOUT_MS 4000u

static const struct timeval period = {5, 0};

struct server {
    bool is_asked;
    bool is_needed;
    bool refuses;
};

struct refusals {
    struct roster *roster;
    enum roster_port port;
    struct event *tick;
    char credential[sizeof "the key " + 2 * sizeof(struct public_key)];
    struct server servers[ROSTER_PLACES_MAX];
};

static void ask(struct refusals *refusals, struct client_channel *channel, struct server *server)
{
    const enum client_stream_kind kind =
        refusals->port == ROSTER_PREBLOCKS ? CLIENT_STREAM_NO_EXPORT : CLIENT_STREAM_BATCHED;
    struct client_stream *call;

    if (server->is_asked || client_stream_open(&call, channel, kind, 1, TIMEOUT_MS, server) != OK)
        return;
    client_stream_finish(call);
    server->is_asked = true;
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct refusals *refusals = context;
    const uint32_t count = roster_count(refusals->roster);

    (void)fd;
    (void)what;
    for (uint32_t place = 0; place < ROSTER_PLACES_MAX; place++)
        refusals->servers[place].is_needed = false;
    for (uint32_t i = 0, place = 0; i < count; i++, place++) {
        struct client_channel *channel = roster_channel(refusals->roster, &place);

        if (roster_is_reserve(refusals->roster, place)) continue;
        refusals->servers[place].is_needed = true;
        ask(refusals, channel, &refusals->servers[place]);
    }
}

/* A member that shows no certificate which the client trusts cannot take its credential either. */
static bool tls_fails(const char *text)
{
    return strcmp(text, CLIENT_UNTRUSTED_TEXT) == 0 || strcmp(text, CLIENT_NO_TLS_TEXT) == 0 ||
           strstr(text, "Ssl handshake failed") != NULL ||
           strstr(text, "is not in peer certificate") != NULL;
}

bool refusals_take(struct refusals *refusals, const struct client_event *event)
{
    uint32_t place = 0;

    if (refusals == NULL) return false;
    while (place < ROSTER_PLACES_MAX && event->user != &refusals->servers[place])
        place++;
    if (place == ROSTER_PLACES_MAX) return false;
    struct server *server = &refusals->servers[place];
    const bool refuses = client_is_not_admitted(event->code, event->text) || tls_fails(event->text);
    const bool admits = event->code == CLIENT_OK || event->code == CLIENT_INVALID_ARGUMENT;
    const char *url = roster_url(refusals->roster, place);
    const char *action = refusals->port == ROSTER_PREBLOCKS ? "read" : "submit";

    server->is_asked = false;
    if (refuses && !server->refuses)
        log_error("consensus: %s does not admit %s to %s: %s", url, refusals->credential, action,
                  event->text);
    if (admits && server->refuses)
        log_info("consensus: %s admits %s to %s now", url, refusals->credential, action);
    if (refuses || admits) server->refuses = refuses;
    return true;
}

uint32_t refusals_count(const struct refusals *refusals)
{
    uint32_t count = 0;

    for (uint32_t place = 0; refusals != NULL && place < ROSTER_PLACES_MAX; place++)
        count += refusals->servers[place].is_needed && refusals->servers[place].refuses;
    return count;
}

struct refusals *refusals_new(struct event_base *base,
                              struct roster *roster,
                              enum roster_port port,
                              const struct client_access *access)
{
    char hex[2 * sizeof access->key + 1];

    if (access->token[0] == '\0' && !client_access_knows_members(access)) return NULL;
    struct refusals *refusals = calloc(1, sizeof *refusals);
    CHECK(refusals != NULL);
    refusals->roster = roster;
    refusals->port = port;
    hex_encode(hex, &access->key, sizeof access->key);
    (void)snprintf(refusals->credential, sizeof refusals->credential,
                   access->has_key ? "the key %s" : "the token", hex);
    refusals->tick = event_new(base, -1, EV_PERSIST, on_tick, refusals);
    CHECK(refusals->tick != NULL);
    event_add(refusals->tick, &period);
    on_tick(-1, 0, refusals);
    return refusals;
}

void refusals_free(struct refusals *refusals)
{
    if (refusals == NULL) return;
    event_free(refusals->tick);
    free(refusals);
}
