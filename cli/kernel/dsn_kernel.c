#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/committee/for_sale.h"
#include "cli/dsn.h"
#include "cli/kernel/kernel_warn.h"
#include "cli/kernel/next_kernel.h"
#include "cli/output.h"
#include "common/config/config.h"
#include "common/config/fields.h"
#include "common/directory.h"
#include "common/file.h"
#include "rollup-kernel/host/host.h"

static enum status write_file(const char *path,
                              const uint8_t *data,
                              size_t len,
                              struct error_line *error)
{
    if (file_write_atomic(path, &(struct bytes){data, len}, 1, FILE_CACHE) == OK) return OK;
    return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
}

/* ---- kernel pack ----------------------------------------------------------------------------- */

struct pack_settings {
    char *kernel;
    char *committee;
    uint32_t namespace;
    char *output;
    char *installer;
    uint32_t mode;
    struct config_list publishers;
    struct config_list slots;
    uint32_t notice;
    uint32_t application;
    uint32_t keep;
    char *parameters;
    char *bridge;
    uint32_t bridge_timeout;
    char *governance;
    bool allow_open_committee;
    bool force;
    bool
        names_application; /* on the command line: its default does not hold for a wrapped kernel */
};

const char *const dsn_modes[] = {"inbox", "reveal", "dal", NULL};
static const char *const applications[] = {"log", "counter", "own", NULL}; /* from 1 on */

static const struct config_field pack_fields[] = {
    {"kernel", CONFIG_STRING, offsetof(struct pack_settings, kernel), "", 0, 0, NULL,
     "unpacked kernel.wasm; empty: the one installed or built with this program", 0},
    COMMITTEE_FIELD(struct pack_settings, committee),
    {"namespace", CONFIG_U32, offsetof(struct pack_settings, namespace), "0", 0, NAMESPACES_MAX - 1,
     NULL, "namespace whose transactions the rollup applies; the committee must have added it", 0},
    {"output", CONFIG_STRING, offsetof(struct pack_settings, output), NULL, 0, 0, NULL,
     "file to write", 'o'},
    {"installer", CONFIG_STRING, offsetof(struct pack_settings, installer), "", 0, 0, NULL,
     "folder for installer.wasm and the kernel's pages; originate the installer if the kernel is "
     "too large, and give the pages to every rollup node",
     0},
    {"mode", CONFIG_CHOICE, offsetof(struct pack_settings, mode), "inbox", 0, 0, dsn_modes,
     "how transactions reach the rollup", 0},
    {"publishers", CONFIG_LIST, offsetof(struct pack_settings, publishers), "", 0, 0, NULL,
     "mode dal: tz addresses that may publish slots, one for each sequencer, in their order", 0},
    {"slots", CONFIG_LIST, offsetof(struct pack_settings, slots), "", 0, 0, NULL,
     "mode dal: the publishers' slot indexes, such as 8-42 or 8,9,15; DAL nodes must follow them",
     0},
    {"notice", CONFIG_U32, offsetof(struct pack_settings, notice), "14400", 1, 1000000, NULL,
     "L1 levels of notice before a kernel upgrade, or a settings change that rollup nodes must "
     "prepare for",
     0},
    {"application", CONFIG_CHOICE, offsetof(struct pack_settings, application), "log", 0, 0,
     applications,
     "application that executes the transactions; own: the one that --kernel was built with", 0},
    {"keep", CONFIG_U32, offsetof(struct pack_settings, keep), "1000", 0, 0, NULL,
     "blocks that application log keeps; 0: all", 0},
    {"parameters", CONFIG_STRING, offsetof(struct pack_settings, parameters), "", 0, 0, NULL,
     "parameters for application own, in hex, at most 63 bytes", 0},
    {"bridge", CONFIG_STRING, offsetof(struct pack_settings, bridge), "", 0, 0, NULL,
     "KT1 address of the bridge contract, for deposits, withdrawals and forced transactions; "
     "empty: none",
     0},
    {"bridge_timeout", CONFIG_U32, offsetof(struct pack_settings, bridge_timeout), "7200", 1, 25200,
     NULL,
     "L1 levels within which the committee must order a deposit or forced transaction; below 600 "
     "for tests only",
     0},
    {"governance", CONFIG_STRING, offsetof(struct pack_settings, governance), "", 0, 0, NULL,
     "KT1 address of the contract that announces kernels in place of the quorum, and can replace "
     "the committee; empty: none, or in an upgrade the present one",
     0},
    {"allow_open_committee", CONFIG_BOOL, offsetof(struct pack_settings, allow_open_committee),
     "false", 0, 0, NULL,
     "pack although whoever buys the seats of the network's election could replace the kernel", 0},
    {"force", CONFIG_BOOL, offsetof(struct pack_settings, force), "false", 0, 0, NULL,
     "pack a kernel that does not load, or that has a known fault which loses funds", 0},
};

static const struct config_program pack_program = {
    .name = "dsn kernel pack",
    .about = "Appends committee, mode and application to kernel.wasm, so that the origination "
             "commits to them.",
    .fields = pack_fields,
    .fields_count = sizeof pack_fields / sizeof pack_fields[0],
};

/* That of this BUILD/cli/dsn, or else PREFIX/share/dsn/kernel.wasm of this PREFIX/bin/dsn. */
static void find_kernel(char *ret, size_t capacity)
{
    char program[PATH_MAX];
    const ssize_t len = readlink("/proc/self/exe", program, sizeof program - 1);

    program[len < 0 ? 0 : len] = '\0';
    const char *folder = dirname(program);
    const char *tail = strrchr(folder, '/');
    const bool is_built = tail != NULL && strcmp(tail, "/cli") == 0;
    (void)snprintf(ret, capacity, "%s/../%s/kernel.wasm", folder,
                   is_built ? "rollup-kernel" : "share/dsn");
}

static enum status set_application(struct config *config,
                                   const struct pack_settings *settings,
                                   struct error_line *error)
{
    struct writer writer = writer_make(config->application, sizeof config->application);

    if (settings->application + 1 == CONFIG_APPLICATION_OWN) {
        if (pack_own_application(config, settings->parameters)) return OK;
        return error_line_set(error, ERR_CONFIG, "--parameters: expected hex of at most %zu bytes",
                              sizeof config->application - 1);
    }
    if (settings->parameters[0] != '\0')
        return error_line_set(error, ERR_CONFIG, "--parameters: only with --application own");
    writer_u8(&writer, (uint8_t)(settings->application + 1));
    if (settings->application + 1 == CONFIG_APPLICATION_LOG) writer_u32(&writer, settings->keep);
    config->application_len = (uint32_t)writer.len;
    return OK;
}

static void warn_of_timeout(uint32_t timeout)
{
    if (timeout >= BRIDGE_TIMEOUT_MIN) return;
    fprintf(stderr,
            "dsn kernel pack: --bridge-timeout below %u: a jam on L1 will upset the order\n",
            BRIDGE_TIMEOUT_MIN);
}

static enum status set_bridge(struct config *config,
                              const struct pack_settings *settings,
                              struct error_line *error)
{
    config->has_bridge = settings->bridge[0] != '\0';
    config->bridge.timeout = settings->bridge_timeout;
    if (!config->has_bridge) return OK;
    if (base58_decode(config->bridge.contract, BASE58_CONTRACT, settings->bridge) != OK)
        return error_line_set(error, ERR_CONFIG, "--bridge: %.60s: not a KT1 address",
                              settings->bridge);
    if (config->application[0] != CONFIG_APPLICATION_OWN)
        return error_line_set(error, ERR_CONFIG, "--bridge: only with --application own");
    if (config->settings.mode == CONFIG_MODE_REVEAL)
        return error_line_set(
            error, ERR_CONFIG,
            "--bridge: not with --mode reveal, where one page withheld locks every deposit in");
    warn_of_timeout(settings->bridge_timeout);
    return OK;
}

static enum status set_wrapped(struct config *config,
                               const struct pack_settings *settings,
                               struct error_line *error)
{
    const uint32_t application = settings->application + 1;

    if (application == CONFIG_APPLICATION_COUNTER ||
        (application == CONFIG_APPLICATION_LOG && settings->names_application))
        return error_line_set(error, ERR_CONFIG,
                              "--application: not for a wrapped kernel, which runs its guest");
    if (settings->parameters[0] != '\0')
        return error_line_set(
            error, ERR_CONFIG,
            "--parameters: not for a wrapped kernel; see dsn kernel wrap --setup");
    if (settings->bridge[0] != '\0')
        return error_line_set(error, ERR_CONFIG,
                              "--bridge: not for a wrapped kernel, whose guest gets the transfers "
                              "of every contract");
    pack_wrapped(config, settings->bridge_timeout);
    warn_of_timeout(settings->bridge_timeout);
    if (config->settings.mode == CONFIG_MODE_REVEAL)
        fprintf(stderr, "dsn kernel pack: --mode reveal: one withheld page stops the rollup, and "
                        "with it deposits and direct messages\n");
    return OK;
}

static enum status set_kernel(struct config *config,
                              const struct pack_settings *settings,
                              struct bytes wasm,
                              struct error_line *error)
{
    if (pack_is_wrapped(wasm)) return set_wrapped(config, settings, error);
    const enum status status = set_application(config, settings, error);

    return status == OK ? set_bridge(config, settings, error) : status;
}

static enum status set_governance(struct config *config,
                                  const char *address,
                                  struct bytes wasm,
                                  struct error_line *error)
{
    const char *fault = NULL;

    config->has_governance = address[0] != '\0';
    if (!config->has_governance) return OK;
    if (base58_decode(config->governance, BASE58_CONTRACT, address) != OK)
        fault = "expected a KT1 address";
    else if (!pack_obeys_governance(wasm))
        fault = "the plain kernel and those of earlier releases would ignore it; expected a "
                "--kernel that is built for an application, or wrapped, with this release";
    else if (config->has_bridge &&
             memcmp(config->governance, config->bridge.contract, L1_HASH_BYTES) == 0)
        fault = "is the bridge, which sends no decisions; expected a contract such as a multisig";
    else if (config->settings.mode == CONFIG_MODE_REVEAL)
        fault = "not with --mode reveal, where one withheld page stops every replacement";
    return fault == NULL ? OK : error_line_set(error, ERR_CONFIG, "--governance: %s", fault);
}

/* "7" or "0-34". */
static bool add_slots(struct config_settings *settings, const char *text)
{
    char *end;
    const unsigned long first = strtoul(text, &end, 10);
    unsigned long last = first;

    if (end == text) return false;
    if (*end == '-') {
        text = end + 1;
        last = strtoul(text, &end, 10);
    }
    if (end == text || *end != '\0' || last < first || last >= SLOT_INDEXES_MAX) return false;
    for (unsigned long slot = first; slot <= last; slot++)
        settings->slots[slot / 8] |= (uint8_t)(1u << slot % 8);
    return true;
}

enum status dsn_read_payload(struct config_settings *ret,
                             uint32_t mode,
                             const struct config_list *publishers,
                             const struct config_list *slots,
                             struct error_line *error)
{
    const bool is_dal = mode == CONFIG_MODE_DAL;

    ret->mode = (uint8_t)mode;
    if (is_dal != (publishers->count > 0) || is_dal != (slots->count > 0))
        return error_line_set(error, ERR_CONFIG, "--publishers and --slots: %s",
                              is_dal ? "needed with --mode dal" : "only with --mode dal");
    if (publishers->count > SETTINGS_PUBLISHERS_MAX)
        return error_line_set(error, ERR_CONFIG, "--publishers: %zu, at most %u", publishers->count,
                              SETTINGS_PUBLISHERS_MAX);
    for (size_t i = 0; i < publishers->count; i++) {
        if (pack_read_publisher(ret->publishers[i], publishers->items[i]) != OK)
            return error_line_set(error, ERR_CONFIG, "--publishers: %.60s: not a tz address",
                                  publishers->items[i]);
        for (size_t other = 0; other < i; other++)
            if (memcmp(ret->publishers[other], ret->publishers[i], PUBLISHER_BYTES) == 0)
                return error_line_set(error, ERR_CONFIG, "--publishers: %s: given twice",
                                      publishers->items[i]);
    }
    ret->publishers_count = (uint32_t)publishers->count;
    for (size_t i = 0; i < slots->count; i++)
        if (!add_slots(ret, slots->items[i]))
            return error_line_set(
                error, ERR_CONFIG,
                "--slots: %.20s: expected an index or a range, as in 8-42, below %u",
                slots->items[i], SLOT_INDEXES_MAX);
    uint32_t indexes = 0;
    for (size_t i = 0; i < sizeof ret->slots; i++)
        indexes += (uint32_t)__builtin_popcount(ret->slots[i]);
    if (indexes < ret->publishers_count)
        return error_line_set(error, ERR_CONFIG,
                              "--slots: %u, expected one for each of %u publishers at least",
                              indexes, ret->publishers_count);
    return OK;
}

struct pages {
    const char *folder;
    struct error_line *error;
    enum status status;
    uint32_t count;
};

/* Into a file by the name that rollup nodes look for: 00 and the hash, in hex. */
static void write_page(void *context,
                       enum page_kind kind,
                       const struct digest *digest,
                       const uint8_t *page,
                       size_t len)
{
    struct pages *pages = context;
    char hash[2 * sizeof digest->bytes + 1];
    char path[PATH_MAX];

    (void)kind;
    if (pages->status != OK) return;
    hex_encode(hash, digest->bytes, sizeof digest->bytes);
    (void)snprintf(path, sizeof path, "%s/00%s", pages->folder, hash);
    pages->status = write_file(path, page, len, pages->error);
    pages->count++;
}

static enum status write_installer(const char *folder,
                                   struct bytes packed,
                                   struct error_line *error)
{
    struct pages pages = {.folder = folder, .error = error, .status = OK};
    char path[PATH_MAX];
    uint8_t *installer;
    size_t len;

    if (!directory_make(folder, 0755))
        return error_line_set(error, ERR_IO, "%s: %s", folder, strerror(errno));
    pack_installer(&installer, &len, packed, write_page, &pages);
    (void)snprintf(path, sizeof path, "%s/installer.wasm", folder);
    if (pages.status == OK) pages.status = write_file(path, installer, len, error);
    free(installer);
    if (pages.status == OK)
        printf("%s: %zu bytes, and beside it the kernel in %u pages\n", path, len, pages.count);
    return pages.status;
}

/* A kernel starts only with the kind of application that it was built for (has_application in
 * rollup-kernel/kernel/dsn_kernel.c). */
static enum status check_application(struct bytes wasm,
                                     const char *path,
                                     const struct config *config,
                                     struct error_line *error)
{
    const bool is_own = !pack_is_stock_kernel(wasm);

    if (!kernel_has(wasm, KERNEL_CONFIG) ||
        is_own == (config->application[0] == CONFIG_APPLICATION_OWN))
        return OK;
    return error_line_set(error, ERR_CONFIG, "%s: %s", path,
                          is_own ? "is built with its own application; expected --application own"
                                 : "has only the applications log and counter; with --application "
                                   "own, expected a --kernel that is built with yours");
}

static enum status set_committee(struct config *config,
                                 const struct pack_settings *settings,
                                 struct error_line *error)
{
    static struct network network; /* large */
    const namespace_t ns = (namespace_t)settings->namespace;
    const struct committee *start;
    enum status status = ns == 0 ? committee_file_load(&network.first, settings->committee, error)
                                 : network_load(&network, settings->committee, error);

    if (status == OK) status = namespace_start(&start, &network, ns, error);
    if (status == OK) {
        config->committee = *start;
        config->namespace = pack_namespace(&network.first.committee, ns);
    }
    network_close(&network);
    return status;
}

static enum status check_faults(struct bytes wasm,
                                const char *path,
                                const struct config *config,
                                struct error_line *error)
{
    struct wrapped_options options;

    if (config->has_bridge && pack_lacks_new_kinds(wasm))
        return error_line_set(error, ERR_CONFIG,
                              "%s: would lose the failed deposit of a tza account; rebuild it with "
                              "this release, or pass --force",
                              path);
    if (wrapped_read_options(&options, wasm) && wrapped_known_fault(options.version) != NULL)
        return error_line_set(error, ERR_CONFIG,
                              "%s: under wrapper version %u, %s; "
                              "wrap the bare guest again with dsn kernel wrap, or pass --force",
                              path, options.version, wrapped_known_fault(options.version));
    return kernel_check_loads(path, wasm, error);
}

static void warn_of_sale(const char *first, const char *second)
{
    fprintf(stderr, "%s: warning: %s%s%s\n", pack_program.name, first,
            second[0] != '\0' ? "; " : "", second);
}

static enum status check_sale(const struct pack_settings *settings,
                              struct bytes wasm,
                              struct error_line *error)
{
    const enum replacement replacement =
        replacement_of_kernel(wasm, settings->governance[0] != '\0');

    if (replacement == REPLACEMENT_NEVER) return OK;
    const struct sale sale = sale_of_file(settings->committee, (namespace_t)settings->namespace);
    if (sale.verdict == SALE_UNKNOWN && !settings->allow_open_committee)
        return error_line_set(error, ERR_CONFIG,
                              "--committee: %.300s; --allow-open-committee packs anyway",
                              sale.line.text);
    if (sale.verdict != SALE_OPEN && sale.is_declared_wrapped)
        warn_of_sale("this kernel is not wrapped", SALE_DECLARED);
    if (sale.verdict != SALE_OPEN) return OK;
    const char *danger = replacement == REPLACEMENT_ALWAYS ? SALE_DANGER : SALE_DANGER_IF_ALLOWED;
    if (!settings->allow_open_committee)
        return error_line_set(error, ERR_CONFIG,
                              "--committee: %.200s; %s; expected a --kernel of dsn "
                              "kernel wrap, --governance, or --allow-open-committee",
                              sale.line.text, danger);
    warn_of_sale(sale.line.text, danger);
    return OK;
}

static enum status pack(const struct pack_settings *settings,
                        size_t *ret_len,
                        struct error_line *error)
{
    static struct config config;
    char path[PATH_MAX + 32];
    uint8_t *wasm = NULL;
    uint8_t *packed = NULL;
    size_t len = 0;
    enum status status = set_committee(&config, settings, error);

    if (status == OK)
        status = dsn_read_payload(&config.settings, settings->mode, &settings->publishers,
                                  &settings->slots, error);
    config.settings.notice = settings->notice;
    (void)snprintf(path, sizeof path, "%s", settings->kernel);
    if (path[0] == '\0') find_kernel(path, sizeof path);
    if (status == OK) status = kernel_file_read(&wasm, &len, path, error);
    if (status == OK) status = next_kernel_check_no_draft((struct bytes){wasm, len}, path, error);
    if (status == OK) status = set_kernel(&config, settings, (struct bytes){wasm, len}, error);
    if (status == OK)
        status = set_governance(&config, settings->governance, (struct bytes){wasm, len}, error);
    if (status != OK) {
        free(wasm);
        return status;
    }
    status = pack_kernel(&packed, ret_len, (struct bytes){wasm, len}, &config);
    if (status == ERR_VERSION && pack_takes_first_layout((struct bytes){wasm, len}))
        (void)error_line_set(error, ERR_CONFIG,
                             "%s: is built from release 5b4c319; rebuild it with this release",
                             path);
    else if (status == ERR_VERSION)
        (void)error_line_set(error, ERR_CONFIG,
                             "%s: is too old for namespace %u; rebuild it with this release", path,
                             settings->namespace);
    else if (status != OK)
        (void)error_line_set(error, ERR_CONFIG, "%s: cannot be packed: %s", path,
                             status == ERR_CONFLICT ? "it is packed already" : status_text(status));
    if (status == OK) status = check_application((struct bytes){wasm, len}, path, &config, error);
    if (status == OK && !settings->force)
        status = check_faults((struct bytes){wasm, len}, path, &config, error);
    if (status == OK) status = check_sale(settings, (struct bytes){wasm, len}, error);
    if (status == OK)
        status =
            output_write(settings->output, OUTPUT_KERNEL, (struct bytes){packed, *ret_len}, error);
    if (status == OK && settings->installer[0] != '\0')
        status = write_installer(settings->installer, (struct bytes){packed, *ret_len}, error);
    free(wasm);
    free(packed);
    return status;
}

static bool has_flag(int argc, char **argv, const char *flag)
{
    for (int i = 1; i < argc; i++)
        if (strncmp(argv[i], flag, strlen(flag)) == 0) return true;
    return false;
}

int dsn_pack_kernel(int argc, char **argv)
{
    struct pack_settings settings;
    struct error_line error = {""};
    size_t len = 0;
    int code = config_start(&settings, NULL, &pack_program, argc, argv);
    enum status status;

    if (code != CONFIG_RUN) return code;
    settings.names_application = has_flag(argc, argv, "--application");
    status = pack(&settings, &len, &error);
    if (status == OK) {
        printf("%s: %zu bytes\n", settings.output, len);
        if (len > PACK_BYTES_MAX && settings.installer[0] == '\0')
            fprintf(stderr,
                    "dsn kernel pack: over %u bytes: no origination carries it, see --installer\n",
                    PACK_BYTES_MAX);
    }
    config_free(&settings, &pack_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(pack_program.name, &error, ERR_CONFIG);
}

/* ---- kernel compile -------------------------------------------------------------------------- */

struct compile_settings {
    char *output;
};

static const struct config_field compile_fields[] = {
    {"output", CONFIG_STRING, offsetof(struct compile_settings, output), NULL, 0, 0, NULL,
     "file for the compiled kernel", 'o'},
};

static const struct config_program compile_program = {
    .name = "dsn kernel compile",
    .arguments = "KERNEL.wasm",
    .arguments_max = 1,
    .about = "Compiles a kernel to native code for dsn-rollup and dsn-sequencer. Refuses a kernel "
             "that a rollup would refuse.",
    .fields = compile_fields,
    .fields_count = 1,
};

static enum status compile(const char *output, struct bytes wasm, struct error_line *error)
{
    struct kernel_module *module;
    enum status status = kernel_module_new(&module, wasm, error->text, sizeof error->text);

    if (status != OK) return status;
    status = kernel_module_check_start(module, error->text, sizeof error->text);
    if (status == OK)
        status = kernel_compile_write(output, module, wasm, error->text, sizeof error->text);
    kernel_module_close(module);
    return status;
}

int dsn_kernel_compile(int argc, char **argv)
{
    struct compile_settings settings;
    struct config_arguments arguments;
    struct error_line error = {""};
    uint8_t *wasm = NULL;
    size_t len = 0;
    int code = config_start(&settings, &arguments, &compile_program, argc, argv);
    enum status status = OK;

    if (code != CONFIG_RUN) return code;
    if (arguments.count != 1)
        status = error_line_set(&error, ERR_CONFIG, "expected one KERNEL.wasm; see --help");
    if (status == OK) status = output_check("--output", settings.output, OUTPUT_LIBRARY, &error);
    if (status == OK) status = kernel_file_read(&wasm, &len, arguments.items[0], &error);
    if (status == OK) status = compile(settings.output, (struct bytes){wasm, len}, &error);
    free(wasm);
    config_free(&settings, &compile_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(compile_program.name, &error, status);
}
