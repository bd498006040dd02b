/* dsn-node: one member of the committee. */
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/access/access.h"
#include "common/buffer.h"
#include "common/config/alarm_file.h"
#include "common/config/config.h"
#include "common/format/format.h"
#include "common/hangup.h"
#include "common/http/http.h"
#include "common/key_tables/key_tables.h"
#include "common/log.h"
#include "consensus/api/api.h"
#include "consensus/node/node.h"
#include "consensus/node/rejoin_mark.h"
#include "consensus/node/settings.h"

static int fail(const char *text, int code)
{
    log_plain("dsn-node: %s", text);
    return code;
}

/* A refusal of the configuration or of the data directory is the operator's to mend: exit 2. What
 * the machine refuses (ports, disk) is 1. */
static int exit_code(enum status status)
{
    return status == ERR_IO ? EXIT_FAILURE : EXIT_USAGE;
}

/* Larger buffers (pre-blocks on their way out; not batches) go back to the system when they are freed.
 * Else glibc raises the bound to the largest freed, and each thread's heap keeps the most it ever held:
 * measured at full load with a subscriber 240 to 320 MB of resident memory against 180. */
#define MMAP_BYTES_MIN (512 * 1024)
_Static_assert(MMAP_BYTES_MIN > BATCH_BYTES_MAX + 16384, "a batch's buffer is reused, not mapped");

/* Free memory at the top of a heap that is kept. With the 128 KB that the above leaves, gRPC's buffers for reading go back
 * to the system all the time. */
#define TRIM_BYTES_MIN (4 * 1024 * 1024)

/* The newest batches, which the store keeps, and those on their way to it. */
#define RESERVE_BYTES (STORAGE_RING_BYTES + 16u * 1024u * 1024u)

/* An alarm may be the work of a thief whose keys are replaced by now, and would come at each start before that news. */
static bool has_epoch_ended(struct network *network)
{
    const uint64_t epoch = network->newest.committee.epoch;
    struct error_line unused;

    if (network_ask(network, &unused) != OK || network->newest.committee.epoch == epoch)
        return false;
    log_info("node: that epoch has ended meanwhile; starting again");
    return true;
}

/* The files of a mount point cannot leave it, so they are in a folder `lost` there. */
static void log_rejoin(const char *data_directory)
{
    static const char *const parts[] = {"meta", "batches"};
    char path[PATH_MAX];

    log_warn("node: --rejoin: the store that was here is in %s/lost, if there was one; start "
             "without the flag from now on",
             data_directory);
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        snprintf(path, sizeof path, "%s/%s/lost", data_directory, parts[i]);
        if (access(path, F_OK) == 0)
            log_warn("node: --rejoin: %s is a mount point, so its old files are in %s instead",
                     parts[i], path);
    }
}

/* One life of the node, or several when it starts from a checkpoint. The exit code. */
static int run(struct node_options *options)
{
    char error[NODE_ERROR_BYTES];
    struct stored_alarm alarm;
    struct node *node;
    bool again = true;
    enum status status = OK;

    options->has_rejoin_flag = options->mode == STORE_REJOIN;
    if (alarm_file_read(&alarm, options->data_directory) == OK)
        (void)has_epoch_ended(options->network);
    while (again) {
        status = node_open(&node, error, options);
        if (status != OK) return fail(error, exit_code(status));
        if (!options->has_rejoin_flag) rejoin_mark_remove(options->data_directory);
        if (options->mode == STORE_REJOIN) log_rejoin(options->data_directory);
        status = node_run(node);
        again = node_restarts(node);
        node_close(node);
        if (status == ERR_CONFLICT && options->has_rejoin_flag)
            rejoin_mark_write(options->data_directory);
        if (status == ERR_CONFLICT) again = has_epoch_ended(options->network);
        options->mode = STORE_EXISTING; /* when it begins anew */
    }
    if (status == ERR_CORRUPT) rejoin_mark_remove(options->data_directory);
    return status == OK ? EXIT_SUCCESS : EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    static struct network network; /* large */
    static struct settings settings;
    static struct node_options options;
    char error[NODE_ERROR_BYTES];
    enum status status;

    hangup_defer();
    int code = config_start(&settings, NULL, &settings_program, argc, argv);
    if (code != CONFIG_RUN) return code;
    hangup_choose(settings_has_access_files(&settings));
    signal(SIGPIPE, SIG_IGN);
    struct error_line few;
    if (waiting_check_descriptors(&few) != OK) return fail(few.text, EXIT_FAILURE);
    (void)mallopt(M_MMAP_THRESHOLD, MMAP_BYTES_MIN);
    (void)mallopt(M_TRIM_THRESHOLD, TRIM_BYTES_MIN);
    buffer_reserve(RESERVE_BYTES);
    crypto_set_recall(key_tables_recall, NULL);
    (void)api_accept_bound();
    options.argc = argc;
    options.argv = argv;
    status = settings_apply(&options, &network, error, &settings);
    code = status == OK ? run(&options) : fail(error, exit_code(status));
    network_close(&network);
    config_free(&settings, &settings_program);
    return code;
}
