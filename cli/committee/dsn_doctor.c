/* dsn doctor: what else an operator would check by hand, before a node's first start and when something is wrong. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/resource.h>
#include <unistd.h>

#include "cli/committee/doctor.h"
#include "cli/committee/link_check.h"
#include "cli/committee/machine.h"
#include "cli/committee/quota_check.h"
#include "cli/committee/roll_call.h"
#include "cli/committee/space_check.h"
#include "cli/connect.h"
#include "cli/dsn.h"
#include "common/config/fields.h"
#include "common/crypto/hash_pages.h"
#include "common/election/election.h"
#include "common/membership/loop_load.h"
#include "consensus/node/check.h"
#include "consensus/signer/signer.h"

/* Bounds of what is well. */
#define WRITE_US_MAX  10000u
#define FILES_MIN     8192u
#define CLOCK_MS_MAX  500u

#define FIELD(member) offsetof(struct doctor_settings, member)

/* The ports, in the order of `listen`. */
static const char *const port_flags[] = {"primary_listen", "worker_listen", "export_listen",
                                         "transactions_listen", "http_listen"};

static const struct config_field fields[] = {
    COMMITTEE_FIELD(struct doctor_settings, committee),
    {"key", CONFIG_STRING, FIELD(key), "", 0, 0, NULL, "file with the signing key", 0},
    {"signer", CONFIG_STRING, FIELD(signer), "", 0, 0, NULL,
     "socket of a dsn-signer, instead of --key", 0},
    {"network_key", CONFIG_STRING, FIELD(network_key), NULL, 0, 0, NULL,
     "file with the network key, which authenticates links between members", 0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL, "directory of the store", 0},
    {"primary_listen", CONFIG_ADDRESS, FIELD(listen[0]), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"worker_listen", CONFIG_ADDRESS, FIELD(listen[1]), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"export_listen", CONFIG_ADDRESS, FIELD(listen[2]), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"transactions_listen", CONFIG_ADDRESS, FIELD(listen[3]), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"http_listen", CONFIG_ADDRESS, FIELD(listen[4]), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"admitted", CONFIG_STRING, FIELD(admitted), "", 0, 0, NULL, "same as the flag of dsn-node", 0},
    {"accepted_tokens", CONFIG_STRING, FIELD(accepted_tokens), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"tls_certificate", CONFIG_STRING, FIELD(tls_certificate), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"retain_for", CONFIG_LIST, FIELD(retain_for), "", 0, 0, NULL, "same as the flag of dsn-node",
     0},
    {"bridge_node_url", CONFIG_STRING, FIELD(bridge_node_url), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"bridge_log", CONFIG_STRING, FIELD(bridge_log), "/log", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"namespace_rollups", CONFIG_LIST, FIELD(namespace_rollups), "", 0, 0, NULL,
     "same as the flag of dsn-node", 0},
    {"l1_node_url", CONFIG_STRING, FIELD(l1_node_url), "", 0, 0, NULL,
     "octez-node to ask for Tezos' constants, coming protocols and the bridge's origination; "
     "empty: check only the constants that a rollup node shows",
     0},
    {"timeout", CONFIG_DURATION, FIELD(timeout), "3s", 1000, 60000000, NULL,
     "how long to wait for a member or a rollup node", 0},
    {"tls", CONFIG_BOOL, FIELD(tls), "false", 0, 0, NULL,
     "connect to the members' HTTP ports with TLS; implied by --tls-ca and --tls-certificate", 0},
    TLS_CA_FIELD(struct doctor_settings, tls_ca),
    NODE_TOKEN_FIELD(struct doctor_settings, node_token_file),
};

static const struct config_program program = {
    .name = "dsn doctor",
    .about =
        "Makes the checks of a node's start, and checks its machine, ports, members and rollup "
        "nodes, whether it runs or not. Takes the node's own --config and every flag of dsn-node; "
        "run it as the node's user. Exit code 1 when something is wrong.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
    .host = &settings_program,
};

/* ---- files ----------------------------------------------------------------------------------- */

static bool check_signer(struct doctor *doctor, struct public_key *ret)
{
    struct error_line error;

    if (signer_first_key(ret, doctor->settings.signer, doctor->settings.timeout, &error) == OK)
        return true;
    wrong(doctor, "key", "start dsn-signer, in a group of the node's user", "%s", error.text);
    return false;
}

static bool check_key(struct doctor *doctor,
                      struct public_key *ret,
                      const char *what,
                      const char *path)
{
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct error_line error;
    char found[PATH_MAX];

    if (key_file_read(seed, key_file_or_heir(found, sizeof found, path), &error) != OK) {
        wrong(doctor, what,
              access(path, F_OK) != 0 && errno == ENOENT
                  ? "check the path; a relative one starts at the working directory"
                  : "chmod 600, and chown to the node's user; doctor has to run as that one",
              "%s", error.text);
        return false;
    }
    crypto_key_pair(ret, &secret, seed);
    explicit_bzero(seed, sizeof seed);
    explicit_bzero(&secret, sizeof secret);
    return true;
}

/* The present one, by what the node has kept and what members tell. Without a good file it has no members. */
static void check_committee(struct doctor *doctor)
{
    struct network *network = &doctor->network;
    struct committee *newest = &network->newest.committee;
    struct error_line error;
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/" HANDOVERS_FILE, doctor->settings.data_dir);
    if (network_load(network, doctor->settings.committee, &error) != OK ||
        network_read(network, path, &error) != OK) {
        newest->count = 0;
        wrong(doctor, "committee", "copy the file from another member", "%s", error.text);
        return;
    }
    const bool is_told = network_ask(network, &error) == OK;
    (is_told ? good : note)("committee", "epoch %llu, %u members%s",
                            (unsigned long long)newest->epoch, newest->count,
                            is_told ? "" : ", as far as is known here");
    if (loop_load_warning(&error, newest->count, committee_file_lanes(&network->newest)))
        note("committee", "%s", error.text);
}

/* Whether `wanted` is the key that was read at `path`, or lies beside it. */
static bool holds(struct doctor *doctor,
                  const char *path,
                  struct public_key key,
                  const struct public_key *wanted)
{
    char beside[PATH_MAX];

    key_file_beside(beside, sizeof beside, path, wanted);
    if (access(beside, F_OK) == 0) (void)check_key(doctor, &key, "key", beside);
    return memcmp(&key, wanted, sizeof key) == 0;
}

/* Whose keys they are. */
static void check_keys(struct doctor *doctor)
{
    const struct doctor_settings *settings = &doctor->settings;
    const struct committee_file *file = &doctor->network.newest;
    struct public_key key, network_key;
    struct error_line error;

    doctor->self = AUTHORITIES_MAX;
    const bool has_signer = settings->signer[0] != '\0';
    const bool has_key =
        has_signer ? check_signer(doctor, &key) : check_key(doctor, &key, "key", settings->key);
    const bool has_network_key = check_key(doctor, &network_key, "key", settings->network_key);
    if (file->committee.count == 0 || !has_key) return;
    for (authority_t i = 0; i < file->committee.count; i++) {
        const struct member *member = &file->committee.members[i];

        /* A signer tells its first key alone. */
        if (holds(doctor, settings->key, key, &member->key) ||
            (has_signer && has_network_key && file->committee.epoch > 0 &&
             holds(doctor, settings->network_key, network_key, &member->network_key)))
            doctor->self = i;
    }
    if (doctor->self == AUTHORITIES_MAX &&
        doctor->node.of[CHECK_SETTINGS].verdict == CHECK_PASSED) {
        note("key",
             "no member of epoch %llu has it; the node starts, and takes no part until the "
             "committee admits it",
             (unsigned long long)file->committee.epoch);
        return;
    }
    if (doctor->self == AUTHORITIES_MAX) {
        wrong(doctor, "key",
              "compare committee.json with another member's (dsn committee show); a new member "
              "waits for its motion",
              "%s is no member's key in %s", has_signer ? settings->signer : settings->key,
              settings->committee);
        return;
    }
    const struct member *member = &file->committee.members[doctor->self];
    if (has_network_key && !holds(doctor, settings->network_key, network_key, &member->network_key))
        wrong(doctor, "key", "use the file that was made together with the signing key",
              "%s is not this member's network key", settings->network_key);
    else if (!has_network_key || !holds(doctor, settings->key, key, &member->key))
        note("key", "member %u, %s; only one of its two keys is checked", doctor->self + 1u,
             file->entries[doctor->self].name);
    else
        good("key", "member %u, %s", doctor->self + 1u, file->entries[doctor->self].name);
    if (has_signer && file->last_namespace > 0 &&
        signer_check_namespaces(settings->signer, &member->key, &error) != OK)
        wrong(doctor, "key", "restart dsn-signer with today's program; the node needs no restart",
              "the committee has namespaces, but %s", error.text);
}

/* `is_explained`: the checks of the committee and the keys have already said why the settings do not apply. */
static void report_node(struct doctor *doctor, bool is_explained)
{
    static const struct {
        const char *what;
        const char *remedy;
    } topics[CHECK_TOPICS] = {
        [CHECK_CONFIG] =
            {"config",
             "correct it, or the node does not start; dsn-node --help lists the settings"},
        [CHECK_SETTINGS] = {"settings", "correct it, or the node does not start"},
        [CHECK_ACCESS] = {"access", "correct the file or its name, or the node does not start"},
        [CHECK_STORE] = {"store", "the node does not start like this; see docs/operate/node.md "
                                  "before you delete anything"},
        [CHECK_HISTORY] = {"history",
                           "is a volume not mounted? Else the node fetches them by itself; "
                           "do not wipe another member before it has"},
    };

    for (size_t i = 0; i < CHECK_TOPICS; i++) {
        const struct check_finding *finding = &doctor->node.of[i];

        if (finding->verdict == CHECK_PASSED) good(topics[i].what, "%s", finding->line.text);
        if (finding->verdict == CHECK_NOTED) note(topics[i].what, "%s", finding->line.text);
        if (finding->verdict == CHECK_REFUSED && !(i == CHECK_SETTINGS && is_explained))
            wrong(doctor, topics[i].what, topics[i].remedy, "%s", finding->line.text);
    }
}

/* ---- the machine ----------------------------------------------------------------------------- */

/* Before the first start the directory may not be there yet: then what it will be in. */
static void shorten_to_what_exists(char *path)
{
    for (char *end; access(path, F_OK) != 0 && (end = strrchr(path, '/')) != NULL && end != path;)
        *end = '\0';
    if (access(path, F_OK) != 0) memcpy(path, path[0] == '/' ? "/" : ".", 2);
}

static void check_space(struct doctor *doctor, const char *directory)
{
    const struct space_finding finding = space_check(&doctor->node, directory);

    if (finding.remedy != NULL)
        wrong(doctor, "space", finding.remedy, "%s", finding.line.text);
    else
        (finding.is_note ? note : good)("space", "%s", finding.line.text);
}

static void check_disk(struct doctor *doctor)
{
    char *directory = doctor->settings.data_dir;

    shorten_to_what_exists(directory);
    struct disk_speed speed;
    struct error_line error;

    if (machine_measure_disk(&speed, directory, &error) != OK) {
        wrong(doctor, "disk", "make the directory, and give it to the node's user", "%s",
              error.text);
        return;
    }
    if (speed.median_us > WRITE_US_MAX)
        wrong(doctor, "disk", "give the store a local SSD that nobody else writes to",
              "a synced write takes %.1f ms, and up to %.1f ms; below %u ms is good",
              (double)speed.median_us / 1000, (double)speed.longest_us / 1000, WRITE_US_MAX / 1000);
    else
        good("disk", "a synced write takes %.1f ms, and up to %.1f ms",
             (double)speed.median_us / 1000, (double)speed.longest_us / 1000);
    check_space(doctor, directory);
}

static void check_files_limit(struct doctor *doctor)
{
    struct rlimit files;

    CHECK(getrlimit(RLIMIT_NOFILE, &files) == 0);
    if (files.rlim_max < FILES_MIN)
        wrong(doctor, "files", "raise the hard limit: LimitNOFILE of the service, ulimit -Hn",
              "a process may open %llu files, and a node wants %u",
              (unsigned long long)files.rlim_max, FILES_MIN);
    else
        good("files", "a process may open %llu", (unsigned long long)files.rlim_max);
}

static void check_clock(struct doctor *doctor)
{
    int64_t ahead_ms = 0;
    const bool is_compared =
        roll_call_compare_clocks(&ahead_ms, doctor->answers, &doctor->network.newest, doctor->self);
    const char *const remedy = "start NTP: systemctl enable --now systemd-timesyncd, or chrony";

    if (llabs(ahead_ms) > CLOCK_MS_MAX)
        wrong(doctor, "clock", remedy, "%.1f s %s the other members'",
              (double)llabs(ahead_ms) / 1000, ahead_ms > 0 ? "behind" : "ahead of");
    else if (is_compared)
        good("clock", "%lld ms from the other members'", llabs(ahead_ms));
    else if (machine_keeps_clock())
        good("clock", "kept by NTP");
    else
        wrong(doctor, "clock", remedy,
              "it is not synchronized, and no appointed member reports its time");
}

/* ---- ports ----------------------------------------------------------------------------------- */

/* Where this node listens, as dsn-node decides it. */
struct address doctor_own_address(const struct doctor *doctor, size_t port)
{
    const struct authority_entry *self = &doctor->network.newest.entries[doctor->self];
    const struct address *const others[] = {&self->primary, &self->worker, &self->exporter,
                                            &self->transactions, &self->http};
    struct address address = *others[port];

    if (doctor->settings.listen[port].host[0] != '\0') return doctor->settings.listen[port];
    if (port == DOCTOR_HTTP_PORT && !address_is_loopback(&address))
        snprintf(address.host, sizeof address.host, "127.0.0.1");
    return address;
}

/* Its HTTP port may need TLS, be elsewhere or answer late. The mesh port tells anybody whether a node has these keys. */
static bool has_own_node(const struct doctor *doctor)
{
    const struct committee *committee = &doctor->network.newest.committee;
    const struct address primary = doctor_own_address(doctor, 0);
    const struct knock knock = {
        KNOCK_KEYS,
        doctor->network.first.committee.digest,
        {(const uint8_t *)&committee->members[doctor->self], offsetof(struct member, stake)}};
    struct text_file objection;

    if (knock_ask(&objection, &primary, &knock) != OK) return false;
    const bool has_keys = objection.len == 0;
    text_file_free(&objection);
    return has_keys;
}

static void check_ports(struct doctor *doctor)
{
    const struct answer *own = &doctor->answers[doctor->self];
    int held[sizeof port_flags /
             sizeof port_flags[0]]; /* so that two flags with one port collide */
    size_t held_count = 0;
    bool are_free = true;

    if (own->json != NULL) {
        good("ports", "the node runs on them");
        return;
    }
    if (has_own_node(doctor)) {
        note("ports", "the node runs on them; its status is not shown to us (%s)", own->failure);
        return;
    }
    for (size_t i = 0; i < sizeof port_flags / sizeof port_flags[0]; i++) {
        const struct address address = doctor_own_address(doctor, i);
        struct error_line error;

        if (address_listen(&held[held_count], &address, &error) == OK) {
            held_count++;
            continue;
        }
        wrong(doctor, "ports",
              "ss -ltnp shows who has the port; an address of this machine has to be named",
              "%s: %s", port_flags[i], error.text);
        are_free = false;
    }
    while (held_count > 0)
        (void)close(held[--held_count]);
    if (are_free) good("ports", "the node does not run, and its ports are free");
}

/* ---- members --------------------------------------------------------------------------------- */

/* As it says itself, or has told our node. NULL: neither. */
static const char *version_of(const struct doctor *doctor, authority_t member)
{
    const json_t *own = doctor->self < AUTHORITIES_MAX ? doctor->answers[doctor->self].json : NULL;
    const json_t *said = doctor->answers[member].json, *peer;
    size_t index;

    json_array_foreach(json_object_get(own, "peers"), index, peer)
    {
        const char *name = json_string_value(json_object_get(peer, "name"));
        if (said == NULL && name != NULL &&
            strcmp(name, doctor->network.newest.entries[member].name) == 0)
            said = peer;
    }
    const json_t *version = json_object_get(said, "version");
    return json_string_length(version) > 0 ? json_string_value(version) : NULL;
}

static void check_member(struct doctor *doctor, authority_t i, const int *knocks)
{
    const struct authority_entry *entry = &doctor->network.newest.entries[i];
    const struct answer *answer = &doctor->answers[i];
    const struct address *const ports[] = {&entry->primary, &entry->worker};
    const struct authority_set elected = terms_elected(&doctor->network.newest);
    const char *version = version_of(doctor, i);

    for (size_t port = 0; port < 2; port++) {
        char text[ADDRESS_TEXT_BYTES_MAX];
        if (knocks[port] == 0) continue;
        address_format(text, ports[port]);
        wrong(doctor, entry->name,
              "does its node run? do firewalls let us through, there and here?", "%s: %s", text,
              knocks[port] == ENOENT ? "the name does not resolve" : strerror(knocks[port]));
        return;
    }
    if (version == NULL)
        note(entry->name, "can be reached; its version is not shown to us (%s)", answer->failure);
    else if (strcmp(version, DSN_VERSION) == 0)
        good(entry->name, "can be reached, version %s", version);
    else if (authority_set_has(&elected, i))
        note(entry->name, "can be reached, and names version %s; this is %s", version, DSN_VERSION);
    else
        wrong(doctor, entry->name, "bring all members to one version, one after the other",
              "can be reached, and has version %s; this is %s", version, DSN_VERSION);
}

static void check_members(struct doctor *doctor)
{
    const uint32_t count = doctor->network.newest.committee.count;
    struct address *addresses = calloc(2 * count, sizeof *addresses);
    int *knocks = calloc(2 * count, sizeof *knocks);

    CHECK(addresses != NULL && knocks != NULL);
    for (uint32_t i = 0; i < count; i++) {
        addresses[2 * i] = doctor->network.newest.entries[i].primary;
        addresses[2 * i + 1] = doctor->network.newest.entries[i].worker;
    }
    machine_knock(knocks, addresses, 2 * count, doctor->settings.timeout);
    for (uint32_t i = 0; i < count; i++)
        if (i != doctor->self) check_member(doctor, (authority_t)i, &knocks[2 * i]);
    free(addresses);
    free(knocks);
}

/* A member works with such links, only more slowly. */
static void check_links(const struct doctor *doctor)
{
    for (enum link_fault fault = 0; fault < LINK_FAULTS; fault++) {
        const struct link_finding finding =
            link_check(doctor->answers[doctor->self].json, &doctor->network.newest, fault);

        if (finding.remedy != NULL)
            note("links", "warning: %s; %s", finding.line.text, finding.remedy);
    }
}

/* A daily quota that refuses one client's excess works as the committee has set it. */
static void check_quotas(struct doctor *doctor)
{
    for (size_t ns = 0; doctor->self < AUTHORITIES_MAX && ns < NAMESPACES_MAX; ns++) {
        const struct quota_finding finding = quota_check(doctor->answers[doctor->self].json, ns);

        if (finding.refuses_all)
            wrong(doctor, "quota", finding.remedy, "%s", finding.line.text);
        else if (finding.remedy != NULL)
            printf("%-6s %-10s %s\n%-17s -> %s\n", "note", "quota", finding.line.text, "",
                   finding.remedy);
    }
}

int dsn_doctor(int argc, char **argv)
{
    static struct doctor doctor; /* large */
    struct doctor_settings *settings = &doctor.settings;
    struct error_line error;
    const int code = config_start(settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const struct connect_flags flags = {.tls_ca = settings->tls_ca,
                                        .token_file = settings->node_token_file,
                                        .token_flag = "--node-token-file",
                                        .tls =
                                            settings->tls || settings->tls_certificate[0] != '\0'};
    const enum status status = connect_access(&doctor.access, &flags, &error);
    if (status != OK) return dsn_fail("dsn doctor", &error, status);
    check_node(&doctor.node, &program, argc, argv, settings->timeout);
    check_committee(&doctor);
    check_keys(&doctor);
    doctor_check_offline_key(&doctor);
    report_node(&doctor, doctor.has_findings);
    check_disk(&doctor);
    check_files_limit(&doctor);
    if (doctor.network.newest.committee.count > 0) doctor_call_members(&doctor);
    check_clock(&doctor);
    if (doctor.self < AUTHORITIES_MAX) check_ports(&doctor);
    if (doctor.network.newest.committee.count > 0) check_members(&doctor);
    if (doctor.self < AUTHORITIES_MAX) check_links(&doctor);
    if (doctor.network.newest.committee.count > 0) doctor_check_rollups(&doctor);
    check_quotas(&doctor);
    roll_call_free(doctor.answers);
    network_close(&doctor.network);
    client_access_clear(&doctor.access);
    config_free(settings, &program);
    return doctor.has_findings ? EXIT_FAILURE : EXIT_SUCCESS;
}
