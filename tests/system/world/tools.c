/* What people do now and then beside the main traffic: monitoring, bulk submissions, and destroying replaced keys. */
#include "tests/system/world/tools.h"

#include <signal.h>

#include "clients/grpc/client.h"
#include "common/wallet/text.h"
#include "tests/system/world/clients.h"
#include "tests/system/world/operator.h"
#include "tests/system/world/steps.h"

#define STREAM_MS_MAX       20000u
#define STREAM_WINDOW_BYTES (1u << 20)

/* A fault can make any of these fail, so only a crash or an alarm fails the run. */
void tools_inspect(const struct step *step)
{
    static const char *const paths[] = {"/metrics", "/healthz", "/readyz", "/dag"};
    const struct machine *machine = member_at(step_value(step, "member"));
    const char *address = sim_host_address(machine->host);

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        json_decref(http_get_json(address, machine->port_base + PORT_HTTP, paths[i]));
    (void)command_run(world.host,
                      text("dsn submit --committee %s --client-key %s --text hello-%" PRIu64,
                           OPERATOR_COMMITTEE, OPERATOR_KEY, sim_now()));
}

static void send_in_stream(struct client_stream *stream, bool is_batched, uint64_t number)
{
    const struct bytes content =
        text_view(text("streamed %" PRIu64 " %" PRIu64, sim_now(), number));
    uint8_t batch[128];
    struct writer writer = writer_make(batch, sizeof batch);

    if (is_batched)
        batch_append(&writer, content.data, content.len);
    else
        writer_copy(&writer, content.data, content.len);
    (void)client_stream_send(stream, batch, writer.len);
}

void tools_stream(const struct step *step)
{
    const struct machine *machine = member_at(step_value(step, "member"));
    const uint64_t count = u64_min(step_value(step, "count"), 1000);
    const bool is_batched = step_value(step, "batched") > 0;
    struct client_stream *stream;
    struct client *client;

    clients_open(&client);
    struct client_channel *channel = clients_open_channel(client, machine, PORT_TRANSACTIONS);
    CHECK(client_stream_open(&stream, channel,
                             is_batched ? CLIENT_STREAM_BATCHED : CLIENT_STREAM_SINGLE,
                             STREAM_WINDOW_BYTES, STREAM_MS_MAX, NULL) == OK);
    for (uint64_t i = 0; i < count; i++)
        send_in_stream(stream, is_batched, i);
    client_stream_finish(stream);
    struct client_event *event = client_wait(client, -1);
    CHECK(event != NULL && event->kind == CLIENT_EVENT_STREAM_DONE);
    world_note("the stream has ended with %s %s", client_code_text(event->code), event->text);
    if (event->code == CLIENT_INVALID_ARGUMENT ||
        (event->code == CLIENT_OK && is_batched && event->accepted != count))
        sim_fail("receipts: %s has accepted %" PRIu64 " of a stream's %" PRIu64 " transactions: %s",
                 machine->name, event->accepted, count, event->text);
    client_event_free(client, event);
    client_channel_close(channel);
    client_close(client);
}

static void note_key(void *paths, const char *path, uint64_t size)
{
    const char *name = strrchr(path, '/') + 1;

    (void)size;
    if ((strncmp(name, "key", strlen("key")) == 0 ||
         strncmp(name, "network-key", strlen("network-key")) == 0) &&
        strstr(name, ".bonded") == NULL)
        json_array_append_new(paths, json_string(path));
}

json_t *tools_key_files(const struct machine *machine)
{
    json_t *paths = json_array();

    sim_disk_walk(machine->host, KEYS_DIRECTORY, note_key, paths);
    return paths;
}

/* docs/operate/committee.md: after a rekey, once every rollup has applied the handover and the node has all pre-blocks. */
void tools_destroy_old_keys(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));
    json_t *paths = tools_key_files(machine);

    operator_rekey(step);
    world_rest(step);
    for (size_t i = 0; i < json_array_size(paths); i++)
        CHECK(sim_disk_remove(machine->host, json_string_value(json_array_get(paths, i))));
    json_decref(paths);
    machine_stop(machine, &machine->node, SIGTERM, 0);
    if (machine->has_signer) machine_stop(machine, &machine->signer, SIGKILL, 0);
}
