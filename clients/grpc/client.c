#include "clients/grpc/client.h"

#include <grpc/grpc_security.h>
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#endif
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/grpc/internal.h"
#include "common/access/access.h"
#include "common/clock.h"
#include "common/election/election.h"
#include "common/membership/member_access.h"
#include "common/membership/membership.h"
#include "proto/proto.h"

const char *client_code_text(int code)
{
    static const char *const names[] = {
        "OK",
        "CANCELLED",
        "UNKNOWN",
        "INVALID_ARGUMENT",
        "DEADLINE_EXCEEDED",
        "NOT_FOUND",
        "ALREADY_EXISTS",
        "PERMISSION_DENIED",
        "RESOURCE_EXHAUSTED",
        "FAILED_PRECONDITION",
        "ABORTED",
        "OUT_OF_RANGE",
        "UNIMPLEMENTED",
        "INTERNAL",
        "UNAVAILABLE",
        "DATA_LOSS",
        "UNAUTHENTICATED",
    };
    if (code < 0 || (size_t)code >= sizeof names / sizeof names[0]) return "UNKNOWN";
    return names[code];
}

/* ---- client thread --------------------------------------------------------------------------- */

static void *run(void *context)
{
    struct client *client = context;
    while (!client->closing || client->operations > 0) {
        (void)queue_run(client->queue, client_exports_deadline_us(client));
        if (client->closing) continue;
        const uint64_t now_us = clock_now_us();
        client_exports_tick(client, now_us);
        client_peers_tick(&client->peers, now_us);
    }
    return NULL;
}

struct close_command {
    struct queue_tag tag;
    struct client *client;
};

static void run_close(struct queue_tag *tag, bool ok)
{
    (void)ok;
    struct close_command *command = QUEUE_ITEM(tag, struct close_command, tag);
    command->client->closing = true;
    submissions_cancel(command->client);
    streams_cancel(command->client);
    client_exports_cancel(command->client);
}

/* ---- events ---------------------------------------------------------------------------------- */

int client_fd(const struct client *client)
{
    return mailbox_fd(client->events);
}

void client_drain_fd(struct client *client)
{
    mailbox_drain_fd(client->events);
}

struct client_event *client_take(struct client *client)
{
    struct event *event;
    while ((event = mailbox_take(client->events)) != NULL) {
        bool show = true;
        if (event->stream != NULL) show = stream_take_event(event->stream, event);
        if (event->export != NULL) show = export_take_event(event->export, event);
        if (show) return &event->event;
        client_event_free(client, &event->event);
    }
    return NULL;
}

void client_event_free(struct client *client, struct client_event *shown)
{
    if (shown == NULL) return;
    struct event *event = (struct event *)(void *)shown;
    if (event->has_slice) grpc_slice_unref(event->slice);
    if (event->stream != NULL) {
        stream_free_event(event->stream, event);
    } else if (event->export != NULL) {
        export_free_event(event->export, event);
    } else {
        CHECK(client->submissions >= 1);
        client->submissions--;
        free(shown->receipts);
    }
    free(event);
}

struct client_event *client_wait(struct client *client, int timeout_ms)
{
    uint64_t deadline_us = clock_now_us() + (uint64_t)(timeout_ms < 0 ? 0 : timeout_ms) * 1000;
    for (;;) {
        struct client_event *event = client_take(client);
        if (event != NULL) return event;
        int left_ms = -1;
        if (timeout_ms >= 0) left_ms = (int)(u64_minus(deadline_us, clock_now_us()) + 999) / 1000;
        struct pollfd poll_fd = {.fd = client_fd(client), .events = POLLIN};
        if (poll(&poll_fd, 1, left_ms) <= 0) return NULL;
        client_drain_fd(client);
    }
}

/* ---- channels -------------------------------------------------------------------------------- */

/* gRPC fixes the path of each method, so the URL has none. */
static bool parse_url(struct address *ret_address, bool *ret_tls, const char *url)
{
    struct url parsed;

    if (url_parse(&parsed, url) != OK || parsed.port == 0 || parsed.path[0] != '\0') return false;
    *ret_tls = parsed.is_https;
    return address_of_host(ret_address, parsed.host, parsed.port);
}

static grpc_arg argument(const char *key, int value)
{
    grpc_arg arg = {.type = GRPC_ARG_INTEGER, .key = (char *)(uintptr_t)key};
    arg.value.integer = value;
    return arg;
}

static void run_channel_close(struct queue_tag *tag, bool ok)
{
    (void)ok;
    struct client_channel *channel = QUEUE_ITEM(tag, struct client_channel, close_tag);
    client_exports_leave(channel->client, channel);
    grpc_channel_destroy(channel->grpc);
    grpc_slice_unref(channel->authorization);
    free(channel);
}

void client_secure(struct client *client, const struct client_access *access)
{
    CHECK(client->channels == 0);
    client_access_clear(&client->access);
    client_access_copy(&client->access, access);
}

void client_expect(struct client *client, const struct committee *committee)
{
    const struct network_name name = network_name_of(committee);

    CHECK(client->channels == 0);
    network_name_format(client->network, &name);
}

void client_set_namespace(struct client *client, namespace_t ns)
{
    if (ns == client->namespace) return;
    CHECK(client->channels == 0);
    client->namespace = ns;
    (void)snprintf(client->namespace_text, sizeof client->namespace_text, "%u", ns);
}

enum status client_expect_file(struct client *client, const char *path, struct error_line *error)
{
    struct error_line line;

    if (path[0] == '\0') return OK;
    struct committee_file *file = malloc(sizeof *file);
    CHECK(file != NULL);
    const enum status status = committee_file_load(file, path, &line);
    if (status == OK) client_expect(client, &file->committee);
    free(file);
    return status == OK ? OK : error_line_set(error, ERR_CONFIG, "--committee: %s", line.text);
}

static grpc_channel_credentials *make_credentials(struct client *client,
                                                  const struct tls_roots *tls)
{
    if (tls == NULL) return grpc_insecure_credentials_create();
    if (tls->text != NULL) return grpc_ssl_credentials_create(tls->text, NULL, NULL, NULL);
    if (client->system_roots == NULL) client->system_roots = system_roots_for_grpc();
    return grpc_ssl_credentials_create(client->system_roots, NULL, NULL, NULL);
}

static grpc_slice make_authorization(const char *token)
{
    char text[sizeof "Bearer " + TOKEN_BYTES_MAX];

    if (token[0] == '\0') return grpc_empty_slice();
    (void)snprintf(text, sizeof text, "Bearer %s", token);
    return grpc_slice_from_copied_string(text);
}

static enum status open_channel(struct client_channel **ret_channel,
                                struct client *client,
                                const struct address *address,
                                const struct tls_roots *tls,
                                const char *token)
{
    const char *name = tls != NULL ? tls->name : NULL;
    char host[ADDRESS_TEXT_BYTES_MAX], target[sizeof "dns:///" + sizeof host];

    if (client->channels >= CLIENT_CHANNELS_MAX) return ERR_FULL;
    address_format(host, address);
    (void)snprintf(target, sizeof target, "dns:///%s", host);
    grpc_arg args[] = {
        argument(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, CLIENT_RECEIVE_BYTES_MAX),
        /* Each channel has a connection of its own, and no proxy between. */
        argument(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1),
        argument(GRPC_ARG_ENABLE_HTTP_PROXY, 0),
        argument(GRPC_ARG_ENABLE_RETRIES, 0),
        argument(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100),
        argument(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, 1000),
        argument(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 2000),
        argument(GRPC_ARG_KEEPALIVE_TIME_MS, 10000),
        argument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 15000),
        argument(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0),
        /* Without it the connection's window stays at 64 KiB, whatever that of a stream is: a larger pre-block costs a
         * round trip more. */
        argument(GRPC_ARG_HTTP2_BDP_PROBE, 1),
        argument(GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, 4 << 20),
        argument(GRPC_ARG_HTTP2_MAX_FRAME_SIZE, 1 << 20),
        argument(GRPC_ARG_TCP_READ_CHUNK_SIZE, 256 << 10),
        argument(GRPC_ARG_TCP_MAX_READ_CHUNK_SIZE, 1 << 20),
        /* The last one, which counts only with a name. */
        {.type = GRPC_ARG_STRING,
         .key = (char *)(uintptr_t)GRPC_SSL_TARGET_NAME_OVERRIDE_ARG,
         .value.string = (char *)(uintptr_t)name},
    };
    grpc_channel_args channel_args = {sizeof args / sizeof args[0] - (name == NULL), args};
    struct client_channel *channel = calloc(1, sizeof *channel);
    CHECK(channel != NULL);
    channel->client = client;
    channel->close_tag.run = run_channel_close;
    channel->authorization = make_authorization(token);
    grpc_channel_credentials *credentials = make_credentials(client, tls);
    CHECK(credentials != NULL);
    channel->grpc = grpc_channel_create(target, credentials, &channel_args);
    grpc_channel_credentials_release(credentials);
    CHECK(channel->grpc != NULL);
    client->channels++;
    *ret_channel = channel;
    return OK;
}

enum status client_channel_open(struct client_channel **ret_channel,
                                struct client *client,
                                const char *url)
{
    return client_channel_open_named(ret_channel, client, url, NULL);
}

enum status client_channel_open_member(struct client_channel **ret_channel,
                                       struct client *client,
                                       const struct member_access *member)
{
    return open_channel(ret_channel, client, &member->address, member->tls, member->token);
}

enum status client_channel_open_named(struct client_channel **ret_channel,
                                      struct client *client,
                                      const char *url,
                                      const struct committee_file *file)
{
    const struct client_access *access = &client->access;
    struct member_target target = {.file = file};
    struct member_access member;
    struct address address;

    if (!parse_url(&address, &target.tls, url)) return ERR_CONFIG;
    if (file != NULL && client_access_knows_members(access)) {
        const struct authority_set elected = terms_elected(file);

        if (member_access_find(&target.member, file, &elected, url)) {
            target.is_elected = authority_set_has(&elected, target.member);
            member_access_get(&member, access, &target, MEMBER_EXPORT);
            if ((member.tls != NULL) == target.tls)
                return open_channel(ret_channel, client, &address, member.tls, member.token);
        }
    }
    if (target.tls && access->roots == NULL) return ERR_CONFIG;
    return open_channel(ret_channel, client, &address, target.tls ? access->roots : NULL,
                        access->token);
}

void client_channel_close(struct client_channel *channel)
{
    if (channel == NULL) return;
    CHECK(channel->client->channels >= 1);
    channel->client->channels--;
    /* Behind the commands that still use it. */
    queue_post(channel->client->queue, &channel->close_tag);
}

/* ---- life ------------------------------------------------------------------------------------ */

enum status client_open(struct client **ret_client, uint32_t submissions_max)
{
    struct client *client = calloc(1, sizeof *client);
    CHECK(client != NULL);
    client->submissions_max = submissions_max == 0 ? 1024 : submissions_max;
    size_t events_max = client->submissions_max + CLIENT_STREAMS_MAX * STREAM_EVENTS_MAX +
                        CLIENT_EXPORTS_MAX * EXPORT_EVENTS_MAX;
    enum status status = mailbox_open(&client->events, events_max);
    if (status != OK) {
        free(client);
        return status;
    }
    client->queue = queue_open();
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    CHECK(pthread_sigmask(SIG_SETMASK, &all, &before) == 0);
    bool started = pthread_create(&client->thread, NULL, run, client) == 0;
    CHECK(pthread_sigmask(SIG_SETMASK, &before, NULL) == 0);
    if (!started) {
        queue_close(client->queue);
        mailbox_close(client->events);
        free(client);
        return ERR_IO;
    }
    (void)pthread_setname_np(client->thread, "grpc-client");
    *ret_client = client;
    return OK;
}

void client_close(struct client *client)
{
    if (client == NULL) return;
    CHECK(client->channels == 0);
    struct close_command command = {.tag.run = run_close, .client = client};
    queue_post(client->queue, &command.tag);
    CHECK(pthread_join(client->thread, NULL) == 0);
    struct event *event;
    while ((event = mailbox_take(client->events)) != NULL) {
        if (event->has_slice) grpc_slice_unref(event->slice);
        free(event);
    }
    streams_free(client);
    client_exports_free(client);
    queue_close(client->queue);
    mailbox_close(client->events);
    client_access_clear(&client->access);
    free(client->system_roots);
    free(client);
}
