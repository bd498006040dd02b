/* dsn upgrade rehearse: copies a rollup's finalized state, and upgrades that copy in memory. It sends nothing to the rollup. */
#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/dsn.h"
#include "cli/kernel/deciders.h"
#include "cli/kernel/local_trial.h"
#include "cli/kernel/migration_status.h"
#include "cli/kernel/next_kernel.h"
#include "cli/kernel/table_changes.h"
#include "common/access/access.h"
#include "common/config/fields.h"
#include "common/format/upgrade_records.h"
#include "sequencer/rollup/rollup.h"

#define ASK_TIMEOUT_US 60000000u

struct flags {
    char *kernel;
    bool without_undo;
    char *rollup_node_url;
    char *tls_ca;
    struct config_list allow_fewer_rows;
};

#define FIELD(member) offsetof(struct flags, member)

static const struct config_field fields[] = {
    {"kernel", CONFIG_STRING, FIELD(kernel), NULL, 0, 0, NULL, "the new kernel.wasm", 0},
    WITHOUT_UNDO_FIELD(struct flags),
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "http://127.0.0.1:8932", 0, 0, NULL,
     "rollup node that allows the routes subkeys and values", 0},
    TLS_CA_FIELD(struct flags, tls_ca),
    {"allow_fewer_rows", CONFIG_LIST, FIELD(allow_fewer_rows), "", 0, 0, NULL,
     "tables that the migration renames, or deletes rows from; " TABLE_CHANGES_ANY ": any", 0},
};

static const struct config_program program = {
    .name = "dsn upgrade rehearse",
    .about = "Runs a new kernel's migration on a copy of the rollup's finalized state, and prints "
             "each table's rows before and after. Exits with code 2 if the upgrade would fail, or "
             "if a table would lose rows. The rollup does not change.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* ---- the copy -------------------------------------------------------------------------------- */

struct copying {
    struct event_base *base;
    struct durable *state;
    struct error_line *error;
};

static void on_copied(void *context, struct durable *state, const char *failure)
{
    struct copying *copying = context;

    copying->state = state;
    if (state == NULL) (void)error_line_set(copying->error, ERR_IO, "%s", failure);
    event_base_loopbreak(copying->base);
}

static enum status copy_state(struct durable **ret_state,
                              const struct server *node,
                              const char *block,
                              struct error_line *error)
{
    static const struct config_list own_paths;
    struct copying copying = {event_base_new(), NULL, error};
    struct client_access access = {0};
    struct rollup_copy_options options = {.base = copying.base,
                                          .block = block,
                                          .kernel_state = &own_paths,
                                          .done = on_copied,
                                          .context = &copying};

    CHECK(copying.base != NULL);
    enum status status = url_read_flag(&options.node, node->flag, node->url, error);
    if (status == OK)
        status = client_access_load(&access, options.node.is_https, node->tls_ca, "", "", error);
    if (status == OK) {
        options.tls = options.node.is_https ? access.roots : NULL;
        (void)rollup_copy_start(&options);
        event_base_dispatch(copying.base);
        status = copying.state != NULL ? OK : ERR_IO;
    }
    *ret_state = copying.state;
    client_access_clear(&access);
    event_base_free(copying.base);
    return status;
}

/* Fills in what the copy lacks. */
static enum status ask_rollup(struct local_trial *trial,
                              const struct server *node,
                              const char *block,
                              struct error_line *error)
{
    struct writer schemes = writer_make(&trial->schemes, sizeof trial->schemes);

    if (ask_address(trial->address, node, error) != OK) return ERR_IO;
    return ask_stored(&schemes, node, block, "", "/wallets", error) == ERR_IO ? ERR_IO : OK;
}

/* ---- the rehearsal --------------------------------------------------------------------------- */

static enum status check_file(struct bytes wasm, const char *path, struct error_line *error)
{
    if (!module_is_kernel(wasm) || pack_is_wrapped(wasm))
        return error_line_set(error, ERR_CONFIG,
                              "--kernel: %s: expected the kernel.wasm of an application", path);
    return next_kernel_check_size(wasm, path, error);
}

/* As the running kernel does before an activation. */
static enum status check_succession(const struct local_trial *trial, struct error_line *error)
{
    struct upgrade_declaration declaration;
    struct bytes running;

    (void)durable_value(&running, trial->before, durable_path(ROLLUP_KERNEL_PATH));
    if (pack_is_wrapped(running) || durable_has(trial->before, durable_path("/state/cursor")) == 0)
        return error_line_set(error, ERR_CONFIG,
                              "--rollup-node-url: its finalized block has no state of an "
                              "application; a wrapped or custom kernel cannot be rehearsed");
    if (!pack_runs_trial(running) ||
        durable_has(trial->before, durable_path(MIGRATION_FAULT_PATH)) > 0)
        printf("warning: the running kernel cannot return, so a failed upgrade halts the rollup\n");
    else if (!upgrade_read_declaration(&declaration, trial->kernel))
        return error_line_set(error, ERR_CONFLICT,
                              "the running kernel would refuse --kernel, which could not undo a "
                              "failed upgrade; " WITHOUT_UNDO_ADVICE);
    if (next_kernel_is_without_undo(trial->kernel)) printf("warning: " WITHOUT_UNDO_WARNING "\n");
    return OK;
}

static uint64_t growth(const struct durable *before, const struct durable *after, const char *path)
{
    return u64_minus(durable_number(after, durable_path(path)),
                     durable_number(before, durable_path(path)));
}

static struct layout_summary layout_of(const struct durable *state)
{
    struct bytes value;

    (void)durable_value(&value, state, durable_path(LAYOUT_PATH));
    return layout_summary_decode(value);
}

static void print_migration(const struct durable *before,
                            const struct durable *after,
                            uint32_t levels)
{
    const struct layout_summary summary = layout_of(after);
    const uint64_t messages =
        growth(before, after, "/state/withdrawals") + growth(before, after, "/state/out");

    if (summary.layout == layout_of(before).layout) {
        printf("layout %u stays, without a migration\n", summary.layout);
        return;
    }
    printf("layout %u becomes %u; calls: %u, L1 levels: %u, steps of the longest call: %" PRIu64
           "\n",
           layout_of(before).layout, summary.layout, summary.calls, levels,
           summary.longest_call_steps);
    if (messages > 0)
        printf("warning: withdrawals and other messages to L1 by the migration: %" PRIu64 "\n",
               messages);
}

static enum status rehearse(const struct flags *flags, struct bytes wasm, struct error_line *error)
{
    const struct server node = {"--rollup-node-url", flags->rollup_node_url, flags->tls_ca, "",
                                ASK_TIMEOUT_US};
    struct local_trial trial = {.kernel = wasm};
    struct durable *before = NULL, *after = NULL;
    char block[ROLLUP_HASH_BYTES];
    struct deciders deciders;
    uint32_t levels;
    enum status status = check_file(wasm, flags->kernel, error);

    if (status == OK) status = migration_status_block(block, &node, error);
    if (status == OK) status = ask_rollup(&trial, &node, block, error);
    if (status == OK) {
        printf("copying the state of block %s\n", block);
        (void)fflush(stdout);
        status = copy_state(&before, &node, block, error);
    }
    trial.before = before;
    if (status == OK) status = check_succession(&trial, error);
    if (status == OK) status = deciders_ask(&deciders, &node, block, "", error);
    if (status == OK && deciders_describe_upgrade(error, &deciders, wasm))
        printf("warning: %s\n", error->text);
    if (status == OK) status = local_trial_run(&after, &levels, &trial, error);
    if (status == OK) {
        print_migration(before, after, levels);
        status = table_changes_show(before, after, &flags->allow_fewer_rows, error);
    }
    if (status == OK)
        printf("the new kernel passes %s on this state\n",
               next_kernel_is_without_undo(wasm) ? "its first level" : "its trial");
    (void)fflush(stdout);
    durable_close(before);
    durable_close(after);
    return status;
}

int dsn_upgrade_rehearse(int argc, char **argv)
{
    struct flags flags = {0};
    struct error_line error = {""};
    uint8_t *file = NULL;
    size_t len = 0;
    const int code = config_start(&flags, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status =
        kernel_file_read(&file, &len, flags.kernel, &error) == OK ? OK : ERR_CONFIG;
    if (status == OK && flags.without_undo) next_kernel_declare(&file, &len);
    if (status == OK) status = rehearse(&flags, (struct bytes){file, len}, &error);
    free(file);
    config_free(&flags, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &error, status);
}
