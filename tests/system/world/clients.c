#include "tests/system/world/clients.h"

#include <stdlib.h>

#include "clients/grpc/client.h"
#include "common/access/client_access.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/steps.h"

#define TRANSACTIONS_MAX (1u << 18)
#define ANSWER_MS_MAX    15000u
#define REOPEN_DELAY     (300 * SIM_MS)

/* One namespace at one machine. */
struct reader_state {
    const struct machine *machine;
    uint16_t port_base; /* of the channels */
    struct client_channel *transactions, *exports;
    struct client_export *export;
    bool is_closing;
    uint64_t reopen_at;
    uint64_t position;
    uint32_t wipes;                 /* of the machine, when the export was opened */
    const struct sim_process *node; /* that ran then */
};

struct namespace_client {
    struct client *client;
    bool is_opening;
    namespace_t ns;
    struct reader_state readers[MACHINES_MAX];
};

static struct namespace_client clients[NAMESPACES_MAX];
static struct transaction *transactions[TRANSACTIONS_MAX];
static uint64_t transactions_count;
static struct random random_choices;
static uint64_t traffic_interval, traffic_bytes, busy_namespace, busy_percent, busy_bytes;
static bool is_traffic_paused;
static uint64_t traffic_held_until;

/* ---- connections ----------------------------------------------------------------------------- */

void clients_open(struct client **ret)
{
    CHECK(client_open(ret, 0) == OK);
    client_secure(*ret,
                  &(struct client_access){.roots = &(struct tls_roots){0}, .token = WORLD_TOKEN});
}

struct client_channel *clients_open_channel(struct client *client,
                                            const struct machine *machine,
                                            uint32_t port)
{
    struct client_channel *channel;

    CHECK(client_channel_open(&channel, client,
                              text("https://%s:%u", sim_host_address(machine->host),
                                   machine->port_base + port)) == OK);
    return channel;
}

static void serve_namespace(void *argument);

static struct reader_state *connect_to(const struct machine *machine, namespace_t ns)
{
    struct namespace_client *own = &clients[ns];
    struct reader_state *reader = &own->readers[machine->number];

    /* Other tasks can run inside client_open. */
    while (own->is_opening)
        sim_sleep(SIM_MS);
    if (own->client == NULL) {
        own->is_opening = true;
        clients_open(&own->client);
        own->is_opening = false;
        own->ns = ns;
        client_expect(own->client, &world.first_committee);
        client_set_namespace(own->client, ns);
        world_start(serve_namespace, own);
    }
    if (reader->port_base != machine->port_base) {
        reader->machine = machine;
        reader->port_base = machine->port_base;
        reader->transactions = clients_open_channel(own->client, machine, PORT_TRANSACTIONS);
        reader->exports = clients_open_channel(own->client, machine, PORT_EXPORT);
    }
    return reader;
}

/* ---- reading --------------------------------------------------------------------------------- */

/* The export's own retries would wait up to 5 s, in which members with small limits could prune what nobody has read. */
static void close_export(struct reader_state *reader)
{
    client_export_close(reader->export);
    reader->is_closing = reader->export != NULL;
}

static void open_exports(void)
{
    for (const struct machine *machine = machines; machine < machines + machines_count; machine++) {
        if (machine->is_hostile) continue;
        for (namespace_t ns = 0; ns < world.namespaces_count && machine->node.process != NULL;
             ns++) {
            struct reader_state *reader = connect_to(machine, ns);

            /* After a power cut, only a keepalive would end the old stream. */
            if (reader->node != machine->node.process) close_export(reader);
            if (reader->export != NULL || sim_now() < reader->reopen_at) continue;
            reader->node = machine->node.process;
            reader->wipes = machine->wipes;
            CHECK(client_export_open(&reader->export, clients[ns].client, &reader->exports, 1,
                                     reader->position, false, reader) == OK);
        }
    }
}

static void take_export_event(namespace_t ns, const struct client_event *event)
{
    struct reader_state *reader = event->user;
    const bool counts = !reader->is_closing && reader->wipes == reader->machine->wipes;
    struct subdag subdag;

    if (event->kind == CLIENT_EVENT_SUBDAG && counts) {
        CHECK(subdag_open(&subdag, event->subdag) == OK);
        reader->position = subdag.id;
        checkers_on_preblock(reader->machine, ns, &subdag);
    } else if (event->kind == CLIENT_EVENT_EXPORT_DONE) {
        reader->export = NULL;
        reader->is_closing = false;
        reader->reopen_at = sim_now() + REOPEN_DELAY / 2;
        if (!counts || event->code != CLIENT_OUT_OF_RANGE) return;
        checkers_on_pruned(reader->machine, ns, reader->position + 1, event->oldest_id);
        reader->position = u64_max(reader->position, u64_minus(event->oldest_id, 1));
    } else if (event->kind == CLIENT_EVENT_EXPORT_DOWN || !counts) {
        if (event->code == CLIENT_INTERNAL)
            world_note("  %s: %s", reader->machine->name, event->text);
        if (event->code == CLIENT_INTERNAL && counts && !reader->machine->is_rotten &&
            sim_now() >= reader->machine->may_fail_until)
            sim_fail("retention: %s has a sound disk, but tells a reader: %s",
                     reader->machine->name, event->text);
        close_export(reader);
    }
}

uint64_t clients_read_position(const struct machine *machine, namespace_t ns)
{
    return clients[ns].readers[machine->number].position;
}

void clients_read_again(const struct machine *machine, namespace_t ns, uint64_t index)
{
    struct reader_state *reader = connect_to(machine, ns);

    reader->position = index - 1;
    close_export(reader);
}

/* ---- submitting ------------------------------------------------------------------------------ */

/* A transaction is its number, and then one byte repeated. */
static uint8_t filling_of(uint64_t number)
{
    return (uint8_t)(number % 251 + 1);
}

const struct transaction *clients_transaction(uint64_t number)
{
    return number < transactions_count ? transactions[number] : NULL;
}

const struct transaction *clients_recognize(struct bytes content)
{
    struct reader reader = reader_make(content.data, content.len);
    const struct transaction *found = clients_transaction(reader_u64(&reader));

    if (reader.failed || found == NULL || found->len != content.len) return NULL;
    const bool is_filled = reader.next[0] == filling_of(found->number) &&
                           memcmp(reader.next, reader.next + 1, reader.left - 1) == 0;
    return is_filled ? found : NULL;
}

const struct transaction *clients_submit(const struct machine *machine,
                                         namespace_t ns,
                                         int level,
                                         size_t len)
{
    struct transaction *transaction = sim_allocate(sizeof *transaction);
    struct writer content = writer_make(sim_allocate(len), len);

    CHECK(transactions_count < TRANSACTIONS_MAX && len > sizeof transaction->number);
    *transaction = (struct transaction){.number = transactions_count,
                                        .len = len,
                                        .ns = ns,
                                        .machine = machine,
                                        .submitted = sim_now(),
                                        .losses = machine->wipes + machine->checkpoint_starts,
                                        .epoch = machine->status.epoch,
                                        .refusal = "too many submissions are open"};
    transactions[transactions_count++] = transaction;
    memset(content.data, filling_of(transaction->number), len);
    writer_u64(&content, transaction->number);
    if (client_submit(connect_to(machine, ns)->transactions, (enum client_level)level, content.data,
                      len, ANSWER_MS_MAX, transaction) != OK)
        transaction->is_answered = true;
    free(content.data);
    return transaction;
}

void clients_send(const struct machine *machine, namespace_t ns, int level, struct bytes content)
{
    (void)client_submit(connect_to(machine, ns)->transactions, (enum client_level)level,
                        content.data, content.len, ANSWER_MS_MAX, NULL);
}

static void take_answer(const struct client_event *event)
{
    struct transaction *transaction = event->user;

    if (transaction == NULL) return;
    transaction->is_answered = true;
    transaction->has_receipt = event->code == CLIENT_OK;
    transaction->receipt = event->receipt;
    if (transaction->has_receipt)
        checkers_on_receipt(transaction);
    else
        transaction->refusal = text("%s: %s", client_code_text(event->code), event->text);
}

static void serve_namespace(void *argument)
{
    struct namespace_client *own = argument;

    for (;;) {
        struct client_event *event = client_wait(own->client, -1);

        if (event->kind == CLIENT_EVENT_SUBMITTED)
            take_answer(event);
        else
            take_export_event(own->ns, event);
        client_event_free(own->client, event);
    }
}

/* To any member, at any level, with between half and all of the bytes. */
static void submit_somewhere(uint64_t ns, uint64_t bytes)
{
    const struct machine *machine = member_at(random_u64(&random_choices));
    const uint64_t level =
        random_between(&random_choices, CLIENT_LEVEL_ACCEPTED, CLIENT_LEVEL_COMMITTED);
    const uint64_t len = random_between(&random_choices, bytes / 2 + 1, bytes);
    const uint64_t limit =
        world.namespaces[ns % world.namespaces_count].rollup.transaction_bytes_max;

    (void)clients_submit(machine, (namespace_t)(ns % world.namespaces_count), (int)level,
                         u64_min(len, limit > 0 ? limit : TRANSACTION_BYTES_MAX));
}

/* Of what the busy namespace leaves, half goes to namespace 0, so that its chain is long also when there are many. */
static void run_traffic(void *unused)
{
    (void)unused;
    for (;;) {
        const bool runs =
            traffic_interval > 0 && !is_traffic_paused && sim_now() >= traffic_held_until;
        const uint64_t choice = random_u64(&random_choices);

        if (runs && choice % 100 < busy_percent)
            submit_somewhere(busy_namespace, busy_bytes > 0 ? busy_bytes : traffic_bytes);
        else if (runs)
            submit_somewhere(choice / 100 % 2 == 0 ? 0 : choice / 200, traffic_bytes);
        sim_sleep(runs ? random_exponential(&random_choices, traffic_interval) : REOPEN_DELAY);
    }
}

static void run_readers(void *unused)
{
    (void)unused;
    for (;; sim_sleep(REOPEN_DELAY / 2))
        open_exports();
}

void clients_start(void)
{
    random_choices = sim_random("clients");
    world_start(run_traffic, NULL);
    world_start(run_readers, NULL);
}

void clients_pause_traffic(bool is_paused)
{
    is_traffic_paused = is_paused;
}

void clients_hold_traffic(uint64_t duration)
{
    traffic_held_until = sim_now() + duration;
}

bool clients_are_paused(void)
{
    return is_traffic_paused;
}

void clients_set_traffic(const struct step *step)
{
    traffic_interval = step_value(step, "every_ms") * SIM_MS;
    traffic_bytes = step_value(step, "bytes");
    busy_namespace = step_value(step, "namespace");
    busy_percent = step_value(step, "percent");
    busy_bytes = step_value(step, "busy_bytes");
}

void clients_burst(const struct step *step)
{
    for (uint64_t i = 0; i < step_value(step, "count"); i++) {
        submit_somewhere(step_value(step, "namespace"), step_value(step, "bytes"));
        sim_sleep(step_value(step, "every_ms") * SIM_MS);
    }
}
