/* dsn-rollup: a local rollup node, for development and tests. An L1 of one, with the real kernel
 * and the real limits. */
#include <event2/event.h>
#include <stdio.h>

#include "common/access/access.h"
#include "common/config/fields.h"
#include "common/format/format.h"
#include "common/http/http.h"
#include "common/log.h"
#include "common/service/service.h"
#include "devnet/l1/local_rollup.h"
#include "rollup-kernel/host/host.h"

struct settings {
    uint64_t block_time; /* microseconds */
    struct address http_listen;
    bool allow_any_host;
    char *data_dir;
    char *kernel;
    char *rollup_address;
    char *preimages;
    char *preimages_endpoint;
    char *log_kernel_debug;
    uint32_t batching_keys;
    uint32_t injection_ttl;
    uint32_t min_batch_elements;
    uint32_t cement_levels;
    uint32_t outbox_levels;
    uint32_t bridge_version;
    bool execute_outbox;
    uint64_t reveal_time;
    uint64_t slot_time;
    uint32_t slot_pages;
    bool slow_vm_fallback;
    uint32_t history_mode;
    bool exit_on_missing_page;
    char *faults;
};

enum history_mode { HISTORY_FULL, HISTORY_ARCHIVE };
static const char *const history_modes[] = {"full", "archive", NULL};

#define AT(field) .offset = offsetof(struct settings, field)
static const struct config_field fields[] = {
    {.name = "block_time",
     .kind = CONFIG_DURATION,
     AT(block_time),
     .initial = "1s",
     .min = 10000,
     .max = 3600000000,
     .help = "time between blocks; mainnet's is 6s"},
    {.name = "allow_any_host",
     .kind = CONFIG_BOOL,
     AT(allow_any_host),
     .initial = "false",
     .help = HTTP_ANY_HOST_HELP},
    HTTP_LISTEN_FIELD(struct settings, http_listen, "127.0.0.1:8932", "address the RPC listens on"),
    HTTP_HOST_FIELD(rpc_addr, struct settings, http_listen),
    HTTP_PORT_FIELD(rpc_port, struct settings, http_listen),
    {.name = "data_dir",
     .kind = CONFIG_STRING,
     AT(data_dir),
     .initial = "local/rollup",
     .help = "directory of the blocks; created if missing",
     .short_name = 'd'},
    {.name = "kernel",
     .kind = CONFIG_STRING,
     AT(kernel),
     .initial = "",
     .help = "packed kernel.wasm to originate in a new data directory",
     .short_name = 'k'},
    {.name = "rollup_address",
     .kind = CONFIG_STRING,
     AT(rollup_address),
     .initial = "",
     .help = "sr1 address of the rollup; default: derived from the kernel"},
    {.name = "preimages",
     .kind = CONFIG_STRING,
     AT(preimages),
     .initial = "",
     .help =
         "directory of reveal pages, named by their hash in hex; default: in the data directory"},
    {.name = "preimages_endpoint",
     .kind = CONFIG_STRING,
     AT(preimages_endpoint),
     .initial = "",
     .help = "fetch missing pages from URL/<hash>"},
    {.name = "log_kernel_debug",
     .kind = CONFIG_STRING,
     AT(log_kernel_debug),
     .initial = "",
     .help = "file that the kernel's debug text is appended to"},
    {.name = "batching_keys",
     .kind = CONFIG_U32,
     AT(batching_keys),
     .initial = "1",
     .min = 1,
     .max = 16,
     .help =
         "number of the rollup node's batching keys; each posts one 32 KiB operation per L1 level"},
    {.name = "injection_ttl",
     .kind = CONFIG_U32,
     AT(injection_ttl),
     .initial = "4",
     .min = 1,
     .max = 65535,
     .help = "levels that a batching key waits for a lost L1 operation before it can post another. "
             "The default matches operator.sh; Octez defaults to 120"},
    {.name = "min_batch_elements",
     .kind = CONFIG_U32,
     AT(min_batch_elements),
     .initial = "1",
     .min = 1,
     .help = "number of queued messages at which the node batches them for L1 at once; fewer wait "
             "for the next L1 block. The default matches operator.sh; Octez defaults to 10"},
    {.name = "cement_levels",
     .kind = CONFIG_U32,
     AT(cement_levels),
     .initial = "4",
     .min = 1,
     .help = "levels until an outbox message can be executed; two weeks on Tezos"},
    {.name = "outbox_levels",
     .kind = CONFIG_U32,
     AT(outbox_levels),
     .initial = "151200",
     .min = 1,
     .help = "levels for which a cemented outbox message stays executable"},
    {.name = "bridge_version",
     .kind = CONFIG_U32,
     AT(bridge_version),
     .initial = "0",
     .max = 4,
     .help = "version of the bridge contract to imitate; 3 and 4 also carry tokens. 0: that of the "
             "data directory, or in a new one the newest that the kernel supports"},
    {.name = "execute_outbox",
     .kind = CONFIG_BOOL,
     AT(execute_outbox),
     .initial = "false",
     .help = "execute cemented withdrawals, as Octez does with execute-outbox-messages-filter"},
    {.name = "reveal_time",
     .kind = CONFIG_DURATION,
     AT(reveal_time),
     .initial = "300us",
     .help = "simulated time for each page that the kernel reveals or reads from a DAL slot; a "
             "level is late if its pages together take longer than --block-time"},
    {.name = "slot_time",
     .kind = CONFIG_DURATION,
     AT(slot_time),
     .initial = "0us",
     .help = "additional simulated time whenever the kernel begins to read a DAL slot"},
    {.name = "slot_pages",
     .kind = CONFIG_U32,
     AT(slot_pages),
     .initial = "96",
     .min = 1,
     .max = DAL_SLOT_PAGES_MAX,
     .help = "pages of 3967 bytes in a DAL slot, to imitate another Tezos protocol"},
    {.name = "slow_vm_fallback",
     .kind = CONFIG_BOOL,
     AT(slow_vm_fallback),
     .initial = "false",
     .help = "continue where Octez' fast engine fails (a broken upgrade, a division that "
             "overflows), like the Octez flag; without it the node exits"},
    {.name = "history_mode",
     .kind = CONFIG_CHOICE,
     AT(history_mode),
     .initial = "full",
     .choices = history_modes,
     .help = "full: keep the last 100 blocks; archive: keep all, in memory too"},
    {.name = "exit_on_missing_page",
     .kind = CONFIG_BOOL,
     AT(exit_on_missing_page),
     .initial = "false",
     .help = "exit when the node cannot get a page that the kernel requests, as Octez does; "
             "without it the level waits for the page"},
    {.name = "faults",
     .kind = CONFIG_STRING,
     AT(faults),
     .initial = "",
     .help = "faults to inject: drop=P%, delay=P%:LEVELS, duplicate=P%, reorder=P%, error=P%, "
             "hang=P%:MILLISECONDS, reorg=P%:BLOCKS (1 or 2), slot_stolen=P%, slot_late=P%:LEVELS, "
             "slot_lost=P%, slot_garbage=P%, dal_down=P%:REQUESTS, slot_early=P%, "
             "page_late=P%:MILLISECONDS, page_lost=P%:REQUESTS, degraded=P%:LEVELS, "
             "no_commitment=P%, seed=N; empty: none"},
};

static const struct config_program program = {
    .name = "dsn-rollup",
    .about = "Runs a local rollup node for development. It produces blocks, runs the kernel on "
             "their inbox under Tezos' limits, and serves the RPC of octez-smart-rollup-node.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

struct rollup {
    struct settings settings;
    struct event_base *base;
    struct local_rollup *rollup;
    int exit_code;
};

static const char *or_null(const char *text)
{
    return text[0] == '\0' ? NULL : text;
}

static void on_failed(void *context)
{
    struct rollup *rollup = context;

    rollup->exit_code = 1;
    event_base_loopbreak(rollup->base);
}

static enum status open_program(void *context, struct event_base *base, struct error_line *error)
{
    struct rollup *rollup = context;
    const struct settings *settings = &rollup->settings;
    struct local_rollup_options options = {
        .node = {.data_directory = settings->data_dir,
                 .kernel = or_null(settings->kernel),
                 .rollup_address = or_null(settings->rollup_address),
                 .preimages = or_null(settings->preimages),
                 .preimages_endpoint = or_null(settings->preimages_endpoint),
                 .kernel_debug_log = or_null(settings->log_kernel_debug),
                 .ledger = {.cement_levels = settings->cement_levels,
                            .outbox_levels = settings->outbox_levels,
                            .version = settings->bridge_version,
                            .executes = settings->execute_outbox,
                            .unrecorded_version = 1},
                 .batching_keys = settings->batching_keys,
                 .injection_ttl = settings->injection_ttl,
                 .min_batch_elements = settings->min_batch_elements,
                 .reveal_us = settings->reveal_time,
                 .slot_us = settings->slot_time,
                 .slot_pages = settings->slot_pages,
                 .slow_vm_fallback = settings->slow_vm_fallback,
                 .is_archive = settings->history_mode == HISTORY_ARCHIVE,
                 .exit_on_missing_page = settings->exit_on_missing_page},
        .address = settings->http_listen,
        .any_host = settings->allow_any_host,
        .block_time_us = settings->block_time,
        .on_failed = on_failed,
        .context = rollup,
    };
    struct error_line line;
    struct faults_spec faults;

    rollup->base = base;
    if (faults_parse(&faults, settings->faults, &line) != OK)
        return error_line_set(error, ERR_CONFIG, "--faults: %s", line.text);
    options.node.faults = &faults;
    return local_rollup_open(&rollup->rollup, base, &options, error);
}

static int run(void *context)
{
    struct rollup *rollup = context;
    const struct rollup_node *node = local_rollup_node(rollup->rollup);
    char address[BASE58_TEXT_MAX];

    base58_encode(address, BASE58_ROLLUP, rollup_node_identity(node)->address);
    if (rollup->settings.faults[0] != '\0') log_warn("rollup: faults: %s", rollup->settings.faults);
    service_serve(rollup->base, NULL, "rollup: %s at level %d, RPC on port %u", address,
                  rollup_node_head(node)->level, local_rollup_port(rollup->rollup));
    log_info("rollup: stopped at level %d", rollup_node_head(node)->level);
    return rollup->exit_code;
}

static void close_program(void *context)
{
    struct rollup *rollup = context;

    local_rollup_close(rollup->rollup);
}

int main(int argc, char **argv)
{
    struct rollup rollup = {.exit_code = 0};
    const struct service service = {program.name, open_program, run, close_program};
    int code = config_start(&rollup.settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    code = service_run(&service, &rollup);
    config_free(&rollup.settings, &program);
    return code;
}
