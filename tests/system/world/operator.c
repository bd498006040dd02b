#include "tests/system/world/operator.h"

#include <signal.h>
#include <stdlib.h>

#include "common/election/election.h"
#include "common/format/lanes.h"
#include "tests/system/programs/limits.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/steps.h"

#define MOTION         "/operator/motion"
#define MACHINE_MOTION KEYS_DIRECTORY "/motion"

#define COMMIT_RULES   4u

/* How long a damaged disk stays in use. */
#define ROT_TIME (8 * SIM_SECOND)

/* That a member may make without a quorum. */
#define OWN_CHANGES_MAX 4u

static char operator_public_key[2 * sizeof(struct public_key) + 1];

static const char *committee_command(const char *words)
{
    return text("dsn committee %s --committee %s", words, OPERATOR_COMMITTEE);
}

static const char *offline_key(const struct machine *machine)
{
    return text("/operator/%u/offline-key", machine->member);
}

static const char *member_file(const struct machine *machine)
{
    return text("/operator/%u/member.json", machine->number);
}

void operator_copy_committee(struct sim_host *host, const char *directory)
{
    sim_disk_make_directory(host, directory);
    CHECK(
        sim_disk_copy(host, text("%s/committee.json", directory), world.host, OPERATOR_COMMITTEE));
    (void)sim_disk_copy(host, text("%s/committee.json" HANDOVERS_SUFFIX, directory), world.host,
                        OPERATOR_COMMITTEE HANDOVERS_SUFFIX);
    CHECK(sim_disk_copy(host, OPERATOR_KEY, world.host, OPERATOR_KEY));
}

/* A machine with new keys, for the member of `old` or for a new member. */
static struct machine *join(const struct machine *old)
{
    struct machine *machine = machine_create();

    if (old != NULL) {
        machine->member = old->member;
        machine->own_changes = old->own_changes;
    }
    (void)command_insist(machine->host,
                         text("dsn committee join --name node-%u --host %s --dir %s "
                              "--offline-key %s/offline-key --admit operator=%s --retain-for none",
                              machine->member, sim_host_address(machine->host), KEYS_DIRECTORY,
                              KEYS_DIRECTORY, operator_public_key));
    CHECK(sim_disk_copy(world.host, text("/operator/%u", machine->number), machine->host,
                        KEYS_DIRECTORY));
    return machine;
}

static void boot(struct machine *machine)
{
    operator_copy_committee(machine->host, KEYS_DIRECTORY);
    machine_boot(machine);
}

void operator_create_network(void)
{
    struct committee_file *file = sim_allocate(sizeof *file);
    const char *propose = "dsn committee propose --output " OPERATOR_COMMITTEE;
    struct error_line error;

    sim_disk_make_directory(world.host, "/operator");
    (void)snprintf(
        operator_public_key, sizeof operator_public_key, "%s",
        sim_process_output(command_insist(world.host, "dsn keygen --output " OPERATOR_KEY)));
    for (uint32_t i = 0; i < world.settings.members; i++)
        propose = text("%s %s", propose, member_file(join(NULL)));
    (void)command_insist(world.host, propose);
    CHECK(committee_file_load(file, OPERATOR_COMMITTEE, &error) == OK);
    world.first_committee = file->committee;
    world.namespaces_count = 1;
    free(file);
    for (uint32_t i = 0; i < machines_count; i++) {
        machines[i].is_member = true;
        boot(&machines[i]);
    }
    members_wait_complete();
}

/* ---- handovers ------------------------------------------------------------------------------- */

static void sign_from(uint32_t first)
{
    for (uint32_t i = first; i < members_count(); i++)
        (void)command_insist(world.host, committee_command(text("sign %s --offline-key %s", MOTION,
                                                                offline_key(member_at(i)))));
}

static void sign_by_quorum(void)
{
    sign_from((members_count() - 1) / 3);
}

static bool has_epoch_ended(void)
{
    const struct sim_process *update = command_run(world.host, committee_command("update"));

    return strstr(sim_process_output(update), text("epoch %" PRIu64 "\n", world.epoch + 1)) != NULL;
}

/* A fault can make the command fail although the members took the motion. */
static void submit(void)
{
    for (const uint64_t since = sim_now();; sim_sleep(SIM_SECOND)) {
        const struct sim_process *process =
            command_run(world.host, committee_command("submit " MOTION " --wait 20s"));

        if (sim_process_status(process) == EXIT_SUCCESS || has_epoch_ended()) break;
        world_keep_waiting(since, "epoch %" PRIu64 " does not end: %s", world.epoch,
                           command_last_line(process));
    }
    world_note("epoch %" PRIu64 " has begun", ++world.epoch);
}

static void change_by_quorum(const char *flags)
{
    (void)sim_disk_remove(world.host, MOTION);
    (void)command_insist(world.host, committee_command(text("next --output %s%s", MOTION, flags)));
    sign_by_quorum();
    submit();
}

/* The command runs on the member's machine, where `rekey` must write its keys. */
static void change_own_entry(struct machine *machine, const char *words)
{
    struct sim_host *host = machine->host;

    operator_copy_committee(host, KEYS_DIRECTORY);
    CHECK(sim_disk_copy(host, KEYS_DIRECTORY "/offline-key", world.host, offline_key(machine)));
    (void)command_insist(host, text("dsn committee %s --committee %s/committee.json --offline-key "
                                    "%s/offline-key --output %s",
                                    words, KEYS_DIRECTORY, KEYS_DIRECTORY, MACHINE_MOTION));
    CHECK(sim_disk_copy(world.host, MOTION, host, MACHINE_MOTION));
    CHECK(sim_disk_remove(host, MACHINE_MOTION));
    if (++machine->own_changes > OWN_CHANGES_MAX) sign_by_quorum();
    submit();
}

void operator_hand_over(const struct step *step)
{
    const uint64_t rule = step_value(step, "commit_rule"), mib = step_value(step, "header_mib");
    /* The DAG must keep two rounds of each lane. Members also repeat a report without a quorum after twice the GC depth,
     * which takes two rounds of each lane, and must leave eight idle rounds. */
    const uint64_t lanes = u64_min(u64_min(step_value(step, "lanes"), LANES_MAX),
                                   u64_min(limits_gc_depth / 2, limits_gc_depth - 4));
    const char *flags = text(" --lanes %" PRIu64, lanes);

    if (lanes > 1)
        flags = text("%s --commit-rule " LANES_COMMIT_RULE, flags);
    else if (rule > 0)
        flags = text(" --lanes 1 --commit-rule %s", commit_rule_names[(rule - 1) % COMMIT_RULES]);
    change_by_quorum(text(" --header-bytes %" PRIu64 "%s", u64_min(mib, 8) * MIB, flags));
}

/* The quota `held` applies to the new namespaces, and `daily` to all. */
void operator_add_namespaces(const struct step *step)
{
    const uint32_t before = world.namespaces_count;
    const uint32_t count = (uint32_t)u64_min(before + step_value(step, "more"), NAMESPACES_MAX);
    const uint64_t held = step_value(step, "held_kib") * KIB;
    const uint64_t daily = step_value(step, "daily_mib") * MIB;
    const char *flags = text(" --namespaces %u --quotas all:daily=%" PRIu64, count, daily);

    for (uint32_t ns = before; ns < count && held > 0; ns++) {
        flags = text("%s,%u:held=%" PRIu64, flags, ns, held);
        world.namespaces[ns].held_quota = held;
    }
    change_by_quorum(flags);
    world.namespaces_count = count;
}

void operator_rekey(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    change_own_entry(machine, machine->has_signer ? "rekey --dir " KEYS_DIRECTORY
                                                    " --signer-dir " SIGNER_DIRECTORY
                                                  : "rekey --dir " KEYS_DIRECTORY);
}

void operator_move_ports(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));
    const uint16_t port_base = machine->port_base + 10;

    change_own_entry(machine, text("move --port-base %u", port_base));
    operator_copy_committee(machine->host, KEYS_DIRECTORY);
    machine_stop(machine, &machine->node, SIGTERM, 0);
    machine->port_base = port_base;
}

/* ---- joining and leaving --------------------------------------------------------------------- */

static struct machine *start_waiting_node(struct machine *machine)
{
    const uint64_t since = sim_now();

    boot(machine);
    while (machine->start_flag != NULL)
        world_keep_waiting(since, "the new node on %s does not answer", machine->name);
    return machine;
}

/* The old node keeps serving until the members need nothing of it. */
static void retire(struct machine *machine)
{
    machine->is_member = false;
    members_wait_complete();
    machine->is_retired = true;
    machine_stop(machine, &machine->node, SIGTERM, 0);
    machine_stop(machine, &machine->signer, SIGKILL, 0);
}

void operator_add_member(const struct step *step)
{
    (void)step;
    if (members_count() == MEMBERS_MAX || machines_count == MACHINES_MAX) return;
    struct machine *machine = start_waiting_node(join(NULL));

    change_by_quorum(text(" --add %s", member_file(machine)));
    machine->is_member = true;
}

void operator_remove_member(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    if (members_count() == MEMBERS_MIN) return;
    members_wait_complete();
    machine->is_leaving = true;
    change_by_quorum(text(" --remove node-%u", machine->member));
    retire(machine);
}

void operator_move_machine(const struct step *step)
{
    struct machine *old = member_at(step_value(step, "member"));

    if (machines_count == MACHINES_MAX) return;
    members_wait_complete();
    struct machine *machine = start_waiting_node(join(old));
    old->is_leaving = true;
    change_own_entry(machine, "move --member " KEYS_DIRECTORY "/member.json");
    machine->is_member = true;
    retire(old);
}

/* ---- elections ------------------------------------------------------------------------------- */

struct secret_key operator_read_key(struct public_key *ret,
                                    const struct machine *machine,
                                    const char *name)
{
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct error_line error;

    CHECK(key_file_read(seed, text("/operator/%u/%s", machine->number, name), &error) == OK);
    crypto_key_pair(ret, &secret, seed);
    return secret;
}

/* A change begins with two bytes of length, and then the fields of an upgrade. */
void operator_set_terms(struct upgrade terms)
{
    struct text_file motion;
    struct error_line error;

    (void)sim_disk_remove(world.host, MOTION);
    (void)command_insist(world.host,
                         committee_command("next --output " MOTION " --quotas all:daily=100GB"));
    CHECK(text_file_read(&motion, MOTION, MOTION_BYTES_MAX, false, &error) == OK);
    memcpy(motion.text + 2, &terms, sizeof terms);
    sim_disk_write(world.host, MOTION, (struct bytes){(uint8_t *)motion.text, motion.len});
    sign_by_quorum();
    submit();
}

struct machine *operator_start_candidate(bool is_hostile)
{
    struct machine *machine = join(NULL);
    char name[AUTHORITY_NAME_BYTES_MAX];
    struct error_line error;
    struct public_key key;
    struct text_file file;

    (void)operator_read_key(&key, machine, "key");
    terms_seat_name(name, &key);
    CHECK(text_file_read(&file, member_file(machine), MIB, false, &error) == OK);
    const char *old = strstr(file.text, "node-");
    sim_disk_write(
        machine->host, KEYS_DIRECTORY "/member.json",
        text_view(text("%.*s%s%s", (int)(old - file.text), file.text, name, strchr(old, '"'))));
    /* An elected member signs proposals with its signing key, and may lose its seat at any time. */
    CHECK(sim_disk_copy(world.host, offline_key(machine), machine->host, KEYS_DIRECTORY "/key"));
    machine->is_leaving = true;
    machine->is_hostile = is_hostile;
    return start_waiting_node(machine);
}

/* Hostile members sign nothing, so all others must. */
void operator_remove_founders(uint32_t kept)
{
    const char *names = "";

    for (uint32_t i = kept; i < world.settings.members; i++) {
        names = text("%s,node-%u", names, i);
        machines[i].is_leaving = true;
    }
    (void)sim_disk_remove(world.host, MOTION);
    (void)command_insist(world.host, committee_command("update"));
    (void)command_insist(
        world.host, committee_command(text("next --output " MOTION " --remove %s", names + 1)));
    sign_from(0);
    submit();
    for (uint32_t i = kept; i < world.settings.members; i++)
        machines[i].is_member = false;
    for (uint32_t i = kept; i < world.settings.members; i++)
        retire(&machines[i]);
}

/* ---- one machine ----------------------------------------------------------------------------- */

static void wipe_disk(struct machine *machine)
{
    machine_stop(machine, &machine->node, SIGKILL, SIM_SECOND);
    CHECK(sim_disk_remove(machine->host, DATA_DIRECTORY));
    operator_copy_committee(machine->host, KEYS_DIRECTORY);
    machine->start_flag = "--rejoin";
    machine->wipes++;
}

static void replace_disk(struct machine *machine)
{
    wipe_disk(machine);
    members_wait_complete();
}

void operator_rejoin(const struct step *step)
{
    members_wait_complete();
    replace_disk(member_at(step_value(step, "member")));
}

void operator_rejoin_under_traffic(const struct step *step)
{
    const uint64_t within = step_value(step, "within_ms") * SIM_MS;

    members_wait_complete();
    wipe_disk(member_at(step_value(step, "member")));
    if (within > 0)
        members_require_complete(within);
    else
        members_wait_complete();
}

struct target {
    struct random random;
    uint64_t files_count;
    const char *path;
    uint64_t offset;
};

/* Chooses among the batch logs and run files, each equally likely. */
static void consider_file(void *argument, const char *path, uint64_t size)
{
    struct target *target = argument;

    if (size == 0 || (strstr(path, "/batches/") == NULL && strstr(path, ".run") == NULL) ||
        random_below(&target->random, ++target->files_count) > 0)
        return;
    target->path = text("%s", path);
    target->offset = random_below(&target->random, size);
}

/* A disk damages stored pre-blocks, which clients then read. The operator replaces it some time later. */
void operator_rot(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));
    struct target target = {.random = sim_random(step->line)};

    members_wait_complete();
    machine->is_rotten = true;
    for (uint64_t i = 0; i < step_value(step, "bytes"); i++) {
        target.files_count = 0;
        sim_disk_walk(machine->host, DATA_DIRECTORY, consider_file, &target);
        if (target.files_count > 0)
            CHECK(sim_disk_corrupt(machine->host, target.path, target.offset));
    }
    if (step_value(step, "restart") > 0) machine_stop(machine, &machine->node, SIGKILL, 0);
    for (namespace_t ns = 0; ns < world.namespaces_count; ns++)
        clients_read_again(machine, ns, 1);
    sim_sleep(ROT_TIME);
    replace_disk(machine);
    machine->is_rotten = false;
}

void operator_change_retention(const struct step *step)
{
    struct machine *machine = member_at(step_value(step, "member"));

    if (machine->start_flag != NULL) return;
    machine_stop(machine, &machine->node, SIGKILL, 0);
    checkers_on_status(machine);
    machine_set_retention(
        machine, (struct retention){step_value(step, "count"), step_value(step, "kib") * KIB});
}
