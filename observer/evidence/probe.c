#include "observer/evidence/probe.h"

#include <event2/event.h>
#include <stdlib.h>

#include "clients/grpc/client.h"

#define ANSWER_S_MAX 10u

struct probe {
    struct archive *archive;
    struct detector *detector;
    struct client *client;
    struct roster *roster;
    struct event *readable;
    struct event *tick;
    struct client_export *question; /* NULL: none */
    uint64_t index;                 /* that it asks for */
    uint32_t place;                 /* of its server */
    uint32_t waited_s;
    uint64_t next[CLIENT_CHANNELS_MAX]; /* index to ask each server for; 0: the newest */
};

static void compare(struct probe *probe, struct bytes bytes)
{
    struct archive_block block;
    struct subdag subdag;
    struct digest digest;

    if (subdag_open(&subdag, bytes) != OK || !archive_block(probe->archive, &block, probe->index))
        return;
    crypto_hash(&digest, &subdag.preblock_header, 1);
    if (digest_equal(&digest, &block.digest)) return;
    (void)detector_add_certificate(probe->detector, subdag.preblock_header,
                                   subdag.preblock_certificate);
    probe->next[probe->place] = probe->index - 1;
}

static void take(struct probe *probe, const struct client_event *event)
{
    if (event->kind == CLIENT_EVENT_EXPORT_DONE) {
        probe->question = NULL;
        return;
    }
    if (event->kind == CLIENT_EVENT_EXPORT_UP) {
        if (!event->has_tip || event->tip.certified >= probe->index) return;
        probe->next[probe->place] = event->tip.certified;
    }
    if (event->kind == CLIENT_EVENT_SUBDAG && event->id == probe->index)
        compare(probe, event->subdag);
    client_export_close(probe->question);
}

static void on_readable(evutil_socket_t fd, short what, void *context)
{
    struct probe *probe = context;
    (void)fd, (void)what;

    client_drain_fd(probe->client);
    for (struct client_event *event; (event = client_take(probe->client)) != NULL;) {
        take(probe, event);
        client_event_free(probe->client, event);
    }
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct probe *probe = context;
    (void)fd, (void)what;

    if (probe->question != NULL && ++probe->waited_s >= ANSWER_S_MAX)
        client_export_close(probe->question);
    if (probe->question != NULL || archive_last(probe->archive) == 0) return;
    probe->place++;
    struct client_channel *channel = roster_channel(probe->roster, &probe->place);
    CHECK(probe->place < CLIENT_CHANNELS_MAX);
    uint64_t *next = &probe->next[probe->place];
    probe->index = *next >= archive_first(probe->archive) ? *next : archive_last(probe->archive);
    *next = 0;
    probe->waited_s = 0;
    (void)client_export_open(&probe->question, probe->client, &channel, 1, probe->index - 1, true,
                             probe);
}

enum status probe_open(struct probe **ret,
                       const struct evidence_options *options,
                       struct detector *detector,
                       struct error_line *error)
{
    const struct members_options *servers = &options->servers;
    struct client *client;

    if (client_open(&client, 0) != OK)
        return error_line_set(error, ERR_IO, "--detect-conflicts: cannot start a gRPC client");
    client_secure(client, servers->access);
    client_expect(client, &servers->network->first.committee);
    const struct roster_options roster = {
        .client = client,
        .port = ROSTER_PREBLOCKS,
        .urls = servers->primaries,
        .lineage = servers->network->lineage,
        .first = &servers->network->first,
        .tls = servers->tls,
        .adds_first = true,
        .skips_handovers = true,
    };
    struct probe *probe = calloc(1, sizeof *probe);
    CHECK(probe != NULL);
    *probe = (struct probe){.archive = options->archive, .detector = detector, .client = client};
    probe->readable =
        event_new(options->base, client_fd(client), EV_READ | EV_PERSIST, on_readable, probe);
    probe->tick = event_new(options->base, -1, EV_PERSIST, on_tick, probe);
    CHECK(probe->readable != NULL && probe->tick != NULL);
    if (roster_open(&probe->roster, &roster, error) != OK) {
        probe_close(probe);
        return ERR_CONFIG;
    }
    event_add(probe->readable, NULL);
    event_add(probe->tick, &(struct timeval){.tv_sec = 1});
    *ret = probe;
    return OK;
}

void probe_close(struct probe *probe)
{
    if (probe == NULL) return;
    event_free(probe->readable);
    event_free(probe->tick);
    roster_close(probe->roster);
    client_close(probe->client);
    free(probe);
}
