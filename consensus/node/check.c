#include "consensus/node/check.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/access/admitted.h"
#include "common/log.h"
#include "consensus/node/data_dir.h"
#include "consensus/node/disk.h"
#include "consensus/node/internal.h"
#include "consensus/node/preblocks/loss.h"
#include "consensus/node/settings.h"

static void pass(struct check_finding *finding, enum check_verdict verdict, const char *text)
{
    finding->verdict = verdict;
    (void)error_line_set(&finding->line, OK, "%s", text);
}

/* After a call that has written its line to the finding if it failed. */
static bool settle(struct check_finding *finding, enum status status, const char *text)
{
    if (status == OK)
        pass(finding, CHECK_PASSED, text);
    else
        finding->verdict = CHECK_REFUSED;
    return status == OK;
}

static bool read_config(struct settings *ret,
                        struct check_finding *finding,
                        const struct config_program *guest,
                        int argc,
                        char *const *argv)
{
    struct error_line line;
    const enum status status = config_load_host(ret, guest, argc, argv, &line);

    finding->line = line;
    if (status == ERR_NOT_FOUND) {
        pass(finding, CHECK_NOTED,
             "--config is no regular file, so the node's own checks are left out");
    } else if (status == OK && line.text[0] != '\0') {
        finding->verdict = CHECK_NOTED;
        (void)error_line_set(&finding->line, OK,
                             "only %s takes this file; the node would exit with: %s", guest->name,
                             line.text);
    } else {
        (void)settle(finding, status, "the node knows every field and value");
    }
    return status == OK;
}

static void check_access(struct check_finding *finding, const struct settings *settings)
{
    const struct access_files files = settings_access_files(settings);
    struct access_set set;
    struct text_file admitted;

    if (settings->admitted[0] != '\0') {
        if (!settle(finding, admitted_read(&admitted, settings->admitted, &finding->line), ""))
            return;
        text_file_free(&admitted);
    }
    if (settings_has_access_files(settings) || settings->tls_key[0] != '\0') {
        if (settle(finding, access_set_load(&set, &files, &finding->line),
                   "the node can read its access files"))
            access_set_clear(&set);
    }
}

/* ---- the data directory ---------------------------------------------------------------------- */

static bool has(const char *directory, const char *name)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", directory, name);
    return access(path, F_OK) == 0;
}

/* The node creates the directory, but not its parent. */
static enum status check_creatable(const char *directory, struct error_line *error)
{
    char parent[PATH_MAX];

    (void)snprintf(parent, sizeof parent, "%s", directory);
    if (access(directory, F_OK) == 0 || access(dirname(parent), W_OK | X_OK) == 0) return OK;
    return error_line_set(error, ERR_IO, "%s: cannot be created: %s", directory, strerror(errno));
}

static void check_history(struct check_finding *finding, const struct node *node, bool is_in_use)
{
    const char *directory = node->runtime.options.data_directory;
    const struct past_view *past = past_view(node->history.stores.past);
    const uint64_t batches = is_in_use ? loss_read(directory) : node->checked_lost;
    uint64_t preblocks = 0;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        struct ranges damaged = past->damaged[ns];

        ranges_remove(&damaged, (struct range){0, past->floors.of[ns]});
        preblocks += ranges_size(&damaged);
    }
    if (batches > 0)
        (void)error_line_set(&finding->line, OK,
                             "%s: %" PRIu64 " batches are missing, because batch files are gone or "
                             "truncated",
                             directory, batches);
    else if (preblocks > 0)
        (void)error_line_set(&finding->line, OK,
                             "%s/history: truncated files have %" PRIu64 " pre-blocks", directory,
                             preblocks);
    if (batches + preblocks > 0) finding->verdict = CHECK_REFUSED;
}

static enum status check_stores(const struct node_options *options,
                                enum store_mode mode,
                                bool *ret_is_in_use,
                                struct check_report *report)
{
    struct error_line *error = &report->of[CHECK_STORE].line;
    struct node *node = calloc(1, sizeof *node);

    CHECK(node != NULL);
    node->runtime.options = *options;
    node->runtime.options.mode = mode;
    node->runtime.network = options->network;
    node->epochs.network = options->network;
    node->history.runtime = &node->runtime;
    const enum status status = succession_open_stores(node, error);
    *ret_is_in_use = data_dir_is_in_use(node);
    if (status == OK && mode == STORE_EXISTING)
        check_history(&report->of[CHECK_HISTORY], node, *ret_is_in_use);
    history_close(&node->history);
    explicit_bzero(&node->runtime.options.keyring, sizeof options->keyring);
    free(node);
    return status == OK && mode != STORE_EXISTING ? check_creatable(options->data_directory, error)
                                                  : status;
}

static void check_data_dir(struct check_report *report, const struct node_options *options)
{
    struct check_finding *finding = &report->of[CHECK_STORE];
    const char *directory = options->data_directory;
    const bool has_store = has(directory, "meta") || has(directory, "epochs");
    bool is_in_use;
    enum status status = check_stores(options, options->mode, &is_in_use, report);

    /* Launchers add --init at the first start, so its absence is no fault. */
    const bool is_new = status == ERR_NOT_FOUND && options->mode == STORE_EXISTING && !has_store;
    if (is_new) status = check_stores(options, STORE_INIT, &is_in_use, report);
    if (status == ERR_STOPPING)
        pass(finding, CHECK_NOTED, "the node migrates a store of release 5b4c319");
    else if (!settle(finding, status,
                     options->mode == STORE_EXISTING ? "it opens" : "the node can create it"))
        return;
    else if (is_new)
        pass(finding, CHECK_NOTED, "there is none yet: the first start needs --init");
    else if (options->mode == STORE_REJOIN && has_store)
        pass(finding, CHECK_NOTED, "--rejoin will replace the store that is there");
    else if (is_in_use)
        pass(finding, CHECK_PASSED,
             "it fits the settings, and is in use, so no second node can start on it");
}

/* ---- all ------------------------------------------------------------------------------------- */

static void check_settings(struct check_report *report, const struct settings *settings)
{
    static struct network network; /* large */
    static struct node_options options = {.only_checks = true};
    struct check_finding *finding = &report->of[CHECK_SETTINGS];

    _Static_assert(sizeof finding->line.text >= NODE_ERROR_BYTES, "it takes the node's line");
    if (settle(finding, settings_apply(&options, &network, finding->line.text, settings),
               "they fit each other, the committee and the keys")) {
        check_data_dir(report, &options);
    }
    explicit_bzero(&options.keyring, sizeof options.keyring);
    network_close(&network);
}

void check_node(struct check_report *ret,
                const struct config_program *guest,
                int argc,
                char *const *argv,
                uint64_t timeout_us)
{
    static struct settings settings;
    enum log_level level = LOG_LEVEL_TRACE;

    *ret = (struct check_report){0};
    if (!read_config(&settings, &ret->of[CHECK_CONFIG], guest, argc, argv)) return;
    ret->retain_bytes = settings.retain_bytes;
    ret->stored_bytes = disk_stored_bytes(settings.data_dir);
    settings.signer_timeout = u64_min(settings.signer_timeout, timeout_us);
    /* The node's log would tell of a start that does not happen. */
    while (level > LOG_LEVEL_ERROR && !log_is_on(level))
        level--;
    if (level < LOG_LEVEL_DEBUG) log_set_level(LOG_LEVEL_ERROR);
    check_access(&ret->of[CHECK_ACCESS], &settings);
    check_settings(ret, &settings);
    log_set_level(level);
    config_free(&settings, &settings_program);
}
