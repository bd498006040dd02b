#include "devnet/l1/past_upgrades.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>

#include "common/crypto/hash_pages.h"
#include "common/directory.h"
#include "common/format/upgrade_records.h"
#include "common/log.h"
#include "common/membership/membership.h"
#include "common/rollup/rollup.h"
#include "rollup-kernel/host/host.h"

struct past_upgrades {
    char *directory;
    struct digest first;    /* of the first kernel's value in storage */
    struct digest running;  /* the same of the present one */
    struct durable *staged; /* the files under /boot/INDEX, until the kernel has run */
    char *prefix;
    uint64_t last; /* the last handover that names a kernel; 0: the kernel has passed it */
    bool cancels;
};

static void name_file(char ret[PATH_MAX],
                      const struct past_upgrades *past,
                      const struct digest *root)
{
    char first[2 * sizeof *root + 1], next[sizeof first];

    hex_encode(first, past->first.bytes, sizeof past->first.bytes);
    hex_encode(next, root->bytes, sizeof root->bytes);
    (void)snprintf(ret, PATH_MAX, "%s/%s-%s.wasm", past->directory, first, next);
}

/* True if the upgrade is repeated. `own` is the first kernel. */
static bool stage(struct past_upgrades *past, const struct handover *end, struct bytes own)
{
    char file[PATH_MAX], path[32];
    struct error_line ignored; /* there is none, unless this kernel has made the upgrade */
    uint8_t *data = NULL;
    size_t len;

    name_file(file, past, &end->change.upgrade.kernel);
    (void)snprintf(path, sizeof path, "/%" PRIu64, end->last.index);
    const bool is_kept = kernel_file_read(&data, &len, file, &ignored) == OK;

    if (is_kept || !past->cancels)
        durable_set(past->staged, durable_path(path), is_kept ? (struct bytes){data, len} : own);
    if (is_kept) free(data);
    past->last = end->last.index;
    return is_kept;
}

/* True if any is repeated. */
static bool stage_all(struct past_upgrades *past,
                      const struct past_upgrades_options *options,
                      const struct rollup_identity *rollup,
                      const struct config *config,
                      struct bytes own)
{
    static struct network network; /* large */
    struct error_line error;
    bool repeats = false;

    /* The sequencer has read the same files, and reports their errors. */
    const bool is_loaded = network_load(&network, options->committee_path, &error) == OK;

    /* The files lack a handover that was made with a copy of the committee file. */
    if (is_loaded && options->asks_members && network_ask(&network, &error) != OK)
        log_warn("--kernel: %s; if the rollup halts at a past upgrade, touch the kernel file",
                 error.text);
    const uint64_t newest = is_loaded ? lineage_newest(network.lineage)->epoch : 0;

    for (uint64_t epoch = config->committee.epoch; epoch < newest; epoch++) {
        const struct handover *end =
            lineage_end_of(network.lineage, epoch, (namespace_t)config->namespace.number);

        if (end != NULL && !digest_is_zero(&end->change.upgrade.kernel) &&
            memcmp(end->change.upgrade.rollup, rollup->address, sizeof rollup->address) == 0)
            repeats |= stage(past, end, own);
    }
    network_close(&network);
    return repeats;
}

struct past_upgrades *past_upgrades_open(const struct past_upgrades_options *options,
                                         const struct rollup_identity *rollup,
                                         const struct durable *state)
{
    static struct config config; /* large */
    struct bytes kernel;

    (void)durable_value(&kernel, state, durable_path(ROLLUP_KERNEL_PATH));
    if (pack_is_wrapped(kernel) || pack_read_config(&config, kernel) != OK) return NULL;
    struct past_upgrades *past = calloc(1, sizeof *past);

    CHECK(past != NULL);
    past->directory = strdup(options->directory);
    past->prefix = strdup(options->prefix);
    CHECK(past->directory != NULL && past->prefix != NULL);
    past->staged = durable_new();
    past->cancels = pack_runs_trial(kernel) || config.application[0] == CONFIG_APPLICATION_LOG;
    durable_hash(&past->first, state, durable_path(ROLLUP_KERNEL_PATH));
    past->running = past->first;
    const bool repeats = stage_all(past, options, rollup, &config, kernel);

    if (past->last > 0)
        log_warn("--kernel: the history has an upgrade, which is %s; the next announcement needs "
                 "--number 1",
                 repeats         ? "repeated, because it was made from this kernel"
                 : past->cancels ? "left out, because it was made from another kernel; this one "
                                   "gets all transactions without a migration"
                                 : "left out, because it was made from another kernel; this one "
                                   "replaces itself there, unless it is a custom kernel without "
                                   "dsn_allow_upgrades");
    return past;
}

void past_upgrades_close(struct past_upgrades *past)
{
    if (past == NULL) return;
    durable_close(past->staged);
    free(past->directory);
    free(past->prefix);
    free(past);
}

static void keep_new_kernel(struct past_upgrades *past, const struct durable *state)
{
    struct digest now, root;
    struct error_line error = {""};
    struct bytes kernel;
    char file[PATH_MAX];

    durable_hash(&now, state, durable_path(ROLLUP_KERNEL_PATH));
    if (digest_equal(&now, &past->running)) return;
    past->running = now;
    if (!durable_value(&kernel, state, durable_path(ROLLUP_KERNEL_PATH))) return;
    hash_pages_root(&root, kernel.data, kernel.len);
    name_file(file, past, &root);
    if (!directory_ensure(past->directory, 0755))
        (void)error_line_set(&error, ERR_IO, "%s: %s", past->directory, strerror(errno));
    else if (file_replace(file, kernel, &error) == OK)
        return;
    log_warn("--kernel: a later start will leave out this upgrade: %s", error.text);
}

static void place_files(struct past_upgrades *past, struct durable *state)
{
    char from[32], to[PATH_MAX];
    struct bytes name, file;

    for (size_t i = 0; durable_nth_key(&name, past->staged, durable_path(""), i); i++) {
        (void)snprintf(from, sizeof from, "/%.*s", (int)name.len, (const char *)name.data);
        (void)snprintf(to, sizeof to, "%s/boot%s", past->prefix, from);
        CHECK(durable_value(&file, past->staged, durable_path(from)));
        durable_set(state, durable_path(to), file);
    }
    durable_close(past->staged);
    past->staged = NULL;
}

static void cancel_until_passed(struct past_upgrades *past, struct durable *state)
{
    static const struct announcement cancelled = {.number = 1};

    if (durable_number(state, durable_path("/index")) < past->last) {
        durable_set(state, durable_path("/upgrade"),
                    (struct bytes){(const uint8_t *)&cancelled, sizeof cancelled});
        return;
    }
    /* No upgrade has failed. The sequencer still needs the values below UPGRADE_SKIPPED_PATH. */
    durable_delete(state, durable_path("/upgrade"));
    durable_delete(state, durable_path(UPGRADE_FAILURE_PATH));
    durable_delete_value(state, durable_path(UPGRADE_SKIPPED_PATH));
    past->last = 0;
}

void past_upgrades_prepare(struct past_upgrades *past, struct durable *state)
{
    char accepted[PATH_MAX];

    if (past == NULL) return;
    keep_new_kernel(past, state);
    (void)snprintf(accepted, sizeof accepted, "%s/accepted", past->prefix);
    if (durable_has(state, durable_path(accepted)) == 0) return; /* the kernel has not run yet */
    if (past->staged != NULL) place_files(past, state);
    if (past->cancels && past->last > 0) cancel_until_passed(past, state);
}
