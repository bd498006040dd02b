/* What a rollup's team does, after docs/operate/sequencer.md and namespaces.md. */
#include "tests/system/rollups/rollups.h"

#include "tests/system/programs/engine.h"
#include "tests/system/rollups/checks.h"
#include "tests/system/rollups/steps.h"
#include "tests/system/world/operator.h"

#define COMMITTEE KEYS_DIRECTORY "/committee.json"
#define BRIDGE    "KT1BEqzn5Wx8uJrZNvuS9DVHmLvG9td3fDLi"

struct rollup_settings rollup_settings = {.block_us = SIM_SECOND,
                                          .batching_keys = 1,
                                          .timeout_levels = 10,
                                          .cement_levels = 2,
                                          .sequencers = 1};
struct payments rollups[ROLLUPS_MAX];
uint32_t rollups_count;

static const char *url_of(const struct server *server)
{
    return text("http://%s:%u", sim_host_address(server->host), server->port);
}

/* ---- commands -------------------------------------------------------------------------------- */

static const char *l1_command(const struct server *server)
{
    const struct payments *rollup = server->rollup;

    return text("dsn-rollup --rpc-addr 0.0.0.0 --data-dir %s --kernel %s/packed.wasm "
                "--rollup-address %s --block-time %" PRIu64 "us --batching-keys %" PRIu64
                " --cement-levels %" PRIu64 " --bridge-version 3 --execute-outbox%s",
                L1_DIRECTORY, KEYS_DIRECTORY, rollup->address, rollup_settings.block_us,
                rollup_settings.batching_keys, rollup_settings.cement_levels,
                rollup->mode == MODE_REVEAL
                    ? text(" --preimages-endpoint %s", url_of(&rollup->feeder))
                    : "");
}

static const char *feeder_command(const struct server *server)
{
    operator_copy_committee(server->host, KEYS_DIRECTORY);
    return text("dsn-feeder --rpc-addr 0.0.0.0 --committee %s --namespace %u --client-key %s "
                "--pages-dir %s --data-dir /var/lib/feeder --keep 20s",
                COMMITTEE, server->rollup->ns, OPERATOR_KEY, PAGES_DIRECTORY);
}

static const char *own_members_flag(uint64_t first)
{
    const char *urls = "";

    for (uint64_t i = first; i < first + rollup_settings.own_members; i++)
        urls = text("%shttps://%s:%u,", urls, sim_host_address(member_at(i)->host),
                    member_at(i)->port_base + PORT_EXPORT);
    return text(" --own-node-url %shttp://" OWN_LIAR_ADDRESS, urls);
}

static const char *sequencer_command(const struct server *server)
{
    const struct rollup_settings *settings = &rollup_settings;
    const struct payments *rollup = server->rollup;
    const long id = server - rollup->sequencers + 1;
    const char *flags = "";

    if (rollup->mode == MODE_DAL)
        flags = text(" --publisher-url %s/publisher/%ld", url_of(&rollup->l1), id);
    if (rollup->mode == MODE_REVEAL) flags = text(" --publisher-url %s", url_of(&rollup->feeder));
    if (settings->outcome_bytes > 0)
        flags = text("%s --outcome-bytes %" PRIu64, flags, settings->outcome_bytes);
    if (settings->member_flags != NULL) flags = text("%s%s", flags, settings->member_flags);
    if (settings->own_members > 0) flags = text("%s%s", flags, own_members_flag((uint64_t)id - 1));
    operator_copy_committee(server->host, KEYS_DIRECTORY);
    return text("dsn-sequencer --rpc-addr 0.0.0.0 --committee %s --namespace %u --data-dir %s "
                "--client-key " OPERATOR_KEY
                " --rollup-node-url %s --node-id %ld --sequencers %" PRIu64
                " --batching-keys %" PRIu64 " --backlog-levels %" PRIu64 "%s",
                COMMITTEE, rollup->ns, SEQUENCER_DIRECTORY, url_of(&rollup->l1), id,
                settings->sequencers, settings->batching_keys, settings->backlog_levels, flags);
}

static void pack_kernel(const struct payments *rollup)
{
    static const char *const modes[MODES] = {"inbox", "dal --slots 8-11 --publishers ", "reveal"};
    const char *mode = modes[rollup->mode];

    for (uint8_t i = 0; rollup->mode == MODE_DAL && i < rollup_settings.sequencers; i++)
        mode = text("%s%s%s", mode, i > 0 ? "," : "",
                    address_text(&(struct dsn_address){{0, 0, 'P', i}}));
    if (rollup->has_bridge)
        mode = text("%s --bridge %s --bridge-timeout %" PRIu64, mode, BRIDGE,
                    rollup_settings.timeout_levels);
    operator_copy_committee(rollup->l1.host, KEYS_DIRECTORY);
    sim_disk_write(rollup->l1.host, KEYS_DIRECTORY "/kernel.wasm", sim_kernel_wasm());
    (void)command_insist(
        rollup->l1.host,
        text("dsn kernel pack --committee %s --namespace %u --kernel %s/kernel.wasm --output "
             "%s/packed.wasm --application own --mode %s",
             COMMITTEE, rollup->ns, KEYS_DIRECTORY, KEYS_DIRECTORY, mode));
}

/* ---- a new rollup ---------------------------------------------------------------------------- */

static struct sim_host *create_host(const struct payments *rollup,
                                    uint32_t number,
                                    const char *role)
{
    struct sim_host *host =
        sim_host_create(text("r%u-%s", rollup->number, role),
                        text("10.0.%u.%u", 2 + rollup->number, 1 + number), SERVER_DISK_BYTES);

    sim_disk_faults(host)->sync_us = world.settings.sync_us;
    sim_disk_make_directory(host, "/var/lib");
    return host;
}

static void originate(struct payments *rollup)
{
    struct sim_host *host = create_host(rollup, 0, "l1");

    rollup->l1 = (struct server){rollup, host, L1_PORT, .command = l1_command};
    if (rollup->mode == MODE_REVEAL)
        rollup->feeder = (struct server){rollup, host, FEEDER_PORT, .command = feeder_command};
    for (uint32_t i = 0; i < rollup_settings.sequencers; i++)
        rollup->sequencers[i] = (struct server){rollup, create_host(rollup, 1 + i, text("s%u", i)),
                                                SEQUENCER_PORT, .command = sequencer_command};
    pack_kernel(rollup);
    l1_watch();
    server_start(&rollup->l1);
    server_start(&rollup->feeder);
    for (uint32_t i = 0; i < SEQUENCERS_MAX; i++)
        server_start(&rollup->sequencers[i]);
    wallets_start(rollup);
    subscriber_start(rollup);
}

/* L1 carries far less than the world's other clients can send, so their transactions become small. */
static struct payments *reserve(namespace_t ns, const struct step *step)
{
    struct payments *rollup = &rollups[rollups_count];

    *rollup = (struct payments){.number = rollups_count++,
                                .ns = ns,
                                .mode = (enum mode)(step_value(step, "mode") % MODES),
                                .chain.final = durable_new()};
    rollup->has_bridge = rollup->mode != MODE_REVEAL;
    if (rollup->mode == MODE_REVEAL)
        world.cementing_delay = CEMENTED_DEPTH * rollup_settings.block_us;
    base58_encode(rollup->address, BASE58_ROLLUP, (uint8_t[20]){'R', ns});
    world.namespaces[ns].rollup.transaction_bytes_max = step_value(step, "junk_bytes");
    return rollup;
}

static void tell_members(const struct payments *rollup)
{
    struct rollup *known = &world.namespaces[rollup->ns].rollup;

    (void)snprintf(known->url, sizeof known->url, "http://10.0.%u.1:%u", 2 + rollup->number,
                   L1_PORT);
    for (uint32_t i = 0; i < machines_count; i++)
        machine_configure(&machines[i]);
}

/* ---- steps ----------------------------------------------------------------------------------- */

struct payments *rollup_of(const struct step *step)
{
    struct payments *rollup = &rollups[step_value(step, "rollup") % u64_max(rollups_count, 1)];

    return rollup->chain.highest > 0 ? rollup : NULL;
}

void setting_l1(const struct step *step)
{
    rollup_settings.block_us = step_value(step, "block_ms") * SIM_MS;
    rollup_settings.batching_keys = step_value(step, "keys");
    rollup_settings.timeout_levels = step_value(step, "timeout_levels");
    rollup_settings.cement_levels = step_value(step, "cement_levels");
}

void setting_sequencers(const struct step *step)
{
    rollup_settings.sequencers = u64_min(step_value(step, "count"), SEQUENCERS_MAX);
    rollup_settings.outcome_bytes = step_value(step, "outcome_kib") * KIB;
    rollup_settings.backlog_levels = step_value(step, "backlog_levels");
}

void setting_own_members(const struct step *step)
{
    rollup_settings.own_members = u64_min(step_value(step, "count"), 3);
}

void setting_wallets(const struct step *step)
{
    rollup_settings.wallets = u64_min(step_value(step, "count"), WALLETS_MAX);
    rollup_settings.wallet_interval = step_value(step, "every_ms") * SIM_MS;
    rollup_settings.lifetime_s = step_value(step, "life_s");
}

static void originate_with_network(void *rollup)
{
    while (world.namespaces_count == 0)
        sim_sleep(10 * SIM_MS);
    originate(rollup);
    world.background_steps--;
}

/* Nodes take the rollup node of namespace 0 only at their start, so that rollup is a setting. */
void setting_payments(const struct step *step)
{
    if (world.namespaces[0].rollup.url[0] != '\0') return;
    struct payments *rollup = reserve(0, step);

    tell_members(rollup);
    world.background_steps++;
    world_start(originate_with_network, rollup);
}

void rollups_add(const struct step *step)
{
    struct step motion;

    if (rollups_count == ROLLUPS_MAX || world.namespaces_count == NAMESPACES_MAX) return;
    struct payments *rollup = reserve((namespace_t)world.namespaces_count, step);

    CHECK(step_parse(&motion,
                     text("namespaces more=1 held_kib=%" PRIu64, step_value(step, "held_kib"))));
    operator_add_namespaces(&motion);
    originate(rollup);
    tell_members(rollup);
}
