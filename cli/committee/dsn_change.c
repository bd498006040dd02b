/* dsn committee update, next, sign, submit, rekey, move: from one committee to the next. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/committee/lane_advice.h"
#include "cli/committee/petition.h"
#include "cli/committee/rule_flags.h"
#include "cli/dsn.h"
#include "cli/kernel/announced.h"
#include "cli/output.h"
#include "common/clock.h"
#include "common/log.h"
#include "rollup-kernel/host/host.h"

struct flags {
    struct announced_source source;
    char *committee;
    char *offline_key;
    char *output;
    uint64_t wait;
    struct config_list add;
    struct config_list remove;
    struct rule_flags rules;
    char *lane_windows;
    uint64_t namespaces;
    char *rollup;
    char *kernel;
    char *dir;
    char *signer_dir;
    char *member;
    char *host;
    char *client_host;
    char *http_host;
    uint32_t port_base;
    bool force;
    struct config_arguments files;
};

#define FLAG(name, kind, initial, help)                                         \
    {                                                                           \
#name, kind, offsetof(struct flags, name), initial, 0, 0, NULL, help, 0 \
    }
#define COMMITTEE \
    FLAG(committee, CONFIG_STRING, NULL, "committee.json of the network's first epoch")
#define SUBMITTING                                                                                \
    FLAG(wait, CONFIG_DURATION, "10m", "how long to wait for the handover; 0: do not wait"),      \
        FLAG(force, CONFIG_BOOL, "false",                                                         \
             "skip the checks that the next committee's nodes are running and that a new kernel " \
             "can be activated; a wrong handover stops the network permanently")
#define ALONE                                                                                 \
    COMMITTEE, FLAG(offline_key, CONFIG_STRING, NULL, "file with this member's offline key"), \
        FLAG(output, CONFIG_STRING, "",                                                       \
             "work offline, and write the proposal to this file for dsn committee submit"),   \
        SUBMITTING
#define PROGRAM(word, files_max, text, ...)                           \
    static const struct config_field word##_fields[] = {__VA_ARGS__}; \
    static const struct config_program word##_program = {             \
        .name = "dsn committee " #word,                               \
        .arguments = (files_max) > 1 ? "MOTION..."                    \
                     : (files_max)   ? "MOTION"                       \
                                     : NULL,                            \
        .arguments_max = files_max,                                   \
        .about = text,                                                \
        .fields = word##_fields,                                      \
        .fields_count = sizeof word##_fields / sizeof word##_fields[0]}

PROGRAM(update,
        0,
        "Fetches and verifies the handovers (signed committee changes) since committee.json, saves "
        "them in committee.json.handovers, and shows the current committee.",
        COMMITTEE);
PROGRAM(
    next,
    0,
    "Writes a proposal for the next committee, called a motion, which a quorum of the current "
    "members must sign.",
    COMMITTEE,
    FLAG(add,
         CONFIG_LIST,
         "",
         "member.json files of the members to add; one with an existing name replaces that member"),
    FLAG(remove, CONFIG_LIST, "", "names of the members to remove"),
    RULE_FIELDS(struct flags),
    FLAG(lane_windows,
         CONFIG_STRING,
         "",
         "scaled: give the present lanes scaled windows, as --lanes does"),
    FLAG(namespaces,
         CONFIG_U64,
         "0",
         "number of namespaces in the next epoch, with namespace 0; at most 32, and it cannot "
         "fall; 0: unchanged"),
    FLAG(rollup,
         CONFIG_STRING,
         "",
         "address (sr1...) of a rollup whose kernel the handover upgrades"),
    FLAG(kernel,
         CONFIG_STRING,
         "",
         "root hash of the announced kernel, as dsn upgrade status prints it"),
    FLAG(offline_key, CONFIG_STRING, "", "also sign the proposal with this member's offline key"),
    FLAG(output, CONFIG_STRING, NULL, "file to write"));
PROGRAM(
    sign,
    1,
    "Shows the proposal in the file MOTION, and adds a member's signature to it. Works offline, "
    "unless committee.json.handovers is out of date: then it fetches and saves the handovers.",
    COMMITTEE,
    FLAG(offline_key,
         CONFIG_STRING,
         "",
         "file with the member's offline key, or its signing key if it has none; empty: only show "
         "the proposal"));
PROGRAM(submit,
        CONFIG_LIST_MAX,
        "Sends the signed proposal in the file MOTION to the members, and waits for the handover "
        "to the next committee. The signatures of all given copies count.",
        COMMITTEE,
        FLAG(offline_key,
             CONFIG_STRING,
             "",
             "first add the last signature of the quorum, with this member's offline key"),
        SUBMITTING,
        ANNOUNCED_FIELDS);
PROGRAM(
    rekey,
    0,
    "Replaces a member's signing key and network key, for example after a theft. Its node may be "
    "running or stopped. No other member has to sign.",
    ALONE,
    FLAG(signer_dir, CONFIG_STRING, "", "directory of the signing key, if a dsn-signer holds it"),
    FLAG(dir,
         CONFIG_STRING,
         NULL,
         "directory of the files key and network-key; the new keys are written there"));
PROGRAM(move,
        0,
        "Moves a member to new addresses, or to another machine with new keys. No other member has "
        "to sign.",
        ALONE,
        FLAG(host, CONFIG_STRING, "", "new host name or IP address of the node"),
        FLAG(client_host, CONFIG_STRING, "", "new host of its two gRPC ports; empty: --host"),
        FLAG(http_host, CONFIG_STRING, "", "new host of its HTTP port; empty: --host"),
        FLAG(port_base, CONFIG_U32, "0", "first of the node's five new ports; 0: unchanged"),
        FLAG(member,
             CONFIG_STRING,
             "",
             "member.json from dsn committee join on the new machine, instead of --host and "
             "--port-base"));

static struct petition petition;

/* ---- by a quorum ----------------------------------------------------------------------------- */

static enum status update(const struct flags *flags, struct error_line *error)
{
    const enum status status = petition_update(&petition, error);

    (void)flags;
    if (status == OK) dsn_committee_print(&petition.network.newest);
    return status;
}

/* Alive until the next call. */
static const struct committee_file *read_member(const char *path, struct error_line *error)
{
    static struct committee_file file; /* large */

    if (committee_file_load(&file, path, error) != OK) return NULL;
    if (file.committee.count == 1) return &file;
    (void)error_line_set(error, ERR_CONFIG, "%s: expected a member.json of dsn committee join",
                         path);
    return NULL;
}

static enum status add_member(struct committee_file *file,
                              const char *path,
                              struct error_line *error)
{
    const struct committee_file *added = read_member(path, error);
    authority_t at;

    if (added == NULL) return ERR_CONFIG;
    if (committee_file_named(&at, file, added->entries[0].name) != OK)
        return dsn_committee_add(file, added, error);
    file->entries[at] = added->entries[0];
    file->committee.members[at] = added->committee.members[0];
    return OK;
}

static enum status set_namespaces(struct committee_file *next,
                                  uint64_t count,
                                  struct error_line *error)
{
    if (count <= next->last_namespace || count > NAMESPACES_MAX)
        return error_line_set(error, ERR_CONFIG,
                              "--namespaces: expected %u (the present number) to %u",
                              next->last_namespace + 1u, NAMESPACES_MAX);
    next->last_namespace = (namespace_t)(count - 1);
    return OK;
}

static enum status remove_member(struct committee_file *file,
                                 const char *name,
                                 struct error_line *error)
{
    authority_t at;

    if (committee_file_named(&at, file, name) != OK)
        return error_line_set(error, ERR_CONFIG, "--remove: %s: no member has this name", name);
    for (file->committee.count--; at < file->committee.count; at++) {
        file->entries[at] = file->entries[at + 1];
        file->committee.members[at] = file->committee.members[at + 1];
    }
    return OK;
}

enum status dsn_committee_edit(struct committee_file *file,
                               uint64_t namespaces,
                               const struct config_list *leavers,
                               struct error_line *error)
{
    enum status status = namespaces > 0 ? set_namespaces(file, namespaces, error) : OK;

    for (size_t i = 0; status == OK && i < leavers->count; i++)
        status = remove_member(file, leavers->items[i], error);
    return status;
}

/* Whose key it is; with `signs` it signs the motion. */
static enum status use_key(authority_t *ret_member,
                           const char *path,
                           bool signs,
                           struct error_line *error)
{
    const struct committee_file *now = &petition.network.newest;
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct public_key key;
    authority_t at = 0;

    if (key_file_read(seed, path, error) != OK) return ERR_CONFIG;
    crypto_key_pair(&key, &secret, seed);
    while (at < now->committee.count && memcmp(motion_key(now, at), &key, sizeof key) != 0)
        at++;
    if (at < now->committee.count && signs) motion_sign(&petition.motion, at, &secret);
    explicit_bzero(seed, sizeof seed);
    explicit_bzero(&secret, sizeof secret);
    *ret_member = at;
    return at < now->committee.count
               ? OK
               : error_line_set(error, ERR_CONFIG,
                                "--offline-key: %s: is that of no present member", path);
}

/* After the lanes are set. */
static enum status set_lane_windows(struct committee_file *next,
                                    const char *windows,
                                    struct error_line *error)
{
    if (windows[0] == '\0') return OK;
    if (strcmp(windows, LANE_WINDOWS_SCALED) != 0)
        return error_line_set(error, ERR_CONFIG,
                              "--lane-windows: expected scaled, which --lanes always sets");
    if (next->lanes == 0)
        return error_line_set(error, ERR_CONFIG,
                              "--lane-windows: scaled needs more than one lane; give --lanes");
    next->has_scaled_windows = true;
    return OK;
}

static enum status next(const struct flags *flags, struct error_line *error)
{
    struct upgrade upgrade = {0};
    const char *kernel = text_hex_digits(flags->kernel);

    if ((flags->rollup[0] != '\0' || flags->kernel[0] != '\0') &&
        (base58_decode(upgrade.rollup, BASE58_ROLLUP, flags->rollup) != OK ||
         !hex_decode(&upgrade.kernel, sizeof upgrade.kernel, kernel, strlen(kernel))))
        return error_line_set(error, ERR_CONFIG,
                              "--rollup, --kernel: expected sr1... and 64 hex digits");

    enum status status = petition_update(&petition, error);
    petition.next = petition.network.newest;
    if (status == OK)
        status = dsn_committee_edit(&petition.next, flags->namespaces, &flags->remove, error);
    if (status == OK) status = rule_flags_apply(&petition.next, &flags->rules, error);
    if (status == OK) status = set_lane_windows(&petition.next, flags->lane_windows, error);
    for (size_t i = 0; status == OK && i < flags->add.count; i++)
        status = add_member(&petition.next, flags->add.items[i], error);
    if (status == OK) status = petition_make(&petition, &upgrade, error);
    if (status == OK && flags->offline_key[0] != '\0')
        status = use_key(&(authority_t){0}, flags->offline_key, true, error);
    if (status == OK) status = petition_write(&petition, flags->output, error);
    if (status == OK) petition_print(&petition);
    return status;
}

/* Into the first file. */
static enum status sign_and_show(const struct flags *flags, struct error_line *error)
{
    enum status status = OK;

    if (flags->offline_key[0] != '\0') {
        status = use_key(&(authority_t){0}, flags->offline_key, true, error);
        if (status == OK) status = petition_write(&petition, flags->files.items[0], error);
    }
    if (status == OK) petition_print(&petition);
    return status;
}

static enum status sign(const struct flags *flags, struct error_line *error)
{
    const enum status status = petition_read(&petition, flags->files.items[0], error);

    return status == OK ? sign_and_show(flags, error) : status;
}

static enum status check_and_submit(const struct flags *flags, struct error_line *error)
{
    uint32_t mover;
    enum status status =
        election_judge_motion(&mover, &petition.motion, &petition.network, clock_wall_ms(), error);

    if (status == ERR_QUORUM) return petition_explain(&petition, status, error);
    if (status == OK && !flags->force && !petition_terms(&(struct election_terms){0}, &petition))
        status = announced_check(&flags->source, &petition.motion.change.upgrade, error);
    if (status == OK && !flags->force) status = petition_check_nodes(&petition, error);
    return status == OK ? petition_submit(&petition, flags->wait, error) : status;
}

/* This member cannot withhold its signature after reading the motion. So an honest member must have signed before, which
 * is certain only if the others hold more than the faulty stake. */
static enum status sign_last(const struct flags *flags, struct error_line *error)
{
    const struct committee *now = &petition.network.newest.committee;
    const struct quorum *signatures = &petition.motion.signatures;
    stake_t stake = 0;
    uint32_t mover;
    const enum status status =
        election_judge_motion(&mover, &petition.motion, &petition.network, clock_wall_ms(), error);

    if (status != ERR_QUORUM) return status; /* with ERR_QUORUM, every listed signature is valid */
    for (uint32_t i = 0; i < signatures->count; i++)
        stake += now->members[signatures->signers[i]].stake;
    if (stake >= now->validity) return sign_and_show(flags, error);
    (void)error_line_set(error, ERR_CONFIG,
                         "--offline-key: %s: too few members have signed it; read and sign it "
                         "with dsn committee sign",
                         flags->files.items[0]);
    return petition_explain(&petition, ERR_CONFIG, error);
}

static enum status submit(const struct flags *flags, struct error_line *error)
{
    enum status status = petition_update(&petition, error);

    if (status == OK) status = petition_read(&petition, flags->files.items[0], error);
    for (size_t i = 1; status == OK && i < flags->files.count; i++)
        status = petition_merge(&petition, flags->files.items[i], error);
    if (status == OK && flags->offline_key[0] != '\0') status = sign_last(flags, error);
    if (status == OK && flags->offline_key[0] == '\0')
        lane_advice_warn(petition.next.committee.count, committee_file_lanes(&petition.next));
    return status == OK ? check_and_submit(flags, error) : status;
}

/* ---- by one member --------------------------------------------------------------------------- */

typedef enum status own_change(struct member *member,
                               struct authority_entry *entry,
                               const struct flags *flags,
                               struct error_line *error);

/* Again when somebody else's change came first. */
static enum status ask_alone(own_change *change,
                             const struct flags *flags,
                             struct error_line *error)
{
    const bool writes = flags->output[0] != '\0';
    enum status status = writes ? OK : petition_update(&petition, error);
    authority_t self;

    if (status != OK) return status;
    do {
        petition.next = petition.network.newest;
        status = use_key(&self, flags->offline_key, false, error);
        if (status == OK)
            status = change(&petition.next.committee.members[self], &petition.next.entries[self],
                            flags, error);
        if (status == OK) status = petition_make(&petition, &(struct upgrade){0}, error);
        if (status == OK) status = use_key(&self, flags->offline_key, true, error);
        if (status != OK) return status;
        petition_print(&petition);
        status = writes ? petition_write(&petition, flags->output, error)
                        : check_and_submit(flags, error);
    } while (status == ERR_STALE);
    return status;
}

/* The file of that name, or one that has replaced it. */
static const char *find_key(char ret[PATH_MAX], const char *directory, const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    return key_file_or_heir(ret, PATH_MAX, path);
}

/* For whoever may read the one before. */
static enum status make_key_beside(struct public_key *ret_key,
                                   const char *directory,
                                   const char *name,
                                   struct error_line *error)
{
    char first[PATH_MAX], path[PATH_MAX];
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct stat found;

    key_seed_random(seed);
    crypto_key_pair(ret_key, &secret, seed);
    key_file_beside(path, sizeof path, find_key(first, directory, name), ret_key);
    const enum status status = key_file_create(path, seed, error);
    explicit_bzero(seed, sizeof seed);
    explicit_bzero(&secret, sizeof secret);
    if (status != OK) return status;
    printf("made %s\n", path);
    if (stat(first, &found) != 0 ||
        (chown(path, found.st_uid, found.st_gid) == 0 && chmod(path, found.st_mode & 0640) == 0))
        return OK;
    return error_line_set(error, ERR_IO, "%s: cannot get owner and mode of %s: %s", path, name,
                          strerror(errno));
}

static bool has_key(const char *directory, const char *name)
{
    char path[PATH_MAX];

    return access(find_key(path, directory, name), F_OK) == 0;
}

static enum status change_keys(struct member *member,
                               struct authority_entry *entry,
                               const struct flags *flags,
                               struct error_line *error)
{
    const char *home = flags->signer_dir[0] != '\0' ? flags->signer_dir : flags->dir;

    if (has_key(flags->dir, "network-key") && !has_key(home, "key"))
        return error_line_set(error, ERR_CONFIG,
                              "%s/key: not there; --signer-dir says where a signer has it", home);
    const enum status status = make_key_beside(&member->key, home, "key", error);

    (void)entry;
    return status == OK ? make_key_beside(&member->network_key, flags->dir, "network-key", error)
                        : status;
}

static enum status change_place(struct member *member,
                                struct authority_entry *entry,
                                const struct flags *flags,
                                struct error_line *error)
{
    const struct dsn_hosts hosts = {flags->host, flags->client_host, flags->http_host};
    const bool has_host =
        hosts.host[0] != '\0' || hosts.client_host[0] != '\0' || hosts.http_host[0] != '\0';

    if ((flags->member[0] != '\0') == (has_host || flags->port_base > 0) ||
        flags->port_base > UINT16_MAX - 4)
        return error_line_set(error, ERR_CONFIG,
                              "expected --member, or else --host or --port-base up to 65531");
    if (flags->member[0] == '\0')
        return dsn_committee_place(entry, &hosts, flags->port_base, error);

    const struct committee_file *moved = read_member(flags->member, error);
    const struct public_key offline_key =
        entry->offline_key; /* the one made on the machine is not offline */
    if (moved == NULL) return ERR_CONFIG;
    if (strcmp(moved->entries[0].name, entry->name) != 0)
        return error_line_set(error, ERR_CONFIG, "%s: expected the name %s", flags->member,
                              entry->name);
    *entry = moved->entries[0];
    entry->has_offline_key = true;
    entry->offline_key = offline_key;
    member->key = moved->committee.members[0].key;
    member->network_key = moved->committee.members[0].network_key;
    return OK;
}

static enum status rekey(const struct flags *flags, struct error_line *error)
{
    return ask_alone(change_keys, flags, error);
}

static enum status move(const struct flags *flags, struct error_line *error)
{
    return ask_alone(change_place, flags, error);
}

/* ---- commands -------------------------------------------------------------------------------- */

static int run(const struct config_program *program,
               enum status (*work)(const struct flags *, struct error_line *),
               int argc,
               char **argv)
{
    struct config_arguments files = {0};
    struct flags flags = {0};
    struct error_line error;
    const int code = config_start(&flags, &files, program, argc, argv);

    if (code != CONFIG_RUN) return code;
    petition.path = flags.committee;
    flags.files = files;
    enum status status =
        network_load(&petition.network, flags.committee, &error) == OK ? OK : ERR_CONFIG;
    if (files.count == 0 && program->arguments_max > 0)
        status = error_line_set(&error, ERR_CONFIG, "expected the file of a motion");
    if (status == OK && flags.output != NULL) /* before rekey makes keys */
        status = output_check("--output", flags.output, OUTPUT_MOTION, &error);
    if (status == OK) status = work(&flags, &error);
    network_close(&petition.network);
    config_free(&flags, program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program->name, &error, status);
}

int dsn_committee_update(int argc, char **argv)
{
    return run(&update_program, update, argc, argv);
}

int dsn_committee_next(int argc, char **argv)
{
    return run(&next_program, next, argc, argv);
}

int dsn_committee_sign(int argc, char **argv)
{
    return run(&sign_program, sign, argc, argv);
}

int dsn_committee_submit(int argc, char **argv)
{
    return run(&submit_program, submit, argc, argv);
}

int dsn_committee_rekey(int argc, char **argv)
{
    return run(&rekey_program, rekey, argc, argv);
}

int dsn_committee_move(int argc, char **argv)
{
    return run(&move_program, move, argc, argv);
}
