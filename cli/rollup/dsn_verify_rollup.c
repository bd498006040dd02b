/* dsn verify-rollup: tells a user whether to deposit (audit.h). */
#include <stdlib.h>

#include "cli/connect.h"
#include "cli/dsn.h"
#include "cli/rollup/audit.h"
#include "common/access/access.h"
#include "common/config/fields.h"

#define EXIT_UNCHECKED 3

/* A rollup node that is further behind L1 could hide an announcement or a halt. */
#define LAG_LEVELS_MAX 20

#define FIELD(name)    offsetof(struct audit_settings, name)
static const struct config_field fields[] = {
    {"l1_node_url", CONFIG_STRING, FIELD(l1_node_url), NULL, 0, 0, NULL,
     "octez-node that you trust, and that still has the rollup's origination", 0},
    {"rollup", CONFIG_STRING, FIELD(rollup), NULL, 0, 0, NULL, "address (sr1...) of the rollup", 0},
    {"kernel", CONFIG_STRING, FIELD(kernel), NULL, 0, 0, NULL,
     "the rollup's first kernel, packed or as built, whose code you trust", 0},
    {"upgrades", CONFIG_LIST, FIELD(upgrades), "", 0, 0, NULL,
     "later and announced kernels whose code you trust", 0},
    {"may_return", CONFIG_LIST, FIELD(may_return), "", 0, 0, NULL,
     "files among --kernel and --upgrades that may run again, although another kernel has replaced "
     "them",
     0},
    {"installer", CONFIG_STRING, FIELD(installer), "", 0, 0, NULL,
     "installer.wasm that you made yourself with the originator's build of DSN; empty: only this "
     "build's installer passes",
     0},
    COMMITTEE_FIELD_WITH(
        struct audit_settings,
        committee,
        "",
        "committee.json of the network that you expect; empty: the committee is only shown, and "
        "its election is not checked"),
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "", 0, 0, NULL,
     "rollup node that you trust, in archive mode; empty: the rollup's state is not checked", 0},
    PREFIX_FIELD(struct audit_settings, prefix),
    {"min_notice", CONFIG_DURATION, FIELD(min_notice), "3d", 0, 0, NULL,
     "shortest notice of a new kernel that you accept", 0},
    {"scan_levels", CONFIG_U32, FIELD(scan_levels), "2000", 0, 0, NULL,
     "most L1 blocks to search for announcements; for an older rollup, the rollup node is asked",
     0},
    CLIENT_ACCESS_FIELDS(struct audit_settings),
};

static const struct config_program program = {
    .name = "dsn verify-rollup",
    .about = "Checks a rollup before you deposit: its origination and later kernels, its "
             "committee, bridge, stakers and notice. Each line says whom it trusts. Exit code 0 "
             "means that all checks passed, 1 that one failed, and 3 that one could not be made.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* An installer would be compared with itself, whatever it plants. */
static enum status add_kernel(struct audit *audit, const char *path, struct error_line *error)
{
    struct audit_file file = {.path = path};
    struct digest installed;

    if (kernel_file_read(&file.data, &file.len, path, error) != OK) return ERR_CONFIG;
    const struct bytes wasm = audit_bytes(&file);
    if (wasm.len > 0) page_tree(&file.root, wasm.data, wasm.len, NULL, NULL);
    audit->kernels[audit->kernels_count++] = file;
    if (pack_read_root(&installed, wasm))
        return error_line_set(error, ERR_CONFIG, "%s: is an installer; expected its kernel", path);
    if (audit->kernels_count > 1) return OK;

    const enum status status = pack_read_config(&audit->config, wasm);
    audit->has_config = status == OK;
    if (status == ERR_NOT_FOUND && pack_takes_first_layout(wasm))
        return error_line_set(error, ERR_CONFIG,
                              "%s: is built from release 5b4c319; expected its packed file", path);
    if ((status == OK || status == ERR_NOT_FOUND) && !pack_is_foreign(wasm)) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: expected a DSN kernel of this release or an earlier one", path);
}

static enum status check_may_return(const struct audit *audit, struct error_line *error)
{
    const struct config_list *paths = &audit->settings.may_return;

    for (size_t i = 0; i < paths->count; i++) {
        size_t given = 0;

        while (given < audit->kernels_count &&
               strcmp(audit->kernels[given].path, paths->items[i]) != 0)
            given++;
        if (given == audit->kernels_count)
            return error_line_set(error, ERR_CONFIG,
                                  "--may-return: %s: expected a name as in --kernel or --upgrades",
                                  paths->items[i]);
    }
    return OK;
}

static enum status read_inputs(struct audit *audit, struct error_line *error)
{
    const struct audit_settings *settings = &audit->settings;

    if (base58_decode(audit->address, BASE58_ROLLUP, settings->rollup) != OK)
        return error_line_set(error, ERR_CONFIG, "--rollup: expected an address sr1...");
    enum status status = add_kernel(audit, settings->kernel, error);
    for (size_t i = 0; status == OK && i < settings->upgrades.count; i++)
        status = add_kernel(audit, settings->upgrades.items[i], error);
    if (status == OK) status = check_may_return(audit, error);
    if (status == OK && settings->installer[0] != '\0')
        status = kernel_file_read(&audit->installer.data, &audit->installer.len,
                                  settings->installer, error);
    if (status == OK && settings->committee[0] != '\0')
        status = network_load(&audit->network, settings->committee, error);
    return status == OK ? ask_expect_rollup(settings->rollup, error) : ERR_CONFIG;
}

static enum status open_l1(struct audit *audit, struct error_line *error)
{
    const struct server l1 = audit_l1(audit);
    json_t *json = ask(&l1, "/chains/main/blocks/head~2/header", NULL, error);

    if (json == NULL) return connect_failure(&l1);
    bool is_read = rollup_read_level(&audit->final_level, json_object_get(json, "level"));
    json_decref(json);
    if (!is_read || audit->final_level == INT32_MAX)
        return error_line_set(error, ERR_IO, "--l1-node-url: expected an octez-node");

    json = audit_ask_context(audit, audit->final_level, "genesis_info");
    is_read = rollup_read_level(&audit->first_level, json_object_get(json, "level"));
    json_decref(json);
    if (is_read && audit->first_level <= audit->final_level) return OK;
    return error_line_set(error, ERR_IO,
                          "L1's final block lacks this rollup, or the node's ACL hides it: %s",
                          audit->failure.text);
}

/* Returns the rollup node's final level, or 0 with a `failure`. */
static int32_t find_node_level(struct audit *audit)
{
    const struct server node = audit_node(audit);
    json_t *json = ask(&node, "/global/block/finalized/level", NULL, &audit->failure);
    int32_t level = 0;
    char block[16];

    if (json == NULL) return 0;
    const bool is_read = rollup_read_level(&level, json);
    json_decref(json);
    if (!is_read || level < audit->final_level - LAG_LEVELS_MAX) {
        (void)error_line_set(&audit->failure, OK,
                             "--rollup-node-url: it is at level %d, and L1 at %d", level,
                             audit->final_level);
        return 0;
    }
    json_t *ours = audit_ask_l1(audit, level, "hash");
    json_t *theirs = ours == NULL ? NULL : audit_ask_node(audit, level, "hash");
    const bool is_same = json_equal(ours, theirs) != 0;
    if (theirs != NULL && !is_same)
        (void)error_line_set(&audit->failure, OK,
                             "--rollup-node-url: it follows another chain than --l1-node-url");
    json_decref(ours);
    json_decref(theirs);
    if (!is_same || !audit_read_values(audit, &audit->values, level)) return 0;
    (void)snprintf(block, sizeof block, "%d", level);
    return deciders_ask(&audit->deciders, &node, block, audit->settings.prefix, &audit->failure) ==
                   OK
               ? level
               : 0;
}

/* Only wrong flags are an error. Without the node, the checks that need it say so. */
static enum status open_node(struct audit *audit, struct error_line *error)
{
    const struct server node = audit_node(audit);
    struct answer answer;

    if (node.url[0] == '\0')
        return error_line_set(&audit->no_node, OK, "that needs --rollup-node-url");
    const enum status status =
        ask_bytes(&answer, &node, "/global/smart_rollup_address", (struct bytes){NULL, 0}, error);
    if (answer.code == 200 && answer.json != NULL) {
        audit->node_level = find_node_level(audit);
        *error = audit->failure;
    }
    audit->no_node = *error;
    json_decref(answer.json);
    return status;
}

static void check_configured(struct audit *audit)
{
    const struct config *config = &audit->config;
    char parameters[2 * sizeof config->application + 1];

    audit_governance(audit);
    audit_committee(audit);
    if (pack_is_wrapped(audit_bytes(&audit->kernels[0]))) {
        audit_report(audit, AUDIT_UNCHECKED, "guest", NULL,
                     "a wrapped kernel has its own setup, contracts, upgrades and notice");
        return;
    }
    if (!config->has_bridge) {
        audit_report(audit, AUDIT_WRONG, "bridge", NULL, "the kernel names none");
        return;
    }
    hex_encode(parameters, config->application + 1, config->application_len - 1);
    if (config->application_len > 1)
        audit_report(audit, AUDIT_NOTE, "parameters", "the origination",
                     "%s; the application gives them their meaning", parameters);
    audit_bridge(audit);
    audit_kernels(audit);
    audit_pending(audit);
    audit_notice(audit);
    audit_halt(audit);
}

static int run_checks(struct audit *audit)
{
    audit_origination(audit);
    audit_sort_kernels(audit);
    audit_whitelist(audit);
    audit_commitments(audit);
    audit_election(audit);
    if (audit->has_config)
        check_configured(audit);
    else
        audit_report(audit, AUDIT_UNCHECKED, "others", NULL,
                     "they need the origination, or a packed --kernel");
    printf(
        "Never checked: what the kernels' code does, who holds the committee's keys, the "
        "commitments before the last cemented one, and whether an honest staker keeps watching.\n");
    if (audit->counts[AUDIT_WRONG] > 0) {
        printf("Do not deposit.\n");
        return EXIT_FAILURE;
    }
    if (audit->counts[AUDIT_UNCHECKED] > 0) {
        printf("No check failed, but make the missing ones before you deposit.\n");
        return EXIT_UNCHECKED;
    }
    printf("All checks passed.\n");
    return EXIT_SUCCESS;
}

int dsn_verify_rollup(int argc, char **argv)
{
    static struct audit audit; /* large */
    struct error_line error = {""};
    int code = config_start(&audit.settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = read_inputs(&audit, &error);
    if (status == OK) status = open_l1(&audit, &error);
    if (status == OK) status = open_node(&audit, &error);
    code = status == OK ? run_checks(&audit) : dsn_fail(program.name, &error, status);

    for (size_t i = 0; i < audit.kernels_count; i++)
        free(audit.kernels[i].data);
    free(audit.installer.data);
    json_decref(audit.origination);
    network_close(&audit.network);
    config_free(&audit.settings, &program);
    return code;
}
