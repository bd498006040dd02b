#include "devnet/l1/past_upgrades.h"

#include "common/format/upgrade_records.h"
#include "common/log.h"
#include "common/membership/membership.h"
#include "common/rollup/rollup.h"
#include "rollup-kernel/host/host.h"

uint64_t past_upgrades_find(const char *committee_path,
                            bool asks_members,
                            const struct rollup_identity *rollup,
                            const struct durable *state)
{
    static struct network network; /* large */
    static struct config config;
    struct error_line error;
    struct bytes kernel;
    uint64_t last = 0;

    (void)durable_value(&kernel, state, durable_path(ROLLUP_KERNEL_PATH));
    if (pack_is_wrapped(kernel) || pack_read_config(&config, kernel) != OK) return 0;
    /* The sequencer has read the same files, and reports their errors. */
    const bool is_loaded = network_load(&network, committee_path, &error) == OK;

    /* The files lack a handover that was made with a copy of the committee file. */
    if (is_loaded && asks_members && network_ask(&network, &error) != OK)
        log_warn("--kernel: %s; if the rollup halts at a past upgrade, touch the kernel file",
                 error.text);
    const uint64_t newest = is_loaded ? lineage_newest(network.lineage)->epoch : 0;

    for (uint64_t epoch = config.committee.epoch; epoch < newest; epoch++) {
        const struct handover *end =
            lineage_end_of(network.lineage, epoch, (namespace_t)config.namespace.number);

        if (end != NULL && !digest_is_zero(&end->change.upgrade.kernel) &&
            memcmp(end->change.upgrade.rollup, rollup->address, sizeof rollup->address) == 0)
            last = end->last.index;
    }
    network_close(&network);
    if (last == 0) return 0;

    /* An earlier release waits despite a cancellation, and the library keeps its values under a prefix. */
    const bool can_skip =
        pack_runs_trial(kernel) || config.application[0] == CONFIG_APPLICATION_LOG;
    log_warn(
        "--kernel: the history has an upgrade, which is not repeated; %s",
        can_skip
            ? "this kernel gets all transactions without a migration, so pass your newest one; "
              "the next announcement needs --number 1"
            : "if the rollup halts there, build a custom kernel without dsn_allow_upgrades, "
              "or an application with this release");
    return can_skip ? last : 0;
}

bool past_upgrades_skip(struct durable *state, uint64_t last)
{
    static const struct announcement cancelled = {.number = 1};
    struct bytes index;

    /* The kernel has not run yet. */
    if (durable_has(state, durable_path("/accepted")) == 0) return true;
    (void)durable_value(&index, state, durable_path("/index"));
    struct reader reader = reader_make(index.data, index.len);
    if (reader_u64_be(&reader) < last) {
        durable_set(state, durable_path("/upgrade"),
                    (struct bytes){(const uint8_t *)&cancelled, sizeof cancelled});
        return true;
    }
    /* No upgrade has failed. The sequencer still needs the values below UPGRADE_SKIPPED_PATH. */
    durable_delete(state, durable_path("/upgrade"));
    durable_delete(state, durable_path(UPGRADE_FAILURE_PATH));
    durable_delete_value(state, durable_path(UPGRADE_SKIPPED_PATH));
    return false;
}
