#include "tests/system/world/machines.h"

#include <signal.h>
#include <stdlib.h>

#include "common/wallet/text.h"
#include "consensus/history/ranges.h"
#include "tests/system/programs/limits.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/stand_in.h"

#define PORT_BASE      64010u
#define CONFIG_PATH    KEYS_DIRECTORY "/node.json"
#define TOKENS_PATH    KEYS_DIRECTORY "/tokens"
#define SIGNER_SOCKET  "/run/signer"
#define RESTART_DELAY  SIM_SECOND
#define SERVICE_PERIOD (100 * SIM_MS)
#define MONITOR_PERIOD (500 * SIM_MS)
#define SCRAPE_PERIOD  (4 * SIM_SECOND)

/* A member is not complete while a halted rollup needs pre-blocks that no peer has. The operator notices that so late. */
#define REPAIR_DELAY (10 * SIM_SECOND)

/* The traffic stops during a longer fetch of history. Otherwise each such step could make the next one's history longer. */
#define LONG_FETCH (10 * SIM_SECOND)

/* With slower reads, the members could prune a pre-block before the world has read it. They also serve history more
 * slowly than they make it, so a sequencer that has to read it again never catches up. */
#define FAST_READ_US_MAX 500u

/* As the runbook asks, the operator adds space to a disk that has less than this free. */
#define FREE_BYTES_MIN (64 * MIB)

struct machine machines[MACHINES_MAX];
uint32_t machines_count;

void machine_set_link_delay(struct machine *machine, uint64_t delay)
{
    for (struct machine *other = machines; other < machines + machines_count; other++) {
        if (other == machine) continue;
        sim_network_set_delay(machine->host, other->host, delay, delay / 4);
        sim_network_set_delay(other->host, machine->host, delay, delay / 4);
    }
}

/* A signer starts with thousands of small reads, which a real page cache answers at once. */
void machine_set_retention(struct machine *machine, struct retention retention)
{
    const bool must_be_fast = retention.count > 0 || retention.bytes > 0 || world.has_sequencers;

    machine->retention = retention;
    machine->has_denied_rollup |= retention.count > 0 || retention.bytes > 0;
    sim_disk_faults(machine->host)->read_us =
        machine->has_signer
            ? 0
            : u64_min(world.settings.read_us, must_be_fast ? FAST_READ_US_MAX : UINT64_MAX);
}

struct machine *machine_create(void)
{
    const struct settings *settings = &world.settings;
    const uint32_t number = machines_count++;
    struct machine *machine = &machines[number];

    CHECK(number < MACHINES_MAX);
    *machine = (struct machine){
        .number = number,
        .member = number,
        .name = text("m%u", number),
        .port_base = PORT_BASE,
        .has_signer = number < settings->signers,
        .has_small_disk = (settings->small_disks >> number & 1) != 0,
        .start_flag = "--init",
    };
    machine->host =
        sim_host_create(machine->name, text("10.0.0.%u", number + 1),
                        machine->has_small_disk ? settings->small_bytes : settings->disk_bytes);
    sim_disk_faults(machine->host)->sync_us = settings->sync_us;
    machine_set_retention(machine, (settings->exceptions >> number & 1) != 0
                                       ? settings->exception[number]
                                       : settings->retention);
    sim_disk_make_directory(machine->host, "/run");
    sim_disk_make_directory(machine->host, "/var/lib");
    machine_set_link_delay(machine, settings->link_us);
    return machine;
}

/* ---- services -------------------------------------------------------------------------------- */

static const char *rollup_url(const struct machine *machine, uint32_t ns)
{
    const struct rollup *rollup = &world.namespaces[ns].rollup;

    return rollup->url[0] != '\0' && (rollup->unaware >> machine->number & 1) == 0 ? rollup->url
                                                                                   : NULL;
}

void machine_configure(struct machine *machine)
{
    json_t *rollups = json_array();

    for (uint32_t ns = 1; ns < NAMESPACES_MAX; ns++)
        if (rollup_url(machine, ns) != NULL)
            json_array_append_new(rollups, json_sprintf("%u=%s", ns, rollup_url(machine, ns)));
    json_t *config = json_pack("{s:o}", "namespace_rollups", rollups);
    char *content = json_dumps(config, 0);
    sim_disk_write(machine->host, CONFIG_PATH, (struct bytes){(uint8_t *)content, strlen(content)});
    free(content);
    json_decref(config);
}

/* Each of these must do all that a rollup node is for. A node with a limit and no URL must say that there is no rollup. */
static const char *rollup_flags(const struct machine *machine)
{
    static const char *const flags[] = {"--rollup-node-url", "--bridge-node-url"};
    const char *url = rollup_url(machine, 0);

    if (url != NULL) return text(" %s %s", flags[machine->number % 2], url);
    return machine->has_denied_rollup ? " --retain-for none" : "";
}

static const char *node_command(const struct machine *machine)
{
    const struct settings *settings = &world.settings;
    char *line;
    FILE *out = open_memstream(&line, &(size_t){0});

    fputs(machine->is_hostile ? "hostile-node" : "dsn-node", out);
    fprintf(out, " --config %s --data-dir %s", CONFIG_PATH, DATA_DIRECTORY);
    fprintf(out, " --committee %s/committee.json", KEYS_DIRECTORY);
    fprintf(out, " --network-key %s/network-key", KEYS_DIRECTORY);
    fputs(machine->has_signer ? " --signer " SIGNER_SOCKET : " --key " KEYS_DIRECTORY "/key", out);
    if (machine->number >= settings->members)
        fputs(" --member " KEYS_DIRECTORY "/member.json", out);
    fputs(" --admitted " KEYS_DIRECTORY "/admitted --accepted-tokens " TOKENS_PATH
          " --no-grpc-proxy",
          out);
    fprintf(out, " --http-listen 0.0.0.0:%u", machine->port_base + PORT_HTTP);
    fprintf(out, " --header-delay-min %" PRIu64 "us", settings->round_us);
    fprintf(out, " --batch-size %" PRIu64, settings->batch_bytes);
    fprintf(out, " --backlog-levels %" PRIu64, settings->backlog_levels);
    fprintf(out, " --retain %" PRIu64, machine->retention.count);
    fprintf(out, " --retain-bytes %" PRIu64, machine->retention.bytes);
    fprintf(out, " --l1-node-url http://%s:%u", WORLD_ADDRESS, L1_PORT_BASE + machine->number);
    if (settings->early_bytes > 0) fprintf(out, " --retain-early %" PRIu64, settings->early_bytes);
    fputs(rollup_flags(machine), out);
    if (machine->start_flag != NULL) fprintf(out, " %s", machine->start_flag);
    CHECK(fclose(out) == 0);
    return line;
}

static const char *signer_command(void)
{
    return text("dsn-signer --key %s/key --data-dir /var/lib/dsn-signer --socket %s%s",
                SIGNER_DIRECTORY, SIGNER_SOCKET, world.settings.is_bonded ? " --bonded" : "");
}

/* Each can leave a hole. The product's limit of ranges is meant to exceed the holes of one namespace, so a lowered one must
 * too. */
static void count_checkpoint_start(struct machine *machine)
{
    world_note("%s starts from a checkpoint", machine->name);
    machine->checkpoint_starts++;
    limits_ranges =
        (uint32_t)u64_min(u64_max(limits_ranges, machine->checkpoint_starts + 3), RANGES_MAX);
}

static void read_log(struct machine *machine, struct service *service)
{
    const char *log = sim_process_log(service->process), *end;

    while ((end = strchr(log + service->log_read, '\n')) != NULL) {
        char *line = strndup(log + service->log_read, (size_t)(end - log) - service->log_read);

        service->log_read = (size_t)(end - log) + 1;
        if (strstr(line, "starting again from it") != NULL) count_checkpoint_start(machine);
        if (!machine->is_hostile) checkers_on_log(machine, line);
        free(line);
    }
}

static void manage(struct machine *machine, struct service *service)
{
    if (service->process != NULL) {
        read_log(machine, service);
        if (sim_process_status(service->process) == SIM_RUNNING) return;
        if (!machine->is_hostile) checkers_on_exit(machine, service);
        world_note("%s on %s has ended with status %d", sim_process_name(service->process),
                   machine->name, sim_process_status(service->process));
        service->process = NULL;
        service->down_until = u64_max(service->down_until, sim_now() + RESTART_DELAY / 10);
        if (sim_now() < machine->may_fail_until)
            service->down_until = u64_max(service->down_until, sim_now() + RESTART_DELAY);
    }
    if (machine->is_retired || sim_now() < service->down_until) return;
    const bool is_node = service == &machine->node;
    if (service->down_until > 0)
        world_note("%s starts its %s again", machine->name, is_node ? "node" : "signer");
    *service =
        (struct service){.process = command_start(machine->host, is_node ? node_command(machine)
                                                                         : signer_command())};
}

static void run_service_manager(void *argument)
{
    struct machine *machine = argument;

    for (; !machine->is_retired || machine->node.process != NULL; sim_sleep(SERVICE_PERIOD)) {
        if (machine->has_signer) manage(machine, &machine->signer);
        manage(machine, &machine->node);
    }
}

void machine_stop(struct machine *machine, struct service *service, int signal, uint64_t duration)
{
    service->down_until = u64_max(service->down_until, world_fault_lasts(duration));
    if (service->process == NULL) return;
    sim_process_signal(service->process, signal);
    if (service == &machine->node) machine->status = (struct node_status){0};
}

/* ---- monitoring ------------------------------------------------------------------------------ */

static uint64_t number_of(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static void take_status(struct machine *machine, const json_t *json)
{
    struct node_status *status = &machine->status;
    const json_t *namespaces = json_object_get(json, "namespaces");
    const char *reason = json_string_value(json_object_get(json, "reason"));

    *status = (struct node_status){.taken = sim_now(),
                                   .is_ready = json_is_true(json_object_get(json, "ready")),
                                   .epoch = number_of(json, "epoch"),
                                   .round = number_of(json, "quorum_round"),
                                   .missing_preblocks = number_of(json, "missing_preblocks"),
                                   .missing_batches = number_of(json, "missing_batches"),
                                   .lag_preblocks = number_of(json, "lag_preblocks"),
                                   .made = {number_of(json, "preblock_index")},
                                   .oldest = {number_of(json, "oldest_index")}};
    (void)snprintf(status->reason, sizeof status->reason, "%s", reason != NULL ? reason : "ready");
    for (size_t ns = 1; ns < json_array_size(namespaces); ns++) {
        const json_t *chain = json_array_get(namespaces, ns);

        status->made[ns] = number_of(chain, "preblock_index");
        status->oldest[ns] = number_of(chain, "oldest_index");
        if (strcmp(json_string_value(json_object_get(chain, "rollup_node")), "none") != 0)
            machine->follows |= 1u << ns;
    }
    machine->start_flag = NULL;
}

static void run_monitor(void *argument)
{
    struct machine *machine = argument;
    struct sim_host *host = machine->host;

    for (; !machine->is_retired && (!machine->is_hostile || machine->start_flag != NULL);
         sim_sleep(MONITOR_PERIOD)) {
        const struct sim_process *asked = machine->node.process;
        json_t *json = asked == NULL ? NULL
                                     : http_get_json(sim_host_address(host),
                                                     machine->port_base + PORT_HTTP, "/status");

        checkers_on_status(machine);
        machine->status = (struct node_status){.reason = "it does not answer"};
        if (json != NULL && sim_process_status(asked) == SIM_RUNNING) take_status(machine, json);
        json_decref(json);
        if (sim_now() >= machine->may_fail_until && !machine->has_small_disk &&
            sim_disk_used(host, "/") + FREE_BYTES_MIN > sim_disk_size(host))
            sim_disk_resize(host, sim_disk_used(host, "/") + 2 * FREE_BYTES_MIN);
    }
}

static void run_scraper(void *argument)
{
    const struct machine *machine = argument;

    for (; !machine->is_retired && !machine->is_hostile; sim_sleep(SCRAPE_PERIOD)) {
        char *metrics = machine->status.is_ready
                            ? http_get_text(sim_host_address(machine->host),
                                            machine->port_base + PORT_HTTP, "/metrics")
                            : NULL;

        if (metrics != NULL) checkers_on_metrics(machine, metrics);
        free(metrics);
    }
}

void machine_boot(struct machine *machine)
{
    if (machine->has_signer) {
        sim_disk_make_directory(machine->host, SIGNER_DIRECTORY);
        CHECK(sim_disk_copy(machine->host, SIGNER_DIRECTORY "/key", machine->host,
                            KEYS_DIRECTORY "/key"));
        CHECK(sim_disk_remove(machine->host, KEYS_DIRECTORY "/key"));
    }
    sim_disk_write(machine->host, TOKENS_PATH, text_view("world " WORLD_TOKEN " read submit"));
    machine->follows = rollup_url(machine, 0) != NULL;
    machine_configure(machine);
    world_start(run_service_manager, machine);
    world_start(run_monitor, machine);
    world_start(run_scraper, machine);
}

/* ---- members --------------------------------------------------------------------------------- */

uint32_t members_count(void)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < machines_count; i++)
        count += machines[i].is_member;
    return count;
}

struct machine *member_at(uint64_t position)
{
    struct machine *machine = machines;

    for (position %= members_count(); !machine->is_member || position-- > 0;)
        machine++;
    return machine;
}

static const struct machine *find_incomplete(uint64_t since)
{
    for (const struct machine *machine = machines; machine < machines + machines_count; machine++) {
        const struct node_status *status = &machine->status;

        if (machine->is_member &&
            (status->taken <= since || !status->is_ready || status->epoch != world.epoch ||
             status->missing_preblocks + status->missing_batches + status->lag_preblocks > 0))
            return machine;
    }
    return NULL;
}

void members_wait_complete(void)
{
    const uint64_t since = sim_now();
    uint64_t progressed = since, fewest[MACHINES_MAX] = {0};
    uint32_t wipes[MACHINES_MAX] = {0};

    for (const struct machine *machine; (machine = find_incomplete(since)) != NULL;) {
        const struct node_status *status = &machine->status;
        uint64_t *missing = &fewest[machine->number];

        if (sim_now() > since + REPAIR_DELAY) stand_ins_resume();
        /* After a wipe the fetch begins anew. */
        if (status->is_ready && wipes[machine->number] != machine->wipes) {
            wipes[machine->number] = machine->wipes;
            *missing = 0;
        }
        /* A long history takes long to fetch from slow disks. */
        if (status->missing_preblocks > 0 &&
            (*missing == 0 || status->missing_preblocks < *missing)) {
            /* Until the next run arrives, if the fetch keeps its pace. */
            const uint64_t hold = LONG_FETCH / 2 + (*missing > 0 ? sim_now() - progressed : 0);

            *missing = status->missing_preblocks;
            progressed = sim_now();
            if (progressed > since + LONG_FETCH) clients_hold_traffic(hold);
        }
        world_keep_waiting(progressed,
                           "%s is not complete: %s; epoch %" PRIu64 " of %" PRIu64 ", %" PRIu64
                           " pre-blocks and %" PRIu64 " batches missing, %" PRIu64 " behind",
                           machine->name, status->reason, status->epoch, world.epoch,
                           status->missing_preblocks, status->missing_batches,
                           status->lag_preblocks);
    }
}

void members_require_complete(uint64_t within)
{
    const uint64_t since = sim_now();

    clients_hold_traffic(0);
    for (const struct machine *machine; (machine = find_incomplete(since)) != NULL;) {
        if (sim_now() > since + within)
            sim_fail("progress: %s is not complete under traffic: %s; %" PRIu64
                     " pre-blocks missing, %" PRIu64 " behind",
                     machine->name, machine->status.reason, machine->status.missing_preblocks,
                     machine->status.lag_preblocks);
        sim_sleep(MONITOR_PERIOD);
    }
    world_note("all members are complete");
}
