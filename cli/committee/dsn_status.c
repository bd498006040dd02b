#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/committee/lane_advice.h"
#include "cli/committee/link_check.h"
#include "cli/committee/quota_check.h"
#include "cli/committee/roll_call.h"
#include "cli/connect.h"
#include "cli/dev/workspace.h"
#include "cli/dsn.h"
#include "common/access/access.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/membership/member_access.h"

struct status_settings {
    char *committee;
    bool json;
    uint64_t timeout;
    bool tls;
    char *tls_ca;
    char *token_file;
    char *client_key;
};

static const struct config_field fields[] = {
    COMMITTEE_FIELD_WITH(struct status_settings,
                         committee,
                         "",
                         "committee.json of the network; empty: that of dsn dev in this directory"),
    {"json", CONFIG_BOOL, offsetof(struct status_settings, json), "false", 0, 0, NULL,
     "print each node's answer as one JSON object per line", 0},
    {"timeout", CONFIG_DURATION, offsetof(struct status_settings, timeout), "2s", 1000, 60000000,
     NULL, "how long to wait for a node", 0},
    {"tls", CONFIG_BOOL, offsetof(struct status_settings, tls), "false", 0, 0, NULL,
     "connect with TLS; implied by --tls-ca", 0},
    CLIENT_ACCESS_FIELDS(struct status_settings),
    CLIENT_KEY_FIELD(struct status_settings),
};

static const struct config_program program = {
    .name = "dsn status",
    .about = "Asks every node of a committee for its status. Exits with code 1 unless a quorum is "
             "ready.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static uint64_t number(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

/* Without what could drive a terminal. */
static struct error_line version_of(const json_t *json)
{
    const char *version = json_string_value(json_object_get(json, "version"));
    struct error_line line;

    (void)error_line_set(&line, OK, "%.20s", version != NULL ? version : "-");
    return line;
}

static uint32_t peers_up(const json_t *json)
{
    const json_t *peer;
    size_t index;
    uint32_t count = 0;

    json_array_foreach(json_object_get(json, "peers"), index, peer)
    {
        if (json_is_true(json_object_get(peer, "up"))) count++;
    }
    return count;
}

/* Both answer us, and not each other: something lies between them. */
static void print_cut_links(const struct answer *answers,
                            const struct committee_file *file,
                            const json_t *json)
{
    const json_t *peer;
    size_t index;

    json_array_foreach(json_object_get(json, "peers"), index, peer)
    {
        const uint64_t id = number(peer, "id");
        if (json_is_true(json_object_get(peer, "up"))) continue;
        if (id < 1 || id > file->committee.count || answers[id - 1].json == NULL) continue;
        printf("%-10s does not reach %s, which runs\n", "", file->entries[id - 1].name);
    }
}

static void print_poor_links(const struct committee_file *file, const json_t *json)
{
    for (enum link_fault fault = 0; fault < LINK_FAULTS; fault++) {
        const struct link_finding finding = link_check(json, file, fault);

        if (finding.remedy != NULL) printf("%-10s %s; %s\n", "", finding.line.text, finding.remedy);
    }
}

/* Those that do not work. */
static void print_rollup_nodes(const json_t *namespaces)
{
    for (size_t ns = 0; ns < json_array_size(namespaces); ns++) {
        const char *state =
            json_string_value(json_object_get(json_array_get(namespaces, ns), "rollup_node"));
        struct error_line line; /* without what could drive a terminal */

        if (state == NULL || strcmp(state, "ok") == 0) continue;
        (void)error_line_set(&line, OK, "rollup node of namespace %zu: %.40s", ns, state);
        printf("%-10s %s\n", "", line.text);
    }
}

static void print_quotas(const json_t *json)
{
    for (size_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct quota_finding finding = quota_check(json, ns);

        if (finding.remedy != NULL) printf("%-10s quota: %s\n", "", finding.line.text);
    }
}

static void print_table(const struct answer *answers, const struct committee_file *file)
{
    const int width = dsn_committee_name_width(file, 10);

    printf("%-*s %-5s %8s %8s %9s %9s %4s %5s %8s %5s %s\n", width, "node", "ready", "round",
           "anchor", "pre-block", "certified", "lag", "peers", "disk MB", "epoch", "version");
    for (uint32_t i = 0; i < file->committee.count; i++) {
        const json_t *json = answers[i].json;
        if (json == NULL) {
            printf("%-*s %s\n", width, file->entries[i].name, answers[i].failure);
            continue;
        }
        const char *reason = json_string_value(json_object_get(json, "reason"));
        printf("%-*s %-5s %8" PRIu64 " %8" PRIu64 " %9" PRIu64 " %9" PRIu64 " %4" PRIu64
               " %5u %8.1f %5" PRIu64 " %s\n",
               width, file->entries[i].name,
               json_is_true(json_object_get(json, "ready")) ? "yes" : "no", number(json, "round"),
               number(json, "anchor_round"), number(json, "preblock_index"),
               number(json, "certified_index"), number(json, "lag"), peers_up(json),
               (double)(number(json, "store_bytes") + number(json, "batch_log_bytes")) / 1e6,
               number(json, "epoch"), version_of(json).text);
        const json_t *namespaces = json_object_get(json, "namespaces");
        for (size_t ns = 1; ns < json_array_size(namespaces); ns++)
            printf("%-*s namespace %-13zu %9" PRIu64 " %9" PRIu64 "\n", width, "", ns,
                   number(json_array_get(namespaces, ns), "preblock_index"),
                   number(json_array_get(namespaces, ns), "certified_index"));
        print_rollup_nodes(namespaces);
        print_quotas(json);
        if (json_is_true(json_object_get(json, "closing")))
            printf("%-10s hands over to the next committee\n", "");
        if (reason != NULL) {
            struct error_line line; /* without what could drive a terminal */

            (void)error_line_set(&line, OK, "%.100s", reason);
            printf("%-10s not ready: %s\n", "", line.text);
        }
        print_cut_links(answers, file, json);
        print_poor_links(file, json);
    }
    lane_advice_warn(file->committee.count, committee_file_lanes(file));
    const struct error_line advice = lane_advice(answers, file);
    if (advice.text[0] != '\0') printf("\n%s\n", advice.text);
}

static void print_json(const struct answer *answers, const struct committee_file *file)
{
    for (uint32_t i = 0; i < file->committee.count; i++) {
        if (answers[i].json != NULL) {
            json_dumpf(answers[i].json, stdout, JSON_COMPACT);
            printf("\n");
        } else {
            json_t *json = json_pack("{s:s, s:s%}", "name", file->entries[i].name, "error",
                                     answers[i].failure, strlen(answers[i].failure));
            CHECK(json != NULL);
            json_dumpf(json, stdout, JSON_COMPACT);
            printf("\n");
            json_decref(json);
        }
    }
}

static bool is_quorum_ready(const struct answer *answers, const struct committee *committee)
{
    stake_t stake = 0;
    for (uint32_t i = 0; i < committee->count; i++)
        if (json_is_true(json_object_get(answers[i].json, "ready")))
            stake += committee->members[i].stake;
    return stake >= committee->quorum;
}

static bool has_all(const struct answer *answers, const struct committee *committee)
{
    for (uint32_t i = 0; i < committee->count; i++)
        if (answers[i].json == NULL) return false;
    return true;
}

/* Again as long as somebody speaks of a later epoch, and a handover bears him out. */
static void call_present(struct answer *answers,
                         struct network *network,
                         const struct client_access *access,
                         uint64_t timeout_us)
{
    struct error_line error;
    uint64_t known, claimed = 0;

    do {
        known = network->newest.committee.epoch;
        roll_call_free(answers);
        roll_call(answers, network, access, NULL, timeout_us);
        for (uint32_t i = 0; i < network->newest.committee.count; i++)
            claimed = u64_max(claimed, number(answers[i].json, "epoch"));
        /* A member with a new network key cannot be reached with the old one. */
        if (access->has_key && !has_all(answers, &network->newest.committee))
            (void)network_ask(network, &error);
        else if (claimed > known && network_ask(network, &error) != OK)
            fprintf(stderr, "dsn status: the members may have changed: %s\n", error.text);
    } while (network->newest.committee.epoch != known);
}

static enum status load_network(struct network *ret, const char *path, struct error_line *error)
{
    if (path[0] == '\0') path = workspace_find_committee();
    if (path != NULL) return network_load(ret, path, error);
    return error_line_set(error, ERR_CONFIG,
                          "--committee: required, unless this directory has the network of dsn dev "
                          "or of make run");
}

int dsn_status(int argc, char **argv)
{
    static struct network network; /* large */
    static struct answer answers[AUTHORITIES_MAX];
    struct status_settings settings;
    struct error_line error;
    struct client_access access = {0};
    int code = config_start(&settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const struct connect_flags flags = {.tls_ca = settings.tls_ca,
                                        .token_file = settings.token_file,
                                        .client_key = settings.client_key,
                                        .tls = settings.tls};
    if (connect_access(&access, &flags, &error) != OK ||
        load_network(&network, settings.committee, &error) != OK ||
        member_access_check_token(&access, &network.newest, "--token-file", &error) != OK) {
        client_access_clear(&access);
        network_close(&network);
        config_free(&settings, &program);
        return dsn_fail(program.name, &error, ERR_CONFIG);
    }
    call_present(answers, &network, &access, settings.timeout);
    if (settings.json)
        print_json(answers, &network.newest);
    else
        print_table(answers, &network.newest);
    code = is_quorum_ready(answers, &network.newest.committee) ? EXIT_SUCCESS : EXIT_FAILURE;
    roll_call_free(answers);
    network_close(&network);
    client_access_clear(&access);
    config_free(&settings, &program);
    return code;
}
