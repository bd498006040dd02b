#include "cli/connect.h"

#include <stdlib.h>

#include "cli/ask.h"
#include "clients/grpc/members/members.h"
#include "common/config/fields.h"

#define PROBE_TIMEOUT_MS 5000u

static struct network network; /* large */

enum status connect_access(struct client_access *ret,
                           const struct connect_flags *flags,
                           struct error_line *error)
{
    const char *token_flag = flags->token_flag != NULL ? flags->token_flag : "--token-file";

    const enum status status =
        client_access_load(ret, flags->tls, flags->tls_ca, token_flag, flags->token_file, error);

    return status == OK ? client_access_add_key(ret, flags->client_key, error) : status;
}

struct network *connect_network(void)
{
    return network.lineage != NULL ? &network : NULL;
}

/* Without an answer the known members are tried, which then gives the better error. */
static enum status load_network(const struct connect_flags *flags, struct error_line *error)
{
    struct error_line line;

    if (flags->committee[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              "--committee: required with --client-key or members' tokens");
    if (handovers_load_network(&network, flags->committee, flags->namespace, &line) != OK)
        return error_line_set(error, ERR_CONFIG, "--committee: %s", line.text);
    (void)network_ask(&network, &line);
    return OK;
}

enum status connect_client(struct client **ret,
                           const struct connect_flags *flags,
                           struct error_line *error)
{
    struct client_access access;
    struct client *client = NULL;

    if (connect_access(&access, flags, error) != OK) return ERR_CONFIG;
    const bool is_open = client_open(&client, 0) == OK;
    const bool knows_members = client_access_knows_members(&access);
    if (is_open) client_secure(client, &access);
    client_access_clear(&access);
    if (!is_open) return error_line_set(error, ERR_IO, "cannot start the client");
    if (client_expect_file(client, flags->committee, error) != OK ||
        (knows_members && load_network(flags, error) != OK)) {
        client_close(client);
        return ERR_CONFIG;
    }
    client_set_namespace(client, flags->namespace);
    *ret = client;
    return OK;
}

/* Sends each member a stream without a message. */
static void probe_members(struct config_list *ret,
                          size_t max,
                          struct client *client,
                          struct roster *roster,
                          struct error_line *error)
{
    struct client_stream *probes[ROSTER_PLACES_MAX] = {0};
    const uint32_t count = roster_count(roster);

    for (uint32_t i = 0, place = 0; i < count; i++, place++) {
        struct client_channel *channel = roster_channel(roster, &place);

        CHECK(client_stream_open(&probes[place], channel, CLIENT_STREAM_BATCHED, 1,
                                 PROBE_TIMEOUT_MS, (void *)(uintptr_t)place) == OK);
        client_stream_finish(probes[place]);
    }
    for (uint32_t open = count; open > 0;) {
        struct client_event *event = client_wait(client, -1);

        if (event == NULL) continue;
        const uint32_t place = (uint32_t)(uintptr_t)event->user;
        probes[place] = NULL;
        open--;
        if (event->code == CLIENT_OK && ret->count < max)
            CHECK((ret->items[ret->count++] = strdup(roster_url(roster, place))) != NULL);
        else if (error->text[0] == '\0' || client_is_not_admitted(event->code, event->text))
            (void)error_line_set(error, ERR_IO, "no member takes transactions; %s: %s",
                                 roster_url(roster, place), event->text);
        client_event_free(client, event);
        for (uint32_t other = 0; ret->count == max && other < ROSTER_PLACES_MAX; other++)
            if (probes[other] != NULL) client_stream_cancel(probes[other]);
    }
}

enum status connect_find_members(struct config_list *urls,
                                 size_t max,
                                 struct client *client,
                                 struct error_line *error)
{
    const struct roster_options options = {.client = client,
                                           .port = ROSTER_TRANSACTIONS,
                                           .urls = &(struct config_list){.count = 0},
                                           .lineage = network.lineage,
                                           .first = &network.first};
    struct config_list found = {0};
    struct roster *roster;

    if (connect_network() == NULL || urls->count != 1 ||
        strcmp(urls->items[0], MEMBERS_DEFAULT_WORKER) != 0)
        return OK;
    if (roster_open(&roster, &options, error) != OK) return ERR_CONFIG;
    error->text[0] = '\0';
    probe_members(&found, max, client, roster, error);
    roster_close(roster);
    if (found.count == 0) return ERR_IO;
    free(urls->items[0]);
    *urls = found;
    return OK;
}

enum status connect_channel(struct client_channel **ret,
                            struct client *client,
                            const char *url,
                            struct error_line *error)
{
    const struct committee_file *file = connect_network() != NULL ? &network.newest : NULL;

    if (client_channel_open_named(ret, client, url, file) == OK) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--transactions-url: %s: expected http://host:port or https://host:port",
                          url);
}

enum status connect_failure(const struct server *server)
{
    struct connect_flags flags = {.tls_ca = server->tls_ca, .token_file = server->token_file};
    struct client_access access;
    struct url url;
    struct error_line ignored;

    if (url_read_flag(&url, server->flag, server->url, &ignored) != OK) return ERR_CONFIG;
    flags.tls = url.is_https;
    if (connect_access(&access, &flags, &ignored) != OK) return ERR_CONFIG;
    client_access_clear(&access);
    return ERR_IO;
}
