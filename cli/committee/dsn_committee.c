/* dsn committee join, new: members with their keys. What a member sends to the others, member.json, is a committee file with
 * itself as the only member; a network from one hand is made of such members, too. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/committee/member_folder.h"
#include "cli/committee/rule_flags.h"
#include "cli/dsn.h"
#include "common/config/config.h"
#include "common/directory.h"
#include "common/format/format.h"

/* ---- committee join -------------------------------------------------------------------------- */

struct join {
    char *name;
    char *host;
    char *client_host;
    char *http_host;
    char *dir;
    uint32_t port_base;
    uint32_t stake;
    char *offline_key;
    char *committee;
    struct folder_flags folder;
    bool is_one_of_new; /* whose operator may give the nodes other settings than node.json */
};

static const struct config_field join_fields[] = {
    {"name", CONFIG_STRING, offsetof(struct join, name), NULL, 0, 0, NULL, "name of the member",
     'n'},
    {"host", CONFIG_STRING, offsetof(struct join, host), NULL, 0, 0, NULL,
     "host name or IP address at which the other members reach this node", 0},
    {"client_host", CONFIG_STRING, offsetof(struct join, client_host), "", 0, 0, NULL,
     "host at which sequencers, observers and clients reach its two gRPC ports; empty: --host", 0},
    {"http_host", CONFIG_STRING, offsetof(struct join, http_host), "", 0, 0, NULL,
     "host at which dsn status and observers reach its HTTP port; empty: --host", 0},
    {"dir", CONFIG_STRING, offsetof(struct join, dir), NULL, 0, 0, NULL,
     "directory for the node's keys, settings and member.json; nothing is overwritten", 0},
    {"offline_key", CONFIG_STRING, offsetof(struct join, offline_key), "", 0, 0, NULL,
     "file to create for the offline key; empty: DIR.offline-key, or DIR/offline-key if --host is "
     "on loopback",
     0},
    FOLDER_FIELDS(struct join, folder),
    COMMITTEE_FIELD_WITH(struct join,
                         committee,
                         "",
                         "committee.json of the running network to join; empty: a new network"),
    {"port_base", CONFIG_U32, offsetof(struct join, port_base), "64010", 1, 65531, NULL,
     "first of the node's five consecutive ports", 0},
    {"stake", CONFIG_U32, offsetof(struct join, stake), "1", 1, 0, NULL,
     "the member's stake, as agreed with the others", 0},
};

static const struct config_program join_program = {
    .name = "dsn committee join",
    .about = "Generates one member's keys, its node's settings, and member.json. That file is "
             "public: send it to the "
             "member who runs dsn committee propose.",
    .fields = join_fields,
    .fields_count = sizeof join_fields / sizeof join_fields[0],
};

static enum status make_directory(const char *path, struct error_line *error)
{
    if (directory_make(path, 0700)) return OK;
    return error_line_set(error, ERR_IO, "%s: cannot be made: %s", path, strerror(errno));
}

static enum status set_address(struct address *ret,
                               struct error_line *error,
                               const char *flag,
                               const char *host,
                               uint32_t port)
{
    char text[ADDRESS_TEXT_BYTES_MAX];
    struct address again;

    CHECK(port <= UINT16_MAX);
    if (!address_of_host(ret, host, (uint16_t)port))
        return error_line_set(error, ERR_CONFIG, "%s: too long", flag);
    /* What everybody reads from the file later. */
    address_format(text, ret);
    if (address_parse(&again, text) != OK || strcmp(again.host, ret->host) != 0)
        return error_line_set(error, ERR_CONFIG,
                              "%s: %s: expected a name or an address, without port", flag, host);
    return OK;
}

enum status dsn_committee_place(struct authority_entry *entry,
                                const struct dsn_hosts *hosts,
                                uint32_t port_base,
                                struct error_line *error)
{
    struct address *addresses[] = {&entry->primary, &entry->exporter, &entry->transactions,
                                   &entry->worker, &entry->http};
    const char *const own[] = {"", hosts->client_host, hosts->client_host, "", hosts->http_host};
    const char *const flags[] = {"", "--client-host", "--client-host", "", "--http-host"};
    enum status status = OK;

    for (uint32_t i = 0; status == OK && i < 5; i++) {
        const struct address before = *addresses[i];
        const bool has_own = own[i][0] != '\0';
        const char *host = has_own ? own[i] : hosts->host;

        status = set_address(addresses[i], error, has_own ? flags[i] : "--host",
                             host[0] != '\0' ? host : before.host,
                             port_base > 0 ? port_base + i : before.port);
    }
    return status;
}

/* Beside the directory, so that it does not travel with it to the node's machine. A network on loopback has only one. */
static void name_offline_key(char ret[PATH_MAX], const struct join *settings)
{
    char real[PATH_MAX];
    struct address host;
    const bool is_local = address_of_host(&host, settings->host, 0) && address_is_loopback(&host);
    const char *directory = settings->dir;
    size_t len = strlen(directory);

    while (len > 1 && directory[len - 1] == '/')
        len--;
    if (len > 0 && directory[len - 1] == '.' && realpath(directory, real) != NULL)
        len = strlen(directory = real);
    if (settings->offline_key[0] != '\0')
        snprintf(ret, PATH_MAX, "%s", settings->offline_key);
    else
        snprintf(ret, PATH_MAX, "%.*s%coffline-key", (int)u64_min(len, PATH_MAX / 2), directory,
                 is_local ? '/' : '.');
}

static enum status make_keys(struct committee_file *file,
                             const struct join *settings,
                             struct error_line *error)
{
    static const char *const names[] = {"key", "network-key"};
    struct member *member = &file->committee.members[0];
    struct public_key *keys[] = {&member->key, &member->network_key};
    char path[PATH_MAX];

    file->entries[0].has_offline_key = true;
    name_offline_key(path, settings);
    enum status status = dsn_make_key(&file->entries[0].offline_key, path, error);
    for (size_t i = 0; status == OK && i < sizeof keys / sizeof keys[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", settings->dir, names[i]);
        status = dsn_make_key(keys[i], path, error);
    }
    return status;
}

/* `file` gets the only member. */
static enum status make_member(struct committee_file *file,
                               struct error_line *error,
                               const struct join *settings)
{
    const struct dsn_hosts hosts = {settings->host, settings->client_host, settings->http_host};
    const bool is_newcomer = settings->committee[0] != '\0';
    struct authority_entry *entry = &file->entries[0];
    char path[4096];

    if (!authority_name_is_valid(settings->name))
        return error_line_set(error, ERR_CONFIG, "--name: expected " AUTHORITY_NAME_EXPECTED);
    snprintf(entry->name, sizeof entry->name, "%s", settings->name);
    enum status status = dsn_committee_place(entry, &hosts, settings->port_base, error);
    snprintf(path, sizeof path, "%s/member.json", settings->dir);
    if (status == OK && access(path, F_OK) == 0)
        return error_line_set(error, ERR_CONFLICT, "%s: exists already", path);
    file->committee.count = 1;
    file->committee.members[0].stake = settings->stake;
    if (status == OK) status = member_folder_check(&settings->folder, error);
    if (status == OK && !settings->is_one_of_new)
        status = member_folder_check_rollup(&settings->folder, &entry->transactions, error);
    if (status == OK) status = make_directory(settings->dir, error);
    if (status == OK && is_newcomer)
        status = member_folder_put_network(settings->dir, settings->committee, error);
    if (status == OK) status = make_keys(file, settings, error);
    if (status == OK)
        status = member_folder_write(settings->dir, &settings->folder,
                                     is_newcomer ? FOLDER_NEWCOMER : FOLDER_FOUNDER, error);
    return status == OK ? committee_file_save(file, path, error) : status;
}

int dsn_committee_join(int argc, char **argv)
{
    static struct committee_file file; /* large */
    char offline_key[PATH_MAX];
    struct join settings = {0};
    struct error_line error;
    int code = config_start(&settings, NULL, &join_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = make_member(&file, &error, &settings);
    name_offline_key(offline_key, &settings);
    if (status == OK)
        printf("%s/member.json: send it to whoever makes the committee file\n"
               "%s/node.json: the settings for dsn-node --config\n"
               "%s: take it off this machine; it alone can replace the node's keys\n",
               settings.dir, settings.dir, offline_key);
    config_free(&settings, &join_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn committee join", &error, status);
}

/* ---- committee new --------------------------------------------------------------------------- */

struct committee_new {
    uint32_t nodes;
    char *dir;
    char *host;
    uint32_t port_base;
    struct config_list stakes;
    struct rule_flags rules;
    struct folder_flags folder;
};

static const struct config_field new_fields[] = {
    {"nodes", CONFIG_U32, offsetof(struct committee_new, nodes), "7", 1, AUTHORITIES_MAX, NULL,
     "number of members", 'n'},
    {"dir", CONFIG_STRING, offsetof(struct committee_new, dir), NULL, 0, 0, NULL,
     "directory for committee.json and each member's node-N; nothing is overwritten", 0},
    {"host", CONFIG_STRING, offsetof(struct committee_new, host), "127.0.0.1", 0, 0, NULL,
     "host in every address; {n} stands for the node's number", 0},
    {"port_base", CONFIG_U32, offsetof(struct committee_new, port_base), "64000", 1, 64535, NULL,
     "node N uses the ports base + 10 N + 0 .. 4", 0},
    {"stakes", CONFIG_LIST, offsetof(struct committee_new, stakes), "", 0, 0, NULL,
     "stakes of the members in their order; 1 for those without one", 0},
    RULE_FIELDS(struct committee_new),
    FOLDER_FIELDS(struct committee_new, folder),
};

static const struct config_program new_program = {
    .name = "dsn committee new",
    .about = "Generates every member's keys, and committee.json, for a network with a single "
             "operator. Independent members use dsn committee join instead.",
    .fields = new_fields,
    .fields_count = sizeof new_fields / sizeof new_fields[0],
};

static enum status read_stake(uint32_t *ret, const char *text, struct error_line *error)
{
    char *end;
    const unsigned long stake = strtoul(text, &end, 10);

    if (*end != 0 || stake < 1 || stake > UINT32_MAX)
        return error_line_set(error, ERR_CONFIG, "--stakes: %s: expected 1..4294967295", text);
    *ret = (uint32_t)stake;
    return OK;
}

/* Member `node` joins. */
static enum status make_node(struct committee_file *file,
                             struct error_line *error,
                             const struct committee_new *settings,
                             uint32_t node)
{
    static struct committee_file member; /* large */
    const char *hole = strstr(settings->host, "{n}");
    const int before = hole != NULL ? (int)(hole - settings->host) : (int)strlen(settings->host);
    char name[AUTHORITY_NAME_BYTES_MAX];
    char number[16] = "";
    char host[ADDRESS_HOST_BYTES_MAX + 1]; /* one more than a good one has */
    char directory[4096], none[] = "";
    struct join join = {.name = name,
                        .host = host,
                        .client_host = host,
                        .http_host = host,
                        .dir = directory,
                        .port_base = settings->port_base + 10 * node,
                        .stake = 1,
                        .offline_key = none,
                        .committee = none,
                        .folder = settings->folder,
                        .is_one_of_new = true};

    if (join.port_base + 4 > UINT16_MAX)
        return error_line_set(error, ERR_CONFIG, "--port-base: node %u would need port %u", node,
                              join.port_base + 4);
    if (hole != NULL) snprintf(number, sizeof number, "%u", node);
    snprintf(name, sizeof name, "node-%u", node);
    snprintf(host, sizeof host, "%.*s%s%s", before, settings->host, number,
             hole != NULL ? hole + 3 : "");
    snprintf(directory, sizeof directory, "%s/node-%u", settings->dir, node);
    enum status status = OK;
    if (node <= settings->stakes.count)
        status = read_stake(&join.stake, settings->stakes.items[node - 1], error);
    if (status == OK) status = make_member(&member, error, &join);
    if (status == OK) status = dsn_committee_add(file, &member, error);
    return status;
}

static enum status make_committee(struct committee_file *file,
                                  struct error_line *error,
                                  const struct committee_new *settings)
{
    char path[4096];

    if (settings->stakes.count > settings->nodes)
        return error_line_set(error, ERR_CONFIG, "--stakes: %zu stakes for %u nodes",
                              settings->stakes.count, settings->nodes);
    if (settings->stakes.count > 0 && settings->stakes.count < settings->nodes)
        fprintf(stderr, "dsn committee new: --stakes: %zu stakes for %u nodes; the others get 1\n",
                settings->stakes.count, settings->nodes);
    enum status status = rule_flags_apply(file, &settings->rules, error);

    if (status == OK) status = make_directory(settings->dir, error);
    snprintf(path, sizeof path, "%s/committee.json", settings->dir);
    if (status == OK && access(path, F_OK) == 0)
        return error_line_set(error, ERR_CONFLICT, "%s: exists already", path);
    for (uint32_t node = 1; status == OK && node <= settings->nodes; node++)
        status = make_node(file, error, settings, node);
    if (status == OK) status = dsn_committee_assemble(file, path, error);
    for (uint32_t node = 1; status == OK && node <= settings->nodes; node++) {
        char directory[4096];

        snprintf(directory, sizeof directory, "%s/node-%u", settings->dir, node);
        status = member_folder_put_network(directory, path, error);
    }
    return status;
}

int dsn_committee_new(int argc, char **argv)
{
    static struct committee_file file; /* large */
    struct committee_new settings;
    struct error_line error;
    int code = config_start(&settings, NULL, &new_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = make_committee(&file, &error, &settings);
    config_free(&settings, &new_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn committee new", &error, status);
}
