/* dsn kernel info: what a kernel was packed with. docker/operator/bridge.sh reads these lines. */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium/crypto_hash_sha256.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/dsn.h"
#include "cli/kernel/deciders.h"
#include "cli/kernel/kernel_pages.h"
#include "cli/kernel/kernel_warn.h"
#include "cli/kernel/next_kernel.h"
#include "common/file.h"
#include "common/format/upgrade_records.h"

/* As in rollup-kernel/kernel/apps/installer.c. */
#define INSTALLER_DEPTH 3u

static const struct config_program info_program = {
    .name = "dsn kernel info",
    .arguments = "KERNEL.wasm",
    .arguments_max = 1,
    .about = "Shows what a kernel was packed with. For an installer, it shows the kernel in the "
             "pages beside it.",
};

/* `context` is the installer's path. */
static enum status read_page(struct writer *page,
                             const void *context,
                             const char *hex,
                             struct error_line *error)
{
    const char *installer = context, *slash = strrchr(installer, '/');
    const int folder_len = slash == NULL ? 0 : (int)(slash - installer) + 1;
    uint8_t bytes[PAGE_BYTES_MAX];
    char path[PATH_MAX];
    size_t len;

    (void)snprintf(path, sizeof path, "%.*s00%s", folder_len, installer, hex);
    if (!file_read(bytes, &len, sizeof bytes, path))
        return error_line_set(error, ERR_CONFIG, "%s: this page of the installer is missing: %s",
                              path, strerror(errno));
    writer_copy(page, bytes, len);
    return OK;
}

static void print_config(const struct config *config, struct bytes wasm)
{
    char network[2 * sizeof config->committee.network + 1];
    const bool has_contract = config->has_bridge && !pack_is_wrapped(wasm);

    hex_encode(network, config->committee.network, sizeof config->committee.network);
    printf("network: %s\nnamespace: %u\n", network, config->namespace.number);
    printf("epoch: %" PRIu64 "\nmembers: %u\n", config->committee.epoch, config->committee.count);
    printf("mode: %s\n", dsn_modes[config->settings.mode]);
    printf("bridge: %s\n", has_contract ? contract_text(config->bridge.contract).text : "none");
    if (has_contract) printf("newest bridge version: %u\n", pack_bridge_version(wasm));
    if (pack_is_wrapped(wasm)) printf("bridge timeout: %u\n", config->bridge.timeout);
    if (config->has_governance) printf("governance: %s\n", contract_text(config->governance).text);
}

static const char *yes_no(bool is_true)
{
    return is_true ? "yes" : "no";
}

static void print_options(const struct wrapped_options *options)
{
    printf("wrapped: yes\nwrapper version: %u\n", options->version);
    printf("level: %s\n", options->level_seconds > 0 ? "clock" : "count");
    printf("steps: %" PRIu64 "\nsetup bytes: %u\n", options->steps, options->setup_len);
    printf("isolate: %s\n", yes_no((options->flags & WRAPPED_ISOLATE) != 0));
    printf("leave: %s\n", yes_no((options->flags & WRAPPED_LEAVE) != 0));
    printf("new committee: %s\n", yes_no((options->flags & WRAPPED_NEW_COMMITTEE) != 0));
}

/* `wasm` is the file, or what the file installs. */
static enum status print_kernel(struct bytes file,
                                struct bytes wasm,
                                const char *path,
                                struct error_line *error)
{
    static struct config config; /* large */
    struct upgrade_declaration declaration;
    struct wrapped_options options;
    uint8_t hash[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof hash + 1];
    const enum status status = pack_read_config(&config, wasm);

    if (status != OK && status != ERR_NOT_FOUND)
        return error_line_set(error, ERR_CONFIG,
                              "%s: %s; expected a WebAssembly module, packed by this release or an "
                              "earlier one",
                              path, status_text(status));
    crypto_hash_sha256(hash, file.data, file.len);
    hex_encode(hex, hash, sizeof hash);
    printf("sha256: %s\nkernel bytes: %zu\n", hex, wasm.len);
    printf("installer: %s\n", yes_no(wasm.data != file.data));
    if (wrapped_read_options(&options, wasm)) print_options(&options);
    if (upgrade_read_declaration(&declaration, wasm) && declaration.layout != PACK_LAYOUT_UNKNOWN)
        printf("layout: %u\n", declaration.layout);
    if (next_kernel_is_without_undo(wasm)) printf("without undo: yes\n");
    printf("packed: %s\n", yes_no(status == OK));
    if (status == OK) print_config(&config, wasm);
    kernel_warn_of_wrapper(info_program.name, wasm);
    return OK;
}

static enum status print_file(struct bytes file, const char *path, struct error_line *error)
{
    const struct kernel_pages pages = {read_page, path};
    struct digest root;

    if (!pack_read_root(&root, file)) return print_kernel(file, file, path, error);
    uint8_t *bytes = malloc(KERNEL_FILE_BYTES_MAX);
    CHECK(bytes != NULL);
    struct writer wasm = writer_make(bytes, KERNEL_FILE_BYTES_MAX);
    enum status status = kernel_pages_join(&wasm, &pages, root.bytes, INSTALLER_DEPTH, error);
    if (status == OK)
        status = print_kernel(file, writer_view(&wasm), path, error);
    else if (status != ERR_CONFIG)
        (void)error_line_set(error, status,
                             "%s: a page beside it is damaged; expected the files of "
                             "dsn kernel pack --installer",
                             path);
    free(bytes);
    return status;
}

int dsn_kernel_info(int argc, char **argv)
{
    struct config_arguments arguments;
    struct error_line error = {""};
    uint8_t no_settings, *file = NULL;
    size_t len = 0;
    const int code = config_start(&no_settings, &arguments, &info_program, argc, argv);
    enum status status = OK;

    if (code != CONFIG_RUN) return code;
    if (arguments.count != 1)
        status = error_line_set(&error, ERR_CONFIG, "expected one KERNEL.wasm; see --help");
    if (status == OK) status = kernel_file_read(&file, &len, arguments.items[0], &error);
    if (status == OK) status = print_file((struct bytes){file, len}, arguments.items[0], &error);
    free(file);
    return status == OK ? EXIT_SUCCESS : dsn_fail(info_program.name, &error, ERR_CONFIG);
}
