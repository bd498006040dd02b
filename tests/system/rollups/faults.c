/* Faults of sequencers, feeders and L1. Each ends by itself. */
#include <signal.h>

#include "tests/system/rollups/rollups.h"
#include "tests/system/rollups/steps.h"

/* A sequencer notices within this time that a write has failed. */
#define AFTERMATH (10 * SIM_SECOND)

enum stop { STOP_KILL, STOP_POWER_CUT, STOP_ORDERLY, STOPS };

struct server *sequencer_of(const struct step *step)
{
    struct payments *rollup = rollup_of(step);

    if (rollup == NULL) return NULL;
    return &rollup->sequencers[step_value(step, "sequencer") % rollup_settings.sequencers];
}

static uint64_t down_time(const struct step *step)
{
    return step_value(step, "down_ms") * SIM_MS;
}

static void last(const struct step *step)
{
    sim_sleep(world_fault_lasts(step_value(step, "for_ms") * SIM_MS) - sim_now());
}

/* Returns whether the host lost power. */
static bool stop(struct server *server, const struct step *step)
{
    const enum stop how = (enum stop)(step_value(step, "how") % STOPS);

    if (how == STOP_POWER_CUT) sim_host_cut_power(server->host);
    server_stop(server, how == STOP_ORDERLY ? SIGTERM : SIGKILL, down_time(step));
    return how == STOP_POWER_CUT;
}

static void set_cut(struct sim_host *one, struct sim_host *other, bool is_cut)
{
    sim_network_set_cut(one, other, is_cut);
    sim_network_set_cut(other, one, is_cut);
}

void set_cut_from_members(struct sim_host *host, uint64_t side, bool is_cut)
{
    for (uint32_t i = 0; i < machines_count; i++)
        if ((side >> i % MEMBERS_MAX & 1) != 0) set_cut(host, machines[i].host, is_cut);
}

/* ---- sequencers ------------------------------------------------------------------------------ */

void fault_stop_sequencer(const struct step *step)
{
    struct server *server = sequencer_of(step);

    if (server != NULL) (void)stop(server, step);
}

void fault_lose_folder(const struct step *step)
{
    static const char *const folders[] = {"/optimistic", "/outcomes", "/calls", ""};
    struct server *server = sequencer_of(step);

    if (server == NULL) return;
    server_stop(server, SIGKILL, down_time(step));
    (void)sim_disk_remove(server->host,
                          text(SEQUENCER_DIRECTORY "%s", folders[step_value(step, "folder") % 4]));
}

/* As the manual sets up another sequencer. */
void fault_copy_folders(const struct step *step)
{
    struct server *from = sequencer_of(step);

    if (from == NULL || rollup_settings.sequencers == 1) return;
    struct server *all = from->rollup->sequencers;
    struct server *to = &all[(uint64_t)(from - all + 1) % rollup_settings.sequencers];

    server_stop(from, SIGKILL, 0);
    server_stop(to, SIGKILL, down_time(step));
    (void)sim_disk_copy(to->host, SEQUENCER_DIRECTORY, from->host, SEQUENCER_DIRECTORY);
}

static void set_cut_off(struct server *server, const struct step *step, bool is_cut)
{
    if (step_value(step, "from_members") > 0)
        set_cut_from_members(server->host, UINT64_MAX, is_cut);
    if (step_value(step, "from_l1") > 0) set_cut(server->host, server->rollup->l1.host, is_cut);
}

/* Wallets still reach it. */
void fault_cut_off_sequencer(const struct step *step)
{
    struct server *server = sequencer_of(step);

    if (server == NULL) return;
    set_cut_off(server, step, true);
    last(step);
    set_cut_off(server, step, false);
}

void fault_slow_sequencer(const struct step *step)
{
    struct server *server = sequencer_of(step);

    if (server == NULL) return;
    server->run_delay = step_value(step, "ms") * SIM_MS;
    last(step);
    server->run_delay = 0;
}

/* Writes and syncs fail at this rate. Without one, the disk is full. */
void fault_sequencer_disk(const struct step *step)
{
    struct server *server = sequencer_of(step);

    if (server == NULL) return;
    struct sim_disk_faults *faults = sim_disk_faults(server->host);
    const uint32_t ppm = (uint32_t)step_value(step, "ppm");

    server->may_fail_until = u64_max(server->may_fail_until,
                                     sim_now() + step_value(step, "for_ms") * SIM_MS + AFTERMATH);
    faults->write_error_ppm = faults->sync_error_ppm = ppm;
    if (ppm == 0) sim_disk_resize(server->host, sim_disk_used(server->host, "/"));
    last(step);
    faults->write_error_ppm = faults->sync_error_ppm = 0;
    sim_disk_resize(server->host, SERVER_DISK_BYTES);
}

void fault_sequencer_clock(const struct step *step)
{
    const struct server *server = sequencer_of(step);
    const int64_t skew = (int64_t)(step_value(step, "ms") * SIM_MS);

    if (server == NULL) return;
    sim_host_skew_clock(server->host, step_value(step, "behind") > 0 ? -skew : skew);
    last(step);
    sim_host_skew_clock(server->host, 0);
}

/* ---- L1, the rollup node and its feeder ------------------------------------------------------ */

void fault_stop_l1(const struct step *step)
{
    struct payments *rollup = rollup_of(step);

    if (rollup != NULL && stop(&rollup->l1, step)) server_stop(&rollup->feeder, SIGKILL, 0);
}

void fault_stop_feeder(const struct step *step)
{
    struct payments *rollup = rollup_of(step);

    if (rollup != NULL)
        server_stop(&rollup->feeder, step_value(step, "orderly") > 0 ? SIGTERM : SIGKILL,
                    down_time(step));
}

static void note_path(void *paths, const char *path, uint64_t size)
{
    (void)size;
    if (strchr(path, '.') == NULL) json_array_append_new(paths, json_string(path));
}

/* The rollup node must then ask the feeder, which fetches the pages again. Temporary files have a dot, and stay. */
void fault_lose_pages(const struct step *step)
{
    const struct payments *rollup = rollup_of(step);

    if (rollup == NULL || rollup->feeder.host == NULL) return;
    json_t *paths = json_array();
    for (const uint64_t end = world_fault_lasts(step_value(step, "for_ms") * SIM_MS);
         sim_now() < end; sim_sleep(rollup_settings.block_us)) {
        sim_disk_walk(rollup->l1.host, PAGES_DIRECTORY, note_path, paths);
        for (size_t i = 0; i < json_array_size(paths); i++)
            (void)sim_disk_remove(rollup->l1.host, json_string_value(json_array_get(paths, i)));
        json_array_clear(paths);
    }
    json_decref(paths);
}

void fault_cut_off_l1(const struct step *step)
{
    const struct payments *rollup = rollup_of(step);

    if (rollup == NULL) return;
    set_cut_from_members(rollup->l1.host, step_value(step, "side"), true);
    last(step);
    set_cut_from_members(rollup->l1.host, step_value(step, "side"), false);
}

/* dsn-rollup's own faults (docs/reference/local-rollup.md). `without` has a bit for each one that is left out. */
void fault_l1(const struct step *step)
{
    static const struct {
        const char *name, *argument;
    } kinds[] = {{"reorg", ":2"},        {"drop", ""},        {"delay", ":3"},
                 {"duplicate", ""},      {"reorder", ""},     {"error", ""},
                 {"hang", ":3000"},      {"degraded", ":8"},  {"no_commitment", ""},
                 {"slot_stolen", ""},    {"slot_late", ":3"}, {"slot_lost", ""},
                 {"page_late", ":2000"}, {"dal_down", ":3"}};
    struct payments *rollup = rollup_of(step);
    const char *list = text("seed=%" PRIu64, sim_now());

    if (rollup == NULL) return;
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        if ((step_value(step, "without") >> i & 1) == 0)
            list = text("%s,%s=%" PRIu64 "%%%s", list, kinds[i].name,
                        u64_min(step_value(step, "percent"), 100), kinds[i].argument);
    CHECK(request_l1(rollup, "/admin/faults", list) != 400);
    last(step);
    while (request_l1(rollup, "/admin/faults", "") != 200)
        sim_sleep(world_fault_lasts(SIM_SECOND) - sim_now());
}
